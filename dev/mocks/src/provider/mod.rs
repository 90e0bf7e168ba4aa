//! A mock model provider: OpenAI's, Anthropic's and Gemini's routes, streamed and not. It obeys the
//! output cap and counts what it serves. A request can script its reply (`script.rs`).

mod deepseek;
mod gemini;
mod gpt;
mod named;
mod quota;
mod reasoning;
mod reply;
mod reword;
mod script;
mod strict;
mod threads;
mod tool_plan;

use std::io;
use std::net::Ipv4Addr;
use std::sync::{Arc, Mutex};

use anyhow::{Context, Result};
use axum::body::{Body, Bytes};
use axum::extract::{DefaultBodyLimit, State};
use axum::http::{HeaderMap, StatusCode, Uri, header};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use axum::serve::ListenerExt;
use axum::{Json, Router};
use futures::StreamExt;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tokio::net::TcpListener;
use tokio::task::JoinHandle;

use crate::server::lock;
use quota::Quota;
use reply::{Format, Reply};
use script::Script;

/// Its name among the parts of an installation, and its log's.
pub const PART: &str = "mock-provider";

/// What it has served. A stream's output counts word by word, as it is sent.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Served {
    pub calls: u64,
    pub input_tokens: u64,
    pub output_tokens: u64,
}

/// A request as it arrived.
#[derive(Debug, Clone)]
pub struct Received {
    pub uri: Uri,
    pub headers: HeaderMap,
    pub body: Bytes,
}

#[derive(Default)]
struct Log {
    served: Served,
    latest: Option<Received>,
    is_strict: bool,
    refusals: u64,
    quota: Option<Quota>,
    next_body: Option<String>,
    threads: threads::Threads,
}

type Shared = Arc<Mutex<Log>>;

/// A running mock provider; it stops accepting when this is dropped.
pub struct MockProvider {
    /// Without `/v1`.
    pub url: String,
    log: Shared,
    serving: JoinHandle<io::Result<()>>,
}

impl MockProvider {
    /// Serves on this port of the loopback interface; 0: on a free one.
    pub async fn start(port: u16) -> Result<Self> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port)).await;
        let listener = listener.with_context(|| format!("listening on port {port}"))?;
        let (url, log) = (
            format!("http://{}", listener.local_addr()?),
            Shared::default(),
        );
        let served = async |State(log): State<Shared>| Json(lock(&log).served);
        let router = Router::new()
            .route("/served", get(served))
            .route("/v1/{*route}", post(respond))
            .route("/v1beta/models/{*route}", post(respond))
            .layer(DefaultBodyLimit::max(64 * 1024 * 1024))
            .with_state(Arc::clone(&log));
        let listener = listener.tap_io(|stream| drop(stream.set_nodelay(true)));
        let serving = tokio::spawn(axum::serve(listener, router).into_future());
        Ok(Self { url, log, serving })
    }

    pub fn served(&self) -> Served {
        lock(&self.log).served
    }

    /// From now on it refuses what real providers refuse (`strict.rs`).
    pub fn be_strict(&self) {
        lock(&self.log).is_strict = true;
    }

    /// Starts a new minute, and from now on responds 429 above these rates per minute.
    pub fn set_quota(&self, requests: usize, tokens: u64) {
        lock(&self.log).quota = Some(Quota::new(requests, tokens));
    }

    /// How much of its quota is used, from 0 to 1.
    pub fn quota_used(&self) -> f64 {
        lock(&self.log)
            .quota
            .as_ref()
            .map_or(0.0, Quota::share_used)
    }

    /// How many requests the strict mode, the reasoning mode and the quota have refused.
    pub fn refusals(&self) -> u64 {
        lock(&self.log).refusals
    }

    /// Forgets all threads, as Anthropic does after five minutes.
    pub fn expire_threads(&self) {
        lock(&self.log).threads = threads::Threads::default();
    }

    /// Sets the body of the next response: a JSON object, or else a stream of events.
    pub fn respond_once(&self, body: String) {
        lock(&self.log).next_body = Some(body);
    }

    /// The latest request.
    pub fn latest(&self) -> Option<Received> {
        lock(&self.log).latest.clone()
    }
}

impl Drop for MockProvider {
    fn drop(&mut self) {
        self.serving.abort();
    }
}

/// Serves on this port until the process ends.
pub async fn serve(port: u16) -> Result<()> {
    let mut provider = MockProvider::start(port).await?;
    say!(
        "a mock model provider on {}: no model is behind it",
        provider.url
    );
    Ok((&mut provider.serving).await??)
}

