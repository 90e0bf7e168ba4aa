//! A proxy to the sandbox runner, for commands, logs and files. It does no authorization, so
//! callers must check with the database first.

use std::pin::Pin;
use std::sync::{Mutex, PoisonError};
use std::task::{Context as TaskContext, Poll};
use std::time::Duration;

use anyhow::{Context, ensure};
use axum::body::{Body, Bytes, HttpBody};
use axum::http::{HeaderValue, StatusCode, header};
use axum::response::Response;
use devart_kit::http_client;
use futures::StreamExt;
use hyper::body::Frame;
use reqwest::{Client, RequestBuilder};
use secrecy::{ExposeSecret, SecretString};
use serde::Deserialize;
use url::Url;
use uuid::Uuid;

use crate::error::{ApiError, ApiResult};
use crate::model::sandbox::{SandboxCommand, SandboxLogQuery, SandboxPath};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

const JSON: &str = "application/json";
const LOG: &str = "text/plain; charset=utf-8";

/// The media type of file transfers.
pub const ARCHIVE: &str = "application/x-tar";

/// A proxy to the sandbox runner.
pub struct SandboxProxy {
    client: Client,
    url: Url,
    secret: SecretString,
}

impl SandboxProxy {
    /// Returns `None` if `url` is empty.
    ///
    /// # Errors
    /// When `url` is not a valid `http://` URL, or the secret is empty.
    pub fn new(url: &str, secret: &SecretString) -> anyhow::Result<Option<Self>> {
        if url.trim().is_empty() {
            return Ok(None);
        }
        let url = Url::parse(url.trim()).context("API_SANDBOX_URL is not a valid URL")?;
        ensure!(
            url.scheme() == "http",
            "API_SANDBOX_URL must begin with http://"
        );
        ensure!(
            !secret.expose_secret().trim().is_empty(),
            "API_SANDBOX_URL is set, but not API_SANDBOX_SECRET"
        );
        let client = http_client::local().connect_timeout(CONNECT_TIMEOUT);
        Ok(Some(Self {
            client: client.build().context("cannot create the HTTP client")?,
            url,
            secret: secret.clone(),
        }))
    }

    /// Runs a command. The response starts when the command starts, and ends when it exits.
    ///
    /// # Errors
    /// The runner's error, or 503 when it does not respond.
    pub async fn run(&self, id: Uuid, command: &SandboxCommand) -> ApiResult<Response> {
        let request = self.client.post(self.at(id, "exec")).json(command);
        self.pass(request, JSON).await
    }

    /// Streams the log of a sandbox.
    ///
    /// # Errors
    /// The runner's error, or 503 when it does not respond.
    pub async fn logs(&self, id: Uuid, query: &SandboxLogQuery) -> ApiResult<Response> {
        let mut url = self.at(id, "logs");
        url.query_pairs_mut()
            .append_pair("follow", &query.follow.to_string())
            .append_pair("tail_lines", &query.tail_lines.to_string());
        self.pass(self.client.get(url), LOG).await
    }

    /// Streams a file or folder of a sandbox as an archive.
    ///
    /// # Errors
    /// The runner's error, or 503 when it does not respond.
    pub async fn read_files(&self, id: Uuid, path: &SandboxPath) -> ApiResult<Response> {
        let request = self.client.get(self.files(id, path));
        self.pass(request, ARCHIVE).await
    }

    /// Unpacks an archive in a folder of a sandbox.
    ///
    /// # Errors
    /// The runner's error, or 503 when it does not respond.
    pub async fn write_files(&self, id: Uuid, path: &SandboxPath, archive: Body) -> ApiResult<()> {
        let request = self.client.put(self.files(id, path));
        let request = request.header(header::CONTENT_TYPE, ARCHIVE);
        let archive = reqwest::Body::wrap(Passed(Mutex::new(archive)));
        self.ask(request.body(archive)).await.map(drop)
    }

    fn files(&self, id: Uuid, path: &SandboxPath) -> Url {
        let mut url = self.at(id, "files");
        url.query_pairs_mut().append_pair("path", &path.path);
        url
    }

    fn at(&self, id: Uuid, what: &str) -> Url {
        let mut url = self.url.clone();
        url.set_path(&format!("/sandboxes/{id}/{what}"));
        url
    }

