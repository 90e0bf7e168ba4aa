//! Stands in for the API server where there is none: it keeps objects, tells of each change, and
//! knows roles. It admits whatever it is given, and nothing works on what it has: what needs that is
//! tested with the real one.

mod objects;
mod request;

use std::net::Ipv4Addr;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use anyhow::Result;
use axum::Router;
use axum::body::{Body, Bytes};
use axum::extract::State;
use axum::http::{HeaderMap, Method, StatusCode, Uri};
use axum::response::{IntoResponse, Response};
use futures::stream;
use serde_json::{Value, json};
use tokio::net::TcpListener;
use tokio::sync::watch;
use tokio::time::{Instant, timeout_at};
use tokio_util::task::AbortOnDropHandle;

use super::ADMIN;
use objects::Objects;
use request::Asked;

/// A running one.
pub struct StandIn {
    /// Where it answers.
    pub url: String,
    _serving: AbortOnDropHandle<()>,
}

impl StandIn {
    /// One without any objects.
    pub async fn start() -> Result<Self> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
        let url = format!("http://{}", listener.local_addr()?);
        let server = Arc::new(Server::default());
        let app = Router::new().fallback(answer).with_state(server);
        let serving = tokio::spawn(async move {
            axum::serve(listener, app)
                .await
                .expect("it serves for ever");
        });
        Ok(Self {
            url,
            _serving: AbortOnDropHandle::new(serving),
        })
    }
}

#[derive(Default)]
struct Server {
    objects: Mutex<Objects>,
    /// Hears of each change.
    news: watch::Sender<()>,
}

/// Why something is not done, as Kubernetes says it.
#[derive(Debug)]
struct Refusal(u16, &'static str);

const NOT_FOUND: Refusal = Refusal(404, "NotFound");
const ALREADY_EXISTS: Refusal = Refusal(409, "AlreadyExists");
const CONFLICT: Refusal = Refusal(409, "Conflict");
const FORBIDDEN: Refusal = Refusal(403, "Forbidden");

impl IntoResponse for Refusal {
    fn into_response(self) -> Response {
        let Self(code, reason) = self;
        let status = json!({
            "kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Failure",
            "message": format!("the stand-in says {reason}"), "reason": reason, "code": code,
        });
        let code = StatusCode::from_u16(code).expect("one of those above");
        (code, status.to_string()).into_response()
    }
}

async fn answer(
    State(server): State<Arc<Server>>,
    method: Method,
    uri: Uri,
    headers: HeaderMap,
    body: Bytes,
) -> Result<Response, Refusal> {
    let asked = Asked::read(&method, &uri).ok_or(NOT_FOUND)?;
    let token = headers.get("authorization").map(|it| it.as_bytes());
    let is_admin = token == Some(format!("Bearer {ADMIN}").as_bytes());
    if !is_admin && !server.objects().allow(&asked) {
        return Err(FORBIDDEN);
    }
    if asked.verb == "watch" {
        return Ok(server.follow(asked).into_response());
    }
    // Whoever asks for nothing sends nothing.
    let body = serde_json::from_slice(&body).unwrap_or_default();
    let answer = server.act(&asked, body)?;
    if !matches!(asked.verb, "get" | "list") {
        server.news.send_replace(());
    }
    Ok(answer.to_string().into_response())
}

impl Server {
    fn objects(&self) -> MutexGuard<'_, Objects> {
        self.objects
            .lock()
            .expect("nobody panics while it is locked")
    }

    fn act(&self, asked: &Asked, body: Value) -> Result<Value, Refusal> {
        let (mut objects, key) = (self.objects(), &asked.key);
        match (asked.verb, &*asked.part) {
            ("list", "") => Ok(objects.list(asked)),
            ("get", "") => objects.get(key).cloned().ok_or(NOT_FOUND),
            ("create", "") => objects.create(key, body, asked.parameter("dryRun") == "All"),
            ("create", "binding") => {
                let bound = json!({"spec": {"nodeName": body["target"]["name"]}});
                objects.change(key, bound)
            }
            ("create", "token") => Ok(json!({"status": {"token": "of a service account"}})),
            // Who applies an object may be the first.
            ("patch", "")
                if !asked.parameter("fieldManager").is_empty() && objects.get(key).is_none() =>
            {
                objects.create(key, body, false)
            }
            ("patch", "" | "status") => objects.change(key, body),
            ("delete", "") => objects.delete(key, &body),
            _ => Err(NOT_FOUND),
        }
    }

    /// Tells of what is asked for, from the version on that is asked for.
    fn follow(self: Arc<Self>, asked: Asked) -> Body {
        let seconds = asked.parameter("timeoutSeconds").parse().unwrap_or(60);
        let end = Instant::now() + Duration::from_secs(seconds);
        let version = asked.parameter("resourceVersion").parse().unwrap_or(0);
        let begin = (self, asked, version);
        let changes = stream::unfold(begin, move |(server, asked, mut version)| async move {
            let mut news = server.news.subscribe();
            loop {
                let (lines, next) = server.objects().since(version, &asked);
                version = next;
                if !lines.is_empty() {
                    return Some((anyhow::Ok(lines), (server, asked, version)));
                }
                timeout_at(end, news.changed()).await.ok()?.ok()?;
            }
        });
        Body::from_stream(changes)
    }
}
