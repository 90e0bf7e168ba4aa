//! The HTTP client of `rmcp`'s OAuth requests. Their URLs come from the tool server, so every
//! origin except the server's own is checked by the guard against private addresses.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use anyhow::{Result, anyhow, ensure};
use axum::http::{Request, Response, header};
use devart_kit::http_client::{GuardedClients, root_cause};
use reqwest::{Client, Url};
use rmcp::transport::auth::{OAuthHttpClient, OAuthHttpClientFuture, OAuthHttpRequest};
use serde_json::Value;

use super::token_response;

/// Shorter than the lease of a refresh.
const TIMEOUT: Duration = Duration::from_secs(20);
const LARGEST_RESPONSE: usize = 1024 * 1024;

pub struct Clients {
    pub origin: Url,
    pub own: Client,
    pub others: GuardedClients,
}

impl Clients {
    /// Requires HTTPS, unless the tool server itself uses plain HTTP.
    pub fn check_scheme(&self, url: &Url) -> Result<()> {
        let is_allowed = url.scheme() == "https" || url.scheme() == self.origin.scheme();
        ensure!(is_allowed, "the authorization server must use https");
        Ok(())
    }

    /// Follows no redirect. `rmcp` follows those of discovery itself.
    pub async fn send(&self, request: Request<Vec<u8>>) -> Result<Response<Vec<u8>>> {
        let request = reqwest::Request::try_from(request)?;
        self.check_scheme(request.url())?;
        let origin = request.url().origin().ascii_serialization();
        match tokio::time::timeout(TIMEOUT, self.exchange(request)).await {
            Ok(response) => response.map_err(|it| anyhow!("cannot reach {origin}: {it}")),
            Err(_) => Err(anyhow!("{origin} did not respond within {TIMEOUT:?}")),
        }
    }

    async fn exchange(&self, request: reqwest::Request) -> Result<Response<Vec<u8>>> {
        let client = match request.url().origin() == self.origin.origin() {
            true => &self.own,
            false => self.others.client_for(request.url()).await?,
        };
        let cause = |error: reqwest::Error| anyhow!(root_cause(&error.without_url()));
        let mut received = client.execute(request).await.map_err(cause)?;
        let mut response = Response::new(Vec::new());
        *response.status_mut() = received.status();
        *response.headers_mut() = received.headers().clone();
        while let Some(piece) = received.chunk().await.map_err(cause)? {
            response.body_mut().extend_from_slice(&piece);
            ensure!(
                response.body().len() <= LARGEST_RESPONSE,
                "its response exceeds 1 MiB"
            );
        }
        Ok(response)
    }
}

/// Why a request for tokens failed. `rmcp`'s errors may quote the response, and hide its code.
#[derive(Clone, Debug)]
pub struct Failure {
    /// The member `error`, if the server refused the request.
    code: String,
    names_refresh_token: bool,
    pub text: String,
}

impl Failure {
    /// Whether this refresh failure requires a new consent. A configured client that is refused has
    /// a wrong secret, whereas the server may have forgotten a client that devart registered.
    pub fn ends_grant(&self, is_dynamic: bool) -> bool {
        match self.code.as_str() {
            "invalid_grant" | "interaction_required" | "consent_required" | "login_required" => {
                true
            }
            // GitHub uses the first code, and Slack the other two.
            "bad_refresh_token" | "invalid_refresh_token" | "token_revoked" => true,
            // Atlassian reports an expired refresh token like this.
            "unauthorized_client" => is_dynamic || self.names_refresh_token,
            "invalid_client" => is_dynamic,
            _ => false,
        }
    }

    /// Whether the server refused the client, and not only its request.
    pub fn refuses_client(&self) -> bool {
        matches!(self.code.as_str(), "invalid_client" | "unauthorized_client")
    }
}

/// The requests of one authorization or refresh.
pub struct Transport {
    clients: Arc<Clients>,
    /// Replaces the parameter `resource` in requests for tokens. If it is empty, none is sent.
    resource: Option<String>,
    failure: Mutex<Option<Failure>>,
}

impl Transport {
    pub fn new(clients: &Arc<Clients>, resource: Option<String>) -> Arc<Self> {
        Arc::new(Self {
            clients: Arc::clone(clients),
            resource,
            failure: Mutex::default(),
        })
    }

    /// The outcome of the last request for tokens, if there was one.
    pub fn failure(&self) -> Option<Failure> {
        self.failure
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .clone()
    }

    async fn send(&self, mut request: Request<Vec<u8>>) -> Result<Response<Vec<u8>>> {
        let content_type = request.headers().get(header::CONTENT_TYPE);
        if content_type.is_none_or(|it| it != "application/x-www-form-urlencoded") {
            return self.clients.send(request).await;
        }
        let pairs = serde_urlencoded::from_bytes(request.body())?;
        let pairs = with_resource(pairs, self.resource.as_deref());
        *request.body_mut() = serde_urlencoded::to_string(pairs)?.into();
        let mut response = self.clients.send(request).await;
        let failure = match &mut response {
            Ok(response) => {
                token_response::normalize(response);
                failure_of(response)
            }
            Err(error) => Failure {
                code: String::new(),
                names_refresh_token: false,
                text: error.to_string(),
            },
        };
        *self.failure.lock().unwrap_or_else(PoisonError::into_inner) = Some(failure);
        response
    }
}

impl OAuthHttpClient for Transport {
    fn execute(&self, request: OAuthHttpRequest) -> OAuthHttpClientFuture<'_> {
        Box::pin(async move { Ok(self.send(request.request).await?) })
    }
}

/// Replaces or removes the parameter `resource`, which some authorization servers refuse.
pub fn with_resource(
    mut pairs: Vec<(String, String)>,
    resource: Option<&str>,
) -> Vec<(String, String)> {
    if let Some(resource) = resource {
        pairs.retain(|(name, _)| name != "resource");
        pairs.extend((!resource.is_empty()).then(|| ("resource".to_owned(), resource.to_owned())));
    }
    pairs
}

/// Reads the failure from a response. GitHub and Slack refuse with the status 200. A server error
/// never counts as a refusal.
fn failure_of(response: &Response<Vec<u8>>) -> Failure {
    let body: Value = serde_json::from_slice(response.body()).unwrap_or_default();
    let status = response.status().as_u16();
    let is_word =
        |it: &&str| it.len() <= 40 && it.chars().all(|it| it.is_ascii_lowercase() || it == '_');
    let code = body["error"]
        .as_str()
        .filter(is_word)
        .filter(|_| status < 500 && status != 429);
    Failure {
        code: code.unwrap_or_default().to_owned(),
        names_refresh_token: body["error_description"]
            .as_str()
            .is_some_and(|it| it.to_lowercase().contains("refresh")),
        text: match code {
            Some(code) => format!("the authorization server returned the error {code}"),
            None => format!("the authorization server returned no token (status {status})"),
        },
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_a_refusal_of_the_grant_ends_it() -> Result<()> {
        for (status, error, description, ends) in [
            (400, "invalid_grant", "", true),
            (200, "bad_refresh_token", "", true),
            (400, "interaction_required", "", true),
            (403, "unauthorized_client", "refresh_token is invalid", true),
            (401, "unauthorized_client", "Invalid client_secret", false),
            (401, "invalid_client", "", false),
            (503, "invalid_grant", "", false),
        ] {
            let body = json!({"error": error, "error_description": description});
            let response = Response::builder()
                .status(status)
                .body(body.to_string().into())?;
            assert_eq!(
                failure_of(&response).ends_grant(false),
                ends,
                "{status} {body}"
            );
        }
        Ok(())
    }
}
