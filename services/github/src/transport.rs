//! Requests to GitHub's API, through the services' own HTTP client: with its TLS, its limits and its
//! errors that name no address.

use devart_kit::http_client::{HttpAnswer, HttpClient, HttpOptions};
use hyper::header::{AUTHORIZATION, CONTENT_LENGTH, CONTENT_TYPE, HeaderValue, LOCATION};
use hyper::{Method, Request, Uri};
use secrecy::{ExposeSecret, SecretString};
use serde_json::Value;

use crate::refusal::Refusal;

/// A repository that was renamed answers elsewhere.
const MOST_REDIRECTS: u32 = 3;

const API_VERSION: &str = "2022-11-28";

/// A client of the API at one address.
pub struct Transport {
    api: HttpClient,
    /// Without a slash at its end.
    base: String,
}

impl Transport {
    /// # Errors
    /// When the address cannot be used, or this machine trusts no authority for HTTPS.
    pub fn new(base: &str, options: HttpOptions) -> anyhow::Result<Self> {
        Ok(Self {
            api: HttpClient::new(base, options)?,
            base: base.to_owned(),
        })
    }

    /// Sends a request and follows redirects. Any response but a success is a refusal.
    pub async fn send(
        &self,
        method: Method,
        path: &str,
        body: Option<&Value>,
        token: &SecretString,
    ) -> Result<HttpAnswer, Refusal> {
        let mut request = request(method, path, body, token).map_err(Refusal::unreadable)?;
        let mut redirects_left = MOST_REDIRECTS;
        loop {
            let response = self.api.forward(request.clone()).await?;
            match elsewhere(&self.base, &response) {
                Some(uri) if redirects_left > 0 => *request.uri_mut() = uri,
                _ if response.status.is_success() => return Ok(response),
                _ => return Err(Refusal::from(&response)),
            }
            redirects_left -= 1;
        }
    }
}

fn request(
    method: Method,
    path: &str,
    body: Option<&Value>,
    token: &SecretString,
) -> hyper::http::Result<Request<Vec<u8>>> {
    let mut bearer = HeaderValue::try_from(format!("Bearer {}", token.expose_secret()))?;
    bearer.set_sensitive(true);
    let request = Request::builder()
        .method(method)
        .uri(path)
        .header(AUTHORIZATION, bearer)
        .header("x-github-api-version", API_VERSION);
    match body {
        Some(body) => request
            .header(CONTENT_TYPE, "application/json")
            .body(body.to_string().into_bytes()),
        None => request.header(CONTENT_LENGTH, "0").body(Vec::new()),
    }
}

/// Where the same API wants to be asked instead. Nobody else is given our login.
fn elsewhere(base: &str, answer: &HttpAnswer) -> Option<Uri> {
    if !answer.status.is_redirection() {
        return None;
    }
    let location = answer.headers.get(LOCATION)?.to_str().ok()?;
    let path = location.strip_prefix(base).unwrap_or(location);
    let is_path = path.starts_with('/') && !path.starts_with("//");
    path.parse().ok().filter(|_| is_path)
}

#[cfg(test)]
mod tests {
    use hyper::{HeaderMap, StatusCode};

    use super::*;

    fn sent_to(status: u16, location: &'static str) -> Option<String> {
        let mut headers = HeaderMap::new();
        headers.insert(LOCATION, location.parse().expect("a header"));
        let answer = HttpAnswer {
            status: StatusCode::from_u16(status).expect("a status"),
            headers,
            body: Vec::new(),
        };
        elsewhere("https://github.example/api/v3", &answer).map(|uri| uri.to_string())
    }

    #[test]
    fn a_renamed_repository_is_followed_and_nobody_else_is() {
        let renamed = "https://github.example/api/v3/repositories/1/pulls/7?page=2";
        assert_eq!(
            sent_to(307, renamed).as_deref(),
            Some("/repositories/1/pulls/7?page=2")
        );
        assert_eq!(
            sent_to(301, "/repositories/1").as_deref(),
            Some("/repositories/1")
        );
        assert_eq!(sent_to(200, renamed), None);
        for stranger in [
            "https://elsewhere.example/repositories/1",
            "https://github.example/api/v3.elsewhere.example/",
            "//elsewhere.example/",
            "http://github.example/api/v3/repositories/1",
        ] {
            assert_eq!(sent_to(302, stranger), None, "{stranger}");
        }
    }
}
