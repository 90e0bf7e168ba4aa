//! The runner's HTTP endpoint, which the API calls to run commands and to access logs and files.
//! The database has already authorized each request.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use axum::body::{Body, Bytes};
use axum::extract::rejection::JsonRejection;
use axum::extract::{DefaultBodyLimit, Path, Query, Request, State};
use axum::http::{StatusCode, header};
use axum::middleware::{self, Next};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use axum::{Json, Router};
use futures::future::BoxFuture;
use futures::stream;
use secrecy::{ExposeSecret, SecretString};
use serde::Deserialize;
use subtle::ConstantTimeEq;
use tokio::time::sleep;
use uuid::Uuid;

use super::output::output_of;
use super::problem::Problem;
use super::{Command, LogsWanted, Output, Runner, RunnerError, files};

/// The keep-alive interval while a command runs, for the client and any proxies.
const SIGN_OF_LIFE: Duration = Duration::from_secs(10);

/// The maximum size of a command and its input, in bytes.
const LARGEST_COMMAND: usize = 16 * 1024 * 1024;

/// The routes that the API calls, authenticated with the shared secret.
pub(super) fn routes<R: Runner>(runner: Arc<R>, secret: SecretString) -> Router {
    Router::new()
        .route("/sandboxes/{id}/exec", post(exec::<R>))
        .route("/sandboxes/{id}/logs", get(logs::<R>))
        .route(
            "/sandboxes/{id}/files",
            get(read_files::<R>).put(write_files::<R>),
        )
        .route_layer(DefaultBodyLimit::max(LARGEST_COMMAND))
        .route_layer(middleware::from_fn_with_state(secret, admit))
        .with_state(runner)
}

async fn admit(State(secret): State<SecretString>, request: Request, next: Next) -> Response {
    let shown = request.headers().get(header::AUTHORIZATION);
    let shown = shown.and_then(|it| it.as_bytes().strip_prefix(b"Bearer "));
    let secret = secret.expose_secret().as_bytes();
    // An empty secret rejects every request.
    if !secret.is_empty() && shown.is_some_and(|it| it.ct_eq(secret).into()) {
        return next.run(request).await;
    }
    Problem::stranger().into_response()
}

async fn exec<R: Runner>(
    State(runner): State<Arc<R>>,
    Path(id): Path<Uuid>,
    command: Result<Json<Command>, JsonRejection>,
) -> Result<Response, Problem> {
    let Json(command) = command.map_err(|error| Problem::malformed(error.body_text()))?;
    if command.command.is_empty() || command.command.iter().any(|it| it.contains('\0')) {
        let detail = "it must name a program, and have no NUL in it";
        return Err(Problem::invalid("command", detail));
    }
    let running = runner.exec(id, &command).await?;
    let headers = [(header::CONTENT_TYPE, "application/json")];
    let output = Box::pin(output_of(running, command));
    Ok((StatusCode::OK, headers, patient(output)).into_response())
}

/// Streams spaces as keep-alives, then the output. A client disconnect cancels the command.
fn patient(output: BoxFuture<'static, Result<Output, RunnerError>>) -> Body {
    Body::from_stream(stream::unfold(Some(output), async |output| {
        let mut output = output?;
        Some(tokio::select! {
            ended = &mut output => (Ok::<_, Infallible>(document(ended)), None),
            () = sleep(SIGN_OF_LIFE) => (Ok(Bytes::from_static(b" ")), Some(output)),
        })
    }))
}

/// Serializes the result. The headers are already sent, so a runner error is reported as stderr.
fn document(ended: Result<Output, RunnerError>) -> Bytes {
    let output = ended.unwrap_or_else(|error| Output {
        exit_code: None,
        stdout: String::new(),
        stderr: error.to_string(),
        is_truncated: false,
    });
    // Serializing numbers and strings cannot fail.
    serde_json::to_vec(&output).unwrap_or_default().into()
}

/// The query parameters of a logs request.
#[derive(Debug, Deserialize)]
struct LogsQuery {
    #[serde(default)]
    follow: bool,
    tail_lines: Option<u32>,
}

async fn logs<R: Runner>(
    State(runner): State<Arc<R>>,
    Path(id): Path<Uuid>,
    Query(query): Query<LogsQuery>,
) -> Result<Response, Problem> {
    let wanted = LogsWanted {
        follow: query.follow,
        tail_lines: query.tail_lines,
    };
    let logs = runner.logs(id, wanted).await?;
    let headers = [(header::CONTENT_TYPE, "text/plain; charset=utf-8")];
    Ok((headers, Body::from_stream(logs)).into_response())
}

/// The path to read files from or write them to.
#[derive(Debug, Deserialize)]
struct FilesQuery {
    path: String,
}

async fn read_files<R: Runner>(
    State(runner): State<Arc<R>>,
    Path(id): Path<Uuid>,
    Query(query): Query<FilesQuery>,
) -> Result<Response, Problem> {
    let archive = files::read(&*runner, id, &query.path).await?;
    let headers = [(header::CONTENT_TYPE, "application/x-tar")];
    Ok((headers, archive).into_response())
}

async fn write_files<R: Runner>(
    State(runner): State<Arc<R>>,
    Path(id): Path<Uuid>,
    Query(query): Query<FilesQuery>,
    archive: Body,
) -> Result<StatusCode, Problem> {
    files::write(&*runner, id, &query.path, archive).await?;
    Ok(StatusCode::NO_CONTENT)
}
