//! Calls to the HTTP API as an agent.

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use anyhow::Result;
use devart_kit::{http_client, version};
use reqwest::{Client, Method, RequestBuilder, Response, StatusCode};
use serde_json::Value;
use sha2::{Digest, Sha256};
use tokio::time::{Instant, sleep};
use uuid::Uuid;

/// Longer than a claim waits for a task.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(40);
/// How long a request is retried after a temporary failure. During an outage there is no limit.
const RETRY_FOR: Duration = Duration::from_secs(120);

/// A request that did not succeed.
#[derive(Debug)]
pub struct Failure {
    /// None if there was no response.
    pub status: Option<u16>,
    pub code: String,
    detail: String,
}

impl Failure {
    /// Whether the same request may succeed later.
    pub fn is_temporary(&self) -> bool {
        !matches!(self.code.as_str(), "no_gateway" | "local_file")
            && matches!(self.status, None | Some(408 | 429 | 500..))
    }

    /// Whether the API or its database is unavailable.
    pub fn is_outage(&self) -> bool {
        self.is_temporary() && matches!(self.status, None | Some(502..=504))
    }

    /// Whether the task no longer belongs to this attempt.
    pub fn is_lease_lost(&self) -> bool {
        matches!(self.status, Some(401 | 403 | 404 | 409))
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.detail)
    }
}

impl std::error::Error for Failure {}

/// The file that a request reads or writes has failed.
impl From<std::io::Error> for Failure {
    fn from(error: std::io::Error) -> Self {
        Self {
            status: None,
            code: "local_file".to_owned(),
            detail: format!("cannot use a temporary file: {error}"),
        }
    }
}

/// The API and an agent's key.
#[derive(Clone)]
pub struct Api {
    client: Client,
    pub url: String,
    key_header: &'static str,
    key: String,
    is_impatient: Arc<AtomicBool>,
    missed_beats: Arc<AtomicU64>,
}

impl Api {
    pub fn new(url: &str, key: &str) -> Result<Self> {
        let client = http_client::toward(url)?.timeout(REQUEST_TIMEOUT).build()?;
        Ok(Self {
            client,
            url: url.trim_end_matches('/').to_owned(),
            key_header: "X-Agent-Key",
            key: key.trim().to_owned(),
            is_impatient: Arc::default(),
            missed_beats: Arc::default(),
        })
    }

    /// The same client with connections of its own, for another runtime.
    pub fn reconnected(&self) -> Result<Self> {
        Ok(Self {
            client: Self::new(&self.url, &self.key)?.client,
            ..self.clone()
        })
    }

    /// Identifies the agent without revealing its key.
    pub fn fingerprint(&self) -> String {
        hex::encode(Sha256::digest(format!("{} {}", self.url, self.key)))
    }

    /// The gateway, as the same agent.
    pub fn gateway(&self, reported_url: &str) -> Result<Self> {
        let gateway = Self::new(&gateway_root(reported_url), &self.key)?;
        Ok(Self {
            key_header: "Authorization",
            key: format!("Bearer {}", self.key),
            ..gateway
        })
    }

    /// Fails if the server is older than the runner. Returns the agent.
    pub async fn introduce(&self) -> Result<Value> {
        let sent = self.request(Method::GET, "/api/me").send().await;
        let response = sent.map_err(|it| self.unreachable(it))?;
        version::check_server(response.headers())?;
        let status = response.status();
        let body = response.bytes().await.map_err(|it| self.unreachable(it))?;
        let agent = serde_json::from_slice(&body).ok();
        let agent = agent.filter(|_| status.is_success());
        Ok(agent.ok_or_else(|| self.refusal(status, &body))?)
    }

    pub async fn get(&self, path: &str) -> Result<Value, Failure> {
        self.send(Method::GET, path, None, None).await
    }

    /// Sends a request, and repeats it with the same idempotency key while the API is unavailable.
    pub async fn change(&self, method: Method, path: &str, body: &Value) -> Result<Value, Failure> {
        let key = Some(Uuid::new_v4());
        self.retrying(|| self.send(method.clone(), path, Some(body), key))
            .await
    }

