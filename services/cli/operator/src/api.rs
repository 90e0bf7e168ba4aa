//! A client of the HTTP API.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use devart_kit::{http_client, version};
use reqwest::{Client, Method, RequestBuilder, Response};
use serde_json::Value;

/// The timeout for a response that is not streamed.
const TIMEOUT: Duration = Duration::from_secs(30);

/// An API client with a credential.
#[derive(Clone)]
pub struct Api {
    client: Client,
    /// The API's base URL.
    pub url: String,
    /// The name and value of the authentication header.
    credential: (&'static str, String),
    /// Sent with every request.
    pub idempotency_key: Option<String>,
    /// The project of every request.
    pub project: Option<&'static str>,
}

impl Api {
    /// Creates a client for the API at `url` with a user's token.
    pub fn new(url: &str, token: &str) -> Result<Self> {
        let client = http_client::toward(url)?;
        let client = client.build().context("creating an HTTP client")?;
        Ok(Self {
            client,
            url: url.to_owned(),
            credential: bearer(token),
            idempotency_key: None,
            project: None,
        })
    }

    /// The same client with another user's token.
    pub fn with_token(&self, token: &str) -> Self {
        Self {
            credential: bearer(token),
            ..self.clone()
        }
    }

    /// The same client with an agent's API key.
    pub fn with_key(&self, key: &str) -> Self {
        Self {
            credential: ("X-Agent-Key", key.to_owned()),
            ..self.clone()
        }
    }

    /// Sends a GET, and fails on an error status.
    pub async fn get(&self, path: &str) -> Result<Value> {
        success(path, self.send(Method::GET, path, None).await?)
    }

    /// Sends a POST, and fails on an error status.
    pub async fn post(&self, path: &str, body: &Value) -> Result<Value> {
        success(path, self.ask(path, body).await?)
    }

    /// Sends a PUT, and fails on an error status.
    pub async fn put(&self, path: &str, body: &Value) -> Result<Value> {
        success(path, self.send(Method::PUT, path, Some(body)).await?)
    }

    /// Sends a DELETE, and fails on an error status.
    pub async fn delete(&self, path: &str) -> Result<()> {
        success(path, self.send(Method::DELETE, path, None).await?).map(drop)
    }

    /// Returns the first item of a list that matches `is_it`, searching all pages.
    pub async fn find(&self, list: &str, is_it: impl Fn(&Value) -> bool) -> Result<Option<Value>> {
        let joint = if list.contains('?') { '&' } else { '?' };
        let first = format!("{list}{joint}limit=200");
        let mut path = first.clone();
        loop {
            let page = self.get(&path).await?;
            let items = page["items"].as_array();
            let items = items.with_context(|| format!("{list} has no items"))?;
            if let Some(item) = items.iter().find(|it| is_it(it)) {
                return Ok(Some(item.clone()));
            }
            match page["next_cursor"].as_str() {
                Some(cursor) => path = format!("{first}&cursor={cursor}"),
                None => return Ok(None),
            }
        }
    }

    /// Sends a POST. Returns the status and the body, even for an error status.
    pub async fn ask(&self, path: &str, body: &Value) -> Result<(u16, Value)> {
        self.send(Method::POST, path, Some(body)).await
    }

    /// Sends a request without a timeout, for a streamed response such as a command's output. An
    /// error status fails with the API's message.
    pub async fn follow(
        &self,
        method: Method,
        path: &str,
        body: Option<&Value>,
    ) -> Result<Response> {
        let answer = response(&self.url, self.request(method, path, body)).await?;
        let status = answer.status();
        if status.is_success() {
            return Ok(answer);
        }
        let problem: Value = answer.json().await.unwrap_or_default();
        match problem["detail"].as_str() {
            Some(detail) => bail!("{detail}"),
            None => bail!("the API returned {status}"),
        }
    }

    /// Sends a POST with these headers and without the credential.
    pub async fn post_from_outside(
        &self,
        path: &str,
        headers: &[(&str, &str)],
        body: Vec<u8>,
    ) -> Result<Value> {
        let request = self.client.post(self.at(path)).body(body);
        let request = headers.iter().fold(request, |request, (name, value)| {
            request.header(*name, value.as_bytes())
        });
        success(path, answer(&self.url, request).await?)
    }

