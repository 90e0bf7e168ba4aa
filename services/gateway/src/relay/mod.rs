//! Sends an admitted call to its provider, and turns the response into an outcome.

mod account;
mod edits;
mod pace;
mod stream;
mod thinking;

use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use axum::http::header::CONTENT_TYPE;
use axum::http::{HeaderMap, HeaderValue, StatusCode};
use axum::response::{IntoResponse, Response};
use rust_decimal::Decimal;
use serde_json::Value;
use tokio_util::sync::CancellationToken;
use uuid::Uuid;

use crate::ending::{DISCONNECTED, Ending, INTERRUPTED, PROVIDER_ERROR, SUCCEEDED};
use crate::endpoint::Endpoint;
use crate::error::GatewayError;
use crate::incoming::{Call, Client};
use crate::providers::{self, Provider};
use crate::settlement::Held;
use crate::state::Gateway;
use crate::{estimate, gemini, wire};
use edits::Edits;
use stream::Opened;
pub use stream::Stream;

/// A response is held in memory, so a provider that never ends one is cut off.
const LARGEST_RESPONSE: usize = 256 * 1024 * 1024;

/// How long a 429 without Retry-After defers the model.
const DEFAULT_DEFERRAL: Duration = Duration::from_secs(2);

/// The name prefixes of the provider's headers that are passed to the client.
const PASSED_BACK: [&str; 8] = [
    "content-type",
    "request-id",
    "x-request-id",
    "retry-after",
    "x-ms-retry-after-ms",
    "x-should-retry",
    "x-ratelimit-",
    "anthropic-ratelimit-",
];

/// The outcome of relaying a call.
pub enum Relayed {
    /// The complete response. The call is settled.
    Whole(Response),
    /// The head of the response, and the stream that fills its body and settles the call.
    Stream(Response, Box<Stream>),
    /// The provider failed in a way that another might not. The call is settled.
    TryFallback(Response),
    /// The client left, and the call is settled from an estimate.
    Abandoned,
}

pub async fn relay(call: &Call, mut held: Held, client: &mut Client) -> Relayed {
    let gateway = held.gateway.clone();
    let provider = gateway.providers.get(&held.admission.provider);
    let provider = provider.expect("the database admits only the providers that it was told");
    let unwanted = call.caller.task_id.map(|_| held.flight.unwanted.clone());
    let (call_id, model) = (held.admission.call_id, held.admission.model.clone());
    let is_closed = async {
        abandoned(client.closed(), unwanted.as_ref(), &gateway, call_id).await;
        // Providers finish and bill a call that is not streamed, so its usage is awaited.
        if !call.request.streamed {
            std::future::pending::<()>().await;
        }
    };
    let received = tokio::select! {
        received = receive(call, &mut held, provider) => received,
        () = is_closed => {
            let ending = held.billed(DISCONNECTED, &Value::Null, 0);
            held.finish(ending).await;
            return Relayed::Abandoned;
        }
    };
    let route = call.request.route;
    let (ending, mut response, try_fallback) = match received {
        Received::Stream(opened) if opened.begins_with_error => {
            let (ending, events) = opened.failure(provider);
            (
                ending,
                (passed_back(opened.upstream.headers()), Body::from(events)).into_response(),
                true,
            )
        }
        Received::Stream(opened) => {
            let mut headers = passed_back(opened.upstream.headers());
            label(&mut headers, call_id, &model, None);
            // nginx would otherwise collect the events.
            headers.insert("x-accel-buffering", HeaderValue::from_static("no"));
            let (body, stream) = Stream::open(held, *opened, unwanted);
            return Relayed::Stream((headers, body).into_response(), Box::new(stream));
        }
        Received::Whole(whole) => whole.judge(&held, provider),
        Received::Nothing(cause) => {
            let error = GatewayError::unreachable(&provider.name, &cause);
            let ending = Ending {
                outcome: PROVIDER_ERROR,
                error: Some(error.message.clone()),
                ..Ending::default()
            };
            (ending, error.respond(route), true)
        }
        Received::Part(bytes, cause) => {
            let error = GatewayError::unreachable(&provider.name, &cause);
            let ending = Ending {
                error: Some(error.message.clone()),
                ..held.billed(INTERRUPTED, &Value::Null, estimate::tokens(bytes))
            };
            (ending, error.respond(route), held.admission.has_alternative)
        }
    };
    let (cost, error) = held.finish_reply(ending).await;
    if let Some(error) = error {
        response = error.respond(route);
    }
    label(response.headers_mut(), call_id, &model, cost);
    match try_fallback {
        true => Relayed::TryFallback(response),
        false => Relayed::Whole(response),
    }
}

