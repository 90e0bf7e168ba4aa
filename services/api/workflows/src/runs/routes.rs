//! Runs of workflows. Pause and resume are with the other stops.

use axum::Json;
use axum::response::Response;
use devart_api_base::auth::Session;
use devart_api_base::data::page::{Limit, Page};
use devart_api_base::error::ApiResult;
use devart_api_base::http::change::Change;
use devart_api_base::http::reply::Reply;
use devart_api_base::http::url::{Id, UrlQuery};
use devart_api_base::intake::body::NoBody;
use devart_api_base::model::task::Cancellation;
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::{Fork, Run, RunDetail, RunFilter};

pub fn router() -> OpenApiRouter<AppState> {
    routes![list, get, cancel, retry, fork]
}

/// List runs
///
/// Newest first.
#[utoipa::path(
    get, path = "/api/workflow-runs", tag = "workflows", params(RunFilter),
    responses((status = 200, body = Page<Run>), Problems),
)]
async fn list(
    session: Session,
    UrlQuery(filter): UrlQuery<RunFilter>,
) -> ApiResult<Json<Page<Run>>> {
    let limit = Limit::new(filter.limit)?;
    let page = data::list(&mut *session.begin().await?, &filter, limit).await?;
    Ok(Json(page))
}

/// Get a run
///
/// Includes the status and cost of each task template.
#[utoipa::path(
    get, path = "/api/workflow-runs/{id}", tag = "workflows", params(("id" = Uuid, Path)),
    responses((status = 200, body = RunDetail), Problems),
)]
async fn get(session: Session, Id(id): Id) -> ApiResult<Json<RunDetail>> {
    let mut db = session.begin().await?;
    Ok(Json(data::detail(&mut db, id).await?))
}

/// Cancel a run
///
/// Also cancels its unfinished tasks. Returns 202, because agents are notified at their next
/// heartbeat.
#[utoipa::path(
    post, path = "/api/workflow-runs/{id}/cancel", tag = "workflows",
    params(("id" = Uuid, Path)), request_body = Cancellation,
    responses((status = 202, body = Run), Problems),
)]
async fn cancel(Id(id): Id, change: Change<Cancellation>) -> ApiResult<Response> {
    change
        .run(async |db, it| Reply::accepted(&data::cancel(db, id, it.reason.as_deref()).await?))
        .await
}

/// Retry a run from where it failed
///
/// Tasks that succeeded are kept and not charged again. A campaign can also be retried while it is
/// open, which takes only its failed assignments.
#[utoipa::path(
    post, path = "/api/workflow-runs/{id}/retry", tag = "workflows",
    params(("id" = Uuid, Path)), responses((status = 200, body = Run), Problems),
)]
async fn retry(Id(id): Id, change: Change<NoBody>) -> ApiResult<Response> {
    change
        .run(async |db, _| Reply::ok(&data::retry(db, id).await?))
        .await
}

/// Fork a run
///
/// Starts a new run from a task template, with changed variables and the earlier results.
#[utoipa::path(
    post, path = "/api/workflow-runs/{id}/fork", tag = "workflows",
    params(("id" = Uuid, Path)), request_body = Fork,
    responses((status = 201, body = Run), Problems),
)]
async fn fork(Id(id): Id, change: Change<Fork>) -> ApiResult<Response> {
    let key = change.idempotency_key().map(str::to_owned);
    change
        .run(async |db, fork| Reply::created(&data::fork(db, id, &fork, key.as_deref()).await?))
        .await
}