    /// Downloads a text file. Returns the status and the body, even for an error status.
    pub async fn download(&self, path: &str) -> Result<(u16, String)> {
        let request = self.request(Method::GET, path, None).timeout(TIMEOUT);
        let response = response(&self.url, request).await?;
        let status = response.status().as_u16();
        let body = response.text().await;
        Ok((status, body.context("the response was interrupted")?))
    }

    /// Uploads a file. Returns the status and the body, even for an error status.
    pub async fn upload(&self, path: &str, content: Vec<u8>) -> Result<(u16, Value)> {
        answer(
            &self.url,
            self.request(Method::POST, path, None).body(content),
        )
        .await
    }

    /// Sends any request. Returns the status and the body, even for an error status.
    pub async fn send(
        &self,
        method: Method,
        path: &str,
        body: Option<&Value>,
    ) -> Result<(u16, Value)> {
        answer(&self.url, self.request(method, path, body)).await
    }

    fn request(&self, method: Method, path: &str, body: Option<&Value>) -> RequestBuilder {
        let (header, credential) = &self.credential;
        let request = self.client.request(method, self.at(path));
        let mut request = request.header(*header, credential.as_bytes());
        if let Some(project) = self.project {
            request = request.header("X-Devart-Project", project.as_bytes());
        }
        if let Some(key) = &self.idempotency_key {
            request = request.header("Idempotency-Key", key.as_bytes());
        }
        match body {
            Some(body) => request.json(body),
            None => request,
        }
    }

    fn at(&self, path: &str) -> String {
        format!("{}{path}", self.url)
    }
}

/// Sends the request. The server's first response must show that it is not older than this program.
async fn response(base: &str, request: RequestBuilder) -> Result<Response> {
    static IS_CHECKED: AtomicBool = AtomicBool::new(false);
    let (client, request) = request.build_split();
    let request = request.map_err(no_response)?;
    let is_change = !request.method().is_safe();
    // An older server would ignore what it does not know, such as `dry_run`. A stop is never held.
    let is_stop = request.url().path().ends_with("/api/stop");
    if is_change && !is_stop && !IS_CHECKED.load(Ordering::Relaxed) {
        let probe = client.get(format!("{base}/healthz")).timeout(TIMEOUT);
        let probe = probe.send().await.map_err(no_response)?;
        IS_CHECKED.store(version::check_server(probe.headers())?, Ordering::Relaxed);
    }
    let response = client.execute(request).await.map_err(no_response)?;
    if !IS_CHECKED.load(Ordering::Relaxed) {
        match version::check_server(response.headers()) {
            Ok(is_checked) => IS_CHECKED.store(is_checked, Ordering::Relaxed),
            Err(older) if is_change && response.status().is_success() => {
                bail!("{older}. The server has carried out this request nevertheless")
            }
            Err(older) => return Err(older.into()),
        }
    }
    Ok(response)
}

fn no_response(error: reqwest::Error) -> anyhow::Error {
    let text = match http_client::advice(&error) {
        Some(advice) => format!("cannot connect to the API ({advice})"),
        None => {
            "the API did not respond (check it with `devart status`, or run `devart up` in a clone)"
                .to_owned()
        }
    };
    anyhow::Error::new(error).context(text)
}

fn bearer(token: &str) -> (&'static str, String) {
    ("Authorization", format!("Bearer {token}"))
}

/// Sends the request, and returns the status and the body. An empty body is null.
async fn answer(base: &str, request: RequestBuilder) -> Result<(u16, Value)> {
    let response = response(base, request.timeout(TIMEOUT)).await?;
    let status = response.status().as_u16();
    let body = response
        .text()
        .await
        .context("the response was interrupted")?;
    if body.is_empty() {
        return Ok((status, Value::Null));
    }
    let value = serde_json::from_str(&body);
    if value.is_err() && status >= 300 {
        // A proxy's error page.
        return Ok((status, Value::Null));
    }
    let start: String = body.chars().take(100).collect();
    let value = value.with_context(|| format!("the API's response is not JSON: {start}"))?;
    Ok((status, value))
}

fn success(path: &str, (status, body): (u16, Value)) -> Result<Value> {
    ensure!(
        (200..300).contains(&status),
        "{path} returned {status}: {body}"
    );
    Ok(body)
}

/// Returns a string field of a response.
pub fn text(value: &Value, field: &str) -> Result<String> {
    let found = value.get(field).and_then(Value::as_str);
    found
        .map(str::to_owned)
        .with_context(|| format!("the response has no {field}: {value}"))
}