/// Resolves when the response is no longer needed. A task's call (`unwanted` is given) outlives its
/// client, since a retry or the next attempt will be replayed from it.
async fn abandoned(
    client_left: impl Future<Output = ()>,
    unwanted: Option<&CancellationToken>,
    gateway: &Arc<Gateway>,
    call_id: Uuid,
) {
    client_left.await;
    if let Some(unwanted) = unwanted {
        // In a task of its own, since this future is dropped when the call ends.
        let store = gateway.store.clone();
        gateway
            .tasks
            .spawn(async move { store.note_client_left(call_id).await });
        unwanted.cancelled().await;
    }
}

/// The response received from a provider.
enum Received {
    Stream(Box<Opened>),
    Whole(Whole),
    /// No response, and why.
    Nothing(String),
    /// An incomplete reply that the provider has worked on: its size in bytes, and why it ended.
    Part(usize, String),
}

async fn receive(call: &Call, held: &mut Held, provider: &Provider) -> Received {
    let admission = held.admission.clone();
    let is_task = call.caller.task_id.is_some();
    let mut edits = Edits::new(&call.request, &admission, provider, is_task);
    loop {
        held.dropped_thinking = edits.drops_thinking();
        held.dropped_cap = !edits.has_cap();
        let received = send(call, held, provider, edits.body()).await;
        match &received {
            Received::Whole(whole)
                if matches!(whole.status.as_u16(), 400 | 422) && edits.adjust(&whole.body) =>
            {
                continue;
            }
            Received::Stream(_) => edits.accepted(),
            _ => (),
        }
        return received;
    }
}

async fn send(call: &Call, held: &mut Held, provider: &Provider, body: Vec<u8>) -> Received {
    let request = &call.request;
    let mut headers = call.headers.clone();
    if held.dropped_thinking {
        thinking::add_beta(&mut headers);
    }
    let headers = match provider.authorize(request.route, headers).await {
        Ok(headers) => headers,
        Err(problem) => return Received::Nothing(problem),
    };
    // If a deployment fails before its first byte of output, only the deployment that takes over is
    // charged for.
    let can_move = held.admission.has_alternative;
    let upstream = match provider
        .post(call, &held.admission.upstream, headers, body)
        .await
    {
        Ok(upstream) => upstream,
        Err(error) if error.is_timeout() && !error.is_connect() => {
            return Received::Part(0, providers::cause(error));
        }
        Err(error) => return Received::Nothing(providers::cause(error)),
    };
    let content_type = upstream.headers().get(CONTENT_TYPE);
    let is_stream = content_type.is_some_and(|it| it.as_bytes().starts_with(b"text/event-stream"));
    let is_success = upstream.status().is_success();
    if is_stream && is_success {
        return match Opened::peek(upstream, held).await {
            Ok(opened) if can_move && opened.is_empty => {
                Received::Nothing("its stream ended before its first event".to_owned())
            }
            Ok(opened) => Received::Stream(Box::new(opened)),
            Err(error) if can_move && !error.is_timeout() => {
                Received::Nothing(providers::cause(error))
            }
            Err(error) => Received::Part(0, providers::cause(error)),
        };
    }
    match Whole::read(upstream, || held.note_byte()).await {
        Ok(whole) => Received::Whole(whole),
        Err((bytes, cause)) if is_success && (bytes > 0 || !can_move) => {
            Received::Part(bytes, cause)
        }
        Err((_, cause)) => Received::Nothing(cause),
    }
}