    /// Repeats a request while the API is unavailable.
    pub async fn retrying<T, F>(&self, send: impl Fn() -> F) -> Result<T, Failure>
    where
        F: Future<Output = Result<T, Failure>>,
    {
        let mut deadline = Instant::now() + RETRY_FOR;
        let mut missed_beats = self.missed_beats();
        loop {
            let failure = match send().await {
                Err(failure) if failure.is_temporary() => failure,
                outcome => return outcome,
            };
            // Extend the deadline only while heartbeats fail too, which indicates an outage.
            if self.missed_beats() > missed_beats {
                missed_beats = self.missed_beats();
                deadline = Instant::now() + RETRY_FOR;
            }
            let is_impatient = self.is_impatient.load(Ordering::Relaxed);
            if Instant::now() > deadline || is_impatient && failure.is_outage() {
                return Err(failure);
            }
            sleep(Duration::from_secs(1)).await;
        }
    }

    /// How many heartbeats have failed because of an outage.
    pub fn missed_beats(&self) -> u64 {
        self.missed_beats.load(Ordering::Relaxed)
    }

    pub fn note_missed_beat(&self) {
        self.missed_beats.fetch_add(1, Ordering::Relaxed);
    }

    /// Makes all later requests fail during an outage instead of retrying.
    pub fn stop_waiting(&self) {
        self.is_impatient.store(true, Ordering::Relaxed);
    }

    /// Sends a request once. An empty response is null.
    pub async fn send(
        &self,
        method: Method,
        path: &str,
        body: Option<&Value>,
        idempotency_key: Option<Uuid>,
    ) -> Result<Value, Failure> {
        let mut request = self.request(method, path);
        if let Some(body) = body {
            request = request.json(body);
        }
        if let Some(key) = idempotency_key {
            request = request.header("Idempotency-Key", key.to_string());
        }
        match self.bytes(request).await?.as_slice() {
            [] => Ok(Value::Null),
            body => serde_json::from_slice(body).map_err(|_| self.refusal(StatusCode::OK, body)),
        }
    }

    pub fn request(&self, method: Method, path: &str) -> RequestBuilder {
        let request = self.client.request(method, format!("{}{path}", self.url));
        request.header(self.key_header, self.key.as_bytes())
    }

    /// The body of a successful response.
    pub async fn bytes(&self, request: RequestBuilder) -> Result<Vec<u8>, Failure> {
        let body = self.response(request).await?.bytes().await;
        Ok(body.map_err(|it| self.unreachable(it))?.into())
    }

    /// A successful response, whose body has not been read.
    pub async fn response(&self, request: RequestBuilder) -> Result<Response, Failure> {
        let response = request.send().await.map_err(|it| self.unreachable(it))?;
        let status = response.status();
        if status.is_success() {
            return Ok(response);
        }
        let body = response.bytes().await.map_err(|it| self.unreachable(it))?;
        Err(self.refusal(status, &body))
    }

    pub fn unreachable(&self, error: reqwest::Error) -> Failure {
        let cause = http_client::root_cause(&error);
        Failure {
            status: None,
            code: String::new(),
            detail: format!("cannot reach {}: {cause}", self.url),
        }
    }

    fn refusal(&self, status: StatusCode, body: &[u8]) -> Failure {
        let url = &self.url;
        let problem: Value = serde_json::from_slice(body).unwrap_or_default();
        let foreign = || format!("{url} responded {status}, but not as devart's API does");
        Failure {
            status: Some(status.as_u16()),
            code: problem["code"].as_str().unwrap_or_default().to_owned(),
            detail: problem["detail"]
                .as_str()
                .map_or_else(foreign, str::to_owned),
        }
    }
}

/// The gateway's address without `/v1`. `DEVART_GATEWAY_URL` overrides what the API reports.
pub fn gateway_root(reported_url: &str) -> String {
    let given = std::env::var("DEVART_GATEWAY_URL").ok();
    let url = given
        .as_deref()
        .filter(|it| !it.is_empty())
        .unwrap_or(reported_url);
    url.trim_end_matches('/').trim_end_matches("/v1").to_owned()
}
