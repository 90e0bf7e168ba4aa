//! Sends requests to GitHub as one App installation, as the App, or with a token. Handles
//! authentication and rate limits.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use http_body_util::BodyExt;
use hyper::header::{ACCEPT, IF_NONE_MATCH, LOCATION};
use hyper::http::request::Builder;
use hyper::{HeaderMap, Method, StatusCode};
use octocrab::{Octocrab, map_github_error};
use serde::de::DeserializeOwned;
use serde_json::Value;
use tokio::sync::MutexGuard;

use crate::graphql;
use crate::health::Health;
use crate::limit::Limit;
use crate::refusal::{Kind, OfGithub, Refusal};
use crate::tokens::{Installation, REPLICATION_POLL, Tokens};
use crate::transport::GRAPHQL;

/// GitHub's maximum page size.
pub const PAGE: usize = 100;

/// An authenticated GitHub client with its own rate limit.
pub struct Access {
    /// For an installation, this is the App's client, which issues its tokens.
    client: Octocrab,
    installation: Option<Arc<Installation>>,
    limit: Arc<Limit>,
    /// GraphQL has hourly points of its own. The secondary limits cover it too.
    points: Arc<Limit>,
    health: Arc<Health>,
}

/// A successful response from GitHub.
pub struct Response {
    status: StatusCode,
    pub headers: HeaderMap,
    body: Vec<u8>,
}

struct Request<'a> {
    method: Method,
    path: &'a str,
    body: Option<&'a Value>,
    /// Makes the request conditional.
    etag: Option<&'a str>,
    media_type: Option<&'a str>,
}

impl<'a> Request<'a> {
    fn new(method: Method, path: &'a str, body: Option<&'a Value>) -> Self {
        Self {
            method,
            path,
            body,
            etag: None,
            media_type: None,
        }
    }
}

impl Access {
    /// Authenticates as the App itself, or with the configured token.
    pub fn own(client: Octocrab, health: Arc<Health>) -> Self {
        Self {
            client,
            installation: None,
            limit: Arc::default(),
            points: Arc::default(),
            health,
        }
    }

    /// Authenticates as an installation of this App.
    pub fn installation(&self, id: u64) -> Self {
        Self {
            installation: Some(Arc::new(Installation::new(id))),
            ..Self::own(self.client.clone(), Arc::clone(&self.health))
        }
    }

    /// The same credentials, for requests whose failures do not affect the bridge's health.
    pub fn without_health(&self) -> Self {
        Self {
            installation: self.installation.clone(),
            limit: Arc::clone(&self.limit),
            points: Arc::clone(&self.points),
            ..Self::own(self.client.clone(), Arc::default())
        }
    }

    /// `None` for the App itself and for a token.
    pub fn installation_id(&self) -> Option<u64> {
        self.installation.as_ref().map(|it| it.id)
    }

    /// Returns an installation's tokens, which it renews if necessary.
    pub async fn log_in(&self) -> Result<Option<Arc<Tokens>>, Refusal> {
        let Some(installation) = &self.installation else {
            return Ok(None);
        };
        self.limit.check()?;
        let outcome = installation.tokens(&self.client).await.map(Some);
        outcome.map_err(|refusal| {
            self.refused(&self.limit, refusal.of("logging in as an installation"))
        })
    }

    pub async fn has_new_tokens(&self) -> bool {
        match &self.installation {
            Some(installation) => installation.has_new_tokens().await,
            None => false,
        }
    }

    /// Sends a GET request and parses the response.
    pub async fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T, Refusal> {
        self.send(Method::GET, path, None).await?.json()
    }

    /// Like [`Self::get`], and each text also has its HTML.
    pub async fn get_rendered(&self, path: &str) -> Result<Value, Refusal> {
        let request = Request {
            media_type: Some("application/vnd.github.full+json"),
            ..Request::new(Method::GET, path, None)
        };
        self.send_as(|it| &it.general, &request).await?.json()
    }

