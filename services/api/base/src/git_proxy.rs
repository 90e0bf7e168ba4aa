//! Streams git fetches from the GitHub bridge, which keeps GitHub's token.

use std::time::Duration;

use anyhow::{Context, ensure};
use axum::body::Body;
use axum::extract::Request;
use axum::response::{IntoResponse, Response};
use devart_kit::http_client;
use http_body_util::BodyExt;
use reqwest::Client;
use url::Url;

use crate::error::{ApiError, ApiResult};
use crate::intake::body::{self, Bounds};
use crate::postgrest::only;

/// git compresses long requests. They pass through unchanged.
const REQUEST_HEADERS: &[&str] = &[
    "accept",
    "content-encoding",
    "content-type",
    "git-protocol",
    "user-agent",
];

/// A fetch may take any time, but git sends a keepalive every few seconds.
const IDLE_TIMEOUT: Duration = Duration::from_mins(5);

pub struct GitProxy {
    client: Client,
    url: Url,
}

impl GitProxy {
    /// `None` if `url` is empty.
    ///
    /// # Errors
    /// When `url` is not an HTTP URL.
    pub fn new(url: &str) -> anyhow::Result<Option<Self>> {
        let url = url.trim().trim_end_matches('/');
        if url.is_empty() {
            return Ok(None);
        }
        let url = Url::parse(&format!("{url}/git-upload-pack"));
        let url = url.context("API_GITHUB_BRIDGE_URL is not a valid URL")?;
        ensure!(
            matches!(url.scheme(), "http" | "https"),
            "API_GITHUB_BRIDGE_URL must begin with http:// or https://"
        );
        let client = http_client::direct(url.as_str())?
            .read_timeout(IDLE_TIMEOUT)
            .build();
        let client = client.context("cannot create the HTTP client for the GitHub bridge")?;
        Ok(Some(Self { client, url }))
    }

    /// A GET lists the refs of the ticket's repository, and a POST fetches from it. The response
    /// holds `permit` until it ends.
    ///
    /// # Errors
    /// 413 when the body is too large, 503 when the bridge cannot be reached.
    pub async fn forward(
        &self,
        ticket: &str,
        request: Request,
        permit: impl Send + 'static,
    ) -> ApiResult<Response> {
        let (parts, content) = request.into_parts();
        let content = body::read(content, Bounds::mebibytes(4)).await?;
        let request = self
            .client
            .request(parts.method, self.url.clone())
            .body(content);
        let request = request.headers(only(REQUEST_HEADERS, &parts.headers));
        let response = request.bearer_auth(ticket).send().await.map_err(|error| {
            tracing::warn!(
                "the GitHub bridge cannot be reached: {}",
                error.without_url()
            );
            ApiError::unavailable_because(
                "The GitHub bridge cannot be reached at API_GITHUB_BRIDGE_URL.",
            )
        })?;
        let (status, headers) = (
            response.status(),
            only(&["content-type"], response.headers()),
        );
        let body = reqwest::Body::from(response).map_frame(move |frame| {
            let _held = &permit;
            frame
        });
        Ok((status, headers, Body::new(body)).into_response())
    }
}
