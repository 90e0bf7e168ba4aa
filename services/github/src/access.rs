//! Sends requests to GitHub as one App installation, as the App, or with a token. Handles
//! authentication and rate limits.

use std::sync::Arc;

use chrono::TimeDelta;
use http_body_util::BodyExt;
use hyper::header::LOCATION;
use hyper::http::request::Builder;
use hyper::{HeaderMap, Method, StatusCode};
use octocrab::{Octocrab, map_github_error};
use serde::de::DeserializeOwned;
use serde_json::Value;
use tokio::sync::{Mutex, MutexGuard};

use crate::health::Health;
use crate::limit::Limit;
use crate::refusal::{Kind, Refusal};

/// How long before its expiry an installation token is renewed. Tokens are valid for an hour.
const RENEWAL_MARGIN: TimeDelta = TimeDelta::minutes(5);

/// GitHub's maximum page size.
pub const PAGE: usize = 100;

/// An authenticated GitHub client with its own rate limit.
pub struct Access {
    client: Octocrab,
    is_installation: bool,
    limit: Limit,
    /// Lets concurrent callers share one token renewal.
    renewing: Mutex<()>,
    health: Arc<Health>,
}

/// A successful response from GitHub.
pub struct Response {
    pub headers: HeaderMap,
    body: Vec<u8>,
}

impl Access {
    /// Authenticates as the App itself, or with the configured token.
    pub fn own(client: Octocrab, health: Arc<Health>) -> Self {
        Self::new(client, false, health)
    }

    /// Authenticates as an installation of the App.
    pub fn installation(client: Octocrab, health: Arc<Health>) -> Self {
        Self::new(client, true, health)
    }

    fn new(client: Octocrab, is_installation: bool, health: Arc<Health>) -> Self {
        Self {
            client,
            is_installation,
            limit: Limit::default(),
            renewing: Mutex::default(),
            health,
        }
    }

    /// The underlying client. Installation clients are derived from the App's.
    pub fn client(&self) -> &Octocrab {
        &self.client
    }

    /// Ensures that an installation has a token that is valid for a few more minutes.
    pub async fn log_in(&self) -> Result<(), Refusal> {
        if !self.is_installation {
            return Ok(());
        }
        self.limit.check()?;
        let _renewing = self.renewing.lock().await;
        let token = self.client.installation_token_with_buffer(RENEWAL_MARGIN);
        let outcome = token.await.map(drop).map_err(Refusal::from);
        outcome.map_err(|refusal| self.refused(refusal.of("logging in as an installation")))
    }

    /// Sends a GET request and parses the response.
    pub async fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T, Refusal> {
        self.send(Method::GET, path, None).await?.json()
    }

    /// Reads a list page by page, until `take` returns false.
    pub async fn list<T: DeserializeOwned>(
        &self,
        path: &str,
        most_pages: usize,
        mut take: impl FnMut(Vec<T>) -> bool,
    ) -> Result<(), Refusal> {
        let separator = if path.contains('?') { '&' } else { '?' };
        for page in 1..=most_pages {
            let path = format!("{path}{separator}per_page={PAGE}&page={page}");
            let items: Vec<T> = self.get(&path).await?;
            let is_last = items.len() < PAGE;
            if !take(items) || is_last {
                break;
            }
        }
        Ok(())
    }

    /// Sends a write request and discards the response.
    pub async fn change(&self, method: Method, path: &str, body: &Value) -> Result<(), Refusal> {
        self.send_write(method, path, Some(body)).await.map(drop)
    }

    /// Sends a write request once no other write is in progress.
    pub async fn send_write(
        &self,
        method: Method,
        path: &str,
        body: Option<&Value>,
    ) -> Result<Response, Refusal> {
        self.limit.check()?;
        let _turn = self.limit.lock_writes().await;
        self.send(method, path, body).await
    }

    /// Keeps other writes waiting, for a caller that checks something right before its own.
    pub async fn lock_writes(&self) -> MutexGuard<'_, ()> {
        self.limit.lock_writes().await
    }

    /// Returns the URL outside the API to which a download redirects.
    pub async fn location(&self, path: &str) -> Result<String, Refusal> {
        let headers = self.send(Method::GET, path, None).await?.headers;
        let location = headers.get(LOCATION).and_then(|it| it.to_str().ok());
        location
            .map(str::to_owned)
            .ok_or_else(|| Refusal::invalid("GitHub named no download."))
    }

    /// Sends a request, and records its outcome in the metrics, rate limit and health.
    pub async fn send(
        &self,
        method: Method,
        path: &str,
        body: Option<&Value>,
    ) -> Result<Response, Refusal> {
        self.limit.check()?;
        let request = format!("{method} {path}");
        match self.exchange(method, path, body).await {
            Ok(answer) => {
                count("accepted");
                self.limit.accepted(&answer.headers);
                self.health.accepted();
                Ok(answer)
            }
            Err(error) => Err(self.refused(Refusal::from(error).of(&request))),
        }
    }

    async fn exchange(
        &self,
        method: Method,
        path: &str,
        body: Option<&Value>,
    ) -> octocrab::Result<Response> {
        let request = Builder::new().method(method).uri(path);
        let request = self.client.build_request(request, body)?;
        let mut response = self.client.execute(request).await?;
        let is_download = response.status() == StatusCode::FOUND && path.ends_with("/logs");
        if !is_download {
            response = map_github_error(response).await?;
        }
        let (head, body) = response.into_parts();
        Ok(Response {
            headers: head.headers,
            body: body.collect().await?.to_bytes().to_vec(),
        })
    }

    fn refused(&self, refusal: Refusal) -> Refusal {
        count(match refusal.kind {
            Kind::Limited(_) => "limited",
            Kind::Permanent(_) => "refused",
            Kind::Unauthenticated | Kind::Failed => "failed",
        });
        self.health.refused(&refusal);
        self.limit.refused(refusal)
    }
}

fn count(outcome: &'static str) {
    metrics::counter!("devart_github_requests_total", "outcome" => outcome).increment(1);
}

impl Response {
    /// Parses the body.
    pub fn json<T: DeserializeOwned>(&self) -> Result<T, Refusal> {
        serde_json::from_slice(&self.body).map_err(Refusal::unreadable)
    }
}