    /// Returns `None` if the resource still has this ETag. That does not count against the hourly
    /// limit.
    pub async fn get_if_changed(
        &self,
        path: &str,
        etag: Option<&str>,
    ) -> Result<Option<Response>, Refusal> {
        let request = Request {
            etag,
            ..Request::new(Method::GET, path, None)
        };
        let response = self.send_as(|it| &it.general, &request).await?;
        Ok((response.status != StatusCode::NOT_MODIFIED).then_some(response))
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

    pub async fn send(
        &self,
        method: Method,
        path: &str,
        body: Option<&Value>,
    ) -> Result<Response, Refusal> {
        self.send_as(|it| &it.general, &Request::new(method, path, body))
            .await
    }

    /// Sends a request that creates or moves a ref. Only it and a merge have the permission for
    /// workflows.
    pub async fn move_ref(&self, path: &str, body: &Value) -> Result<Response, Refusal> {
        self.send_as(
            |it| &it.for_refs,
            &Request::new(Method::POST, path, Some(body)),
        )
        .await
    }

    /// Sends a request to merge. The caller holds the lock on writes.
    pub async fn merge(&self, path: &str, body: &Value) -> Result<Response, Refusal> {
        self.send_as(
            |it| &it.for_refs,
            &Request::new(Method::PUT, path, Some(body)),
        )
        .await
    }

    async fn send_as(
        &self,
        client: fn(&Tokens) -> &Octocrab,
        request: &Request<'_>,
    ) -> Result<Response, Refusal> {
        let (Some(tokens), Some(installation)) = (self.log_in().await?, &self.installation) else {
            return self.send_once(&self.client, request).await;
        };
        loop {
            let may_lag = tokens.are_new() && !tokens.has_worked.load(Ordering::Relaxed);
            let outcome = self.send_once(client(&tokens), request).await;
            match &outcome {
                Ok(_) => tokens.has_worked.store(true, Ordering::Relaxed),
                Err(it) if it.is_missing() && may_lag => {
                    tokio::time::sleep(REPLICATION_POLL).await;
                    continue;
                }
                Err(it) if it.kind == Kind::Unauthenticated && !tokens.are_new() => {
                    installation.forget_tokens().await;
                }
                Err(_) => {}
            }
            return outcome;
        }
    }

    /// Sends a request, and records its outcome in the metrics, rate limit and health.
    async fn send_once(
        &self,
        client: &Octocrab,
        request: &Request<'_>,
    ) -> Result<Response, Refusal> {
        let is_graphql = request.path == GRAPHQL;
        let hourly = if is_graphql {
            &self.points
        } else {
            &self.limit
        };
        self.limit.check()?;
        hourly.check()?;
        let refusal = match Self::exchange(client, request).await {
            Ok(answer) => {
                hourly.accepted(&answer.headers);
                let limit = is_graphql.then(|| graphql::limit(&answer.headers, &answer.body));
                let Some(refusal) = limit.flatten() else {
                    count("accepted");
                    self.health.accepted();
                    return Ok(answer);
                };
                refusal
            }
            Err(error) => Refusal::of_error(error),
        };
        let is_of_points = is_graphql && refusal.words.contains("API rate limit");
        let limit = if is_of_points {
            &self.points
        } else {
            &self.limit
        };
        let name = format!("{} {}", request.method, request.path);
        Err(self.refused(limit, refusal.of(&name)))
    }

    async fn exchange(client: &Octocrab, request: &Request<'_>) -> octocrab::Result<Response> {
        let mut builder = Builder::new().method(&request.method).uri(request.path);
        if let Some(etag) = request.etag {
            builder = builder.header(IF_NONE_MATCH, etag);
        }
        if let Some(media_type) = request.media_type {
            builder = builder.header(ACCEPT, media_type);
        }
        let mut response = client
            .execute(client.build_request(builder, request.body)?)
            .await?;
        let is_expected = match response.status() {
            StatusCode::FOUND => request.path.ends_with("/logs"),
            StatusCode::NOT_MODIFIED => request.etag.is_some(),
            // Their bodies have the same form as that of a success.
            StatusCode::BAD_REQUEST | StatusCode::CONFLICT => {
                request.path.ends_with("/merge-async")
            }
            _ => false,
        };
        if !is_expected {
            response = map_github_error(response).await?;
        }
        let (head, body) = response.into_parts();
        Ok(Response {
            status: head.status,
            headers: head.headers,
            body: body.collect().await?.to_bytes().to_vec(),
        })
    }

    fn refused(&self, limit: &Limit, refusal: Refusal) -> Refusal {
        count(match refusal.kind {
            Kind::Limited(_) => "limited",
            Kind::Permanent(_) => "refused",
            Kind::Unauthenticated | Kind::Failed => "failed",
        });
        self.health.refused(&refusal);
        limit.refused(refusal)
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