async fn respond(State(log): State<Shared>, uri: Uri, headers: HeaderMap, body: Bytes) -> Response {
    if uri.path().contains("/models/") {
        return gemini::respond(&log, Received { uri, headers, body });
    }
    let mut request: Value = serde_json::from_slice(&body).unwrap_or_default();
    if let Some(refusal) = lock(&log).threads.restore(&mut request) {
        return refusal;
    }
    let input_tokens = body.len().div_ceil(4) as u64 + named::tokens(&request);
    let (path, script) = (uri.path().to_owned(), Script::of(&request));
    let failure = script.status.map(|status| failure(status, &headers));
    let is_strict = script.is_strict || lock(&log).is_strict;
    let refusal = is_strict
        .then(|| strict::refusal(&path, &headers, &request, input_tokens))
        .flatten()
        .or_else(|| gpt::refusal(&path, &request))
        .or_else(|| deepseek::refusal(&path, &request))
        .or_else(|| match script.thinks {
            true => reasoning::refusal(&path, &headers, &request),
            false => None,
        })
        .or_else(|| over_quota(&log, &request, input_tokens));
    lock(&log).refusals += u64::from(refusal.is_some());
    lock(&log).latest = Some(Received { uri, headers, body });
    if let Some(failure) = refusal.or(failure) {
        return failure;
    }
    if let Some(body) = lock(&log).next_body.take() {
        let kind = if body.starts_with('{') {
            "application/json"
        } else {
            "text/event-stream"
        };
        return ([(header::CONTENT_TYPE, kind)], body).into_response();
    }
    let format = match path.as_str() {
        "/v1/chat/completions" => Format::Chat,
        "/v1/responses" => Format::Responses,
        "/v1/responses/compact" => {
            count(&log, 1, input_tokens, 10);
            let item = json!({"type": "compaction", "id": "cmp_mock", "encrypted_content": "mock"});
            let usage = json!({"input_tokens": input_tokens, "output_tokens": 10});
            return Json(
                json!({"object": "response.compaction", "output": [item], "usage": usage}),
            )
            .into_response();
        }
        "/v1/messages" => Format::Messages,
        "/v1/embeddings" => {
            count(&log, 1, input_tokens, 0);
            return Json(reply::embeddings(&request, input_tokens)).into_response();
        }
        "/v1/messages/count_tokens" | "/v1/responses/input_tokens" => {
            return named::count(&request, input_tokens);
        }
        _ => return StatusCode::NOT_FOUND.into_response(),
    };
    let mut reply = Reply::to(&request, format, input_tokens, script);
    if request["thread"].is_object() {
        reply.thread_id = lock(&log)
            .threads
            .store(&request, &reply.whole()["content"]);
    }
    count(&log, 1, input_tokens, 0);
    if request["stream"] == true {
        return stream(log, &reply);
    }
    count(&log, 0, 0, reply.output_tokens());
    if !reply.script.delay.is_zero() {
        tokio::time::sleep(reply.script.delay * reply.output_tokens() as u32).await;
    }
    Json(reply.whole()).into_response()
}

fn over_quota(log: &Shared, request: &Value, input_tokens: u64) -> Option<Response> {
    let mut log = lock(log);
    let quota = log.quota.as_mut()?;
    if let Some(error) = quota.too_large(request, input_tokens) {
        return Some((StatusCode::TOO_MANY_REQUESTS, Json(error)).into_response());
    }
    let fits = quota.admits(request, input_tokens);
    (!fits).then(|| failure(StatusCode::TOO_MANY_REQUESTS, &HeaderMap::new()))
}

fn count(log: &Shared, calls: u64, input_tokens: u64, output_tokens: u64) {
    let served = &mut lock(log).served;
    served.calls += calls;
    served.input_tokens += input_tokens;
    served.output_tokens += output_tokens;
}

fn stream(log: Shared, reply: &Reply) -> Response {
    let mut events: Vec<_> = reply.events().into_iter().map(Some).collect();
    if reply.script.is_cut {
        events.truncate(events.len() / 2);
        events.push(None);
    }
    let delay = reply.script.delay;
    let body = futures::stream::iter(events).then(move |event| {
        let log = Arc::clone(&log);
        async move {
            let Some(event) = event else {
                // The events before it are flushed first.
                tokio::task::yield_now().await;
                return Err(io::Error::other("the script cuts this stream"));
            };
            if event.has_word && !delay.is_zero() {
                tokio::time::sleep(delay).await;
            }
            count(&log, 0, 0, event.has_word.into());
            Ok(event.text)
        }
    });
    let content_type = [(header::CONTENT_TYPE, "text/event-stream")];
    (content_type, Body::from_stream(body)).into_response()
}

/// A 401 repeats the key, as some providers' do.
fn failure(status: StatusCode, headers: &HeaderMap) -> Response {
    let key = headers.get("x-api-key").or(headers.get("authorization"));
    let message = match (status, key.and_then(|it| it.to_str().ok())) {
        (StatusCode::UNAUTHORIZED, Some(key)) => format!("Incorrect API key provided: {key}"),
        _ => format!("The mock provider was asked to respond {status}"),
    };
    let error = json!({"type": "error", "error": {"type": "mock_error", "message": message}});
    let retry_after = (status == StatusCode::TOO_MANY_REQUESTS).then_some([("retry-after", "30")]);
    (status, retry_after, Json(error)).into_response()
}
