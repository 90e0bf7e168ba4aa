//! Forwards `/rest/v1` to PostgREST, where Supabase clients expect it. PostgREST verifies the token
//! and the database applies its policies, so nothing is decided here.

mod replies;

use anyhow::{Context, ensure};
use axum::extract::Request;
use axum::http::{HeaderMap, Uri};
use axum::response::Response;
use devart_kit::http_client;
use reqwest::Client;
use url::Url;

use crate::error::{ApiError, ApiResult};
use crate::intake::body::{self, Bounds};

const PREFIX: &str = "/rest/v1";

/// Cookies and hop-by-hop headers are not forwarded.
const REQUEST_HEADERS: &[&str] = &[
    "accept",
    "accept-profile",
    "apikey",
    "authorization",
    "content-profile",
    "content-type",
    "prefer",
    "range",
    "range-unit",
    "x-devart-project",
];

/// The PostgREST server behind this API.
pub struct Postgrest {
    client: Client,
    /// The server's base URL, whose path ends with a slash.
    base: Url,
}

impl Postgrest {
    /// None if `url` is empty.
    ///
    /// # Errors
    /// When `url` is not an HTTP URL.
    pub fn new(url: &str) -> anyhow::Result<Option<Self>> {
        let url = url.trim().trim_end_matches('/');
        if url.is_empty() {
            return Ok(None);
        }
        let base = Url::parse(&format!("{url}/"));
        let base = base.context("API_POSTGREST_URL is not a valid URL")?;
        ensure!(
            matches!(base.scheme(), "http" | "https"),
            "API_POSTGREST_URL must begin with http:// or https://"
        );
        let client = http_client::direct(base.as_str())?.build();
        let client = client.context("cannot create the HTTP client for PostgREST")?;
        Ok(Some(Self { client, base }))
    }

    /// Sends the request to PostgREST and returns its response. `base_path` is the path of
    /// `API_PUBLIC_URL`.
    ///
    /// # Errors
    /// 413 when the body is too large, 503 when PostgREST cannot be reached.
    pub async fn forward(&self, request: Request, base_path: &str) -> ApiResult<Response> {
        let (parts, content) = request.into_parts();
        let url = self.target(&parts.uri).ok_or_else(ApiError::no_such_path)?;
        let content = body::read(content, Bounds::USUAL).await?;
        let asked = replies::Asked {
            prefix: format!("{base_path}{PREFIX}"),
            is_root: url.path() == self.base.path(),
            has_token: replies::has_token(&parts.headers),
        };
        let request = self.client.request(parts.method, url).body(content);
        let request = request.headers(only(REQUEST_HEADERS, &parts.headers));
        let forwarding = async { replies::pass_on(request.send().await?, &asked).await };
        forwarding.await.map_err(|error| {
            let error = error.without_url();
            tracing::warn!(%error, "PostgREST cannot be reached: {error}");
            ApiError::unavailable_because("PostgREST cannot be reached at API_POSTGREST_URL")
        })
    }

    /// Returns the PostgREST URL for a request, or `None` if `..` would escape the configured path.
    fn target(&self, uri: &Uri) -> Option<Url> {
        let path = uri.path().strip_prefix(PREFIX)?.trim_start_matches('/');
        let mut url = self.base.clone();
        url.set_path(&format!("{}{path}", self.base.path()));
        url.set_query(uri.query());
        url.path().starts_with(self.base.path()).then_some(url)
    }
}

pub(crate) fn only(names: &[&str], headers: &HeaderMap) -> HeaderMap {
    headers
        .iter()
        .filter(|(name, _)| names.contains(&name.as_str()))
        .map(|(name, value)| (name.clone(), value.clone()))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_request_stays_below_the_configured_path() {
        let postgrest = Postgrest::new("http://127.0.0.1:3000/db/").expect("valid");
        let postgrest = postgrest.expect("configured");
        for (uri, expected) in [
            ("/rest/v1", Some("/db/")),
            ("/rest/v1/tasks?id=eq.1", Some("/db/tasks?id=eq.1")),
            ("/rest/v1/../admin", None),
            ("/rest/v1/%2e%2e/admin", None),
        ] {
            let target = postgrest.target(&Uri::from_static(uri)).map(String::from);
            let expected = expected.map(|path| format!("http://127.0.0.1:3000{path}"));
            assert_eq!(target, expected, "{uri}");
        }
    }

    #[test]
    fn an_unusable_url_is_refused_by_name() {
        for url in ["postgrest:3000", "3000"] {
            let error = Postgrest::new(url).err().expect(url).to_string();
            assert!(error.contains("API_POSTGREST_URL"), "{error}");
        }
    }
}