/// A response that is not streamed.
pub struct Whole {
    status: StatusCode,
    headers: HeaderMap,
    body: String,
}

impl Whole {
    /// Reads the body. An error has the number of bytes received and the cause.
    pub async fn read(
        mut upstream: reqwest::Response,
        mut on_chunk: impl FnMut(),
    ) -> Result<Self, (usize, String)> {
        let mut body = Vec::new();
        loop {
            match upstream.chunk().await {
                Ok(Some(_)) if body.len() > LARGEST_RESPONSE => {
                    return Err((body.len(), "its response is too large".to_owned()));
                }
                Ok(Some(chunk)) => body.extend_from_slice(&chunk),
                Ok(None) => break,
                Err(error) => return Err((body.len(), providers::cause(error))),
            }
            on_chunk();
        }
        Ok(Self {
            status: upstream.status(),
            headers: passed_back(upstream.headers()),
            body: String::from_utf8(body)
                .unwrap_or_else(|it| String::from_utf8_lossy(it.as_bytes()).into_owned()),
        })
    }

    /// The ending, the client's response, and whether to try a fallback.
    fn judge(self, held: &Held, provider: &Provider) -> (Ending, Response, bool) {
        let parsed = wire::parse(&self.body);
        let status_code = Some(self.status.as_u16());
        // Some providers report an error with status 200.
        let is_error = !parsed["error"].is_null() && parsed["usage"].is_null();
        if self.status.is_success() && parsed.is_object() && !is_error {
            let billed = held.billed(SUCCEEDED, &parsed, wire::output_tokens(&parsed));
            let ending = Ending {
                status_code,
                response: Some(held.stored_response(&self.body, parsed)),
                ..billed
            };
            return (ending, self.into_response(), false);
        }
        let mut failure = self.sanitized(held.request.route, provider);
        let retry_after = failure.retry_after();
        let is_limited = failure.status == StatusCode::TOO_MANY_REQUESTS;
        let is_unusable = matches!(failure.status.as_u16(), 400 | 402 | 403 | 429)
            && account::is_unusable(&failure.body);
        // An expired thread is the request's fault: the client sends the whole conversation again.
        let is_expired = failure.status == StatusCode::NOT_FOUND
            && parsed["error"]["details"]["error_code"] == "thread_not_found";
        // So is a request that alone exceeds a rate limit. Waiting does not make it fit.
        let error = error_message(&failure.body);
        let is_too_large = is_limited && error.starts_with("Request too large");
        if is_too_large {
            failure.headers.remove("retry-after");
            let never = HeaderValue::from_static("false");
            failure.headers.insert("x-should-retry", never);
        }
        let ending = Ending {
            outcome: PROVIDER_ERROR,
            // Health, alerts and replay go by the recorded status.
            status_code: match (is_unusable, is_expired) {
                (true, _) => Some(402),
                (_, true) => Some(400),
                _ if is_too_large => Some(413),
                _ => status_code,
            },
            error: Some(error),
            response: Some(failure.body.clone()),
            // Waiting does not help an account without credit.
            defer_seconds: (is_limited && !is_unusable && !is_too_large)
                .then(|| retry_after.unwrap_or(DEFAULT_DEFERRAL).as_secs_f64()),
            retry_after: retry_after.map(|it| it.as_secs_f64()),
            ..Ending::default()
        };
        // An expired key or a wrong name concerns only this deployment.
        let can_move = held.admission.has_alternative
            && !is_expired
            && matches!(failure.status.as_u16(), 401..=404 | 408);
        let try_fallback =
            is_limited || is_unusable || can_move || !failure.status.is_client_error();
        (ending, failure.into_response(), try_fallback)
    }

