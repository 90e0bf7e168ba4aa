//! The log lines of tasks.

use axum::Json;
use axum::response::Response;
use devart_api_base::auth::Session;
use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::http::change::Change;
use devart_api_base::http::reply::Reply;
use devart_api_base::http::url::{Id, UrlQuery};
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use devart_kit::auth::Identity;
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::{AppendedLogLines, LogQuery, NewLogLines, TaskLog};

pub fn router() -> OpenApiRouter<AppState> {
    routes![read, append]
}

/// Read a task's log
///
/// Oldest first, over all attempts. To follow the log, poll with the last `seq` as `after`.
/// The log of an issue's turn is for members who may read prompts.
#[utoipa::path(
    get, path = "/api/tasks/{id}/logs", tag = "tasks", params(("id" = Uuid, Path), LogQuery),
    responses((status = 200, body = TaskLog), Problems),
)]
async fn read(
    session: Session,
    Id(id): Id,
    UrlQuery(query): UrlQuery<LogQuery>,
) -> ApiResult<Json<TaskLog>> {
    let (after, limit) = (query.after.unwrap_or(0), query.limit()?);
    let mut db = session.begin().await?;
    let is_member = matches!(
        session.identity,
        Identity::Person { .. } | Identity::ServiceAccount { .. }
    );
    if is_member && data::is_withheld(&mut db, id).await? {
        return Err(ApiError::forbidden(
            "This log can quote a proposal's code, and your role may not read prompts in this project.",
        ));
    }
    let log = data::read(&mut db, id, after, limit).await?;
    let missing = || ApiError::not_found(format!("there is no task {id}"));
    log.map(Json).ok_or_else(missing)
}

/// Append to a task's log
///
/// A task keeps 50,000 lines and 8 MiB. At that limit a last line marks the cut, and later lines
/// are dropped.
#[utoipa::path(
    post, path = "/api/tasks/{id}/logs", tag = "agent work", params(("id" = Uuid, Path)),
    request_body = NewLogLines, responses((status = 200, body = AppendedLogLines), Problems),
)]
async fn append(Id(id): Id, change: Change<NewLogLines>) -> ApiResult<Response> {
    change
        .run(async |db, lines| Reply::ok(&data::append(db, id, &lines).await?))
        .await
}