    /// Streams the runner's response with a fixed Content-Type, so that a sandbox cannot choose it.
    async fn pass(
        &self,
        request: RequestBuilder,
        content_type: &'static str,
    ) -> ApiResult<Response> {
        let answer: axum::http::Response<reqwest::Body> = self.ask(request).await?.into();
        let mut response = Response::new(Body::new(answer.into_body()));
        let content_type = HeaderValue::from_static(content_type);
        response
            .headers_mut()
            .insert(header::CONTENT_TYPE, content_type);
        Ok(response)
    }

    async fn ask(&self, request: RequestBuilder) -> ApiResult<reqwest::Response> {
        let request = request.bearer_auth(self.secret.expose_secret());
        let answer = request.send().await.map_err(|error| {
            let error = error.without_url();
            tracing::warn!(%error, "the sandbox runner is not responding: {error}");
            away()
        })?;
        match answer.status().is_success() {
            true => Ok(answer),
            false => Err(refusal(answer).await),
        }
    }
}

/// Cuts off the response's body when `end` completes.
pub fn until(answer: Response, end: impl Future<Output = ()> + Send + 'static) -> Response {
    answer.map(|body| Body::from_stream(body.into_data_stream().take_until(end)))
}

fn away() -> ApiError {
    ApiError::unavailable_because("the sandbox runner is not responding; try again")
}

/// The body of the runner's error responses.
#[derive(Deserialize)]
struct Refusal {
    code: String,
    detail: String,
    field: Option<String>,
}

async fn refusal(answer: reqwest::Response) -> ApiError {
    let status = answer.status();
    match answer.json::<Refusal>().await {
        Ok(refusal) if status != StatusCode::UNAUTHORIZED => refusal.into(),
        _ => {
            tracing::error!(%status, "the sandbox runner returned {status}: check that it has the same API_SANDBOX_SECRET");
            away()
        }
    }
}

impl From<Refusal> for ApiError {
    fn from(refusal: Refusal) -> Self {
        let Refusal {
            code,
            detail,
            field,
        } = refusal;
        let error = match &*code {
            "not_found" => Self::not_found(detail),
            "wrong_state" => Self::new(StatusCode::CONFLICT, "wrong_state", detail),
            "invalid_argument" => {
                let status = StatusCode::UNPROCESSABLE_ENTITY;
                Self::new(status, "invalid_argument", detail)
            }
            _ => Self::unavailable_because(detail),
        };
        match field {
            Some(field) => error.with_field(field),
            None => error,
        }
    }
}

/// A forwarded body. The mutex only makes it `Sync`, as reqwest requires, and is never locked.
struct Passed(Mutex<Body>);

impl HttpBody for Passed {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(
        self: Pin<&mut Self>,
        context: &mut TaskContext<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        let body = self.get_mut().0.get_mut();
        Pin::new(body.unwrap_or_else(PoisonError::into_inner)).poll_frame(context)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_needs_a_secret() {
        let door = |url: &str, secret: &str| SandboxProxy::new(url, &secret.into());
        assert!(door("", "").expect("valid").is_none());
        assert!(door("http://127.0.0.1:1", "s").expect("valid").is_some());
        for (url, secret) in [("http://a", " "), ("https://a", "s"), ("a", "s")] {
            assert!(door(url, secret).is_err(), "{url}");
        }
    }

    #[test]
    fn a_path_goes_to_the_runner_as_it_is() {
        let door = SandboxProxy::new("http://127.0.0.1:1/", &"s".into()).expect("valid");
        let path = SandboxPath {
            path: "/a b/../ü&follow=1".to_owned(),
        };
        let url = door.expect("an address").files(Uuid::nil(), &path);
        let id = Uuid::nil();
        assert_eq!(url.path(), format!("/sandboxes/{id}/files"));
        let pairs: Vec<_> = url.query_pairs().into_owned().collect();
        assert_eq!(pairs, [("path".to_owned(), path.path)]);
    }

    #[test]
    fn runner_errors_keep_their_detail_and_unauthenticated_becomes_503() {
        let refused = |code: &str| {
            ApiError::from(Refusal {
                code: code.to_owned(),
                detail: "in words".to_owned(),
                field: Some("path".to_owned()),
            })
        };
        for (code, status) in [
            ("not_found", 404),
            ("wrong_state", 409),
            ("invalid_argument", 422),
            ("unauthenticated", 503),
        ] {
            let document = refused(code).document();
            assert_eq!(document["status"], status, "{code}");
            assert_eq!(document["detail"], "in words");
            assert_eq!(document["field"], "path");
        }
    }
}