    /// Removes the provider's key. Also converts the body to the route's error format if it is not
    /// JSON, such as a proxy's error page, or if it is a 401, which a client would attribute to its
    /// own key.
    pub fn sanitized(mut self, route: Endpoint, provider: &Provider) -> Self {
        self.body = provider.redact(&self.body);
        let parsed = self.json();
        if gemini::rejects_key(&parsed) {
            self.status = StatusCode::UNAUTHORIZED;
        }
        let status = self.status;
        let error = if status == StatusCode::UNAUTHORIZED {
            let (problem, said) = (provider.key_problem(), error_message(&self.body));
            let message = format!("{problem} The provider said: {said}");
            GatewayError::new(status, "provider_key_rejected", message)
        } else if parsed.is_object() || (parsed.is_array() && !status.is_success()) {
            return self;
        } else {
            let (name, text): (_, String) =
                (&provider.name, self.body.chars().take(8000).collect());
            if !status.is_client_error() && !status.is_server_error() {
                self.status = StatusCode::BAD_GATEWAY;
            }
            let message = format!("The provider {name} responded {status}: {}", text.trim());
            GatewayError::new(self.status, "provider_error", message)
        };
        self.body = error.body(route).to_string();
        self.headers
            .insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
        self.headers
            .insert("x-devart-error", HeaderValue::from_static(error.code));
        self
    }

    pub fn json(&self) -> Value {
        wire::parse(&self.body)
    }

    fn retry_after(&self) -> Option<Duration> {
        let number = |name| self.headers.get(name)?.to_str().ok()?.parse::<f64>().ok();
        let milliseconds = number("retry-after-ms").or_else(|| number("x-ms-retry-after-ms"));
        let asked = milliseconds.and_then(|it| Duration::try_from_secs_f64(it / 1000.0).ok());
        let asked = asked.or_else(|| devart_kit::retry_after::of(&self.headers));
        asked.or_else(|| gemini::retry_delay(&self.json()))
    }
}

impl IntoResponse for Whole {
    fn into_response(self) -> Response {
        (self.status, self.headers, Body::from(self.body)).into_response()
    }
}

/// The message in a provider's error, or else all of it.
pub fn error_message(json: &str) -> String {
    let parsed = wire::parse(json);
    let places = [
        &parsed["error"],
        &parsed["response"]["error"],
        &parsed[0]["error"],
        &parsed,
    ];
    let message = places.iter().find_map(|it| it["message"].as_str());
    // OpenRouter's message says only that its own provider failed.
    match (message, parsed["error"]["metadata"]["raw"].as_str()) {
        (Some(message), Some(cause)) => format!("{message}: {cause}"),
        _ => message.unwrap_or(json).to_owned(),
    }
}

fn passed_back(headers: &HeaderMap) -> HeaderMap {
    let is_passed = |name: &str| PASSED_BACK.iter().any(|it| name.starts_with(it));
    let passed = headers.iter().filter(|(name, _)| is_passed(name.as_str()));
    passed
        .map(|(name, value)| (name.clone(), value.clone()))
        .collect()
}

/// Adds devart's own headers.
pub fn label(headers: &mut HeaderMap, call_id: Uuid, model: &str, cost_usd: Option<Decimal>) {
    let cost_usd = cost_usd.map(|it| it.normalize().to_string());
    for (name, value) in [
        ("x-devart-call-id", Some(call_id.to_string())),
        ("x-devart-model", Some(model.to_owned())),
        ("x-devart-cost-usd", cost_usd),
    ] {
        if let Some(value) = value.and_then(|it| HeaderValue::from_bytes(it.as_bytes()).ok()) {
            headers.insert(name, value);
        }
    }
}
