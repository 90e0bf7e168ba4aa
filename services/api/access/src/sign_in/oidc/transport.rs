//! The HTTP client that the `openidconnect` crate uses.

use std::io;
use std::time::Duration;

use devart_kit::http_client;
use futures::future::BoxFuture;
use openidconnect::{AsyncHttpClient, HttpRequest, HttpResponse};
use url::Url;

/// The timeout of each request. A callback makes up to four requests, and must redirect before the
/// API's own timeout.
const TIMEOUT: Duration = Duration::from_secs(5);
const MAX_RESPONSE_BYTES: usize = 1024 * 1024;

/// An HTTP client that follows no redirects, and allows only HTTPS if the issuer's URL uses it.
pub struct Transport(reqwest::Client);

impl Transport {
    pub fn new(issuer: &Url) -> anyhow::Result<Self> {
        let client = http_client::toward(issuer.as_str())?
            .https_only(issuer.scheme() == "https")
            .timeout(TIMEOUT);
        Ok(Self(client.build()?))
    }

    async fn send(&self, request: HttpRequest) -> io::Result<HttpResponse> {
        let request = reqwest::Request::try_from(request).map_err(io::Error::other)?;
        let mut received = self.0.execute(request).await.map_err(io::Error::other)?;
        if received.status().is_server_error() {
            return Err(io::Error::other(format!("status {}", received.status())));
        }
        let mut response = HttpResponse::new(Vec::new());
        *response.status_mut() = received.status();
        *response.headers_mut() = received.headers().clone();
        while let Some(chunk) = received.chunk().await.map_err(io::Error::other)? {
            response.body_mut().extend_from_slice(&chunk);
            if response.body().len() > MAX_RESPONSE_BYTES {
                return Err(io::Error::other("the response is larger than 1 MiB"));
            }
        }
        Ok(response)
    }
}

impl<'c> AsyncHttpClient<'c> for Transport {
    type Error = io::Error;
    type Future = BoxFuture<'c, io::Result<HttpResponse>>;

    fn call(&'c self, request: HttpRequest) -> Self::Future {
        Box::pin(self.send(request))
    }
}
