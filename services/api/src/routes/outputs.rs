//! What a task shows its customer, and access tokens.

use axum::Json;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::auth::{Session, TaskAccess};
use crate::data::outputs;
use crate::error::ApiResult;
use crate::http::url::Id;
use crate::intake::body::JsonBody;
use crate::model::output::{NewAccessToken, TaskAccessToken, TaskOutput};
use crate::openapi::Problems;
use crate::state::AppState;

pub fn router() -> OpenApiRouter<AppState> {
    OpenApiRouter::new()
        .routes(routes!(task_output))
        .routes(routes!(create_access_token))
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
    Ok(Json(outputs::get(&mut db, id, access.token()).await?))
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
    let token = outputs::create_token(&mut db, id, new.expires_in_seconds).await?;
    Ok(Json(token))
}
