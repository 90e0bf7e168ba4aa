//! The customer-facing output of tasks, and access tokens.

use axum::Json;
use devart_api_base::auth::{Session, TaskAccess};
use devart_api_base::error::ApiResult;
use devart_api_base::http::url::Id;
use devart_api_base::intake::body::JsonBody;
use devart_api_base::model::output::TaskOutput;
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::{NewAccessToken, TaskAccessToken};

pub fn router() -> OpenApiRouter<AppState> {
    routes![task_output, create_access_token]
}

/// Get a task's output
///
/// Its status, open question, result and output files. Accepts the task's access token.
#[utoipa::path(
    get, path = "/api/tasks/{id}/output", tag = "applications", params(("id" = Uuid, Path)),
    responses((status = 200, body = TaskOutput), Problems),
)]
async fn task_output(access: TaskAccess, Id(id): Id) -> ApiResult<Json<TaskOutput>> {
    let mut db = access.begin().await?;
    Ok(Json(data::get(&mut db, id, access.token()).await?))
}

/// Create an access token
///
/// A bearer token for a customer's browser, on any origin. It reads this task's stream, output and
/// output files, answers its questions, and cancels it. It cannot be revoked before it expires.
#[utoipa::path(
    post, path = "/api/tasks/{id}/access-token", tag = "applications", params(("id" = Uuid, Path)),
    request_body = NewAccessToken, responses((status = 200, body = TaskAccessToken), Problems),
)]
async fn create_access_token(
    session: Session,
    Id(id): Id,
    JsonBody(new): JsonBody<NewAccessToken>,
) -> ApiResult<Json<TaskAccessToken>> {
    let mut db = session.begin().await?;
    let token = data::create_token(&mut db, id, new.expires_in_seconds).await?;
    Ok(Json(token))
}
