//! Streams git fetches from the bridge of a repository's host, which keeps the credentials.

use std::time::Duration;

use anyhow::{Context, ensure};
use axum::body::Body;
use axum::extract::Request;
use axum::http::StatusCode;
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
    github: Bridge,
    git: Bridge,
}

struct Bridge {
    name: &'static str,
    setting: &'static str,
    /// `None` if the setting is empty.
    target: Option<(Client, Url)>,
}

impl Bridge {
    fn new(name: &'static str, setting: &'static str, url: &str) -> anyhow::Result<Self> {
        let (url, mut target) = (url.trim().trim_end_matches('/'), None);
        if !url.is_empty() {
            let url = Url::parse(&format!("{url}/git-upload-pack"));
            let url = url.with_context(|| format!("{setting} is not a valid URL"))?;
            ensure!(
                matches!(url.scheme(), "http" | "https"),
                "{setting} must begin with http:// or https://"
            );
            let client = http_client::direct(url.as_str())?
                .read_timeout(IDLE_TIMEOUT)
                .build();
            let client = client
                .with_context(|| format!("cannot create the HTTP client for the {name} bridge"))?;
            target = Some((client, url));
        }
        Ok(Self {
            name,
            setting,
            target,
        })
    }
}

impl GitProxy {
    /// # Errors
    /// When a URL is neither empty nor an HTTP URL.
    pub fn new(github_url: &str, git_url: &str) -> anyhow::Result<Self> {
        Ok(Self {
            github: Bridge::new("GitHub", "API_GITHUB_BRIDGE_URL", github_url)?,
            git: Bridge::new("git", "API_GIT_BRIDGE_URL", git_url)?,
        })
    }

    /// A GET lists the refs of the ticket's repository, and a POST fetches from it. The response
    /// holds `permit` until it ends.
    ///
    /// # Errors
    /// 409 without the bridge's URL, 413 when the body is too large, 503 when the bridge cannot be reached.
    pub async fn forward(
        &self,
        ticket: &str,
        request: Request,
        permit: impl Send + 'static,
    ) -> ApiResult<Response> {
        let (
            Bridge {
                name,
                setting,
                target,
            },
            ticket,
        ) = match ticket.strip_prefix("git:") {
            Some(ticket) => (&self.git, ticket),
            None => (&self.github, ticket),
        };
        let (client, url) = target.as_ref().ok_or_else(|| {
            let detail = format!("The git proxy is not configured: {setting} is not set.");
            ApiError::new(StatusCode::CONFLICT, "wrong_state", detail)
        })?;
        let (parts, content) = request.into_parts();
        let content = body::read(content, Bounds::mebibytes(4)).await?;
        let request = client.request(parts.method, url.clone()).body(content);
        let request = request.headers(only(REQUEST_HEADERS, &parts.headers));
        let response = request.bearer_auth(ticket).send().await.map_err(|error| {
            tracing::warn!(
                "the {name} bridge cannot be reached: {}",
                error.without_url()
            );
            ApiError::unavailable_because(format!(
                "The {name} bridge cannot be reached at {setting}."
            ))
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
