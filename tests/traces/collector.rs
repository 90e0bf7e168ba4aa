//! An OTLP/HTTP receiver that needs a token, and can be unavailable.

use std::sync::{Arc, Mutex, MutexGuard};

use anyhow::{Result, ensure};
use axum::Router;
use axum::body::Bytes;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use axum::routing::post;
use serde_json::Value;
use tokio::net::TcpListener;
use tokio_util::task::AbortOnDropHandle;

use crate::support::cli::Folder;
use crate::support::python::python;

#[derive(Default)]
pub struct Received {
    pub is_down: bool,
    pub refusals: usize,
    bytes: Vec<u8>,
}

pub struct Collector {
    pub url: String,
    received: Arc<Mutex<Received>>,
    _server: AbortOnDropHandle<()>,
}

impl Collector {
    pub async fn start() -> Result<Self> {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let url = format!("http://{}", listener.local_addr()?);
        let received = Arc::new(Mutex::new(Received::default()));
        let router: Router = Router::new()
            .route("/v1/traces", post(receive))
            .with_state(Arc::clone(&received));
        let server = tokio::spawn(async move {
            let _ = axum::serve(listener, router).await;
        });
        Ok(Self {
            url,
            received,
            _server: AbortOnDropHandle::new(server),
        })
    }

    pub fn state(&self) -> MutexGuard<'_, Received> {
        self.received.lock().expect("no panic")
    }

    /// The spans so far by start time, each with its attributes as members.
    pub async fn spans(&self) -> Result<Vec<Value>> {
        let folder = Folder::new()?;
        let file = folder.write("request", &self.state().bytes)?;
        let script = concat!(env!("CARGO_MANIFEST_DIR"), "/traces/decode.py");
        let output = python("sdk")?.arg(script).arg(file).output().await?;
        ensure!(
            output.status.success(),
            "{}",
            String::from_utf8_lossy(&output.stderr)
        );
        Ok(serde_json::from_slice(&output.stdout)?)
    }
}

async fn receive(
    State(received): State<Arc<Mutex<Received>>>,
    headers: HeaderMap,
    body: Bytes,
) -> StatusCode {
    let mut received = received.lock().expect("no panic");
    let has = |name: &str, value: &str| headers.get(name).is_some_and(|it| it == value);
    if !has("authorization", "Basic dGVzdA==") {
        StatusCode::UNAUTHORIZED
    } else if !has("content-type", "application/x-protobuf") {
        StatusCode::UNSUPPORTED_MEDIA_TYPE
    } else if received.is_down {
        received.refusals += 1;
        StatusCode::SERVICE_UNAVAILABLE
    } else {
        received.bytes.extend_from_slice(&body);
        StatusCode::OK
    }
}
