//! Tasks as users see and manage them.

use std::time::Duration;

use axum::Json;
use axum::extract::State;
use axum::response::Response;
use devart_api_base::auth::Session;
use devart_api_base::data::page::{Limit, Page};
use devart_api_base::data::text_search::search;
use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::http::change::Change;
use devart_api_base::http::reply::Reply;
use devart_api_base::http::url::{Id, UrlQuery};
use devart_api_base::http::waiting;
use devart_api_base::intake::body::NoBody;
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use devart_kit::auth::Identity;
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::history::{HistoryQuery, TaskHistory};
use super::model::{
    NewTask, OutsideActs, Task, TaskCancellation, TaskChanges, TaskFilter, TaskQuery, TrustReason,
    UnflagReason,
};
use super::trace_context::Traceparent;
use crate::outputs;
use crate::task_change::TaskChange;

pub fn router() -> OpenApiRouter<AppState> {
    routes![
        list, create, get, update, delete, events, cancel, retry, unflag, trust, outside
    ]
}

/// Create a task
///
/// Supervisors create any task; an agent creates children of the task it is working on. The task
/// belongs to the trace of the header `traceparent`, if there is one.
#[utoipa::path(
    post, path = "/api/tasks", tag = "tasks", request_body = NewTask,
    responses((status = 201, body = Task), Problems),
)]
async fn create(Traceparent(trace): Traceparent, change: Change<NewTask>) -> ApiResult<Response> {
    // The task stores its key, so that a retry finds it even after the stored response has expired.
    let key = change.idempotency_key().map(str::to_owned);
    change
        .call(async |db, mut task| {
            task.idempotency_key = key;
            task.traceparent = task.traceparent.or(trace);
            Reply::created(&data::create(db, &task).await?)
        })
        .await
}

/// List tasks
///
/// Newest first.
#[utoipa::path(
    get, path = "/api/tasks", tag = "tasks", params(TaskFilter),
    responses((status = 200, body = Page<Task>), Problems),
)]
async fn list(
    State(state): State<AppState>,
    session: Session,
    UrlQuery(filter): UrlQuery<TaskFilter>,
) -> ApiResult<Json<Page<Task>>> {
    let limit = Limit::new(filter.limit)?;
    if let Some(text) = &filter.text {
        let (_turn, mut db) = session.begin_search(&state).await?;
        let timeout = state.pools.search_timeout;
        let page = search(&mut db, &filter, text, filter.cursor, limit, timeout).await?;
        return Ok(Json(page));
    }
    let is_agent = matches!(
        session.identity,
        Identity::Agent { .. } | Identity::AgentOnTask { .. }
    );
    if filter.words().is_none() {
        let mut db = session.begin().await?;
        return Ok(Json(data::list(&mut db, &filter, is_agent, limit).await?));
    }
    let (_turn, mut search) = session.begin_search(&state).await?;
    Ok(Json(
        data::list(&mut search, &filter, is_agent, limit).await?,
    ))
}

/// Get a task
#[utoipa::path(
    get, path = "/api/tasks/{id}", tag = "tasks", params(("id" = Uuid, Path), TaskQuery),
    responses((status = 200, body = Task), Problems),
)]
async fn get(
    State(state): State<AppState>,
    mut session: Session,
    Id(id): Id,
    UrlQuery(query): UrlQuery<TaskQuery>,
) -> ApiResult<Json<Task>> {
    let seconds = query.wait_seconds.unwrap_or(0);
    if seconds > 30 {
        return Err(ApiError::invalid(
            "wait_seconds",
            "wait_seconds must be from 0 to 30",
        ));
    }
    let task = data::get(&mut *session.begin().await?, id).await?;
    if seconds == 0 || task.status.has_ended() {
        return Ok(Json(task));
    }
    drop(task);
    let _permit = session.last(&state).await?;
    let ended = tokio::time::timeout(Duration::from_secs(seconds), state.task_watch.ended(id));
    waiting::on_purpose(state.shutdown.run_until_cancelled(ended)).await;
    session.recheck().await?;
    let mut db = session.begin().await?;
    Ok(Json(data::get(&mut db, id).await?))
}

