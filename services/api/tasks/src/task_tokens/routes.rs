//! Task tokens that last as long as their lease.

use axum::Json;
use axum::http::StatusCode;
use devart_api_base::auth::Session;
use devart_api_base::auth::task_token::LeaseBoundToken;
use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::http::url::Id;
use devart_api_base::intake::body::JsonBody;
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use devart_kit::auth::Identity;
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::{TaskToken, TaskTokenRequest};

pub fn router() -> OpenApiRouter<AppState> {
    routes![issue]
}

/// Get a token for a whole attempt
///
/// It has the rights of a task token from `/api/agents/token`, and is valid until the lease ends or
/// the key is revoked. Use it for programs that cannot refresh a token, such as MCP clients.
#[utoipa::path(
    post, path = "/api/tasks/{id}/token", tag = "agent work", security(("agent_key" = [])),
    params(("id" = Uuid, Path)), request_body = TaskTokenRequest,
    responses((status = 200, body = TaskToken), Problems),
)]
async fn issue(
    session: Session,
    Id(task_id): Id,
    JsonBody(request): JsonBody<TaskTokenRequest>,
) -> ApiResult<Json<TaskToken>> {
    let (Identity::Agent { id }, Some(key)) = (&session.identity, session.key()) else {
        let detail = "send X-Agent-Key: only an agent's key can be exchanged";
        return Err(ApiError::forbidden(detail));
    };
    let secret = data::issue(&session.pool, *id, key.id(), task_id, request.lease_token);
    let secret = secret.await?.ok_or_else(|| {
        let detail = "lease_token is not the current lease of a task of yours";
        ApiError::new(StatusCode::CONFLICT, "lease_lost", detail).with_field("lease_token")
    })?;
    let token = LeaseBoundToken {
        task_id,
        key_id: key.id().to_owned(),
        secret,
    };
    let token = token.to_string();
    Ok(Json(TaskToken { token }))
}
