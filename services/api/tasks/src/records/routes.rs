//! A task's record: forks and exports.

use axum::http::header::CONTENT_TYPE;
use axum::response::{IntoResponse, Response};
use devart_api_base::auth::Session;
use devart_api_base::error::ApiResult;
use devart_api_base::http::change::Change;
use devart_api_base::http::reply::Reply;
use devart_api_base::http::url::Id;
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::TaskFork;
use crate::tasks::model::Task;

pub fn router() -> OpenApiRouter<AppState> {
    routes![fork, export]
}

/// Fork a task
///
/// Creates a task that replays this one's record before a model call, and runs live from there. It
/// inherits no approval. For supervisors who may read prompts.
#[utoipa::path(
    post, path = "/api/tasks/{id}/fork", tag = "tasks", params(("id" = Uuid, Path)),
    request_body = TaskFork, responses((status = 201, body = Task), Problems),
)]
async fn fork(Id(id): Id, change: Change<TaskFork>) -> ApiResult<Response> {
    change
        .run(async |db, fork| Reply::created(&data::fork(db, id, &fork).await?))
        .await
}

/// Export a task's record
///
/// Its model calls, tool calls and steps, for the Python test harness. For users who may read
/// prompts.
#[utoipa::path(
    get, path = "/api/tasks/{id}/record", tag = "tasks", params(("id" = Uuid, Path)),
    responses((status = 200, body = Object), Problems),
)]
async fn export(session: Session, Id(id): Id) -> ApiResult<Response> {
    let record = data::export(&mut *session.begin().await?, id).await?;
    Ok(([(CONTENT_TYPE, "application/json")], record).into_response())
}
