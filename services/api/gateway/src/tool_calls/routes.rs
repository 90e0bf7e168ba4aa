//! Calls of function tools and of tool servers.

use axum::Json;
use axum::response::Response;
use devart_api_base::auth::Session;
use devart_api_base::data::page::{Limit, Page};
use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::http::change::{Change, Work};
use devart_api_base::http::reply::Reply;
use devart_api_base::http::url::{CallId, Id, UrlQuery};
use devart_api_base::openapi::{Problems, Stopped};
use devart_api_base::routes;
use devart_api_base::state::AppState;
use devart_kit::telemetry;
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::{
    NewToolCall, ToolCall, ToolCallEnd, ToolCallFilter, ToolCallPermit, ToolCallYield,
};

pub fn router() -> OpenApiRouter<AppState> {
    routes![list, get, begin, finish, yield_call]
}

/// List tool calls
///
/// Newest first. Agents see the calls of their tasks.
#[utoipa::path(
    get, path = "/api/tool-calls", tag = "tools", params(ToolCallFilter),
    responses((status = 200, body = Page<ToolCall>), Problems),
)]
async fn list(
    session: Session,
    UrlQuery(filter): UrlQuery<ToolCallFilter>,
) -> ApiResult<Json<Page<ToolCall>>> {
    let limit = Limit::new(filter.limit)?;
    let page = data::list(&mut *session.begin().await?, &filter, limit).await?;
    Ok(Json(page))
}

/// Get a tool call
///
/// With its complete arguments and result.
#[utoipa::path(
    get, path = "/api/tool-calls/{id}", tag = "tools", params(("id" = Uuid, Path)),
    responses((status = 200, body = ToolCall), Problems),
)]
async fn get(session: Session, Id(id): Id) -> ApiResult<Json<ToolCall>> {
    let call = data::get(&mut *session.begin().await?, id).await?;
    let missing = || ApiError::not_found(format!("No tool call has the id {id}."));
    call.map(Json).ok_or_else(missing)
}

/// Begin a tool call
///
/// Tells the agent whether to run a function tool. If an earlier attempt ran it, returns the saved
/// outcome. If it needs approval, the task waits.
#[utoipa::path(
    post, path = "/api/tasks/{id}/tool-calls", tag = "agent work", params(("id" = Uuid, Path)),
    request_body = NewToolCall, responses((status = 200, body = ToolCallPermit), Stopped, Problems),
)]
async fn begin(Id(id): Id, change: Work<NewToolCall>) -> ApiResult<Response> {
    change
        .call(async |db, call| {
            let permit = data::begin(db, id, &call).await?;
            if permit.denied {
                telemetry::count_denied_tool_call();
            }
            Reply::ok(&permit)
        })
        .await
}

/// Finish a tool call
///
/// Saves the result or the error of a function tool. The first outcome stays.
#[utoipa::path(
    post, path = "/api/tasks/{id}/tool-calls/{call_id}/finish", tag = "agent work",
    params(("id" = Uuid, Path), ("call_id" = Uuid, Path)), request_body = ToolCallEnd,
    responses((status = 204, description = "Saved"), Problems),
)]
async fn finish(
    Id(id): Id,
    CallId(call_id): CallId,
    change: Work<ToolCallEnd>,
) -> ApiResult<Response> {
    change
        .call(async |db, end| {
            data::finish(db, id, call_id, &end).await?;
            Ok(Reply::no_content())
        })
        .await
}

/// Allow a wait inside a tool call
///
/// The task can then be suspended while the call runs. The next attempt treats it as interrupted.
#[utoipa::path(
    post, path = "/api/tasks/{id}/tool-calls/{call_id}/yield", tag = "agent work",
    params(("id" = Uuid, Path), ("call_id" = Uuid, Path)), request_body = ToolCallYield,
    responses((status = 204, description = "Allowed"), Problems),
)]
async fn yield_call(
    Id(id): Id,
    CallId(call_id): CallId,
    change: Change<ToolCallYield>,
) -> ApiResult<Response> {
    change
        .run(async |db, lease| {
            data::yield_call(db, id, call_id, lease.lease_token).await?;
            Ok(Reply::no_content())
        })
        .await
}
