//! The services' HTTP client: HTTP/1.1, TLS by rustls with ring, and size-limited responses.
//!
//! A URL may contain a secret (Telegram's has the bot token), so this module never shows one in
//! errors, logs or Debug output. It follows no redirects and retries nothing, because only the
//! caller knows whether that is safe. Requests go through DEVART_PROXY_URL; HTTPS_PROXY is ignored.

mod error;
mod guard;
mod guarded;
mod proxy;
mod tls;

use std::fmt;
use std::time::Duration;

use anyhow::{Context, anyhow, ensure};
use hyper::Request;
use reqwest::header::{ACCEPT, HeaderMap};
use reqwest::{Client, ClientBuilder, Proxy, RequestBuilder, Response, StatusCode, Url, redirect};
use secrecy::{ExposeSecret, SecretString};
use serde::Serialize;

use crate::strong_secret::require_password;
pub use error::{HttpError, advice, root_cause};
pub use guarded::GuardedClients;
pub use proxy::DefaultProxy;
pub use tls::{install_ring, ring_provider};

const USER_AGENT: &str = concat!("devart/", env!("CARGO_PKG_VERSION"));

/// A client's timeouts, size limit and proxy.
#[derive(Debug, Clone)]
pub struct HttpOptions {
    /// The timeout for connecting, including TLS.
    pub connect_timeout: Duration,
    /// The timeout for a whole request, from connecting to the last byte of the response.
    pub timeout: Duration,
    /// The maximum response size in bytes.
    pub largest_answer: usize,
    /// URL of a proxy to use instead of the default one.
    pub proxy: Option<SecretString>,
}

impl Default for HttpOptions {
    fn default() -> Self {
        Self {
            connect_timeout: Duration::from_secs(10),
            timeout: Duration::from_secs(30),
            largest_answer: 64 * 1024,
            proxy: None,
        }
    }
}

/// A complete response with any status.
pub struct HttpAnswer {
    pub status: StatusCode,
    pub headers: HeaderMap,
    pub body: Vec<u8>,
}

/// An HTTP client for one server.
pub struct HttpClient {
    client: Client,
    base: Url,
    options: HttpOptions,
}

impl HttpClient {
    /// Creates a client whose paths are relative to `base`, an HTTP or HTTPS URL.
    ///
    /// # Errors
    /// When a URL is invalid, or this machine has no CA certificates for HTTPS. The error contains
    /// no URL.
    pub fn new(base: &str, options: HttpOptions) -> anyhow::Result<Self> {
        let base: Url = base.parse().context("it is not a URL")?;
        let is_https = base.scheme() == "https";
        ensure!(
            is_https || base.scheme() == "http",
            "it begins with neither https:// nor http://"
        );
        ensure!(base.query().is_none(), "it has a query");
        ensure!(base.fragment().is_none(), "it has a fragment");
        Ok(Self {
            client: build(&base, &options)?,
            base,
            options,
        })
    }

    /// Sends a GET request to the base URL.
    ///
    /// # Errors
    /// When no complete response arrives.
    pub async fn get(&self) -> Result<HttpAnswer, HttpError> {
        self.exchange(self.client.get(self.base.clone())).await
    }

    /// Posts JSON to a path below the base URL.
    ///
    /// # Errors
    /// When no complete response arrives.
    pub async fn post_json(
        &self,
        path: &str,
        body: &impl Serialize,
    ) -> Result<HttpAnswer, HttpError> {
        self.exchange(self.client.post(self.at(path)).json(body))
            .await
    }

    /// Posts JSON with a bearer token. A server that supports idempotency keys executes requests
    /// with the same key only once.
    ///
    /// # Errors
    /// When no complete response arrives.
    pub async fn post_json_as(
        &self,
        path: &str,
        body: &impl Serialize,
        token: &SecretString,
        idempotency_key: Option<&str>,
    ) -> Result<HttpAnswer, HttpError> {
        let mut request = self.client.post(self.at(path)).json(body);
        if let Some(key) = idempotency_key {
            request = request.header("idempotency-key", key.as_bytes());
        }
        self.exchange(request.bearer_auth(token.expose_secret()))
            .await
    }

    /// Sends a GET request with a bearer token to a path below the base URL.
    ///
    /// # Errors
    /// When no complete response arrives.
    pub async fn get_as(&self, path: &str, token: &SecretString) -> Result<HttpAnswer, HttpError> {
        let request = self.client.get(self.at(path));
        self.exchange(request.bearer_auth(token.expose_secret()))
            .await
    }

    /// Sends a request built by another library. Its path and query are appended to the base URL.
    ///
    /// # Errors
    /// When no complete response arrives.
    pub async fn forward(&self, request: Request<Vec<u8>>) -> Result<HttpAnswer, HttpError> {
        let (head, body) = request.into_parts();
        let mut url = self.base.clone();
        let base = url.path().trim_end_matches('/');
        let path = format!("{base}{}", head.uri.path());
        url.set_path(&path);
        url.set_query(head.uri.query());
        let request = self.client.request(head.method, url).headers(head.headers);
        self.exchange(request.body(body)).await
    }

