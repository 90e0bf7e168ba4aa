//! The history of a conversation.

use axum::response::Response;
use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::http::change::Change;
use devart_api_base::http::reply::Reply;
use devart_api_base::http::url::Id;
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::{Turns, TurnsRequest};

pub fn router() -> OpenApiRouter<AppState> {
    routes![conversation_history]
}

/// Read a conversation's history
///
/// The earlier turns that were DONE at the task's first such request, newest first. If one of them
/// has untrusted input, the task becomes untrusted too.
#[utoipa::path(
    post, path = "/api/tasks/{id}/history", tag = "agent work", params(("id" = Uuid, Path)),
    request_body = TurnsRequest, responses((status = 200, body = Turns), Problems),
)]
async fn conversation_history(Id(id): Id, change: Change<TurnsRequest>) -> ApiResult<Response> {
    let invalid = |_| ApiError::invalid("cursor", "cursor must be the next_cursor of a page");
    change
        .run(async |db, request| {
            let before = request.cursor.as_deref().map(str::parse::<i64>);
            let before = before.transpose().map_err(invalid)?;
            Reply::ok(&data::history(db, id, request.lease_token, before).await?)
        })
        .await
}
