//! The history of a conversation.

use axum::response::Response;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::data::conversations;
use crate::error::{ApiError, ApiResult};
use crate::http::change::Change;
use crate::http::reply::Reply;
use crate::http::url::Id;
use crate::model::conversation::{Turns, TurnsRequest};
use crate::openapi::Problems;
use crate::state::AppState;

pub fn router() -> OpenApiRouter<AppState> {
    OpenApiRouter::new().routes(routes!(conversation_history))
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
            Reply::ok(&conversations::history(db, id, request.lease_token, before).await?)
        })
        .await
}