    fn at(&self, path: &str) -> Url {
        let mut url = self.base.clone();
        // An HTTP URL always has path segments.
        if let Ok(mut segments) = url.path_segments_mut() {
            segments.pop_if_empty().extend(path.split('/'));
        }
        url
    }

    async fn exchange(&self, request: RequestBuilder) -> Result<HttpAnswer, HttpError> {
        let sent = request.header(ACCEPT, "application/json").send().await;
        let mut response = sent.map_err(|error| match error.is_connect() {
            true => self.explain(error, HttpError::Unreachable),
            false => self.explain(error, HttpError::HungUp),
        })?;
        Ok(HttpAnswer {
            status: response.status(),
            headers: std::mem::take(response.headers_mut()),
            body: self.read(response).await?,
        })
    }

    async fn read(&self, mut response: Response) -> Result<Vec<u8>, HttpError> {
        let mut body = Vec::new();
        loop {
            let piece = response.chunk().await;
            match piece.map_err(|error| self.explain(error, HttpError::BrokenOff))? {
                Some(piece) => body.extend_from_slice(&piece),
                None => return Ok(body),
            }
            if body.len() > self.options.largest_answer {
                return Err(HttpError::TooLarge(self.options.largest_answer));
            }
        }
    }

    fn explain(&self, error: reqwest::Error, otherwise: fn(String) -> HttpError) -> HttpError {
        if error.is_timeout() && !error.is_connect() {
            return HttpError::TimedOut(self.options.timeout);
        }
        otherwise(error::causes(error))
    }
}

/// Omits all fields, because the URL may contain a secret.
impl fmt::Debug for HttpClient {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("HttpClient").finish_non_exhaustive()
    }
}

/// A builder for plain HTTP to devart's own servers on this machine, with no secret in the URL. It
/// trusts no CA, so none needs to be installed.
pub fn local() -> ClientBuilder {
    builder(tls::trusting_nobody())
}

/// A builder for callers that stream responses from an HTTP or HTTPS URL. Uses the default proxy.
///
/// # Errors
/// When the proxy settings are invalid, or this machine has no CA certificates for HTTPS.
pub fn toward(url: &str) -> anyhow::Result<ClientBuilder> {
    through(None, url)
}

/// Like [`toward`], with a service's own proxy, which takes precedence over the default one.
///
/// # Errors
/// As for [`toward`].
pub fn through(own: Option<Proxy>, url: &str) -> anyhow::Result<ClientBuilder> {
    let default = DefaultProxy::from_environment()?;
    let mut builder = match &default {
        Some(proxy) if proxy.url.scheme() == "https" => direct("https:")?,
        _ => direct(url)?,
    };
    let default = default.map(|it| Proxy::custom(move |url| it.url_for(url).cloned()));
    for proxy in own.into_iter().chain(default) {
        builder = builder.proxy(proxy);
    }
    Ok(builder)
}

/// Like [`toward`], without any proxy.
///
/// # Errors
/// When this machine has no CA certificates for HTTPS.
pub fn direct(url: &str) -> anyhow::Result<ClientBuilder> {
    match url.starts_with("https:") {
        true => Ok(builder(tls::trusting_this_machine()?)),
        false => Ok(local()),
    }
}

/// Validates the settings at startup, so that a mistake is not blamed on the first URL used.
///
/// # Errors
/// When the proxy settings are invalid.
pub fn check_settings() -> anyhow::Result<()> {
    DefaultProxy::from_environment()?;
    // Other programs read this variable too, and the service may not need the file.
    if let Err(error) = tls::certificate_file() {
        tracing::warn!("{error:#}");
    }
    Ok(())
}

fn builder(tls: rustls::ClientConfig) -> ClientBuilder {
    Client::builder()
        .tls_backend_preconfigured(tls)
        .http1_only()
        .no_proxy()
        .redirect(redirect::Policy::none())
        .retry(reqwest::retry::never())
        .user_agent(USER_AGENT)
}

fn build(base: &Url, options: &HttpOptions) -> anyhow::Result<Client> {
    let builder = match options.proxy.as_ref().map(ExposeSecret::expose_secret) {
        Some(url) => {
            require_password("the password at the proxy", url)?;
            // The parser's error could reveal the URL.
            let proxy = Proxy::all(url).ok();
            let proxy = proxy.context("the proxy's address cannot be used")?;
            let is_https = url.starts_with("https:");
            direct(if is_https { url } else { base.as_str() })?.proxy(proxy)
        }
        None => toward(base.as_str())?,
    };
    let client = builder
        .connect_timeout(options.connect_timeout)
        .timeout(options.timeout)
        .build();
    client.map_err(|error| anyhow!("cannot create the HTTP client: {}", error::causes(error)))
}

#[cfg(test)]
mod tests;
