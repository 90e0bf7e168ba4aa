//! An endpoint on loopback that records its requests.

use std::sync::{Arc, Mutex};

use anyhow::Result;
use axum::Router;
use axum::extract::{Path, State};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse, Response};
use axum::routing::any;
use serde_json::{Map, Value, json};
use tokio::net::TcpListener;
use tokio::sync::Semaphore;
use tokio_util::task::AbortOnDropHandle;

use crate::support::wait::eventually;

struct Shared {
    requests: Mutex<Vec<Value>>,
    responses: Semaphore,
}

pub struct Receiver {
    pub port: u16,
    shared: Arc<Shared>,
    _server: AbortOnDropHandle<std::io::Result<()>>,
}

impl Receiver {
    pub async fn start() -> Result<Self> {
        Self::stalling_after(1_000_000).await
    }

    /// Withholds further responses until [`Self::release`].
    pub async fn stalling_after(responses: usize) -> Result<Self> {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let port = listener.local_addr()?.port();
        let shared = Arc::new(Shared {
            requests: Mutex::default(),
            responses: Semaphore::new(responses),
        });
        let app: Router = Router::new()
            .route("/{status}", any(receive))
            .with_state(Arc::clone(&shared));
        let server = tokio::spawn(axum::serve(listener, app).into_future());
        Ok(Self {
            port,
            shared,
            _server: AbortOnDropHandle::new(server),
        })
    }

    pub fn release(&self, responses: usize) {
        self.shared.responses.add_permits(responses);
    }

    /// A URL that responds with this status.
    pub fn url(&self, status: u16) -> String {
        format!("http://127.0.0.1:{}/{status}", self.port)
    }

    /// Each has `headers`, `body`, and the parsed body as `event`.
    pub fn requests(&self) -> Vec<Value> {
        self.shared.requests.lock().expect("no panic").clone()
    }

    pub async fn wait_for(&self, count: usize) -> Vec<Value> {
        eventually("the requests arrive", async || {
            (self.shared.requests.lock().ok()?.len() >= count).then_some(())
        })
        .await;
        self.requests()
    }
}

async fn receive(
    State(shared): State<Arc<Shared>>,
    Path(status): Path<u16>,
    headers: HeaderMap,
    body: String,
) -> Response {
    let headers: Map<String, Value> = headers
        .iter()
        .map(|(name, value)| (name.to_string(), json!(value.to_str().ok())))
        .collect();
    let event: Value = serde_json::from_str(&body).unwrap_or_default();
    let request = json!({"headers": headers, "body": body, "event": event});
    shared.requests.lock().expect("no panic").push(request);
    shared.responses.acquire().await.expect("open").forget();
    let code = StatusCode::from_u16(status).expect("a status");
    match status {
        307 => (code, [("location", "/200")]).into_response(),
        429 => (code, [("retry-after", "7200")]).into_response(),
        500 => (code, b"broken\0\xff".repeat(10_000)).into_response(),
        _ => (code, "noted").into_response(),
    }
}