/// Get a task's history
///
/// Every change of its status, oldest first, and what it was charged.
#[utoipa::path(
    get, path = "/api/tasks/{id}/events", tag = "tasks", params(("id" = Uuid, Path), HistoryQuery),
    responses((status = 200, body = TaskHistory), Problems),
)]
async fn events(
    session: Session,
    Id(id): Id,
    UrlQuery(query): UrlQuery<HistoryQuery>,
) -> ApiResult<Json<TaskHistory>> {
    let limit = Limit::new(query.limit)?;
    let mut db = session.begin().await?;
    let page = data::events(&mut db, id, query.cursor, limit).await?;
    if page.items.is_empty() {
        // Every task has a history, so the task does not exist or the caller may not see it.
        data::get(&mut db, id).await?;
    }
    let charges = data::charges(&mut db, id).await?;
    Ok(Json(TaskHistory {
        items: page.items,
        next_cursor: page.next_cursor,
        charges,
    }))
}

/// Edit a task
///
/// The task must not be running or finished.
#[utoipa::path(
    put, path = "/api/tasks/{id}", tag = "tasks", params(("id" = Uuid, Path)),
    request_body = TaskChanges, responses((status = 200, body = Task), Problems),
)]
async fn update(Id(id): Id, change: Change<TaskChanges>) -> ApiResult<Response> {
    change
        .run(async |db, changes| Reply::ok(&data::update(db, id, &changes).await?))
        .await
}

/// Delete a task
///
/// Its history is kept. Refused while the task is running.
#[utoipa::path(
    delete, path = "/api/tasks/{id}", tag = "tasks", params(("id" = Uuid, Path)),
    responses((status = 204), Problems),
)]
async fn delete(Id(id): Id, change: Change<NoBody>) -> ApiResult<Response> {
    change
        .run(async |db, _| {
            data::delete(db, id).await?;
            Ok(Reply::no_content())
        })
        .await
}

/// Cancel a task
///
/// Works on any unfinished task. Further requests from its agent are refused. Its unfinished
/// descendants are cancelled too, and a retry restores them. Accepts the task's access token, which
/// cannot give a reason or keep the descendants, and gets 204.
#[utoipa::path(
    post, path = "/api/tasks/{id}/cancel", tag = "tasks", params(("id" = Uuid, Path)),
    request_body = TaskCancellation,
    responses((status = 200, body = Task), (status = 204), Problems),
)]
async fn cancel(Id(id): Id, change: TaskChange<TaskCancellation>) -> ApiResult<Response> {
    change
        .run(async |db, body, token| {
            if let Some(token) = token {
                outputs::data::cancel(db, id, &token).await?;
                return Ok(Reply::no_content());
            }
            Reply::ok(&data::cancel(db, id, &body).await?)
        })
        .await
}

/// Retry a task
///
/// Requeues a failed or cancelled task and resets its retries.
#[utoipa::path(
    post, path = "/api/tasks/{id}/retry", tag = "tasks", params(("id" = Uuid, Path)),
    responses((status = 200, body = Task), Problems),
)]
async fn retry(Id(id): Id, change: Change<NoBody>) -> ApiResult<Response> {
    change
        .run(async |db, _| Reply::ok(&data::retry(db, id).await?))
        .await
}

/// Trust a task
///
/// Supervisors only. Marks a task created from untrusted input as trusted. Its existing descendants
/// stay untrusted. The change is audited with the reason.
#[utoipa::path(
    post, path = "/api/tasks/{id}/trust", tag = "tasks", params(("id" = Uuid, Path)),
    request_body = TrustReason, responses((status = 200, body = Task), Problems),
)]
async fn trust(Id(id): Id, change: Change<TrustReason>) -> ApiResult<Response> {
    change
        .run(async |db, body| Reply::ok(&data::trust(db, id, &body.reason).await?))
        .await
}

/// Get a task's restrictions on external actions
///
/// Lists the irreversible external actions that need approval; none for a trusted task. An agent
/// checks this before it publishes anything itself. If approval is needed, it creates a child task
/// with `needs_approval` for that action.
#[utoipa::path(
    get, path = "/api/tasks/{id}/outside", tag = "agent work", params(("id" = Uuid, Path)),
    responses((status = 200, body = OutsideActs), Problems),
)]
async fn outside(session: Session, Id(id): Id) -> ApiResult<Json<OutsideActs>> {
    let acts = data::acts_to_approve(&mut *session.begin().await?, id).await?;
    Ok(Json(OutsideActs {
        need_approval: acts,
    }))
}

/// Unflag a task
///
/// Marks its cost as expected. It is not flagged again.
#[utoipa::path(
    post, path = "/api/tasks/{id}/unflag", tag = "analytics", params(("id" = Uuid, Path)),
    request_body = UnflagReason, responses((status = 200, body = Task), Problems),
)]
async fn unflag(Id(id): Id, change: Change<UnflagReason>) -> ApiResult<Response> {
    change
        .run(async |db, body| Reply::ok(&data::unflag(db, id, &body.reason).await?))
        .await
}
