//! Streams git fetches from GitHub to the API. A ticket from the database names the repository, and
//! the caller chooses no part of GitHub's URL. Errors are plain text, which git prints.

use std::sync::Arc;

use axum::Router;
use axum::body::{Body, Bytes};
use axum::extract::{DefaultBodyLimit, State};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use hyper::header::{AUTHORIZATION, CONTENT_TYPE};
use hyper::{HeaderMap, Method, StatusCode};
use secrecy::ExposeSecret;

use crate::downloads::failed;
use crate::github::{Github, NOT_CONFIGURED};
use crate::refusal::{OfGithub, Refusal};
use crate::repository::Repository;
use crate::store::GitSource;
use crate::tokens::REPLICATION_POLL;
use crate::topics::Bridge;

/// The connection limits, in total and per address. All fetches come from the API's addresses.
pub const CONNECTIONS: (usize, usize) = (1024, 512);

/// A request has 50 bytes for each commit that it wants or has.
const LARGEST_REQUEST: usize = 4 << 20;

pub fn router(bridge: Arc<Bridge>) -> Router {
    let fetch = get(fetch)
        .post(fetch)
        .layer(DefaultBodyLimit::max(LARGEST_REQUEST));
    Router::new()
        .route("/git-upload-pack", fetch)
        .with_state(bridge)
}

async fn fetch(
    State(bridge): State<Arc<Bridge>>,
    method: Method,
    headers: HeaderMap,
    body: Bytes,
) -> Result<Response, (StatusCode, String)> {
    let unavailable = |why: &str| (StatusCode::SERVICE_UNAVAILABLE, why.to_owned());
    let invalid = || {
        (
            StatusCode::FORBIDDEN,
            "The git ticket is invalid or has expired.".to_owned(),
        )
    };
    let ticket = headers
        .get(AUTHORIZATION)
        .and_then(|it| it.to_str().ok()?.strip_prefix("Bearer "));
    let source = bridge
        .store
        .git_source::<GitSource>(ticket.ok_or_else(invalid)?)
        .await
        .map_err(|error| {
            tracing::warn!("could not check a git ticket: {error}");
            unavailable("The GitHub bridge cannot reach the database.")
        })?;
    let source = source.ok_or_else(invalid)?;
    let github = bridge
        .github
        .as_ref()
        .ok_or_else(|| unavailable(NOT_CONFIGURED))?;
    forward(github, &source, method, &headers, body)
        .await
        .map_err(|refusal| {
            let cause = format!("Cannot fetch {}. {refusal}", source.repository());
            if !refusal.is_permanent() {
                return unavailable(&cause);
            }
            let fix = match source { GitSource::Public { .. } => "Comment /devart to start a new turn.",
 GitSource::WithToken { .. } =>
                "devart needs access to this repository, with the permission \"Contents: read\".", };
            (StatusCode::FORBIDDEN, format!("{cause}. {fix}"))
        })
}

/// The repository whose token the request gets. GitHub throttles anonymous fetches, so a submodule
/// gets its parent's, but only if it is public at this moment.
async fn token_of<'a>(
    github: &Github,
    source: &'a GitSource,
) -> Result<Option<&'a Repository>, Refusal> {
    match source {
        GitSource::WithToken { repository } => Ok(Some(repository)),
        GitSource::Public { parent: None, .. } => Ok(None),
        GitSource::Public {
            public_repository,
            parent: Some(parent),
        } => {
            let access = github.access(parent, None).await?;
            let name = github.public_name(&access, public_repository).await?;
            Ok(name.map(|_| parent))
        }
    }
}

async fn forward(
    github: &Github,
    source: &GitSource,
    method: Method,
    headers: &HeaderMap,
    body: Bytes,
) -> Result<Response, Refusal> {
    let route = match method {
        Method::POST => "git-upload-pack",
        _ => "info/refs?service=git-upload-pack",
    };
    let url = format!(
        "{}/{}.git/{route}",
        github.downloads.git_url,
        source.repository()
    );
    let mut request = github.downloads.client.request(method, url).body(body);
    for name in [
        "accept",
        "content-encoding",
        "content-type",
        "git-protocol",
        "user-agent",
    ] {
        if let Some(value) = headers.get(name) {
            request = request.header(name, value);
        }
    }
    let token_of = token_of(github, source).await?;
    if let Some(repository) = token_of {
        let token = github.read_token(repository).await?;
        request = request.basic_auth("x-access-token", Some(token.expose_secret()));
    }
    let response = loop {
        let attempt = request
            .try_clone()
            .ok_or_else(|| Refusal::invalid("Its URL is invalid"))?;
        let response = attempt.send().await.map_err(failed)?;
        let is_refused = matches!(response.status().as_u16(), 401 | 403 | 404);
        if !is_refused || !token_of.is_some_and(|it| github.has_new_read_token(it)) {
            break response;
        }
        tokio::time::sleep(REPLICATION_POLL).await;
    };
    if response.status() != StatusCode::OK {
        match token_of {
            Some(repository) => github.forget_read_token(repository),
            None if response.status() == StatusCode::UNAUTHORIZED => {
                return Err(Refusal::invalid("It is no longer public"));
            }
            None => {}
        }
        return Err(Refusal::of_status(response.status()));
    }
    let kind = response
        .headers()
        .get(CONTENT_TYPE)
        .map(|it| [(CONTENT_TYPE, it.clone())]);
    Ok((kind, Body::new(reqwest::Body::from(response))).into_response())
}
