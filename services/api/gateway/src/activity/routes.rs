//! What an agent did, as read from its model calls.

use axum::Json;
use devart_api_base::auth::Session;
use devart_api_base::error::ApiResult;
use devart_api_base::http::url::{Id, UrlQuery};
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::{TaskActivity, TaskActivityQuery};

pub fn router() -> OpenApiRouter<AppState> {
    routes![task_activity]
}

/// Read a task's activity
///
/// Its agent's messages, commands and results, oldest first, for members who may read prompts. A
/// result arrives with the next model call. Repeat the request with `after` until it has no items.
#[utoipa::path(
    get, path = "/api/tasks/{id}/activity", tag = "tasks",
    params(("id" = Uuid, Path), TaskActivityQuery),
    responses((status = 200, body = TaskActivity), Problems),
)]
async fn task_activity(
    session: Session,
    Id(id): Id,
    UrlQuery(query): UrlQuery<TaskActivityQuery>,
) -> ApiResult<Json<TaskActivity>> {
    let activity = data::read(&mut *session.begin().await?, id, query.after).await?;
    Ok(Json(activity))
}
