//! Requests to the API's own routes, in process and with the caller's credential.

use axum::Router;
use axum::body::{Body, to_bytes};
use axum::http::{HeaderMap, HeaderValue, Method, Request, StatusCode, header};
use devart_api_base::auth::session::{AGENT_KEY, PROJECT, SERVICE_KEY};
use devart_api_base::http::waiting::{self, Waited};
use serde_json::{Map, Value};
use tower::Service;

const FORWARDED: [&str; 5] = [
    "authorization",
    AGENT_KEY,
    SERVICE_KEY,
    PROJECT,
    "traceparent",
];
const MAX_RESPONSE_BYTES: usize = 16 * 1024 * 1024;

/// A tool's arguments.
pub type Arguments = Map<String, Value>;

/// A tool's result, or a message that tells the model what went wrong.
pub type Outcome<T = Value> = Result<T, String>;

/// A client of the API for one caller.
#[derive(Clone)]
pub struct Loopback {
    routes: Router,
    headers: HeaderMap,
    /// That of the MCP request, whose tools `rmcp` runs in another Tokio task.
    waited: Waited,
}

impl Loopback {
    /// `received`: the headers of the MCP request.
    pub fn new(routes: Router, received: &HeaderMap) -> Self {
        let mut headers = HeaderMap::new();
        for name in FORWARDED {
            if let Some(value) = received.get(name) {
                headers.insert(name, value.clone());
            }
        }
        let json = HeaderValue::from_static("application/json");
        headers.insert(header::CONTENT_TYPE, json);
        Self {
            routes,
            headers,
            waited: Waited::current(),
        }
    }

    /// Sends the arguments as the query string.
    pub async fn get(&self, path: &str, query: Arguments) -> Outcome {
        let query = query.into_iter().map(|(name, value)| match value {
            Value::String(text) => (name, text),
            other => (name, other.to_string()),
        });
        let query = serde_urlencoded::to_string(query.collect::<Vec<_>>());
        let uri = format!("{path}?{}", query.map_err(|error| error.to_string())?);
        self.send(Method::GET, &uri, self.headers.clone(), Body::empty())
            .await
    }

    /// Sends the arguments as the body, and `idempotency_key` as its header.
    pub async fn post(&self, path: &str, mut body: Arguments) -> Outcome {
        let mut headers = self.headers.clone();
        if let Some(key) = body.remove("idempotency_key") {
            let key = key.as_str().and_then(|key| key.parse().ok());
            let key = key.ok_or("idempotency_key must be a string of ASCII characters")?;
            headers.insert("idempotency-key", key);
        }
        let body = Body::from(Value::Object(body).to_string());
        self.send(Method::POST, path, headers, body).await
    }

    async fn send(&self, method: Method, uri: &str, headers: HeaderMap, body: Body) -> Outcome {
        let request = Request::builder().method(method).uri(uri).body(body);
        let mut request = request.map_err(|error| format!("invalid arguments: {error}"))?;
        *request.headers_mut() = headers;
        // A router is always ready, and never fails.
        let Ok(response) = self
            .waited
            .counting(self.routes.clone().call(request))
            .await;
        let status = response.status();
        let unreadable = |error: String| format!("The response could not be read: {error}");
        // The response to a sandbox's command ends when the command exits.
        let bytes = waiting::on_purpose(to_bytes(response.into_body(), MAX_RESPONSE_BYTES));
        let bytes = self.waited.counting(bytes).await;
        let bytes = bytes.map_err(|error| unreadable(error.to_string()))?;
        let body = serde_json::from_slice(&bytes).map_err(|error| unreadable(error.to_string()))?;
        match status.is_success() {
            true => Ok(body),
            false => Err(explain(status, &body)),
        }
    }
}

/// A problem document as a sentence, followed by what the model should do next.
fn explain(status: StatusCode, problem: &Value) -> String {
    let text = |member: &str| problem[member].as_str().unwrap_or_default();
    let advice = match (status.as_u16(), text("code")) {
        (_, "lease_lost") | (401, _) => "Your access has ended. Stop working.",
        (400 | 422, _) => "Correct the arguments and call the tool again.",
        (402, _) => "A budget does not allow this. Do not retry; get_budget shows what is left.",
        (403, _) => "You are not permitted to do this. Do not retry.",
        (404, _) => "Check the id. You can only see what your role permits.",
        (408 | 429 | 500.., _) => "This may be temporary. Try again in a few seconds.",
        _ => "The same call will fail again until that changes.",
    };
    let detail = text("detail").trim_end_matches('.');
    format!("{}: {detail}. {advice}", text("code"))
}
