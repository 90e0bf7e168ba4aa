//! Sends octocrab's requests through the shared HTTP client, for its TLS setup, its limits and its
//! errors that omit URLs.

use std::sync::Arc;

use devart_kit::http_client::{HttpAnswer, HttpClient, HttpOptions};
use http_body_util::{BodyExt, Full};
use hyper::body::Bytes;
use hyper::header::LOCATION;
use hyper::{Request, Response, Uri};
use octocrab::{AuthState, OctoBody, Octocrab, OctocrabBuilder};
use tower::{BoxError, service_fn};

/// GitHub redirects requests for a renamed repository.
const MOST_REDIRECTS: u32 = 3;

pub const GRAPHQL: &str = "/graphql";

struct Transport {
    api: HttpClient,
    /// Has no trailing slash.
    base: String,
}

/// Builds a client for the API at `base` that authenticates with `login`.
///
/// # Errors
/// When the URL is invalid, or this machine has no CA certificates for HTTPS.
pub fn client(base: &str, options: HttpOptions, login: AuthState) -> anyhow::Result<Octocrab> {
    let transport = Arc::new(Transport {
        api: HttpClient::new(base, options)?,
        base: base.to_owned(),
    });
    let service = service_fn(move |request| {
        let transport = Arc::clone(&transport);
        async move { transport.send(request).await }
    });
    let client = OctocrabBuilder::new_empty()
        .with_service(service)
        .with_auth(login);
    let Ok(client) = client.build();
    Ok(client)
}

impl Transport {
    async fn send(&self, request: Request<OctoBody>) -> Result<Response<Full<Bytes>>, BoxError> {
        let (mut head, body) = request.into_parts();
        let body = body.collect().await?.to_bytes().to_vec();
        // GitHub Enterprise Server has it at /api/graphql.
        if head.uri == GRAPHQL && self.base.ends_with("/api/v3") {
            head.uri = Uri::from_static("/../graphql");
        }
        let mut redirects_left = MOST_REDIRECTS;
        loop {
            let request = Request::from_parts(head.clone(), body.clone());
            let answer = self.api.forward(request).await?;
            match redirect_target(&self.base, &answer) {
                Some(uri) if redirects_left > 0 => head.uri = uri,
                _ => return Ok(response(answer)),
            }
            redirects_left -= 1;
        }
    }
}

/// Returns the target of a redirect within the same API. Credentials never go to another host.
fn redirect_target(base: &str, answer: &HttpAnswer) -> Option<Uri> {
    if !answer.status.is_redirection() {
        return None;
    }
    let location = answer.headers.get(LOCATION)?.to_str().ok()?;
    let path = location.strip_prefix(base).unwrap_or(location);
    let is_path = path.starts_with('/') && !path.starts_with("//");
    path.parse().ok().filter(|_| is_path)
}

fn response(answer: HttpAnswer) -> Response<Full<Bytes>> {
    let mut response = Response::new(Full::from(answer.body));
    *response.status_mut() = answer.status;
    *response.headers_mut() = answer.headers;
    response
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
        redirect_target("https://github.example/api/v3", &answer).map(|uri| uri.to_string())
    }

    #[test]
    fn only_redirects_for_a_renamed_repository_are_followed() {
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
