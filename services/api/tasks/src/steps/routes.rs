//! Steps that agents save within tasks, waits, and explanations of why a task is not done.

use axum::Json;
use axum::response::Response;
use devart_api_base::auth::Session;
use devart_api_base::data::page::{Limit, Page};
use devart_api_base::error::ApiResult;
use devart_api_base::http::change::{Change, Work};
use devart_api_base::http::reply::Reply;
use devart_api_base::http::url::{Id, Key, UrlQuery};
use devart_api_base::openapi::{Problems, Stopped};
use devart_api_base::routes;
use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::{
    EmittedEvent, NewEvent, NewWait, SavedStep, Step, StepBegin, StepCompletion, StepConfirmation,
    StepFailure, StepNames, StepNaming, StepPermit, StepQuery, StepStanding, Wait, Why,
};
use crate::tasks;

pub fn router() -> OpenApiRouter<AppState> {
    routes![
        list, naming, begin, complete, fail, confirm, wait, emit, why
    ]
}

/// List a task's steps
///
/// Saved steps and the outcomes of waits, ordered by key.
#[utoipa::path(
    get, path = "/api/tasks/{id}/steps", tag = "tasks", params(("id" = Uuid, Path), StepQuery),
    responses((status = 200, body = Page<Step>), Problems),
)]
async fn list(
    session: Session,
    Id(id): Id,
    UrlQuery(query): UrlQuery<StepQuery>,
) -> ApiResult<Json<Page<Step>>> {
    let limit = Limit::new(query.limit)?;
    let mut db = session.begin().await?;
    tasks::data::get(&mut db, id).await?;
    Ok(Json(data::list(&mut db, id, query.cursor, limit).await?))
}

/// Use unique names for steps
///
/// An SDK calls this before an attempt's first step or tool call. From then on, code that repeats a
/// `once` call with the same arguments fails the task. After such a failure, the agent loses the
/// task until a user has seen what ran.
#[utoipa::path(
    post, path = "/api/tasks/{id}/step-names", tag = "agent work", params(("id" = Uuid, Path)),
    request_body = StepNames, responses((status = 200, body = StepNaming), Problems),
)]
async fn naming(Id(id): Id, change: Work<StepNames>) -> ApiResult<Response> {
    change
        .call(async |db, names| Reply::ok(&data::naming(db, id, &names).await?))
        .await
}

/// Begin a step
///
/// Tells the agent whether to run the step. If an earlier attempt finished it, returns the saved
/// result, so nothing is run or paid for twice. A step with effect `once` returns ASKED if it was
/// interrupted or its task is untrusted: the agent loses the task until a user decides.
#[utoipa::path(
    post, path = "/api/tasks/{id}/steps/{key}/begin", tag = "agent work",
    params(("id" = Uuid, Path), ("key" = String, Path)), request_body = StepBegin,
    responses(
        (status = 200, body = StepPermit),
        Stopped,
        Problems,
    ),
)]
async fn begin(Id(id): Id, Key(key): Key, change: Work<StepBegin>) -> ApiResult<Response> {
    change
        .call(async |db, step| Reply::ok(&data::begin(db, id, &key, &step).await?))
        .await
}

/// Complete a step
///
/// Saves the result and settles the hold in one transaction, and ensures that at least half of the
/// lease remains.
#[utoipa::path(
    post, path = "/api/tasks/{id}/steps/{key}/complete", tag = "agent work",
    params(("id" = Uuid, Path), ("key" = String, Path)), request_body = StepCompletion,
    responses((status = 200, body = SavedStep), Problems),
)]
async fn complete(Id(id): Id, Key(key): Key, change: Work<StepCompletion>) -> ApiResult<Response> {
    change
        .call(async |db, step| Reply::ok(&data::complete(db, id, &key, &step).await?))
        .await
}

/// Report a failed step
///
/// Records the error on the step. The agent reports the task's outcome separately.
#[utoipa::path(
    post, path = "/api/tasks/{id}/steps/{key}/fail", tag = "agent work",
    params(("id" = Uuid, Path), ("key" = String, Path)), request_body = StepFailure,
    responses((status = 200, body = StepStanding), Problems),
)]
async fn fail(Id(id): Id, Key(key): Key, change: Change<StepFailure>) -> ApiResult<Response> {
    change
        .run(async |db, failure| {
            let status = data::fail(db, id, &key, &failure).await?;
            Reply::ok(&StepStanding {
                task_id: id,
                key,
                status,
            })
        })
        .await
}

/// Confirm a step
///
/// Supervisors only. Confirms that a step with effect `once` that awaits a decision did happen. Its
/// task continues with the given result.
#[utoipa::path(
    post, path = "/api/tasks/{id}/steps/{key}/confirm", tag = "approvals",
    params(("id" = Uuid, Path), ("key" = String, Path)), request_body = StepConfirmation,
    responses((status = 200, body = Step), Problems),
)]
async fn confirm(
    Id(id): Id,
    Key(key): Key,
    change: Change<StepConfirmation>,
) -> ApiResult<Response> {
    change
        .run(async |db, step| Reply::ok(&data::confirm(db, id, &key, step.result.as_ref()).await?))
        .await
}

/// Wait for an event, a time or child tasks
///
/// Suspends the task until an event is emitted, a time is reached or all its children have
/// finished. It holds no lease or money meanwhile. When the next attempt repeats the request, it
/// receives the outcome.
#[utoipa::path(
    post, path = "/api/tasks/{id}/wait", tag = "agent work", params(("id" = Uuid, Path)),
    request_body = NewWait, responses((status = 200, body = Wait), Problems),
)]
async fn wait(Id(id): Id, change: Change<NewWait>) -> ApiResult<Response> {
    change
        .run(async |db, wait| Reply::ok(&data::wait(db, id, &wait).await?))
        .await
}

/// Emit an event
///
/// Wakes the tasks that wait for it, and is kept for 30 days for tasks that wait later. Only the
/// first event with a given name and key takes effect. Without a key, a task gets the first one
/// after its creation.
#[utoipa::path(
    post, path = "/api/events", tag = "tasks", request_body = NewEvent,
    responses((status = 202, body = EmittedEvent), Problems),
)]
async fn emit(change: Change<NewEvent>) -> ApiResult<Response> {
    change
        .run(async |db, event| Reply::accepted(&data::emit(db, &event).await?))
        .await
}

/// Explain why a task has not finished
///
/// Returns the reason for the wait, its start and deadline, and the things that can unblock the
/// task.
#[utoipa::path(
    get, path = "/api/tasks/{id}/why", tag = "tasks", params(("id" = Uuid, Path)),
    responses((status = 200, body = Why), Problems),
)]
async fn why(session: Session, Id(id): Id) -> ApiResult<Json<Why>> {
    Ok(Json(data::why(&mut *session.begin().await?, id).await?))
}
