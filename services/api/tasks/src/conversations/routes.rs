//! The history of a conversation.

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
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::{
    ModelHistory, ModelHistoryRequest, TranscriptFilter, Transcripts, Turns, TurnsRequest,
};

pub fn router() -> OpenApiRouter<AppState> {
    routes![
        conversation_history,
        list_transcripts,
        earlier_transcripts,
        model_history
    ]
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
    change
        .run(async |db, request| {
            let before = turn_of(request.cursor.as_deref())?;
            Reply::ok(&data::history(db, id, request.lease_token, before).await?)
        })
        .await
}

/// List a conversation's transcripts
///
/// Its turns as the customer saw them, newest first, without those that were replaced. They last as
/// long as their tasks. A page has up to 50 turns, and ends early at 8 MiB.
#[utoipa::path(
    get, path = "/api/transcripts", tag = "applications", params(TranscriptFilter),
    responses((status = 200, body = Transcripts), Problems),
)]
async fn list_transcripts(
    session: Session,
    UrlQuery(filter): UrlQuery<TranscriptFilter>,
) -> ApiResult<Json<Transcripts>> {
    let before = turn_of(filter.cursor.as_deref())?;
    let mut db = session.begin().await?;
    Ok(Json(data::transcripts(&mut db, &filter, before).await?))
}

/// Read the transcripts of earlier turns
///
/// The turns before this task with their tool calls, newest first. Failed and cancelled turns are
/// included, and replaced ones are not. If one has untrusted input, the task becomes untrusted too.
#[utoipa::path(
    post, path = "/api/tasks/{id}/transcripts", tag = "agent work", params(("id" = Uuid, Path)),
    request_body = TurnsRequest, responses((status = 200, body = Transcripts), Problems),
)]
async fn earlier_transcripts(Id(id): Id, change: Change<TurnsRequest>) -> ApiResult<Response> {
    change
        .run(async |db, request| {
            let before = turn_of(request.cursor.as_deref())?;
            Reply::ok(&data::earlier_transcripts(db, id, request.lease_token, before).await?)
        })
        .await
}

/// Read the history for a prompt
///
/// The turns before this task, oldest first, shortened to a size limit. Old turns are dropped in
/// blocks, and every attempt gets the same history for the same options. If a turn has untrusted
/// input, the task becomes untrusted too.
#[utoipa::path(
    post, path = "/api/tasks/{id}/model-history", tag = "agent work", params(("id" = Uuid, Path)),
    request_body = ModelHistoryRequest, responses((status = 200, body = ModelHistory), Problems),
)]
async fn model_history(Id(id): Id, change: Change<ModelHistoryRequest>) -> ApiResult<Response> {
    change
        .run(async |db, request| Reply::ok(&data::model_history(db, id, &request).await?))
        .await
}

fn turn_of(cursor: Option<&str>) -> ApiResult<Option<i64>> {
    let invalid = |_| ApiError::invalid("cursor", "cursor must be the next_cursor of a page");
    cursor.map(str::parse).transpose().map_err(invalid)
}
