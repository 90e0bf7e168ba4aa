//! Serves a task's fetch from the mirror of its repository. A ticket from the database names that
//! repository. Errors are plain text, which git prints.

use std::io::Read;
use std::process::Stdio;
use std::sync::Arc;

use axum::Router;
use axum::body::{Body, Bytes};
use axum::extract::{DefaultBodyLimit, State};
use axum::http::header::{AUTHORIZATION, CONTENT_ENCODING, CONTENT_TYPE};
use axum::http::{HeaderMap, Method, StatusCode};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use devart_changes::refusal::Refusal;
use futures::{StreamExt, stream};
use serde::Deserialize;
use tokio_util::io::ReaderStream;

use crate::Bridge;
use crate::git::Git;
use crate::mirror::Repository;

/// The connection limits, in total and per address. All fetches come from the API's addresses.
pub const CONNECTIONS: (usize, usize) = (1024, 512);

/// A request has 50 bytes for each commit that it wants or has.
const LARGEST_REQUEST: usize = 4 << 20;
const GREETING: &str = "001e# service=git-upload-pack\n0000";

#[derive(Deserialize)]
struct Ticket {
    source: Repository,
    branches: Vec<String>,
    /// Those that the turn fetches.
    commits: Vec<String>,
}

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
    serve(&bridge, &method, &headers, &body)
        .await
        .map_err(|it| match it.is_permanent() {
            true => (StatusCode::FORBIDDEN, it.words),
            false => (StatusCode::SERVICE_UNAVAILABLE, it.words),
        })
}

async fn serve(
    bridge: &Bridge,
    method: &Method,
    headers: &HeaderMap,
    body: &[u8],
) -> Result<Response, Refusal> {
    let header = |name: &str| {
        headers
            .get(name)
            .and_then(|it| it.to_str().ok())
            .unwrap_or_default()
    };
    let ticket = header(AUTHORIZATION.as_str()).trim_start_matches("Bearer ");
    let ticket = bridge.store.git_source::<Ticket>(ticket).await?;
    let Ticket {
        source,
        branches,
        commits,
    } = ticket.ok_or_else(|| Refusal::invalid("The git ticket is invalid or has expired."))?;
    let directory = bridge.mirrors.directory(&source);
    // Another replica may have fixed the commit, or the cache was deleted since.
    let has_commits = Git::on(&directory)
        .args(["rev-list", "--max-count=0"])
        .args(commits);
    if *method == Method::GET && !has_commits.passes().await? {
        let mut mirror = bridge.mirrors.open(&source).await?;
        mirror
            .fetch(&Vec::from_iter(branches.iter().map(String::as_str)))
            .await?;
    }
    let mut request = body.to_vec();
    if header(CONTENT_ENCODING.as_str()).contains("gzip") {
        request.clear();
        let mut unpacked = flate2::read::GzDecoder::new(body).take(8 * LARGEST_REQUEST as u64);
        unpacked
            .read_to_end(&mut request)
            .map_err(|it| Refusal::invalid(it.to_string()))?;
    }
    let (kind, greeting, advertise) = match *method {
        Method::GET => ("advertisement", GREETING, Some("--advertise-refs")),
        _ => ("result", "", None),
    };
    let git = Git::bare().env("GIT_PROTOCOL", header("git-protocol"));
    let git = git.args([
        "-c",
        "uploadpack.allowAnySHA1InWant=true",
        "upload-pack",
        "--stateless-rpc",
    ]);
    let mut running = git
        .args(advertise)
        .args([directory])
        .input(request)
        .start(Stdio::null())?;
    let output = running
        .0
        .stdout
        .take()
        .ok_or_else(|| Refusal::temporary("git has no output."))?;
    let output = ReaderStream::with_capacity(output, 64 << 10).inspect(move |_| {
        let _alive = &running;
    });
    let all = stream::iter([Ok(Bytes::from(greeting))]).chain(output);
    let kind = format!("application/x-git-upload-pack-{kind}");
    Ok(([(CONTENT_TYPE, kind)], Body::from_stream(all)).into_response())
}
