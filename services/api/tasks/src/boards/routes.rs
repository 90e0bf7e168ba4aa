//! Counts, timelines and bulk changes, for the console's boards and task page.

use axum::Json;
use axum::response::Response;
use devart_api_base::auth::Session;
use devart_api_base::data::page::{Limit, Page};
use devart_api_base::error::ApiResult;
use devart_api_base::http::change::Change;
use devart_api_base::http::reply::Reply;
use devart_api_base::http::url::{Id, UrlQuery};
use devart_api_base::model::page_query::PageQuery;
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::{
    BulkChange, BulkOutcomes, CountFilter, Replay, TaskCounts, TaskMessages, Timeline,
};
use crate::tasks;
use crate::tasks::model::Task;

pub fn router() -> OpenApiRouter<AppState> {
    routes![counts, timeline, children, messages, replay, change]
}

/// Count tasks by status
///
/// Counts stop at 100,000 per status, or at 1,000 for finished tasks and filtered requests.
#[utoipa::path(
    get, path = "/api/tasks/counts", tag = "tasks", params(CountFilter),
    responses((status = 200, body = TaskCounts), Problems),
)]
async fn counts(
    session: Session,
    UrlQuery(filter): UrlQuery<CountFilter>,
) -> ApiResult<Json<TaskCounts>> {
    let items = data::counts(&mut *session.begin().await?, &filter).await?;
    Ok(Json(TaskCounts { items }))
}

/// Get a task's timeline
///
/// Its attempts and waits, its steps and its children, each with its duration and cost.
#[utoipa::path(
    get, path = "/api/tasks/{id}/timeline", tag = "tasks", params(("id" = Uuid, Path)),
    responses((status = 200, body = Timeline), Problems),
)]
async fn timeline(session: Session, Id(id): Id) -> ApiResult<Json<Timeline>> {
    let mut db = session.begin().await?;
    let timeline = data::timeline(&mut db, id).await?;
    if timeline.phases.is_empty() {
        tasks::data::get(&mut db, id).await?;
    }
    Ok(Json(timeline))
}

/// List a task's children
///
/// Newest first.
#[utoipa::path(
    get, path = "/api/tasks/{id}/children", tag = "tasks",
    params(("id" = Uuid, Path), PageQuery), responses((status = 200, body = Page<Task>), Problems),
)]
async fn children(
    session: Session,
    Id(id): Id,
    UrlQuery(query): UrlQuery<PageQuery>,
) -> ApiResult<Json<Page<Task>>> {
    let limit = Limit::new(query.limit)?;
    let mut db = session.begin().await?;
    tasks::data::get(&mut db, id).await?;
    let page = tasks::data::children(&mut db, id, query.cursor, limit).await?;
    Ok(Json(page))
}

/// List a task's deliveries
///
/// Alerts, RabbitMQ notifications and GitHub updates with their delivery status, newest first.
#[utoipa::path(
    get, path = "/api/tasks/{id}/messages", tag = "tasks", params(("id" = Uuid, Path)),
    responses((status = 200, body = TaskMessages), Problems),
)]
async fn messages(session: Session, Id(id): Id) -> ApiResult<Json<TaskMessages>> {
    let mut db = session.begin().await?;
    tasks::data::get(&mut db, id).await?;
    let items = data::messages(&mut db, id).await?;
    Ok(Json(TaskMessages { items }))
}

/// Run a task again
///
/// Creates a new task that refers to this one, with the same or a new payload. It has no run or
/// parent. It pays for every model call again, and repeats every effect.
#[utoipa::path(
    post, path = "/api/tasks/{id}/replay", tag = "tasks", params(("id" = Uuid, Path)),
    request_body = Replay, responses((status = 201, body = Task), Problems),
)]
async fn replay(Id(id): Id, change: Change<Replay>) -> ApiResult<Response> {
    let key = change.idempotency_key().map(str::to_owned);
    change
        .run(async |db, replay| {
            Reply::created(&data::replay(db, id, &replay, key.as_deref()).await?)
        })
        .await
}

/// Change many tasks
///
/// Each task is handled independently. A failure is reported for that task and does not affect the
/// others.
#[utoipa::path(
    post, path = "/api/tasks/bulk", tag = "tasks", request_body = BulkChange,
    responses((status = 200, body = BulkOutcomes), Problems),
)]
async fn change(change: Change<BulkChange>) -> ApiResult<Response> {
    change
        .run(async |db, body| {
            let items = data::change(db, &body).await?;
            Reply::ok(&BulkOutcomes { items })
        })
        .await
}
