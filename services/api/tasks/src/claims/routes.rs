//! The agent's side of a task.

use axum::Json;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse, Response};
use devart_api_base::auth::{KeyCheckedLater, Session};
use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::http::change::Change;
use devart_api_base::http::reply::Reply;
use devart_api_base::http::url::Id;
use devart_api_base::intake::body::{JsonBody, NoBody};
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use devart_kit::db::{AsCaller, OneTrip};
use utoipa_axum::router::OpenApiRouter;
use uuid::Uuid;

use super::claim::Claim;
use super::data;
use super::key::ClaimKey;
use super::model::{
    ClaimRequest, ClaimedTask, ClaimedTasks, FailureReport, Lease, LeaseExtension, LostLease,
    StatusChange, TaskRefusal, TaskRelease, TaskStanding,
};
use crate::completions;
use crate::completions::model::{CompletionOutcomes, TaskCompletions};

pub fn router() -> OpenApiRouter<AppState> {
    routes![
        claim,
        start,
        set_status,
        complete_tasks,
        report_failure,
        extend_lease,
        release,
        decline,
        free_slot
    ]
}

/// Claim tasks
///
/// Returns the most urgent tasks that the calling agent can run. With `wait_seconds`, waits until a
/// task is available or the time is up. A retry with the same `Idempotency-Key` returns the tasks
/// of the first response that the agent still holds, if that response had any.
#[utoipa::path(
    post, path = "/api/tasks/claim", tag = "agent work", request_body = ClaimRequest,
    responses(
        (status = 200, body = ClaimedTasks),
        (status = 204, description = "No task is available"),
        Problems,
    ),
)]
async fn claim(
    State(state): State<AppState>,
    _: KeyCheckedLater,
    session: Session,
    ClaimKey(key): ClaimKey,
    JsonBody(request): JsonBody<ClaimRequest>,
) -> ApiResult<Response> {
    let mut claim = Claim {
        state: &state,
        session,
        max_tasks: request.max_tasks,
        key,
    };
    match claim.run(request.timeout()).await {
        Ok(items) if items.is_empty() => Ok(StatusCode::NO_CONTENT.into_response()),
        Ok(items) => Ok(Json(ClaimedTasks { items }).into_response()),
        Err(error) => {
            // A revoked key gets 401, as on other routes.
            if error.status() == StatusCode::FORBIDDEN {
                claim.session.recheck().await?;
            }
            Err(error)
        }
    }
}

/// Start a task
///
/// Claims a specific task, typically after a notification. Returns 409 if the task is no longer
/// available or must wait for budget. A retry with the same `Idempotency-Key` returns the same
/// lease if the agent still holds it.
#[utoipa::path(
    post, path = "/api/tasks/{id}/start", tag = "agent work", params(("id" = Uuid, Path)),
    responses((status = 200, body = ClaimedTask), Problems),
)]
async fn start(
    Id(id): Id,
    session: Session,
    ClaimKey(key): ClaimKey,
    JsonBody(NoBody {}): JsonBody<NoBody>,
) -> ApiResult<Json<ClaimedTask>> {
    let mut transaction = session.begin().await?;
    let started = data::start(&mut transaction, id, key).await?;
    // Commit even if nothing was claimed, because a task that is over budget has been set to wait.
    transaction.commit().await?;
    started.map(Json).ok_or_else(no_longer_available)
}

/// Finish a task
///
/// Marks the task DONE with its result, or permanently FAILED. Requires the current lease. A retry
/// with the same lease returns the same response.
#[utoipa::path(
    put, path = "/api/tasks/{id}/status", tag = "agent work", params(("id" = Uuid, Path)),
    request_body = StatusChange, responses((status = 200, body = TaskStanding), Problems),
)]
async fn set_status(
    Id(id): Id,
    State(state): State<AppState>,
    headers: HeaderMap,
    change: ApiResult<Change<StatusChange>>,
) -> ApiResult<Response> {
    match change {
        Ok(change) => {
            change
                .call(async |db, body| Reply::ok(&data::set_status(db, id, &body).await?))
                .await
        }
        Err(refusal) if refusal.status() == StatusCode::FORBIDDEN => {
            let repeated = repeated_completion(id, &state, &headers).await?;
            repeated
                .map(|standing| Json(standing).into_response())
                .ok_or(refusal)
        }
        Err(refusal) => Err(refusal),
    }
}

/// A task token is invalid once its task is completed, but a client that lost the response must
/// still learn that the completion succeeded.
async fn repeated_completion(
    id: Uuid,
    state: &AppState,
    headers: &HeaderMap,
) -> ApiResult<Option<TaskStanding>> {
    let Some(session) = Session::on_task(headers, state).await? else {
        return Ok(None);
    };
    let db = AsCaller {
        connection: OneTrip::Alone(&session.pool),
        caller: &session.caller,
    };
    Ok(data::repeated_completion(db, id).await?)
}

/// Complete several tasks
///
/// Marks up to 100 tasks DONE in one transaction. An item that fails gets the problem that
/// `PUT /api/tasks/{id}/status` would return, and does not affect the others. An item that would
/// have to wait for a lock gets a problem with status 503; send it to that route, which waits. The
/// request is safe to repeat. Task tokens cannot use it.
#[utoipa::path(
    post, path = "/api/tasks/complete", tag = "agent work", request_body = TaskCompletions,
    responses((status = 200, body = CompletionOutcomes), Problems),
)]
async fn complete_tasks(change: Change<TaskCompletions>) -> ApiResult<Response> {
    change
        .call(async |db, body| Reply::ok(&completions::data::complete(db, &body.items).await?))
        .await
}

/// Report a failed attempt
///
/// The task is tried again after a while, unless it is not retryable or its retries are used up.
#[utoipa::path(
    post, path = "/api/tasks/{id}/report-failure", tag = "agent work", params(("id" = Uuid, Path)),
    request_body = FailureReport, responses((status = 200, body = TaskStanding), Problems),
)]
async fn report_failure(Id(id): Id, change: Change<FailureReport>) -> ApiResult<Response> {
    change
        .call(async |db, body| Reply::ok(&data::report_failure(db, id, &body).await?))
        .await
}

/// Extend a lease
///
/// Extends the lease of one task. A heartbeat extends the leases of all of an agent's tasks.
#[utoipa::path(
    post, path = "/api/tasks/{id}/extend-lease", tag = "agent work", params(("id" = Uuid, Path)),
    request_body = LeaseExtension, responses((status = 200, body = Lease), Problems),
)]
async fn extend_lease(Id(id): Id, change: Change<LeaseExtension>) -> ApiResult<Response> {
    change
        .call(async |db, body| Reply::ok(&data::extend_lease(db, id, &body).await?))
        .await
}

/// Requeue a task
///
/// For an agent that is shutting down. The task can be claimed again immediately, and no retry is
/// used.
#[utoipa::path(
    post, path = "/api/tasks/{id}/release", tag = "agent work", params(("id" = Uuid, Path)),
    request_body = TaskRelease, responses((status = 200, body = TaskStanding), Problems),
)]
async fn release(Id(id): Id, change: Change<TaskRelease>) -> ApiResult<Response> {
    change
        .call(async |db, body| Reply::ok(&data::release(db, id, &body).await?))
        .await
}

/// Decline a task
///
/// For an agent that has no handler for the task. A task without required capabilities is offered
/// to other agents immediately and to this one later, without using a retry. A task with required
/// capabilities fails permanently, unless it is declined `for_now`.
#[utoipa::path(
    post, path = "/api/tasks/{id}/decline", tag = "agent work", params(("id" = Uuid, Path)),
    request_body = TaskRefusal, responses((status = 200, body = TaskStanding), Problems),
)]
async fn decline(Id(id): Id, change: Change<TaskRefusal>) -> ApiResult<Response> {
    change
        .run(async |db, body| Reply::ok(&data::decline(db, id, &body).await?))
        .await
}

/// Report that work has stopped
///
/// A task that is cancelled or times out while it runs keeps the slot of its concurrency key or
/// conversation until its agent calls this, or the lease expires. The response is 409 if the lease
/// has ended and no slot is kept for it. A current lease is not affected.
#[utoipa::path(
    post, path = "/api/tasks/{id}/free-slot", tag = "agent work", params(("id" = Uuid, Path)),
    request_body = LostLease, responses((status = 204), Problems),
)]
async fn free_slot(Id(id): Id, change: Change<LostLease>) -> ApiResult<Response> {
    change
        .run(async |db, body| {
            data::free_slot(db, id, body.lease_token).await?;
            Ok(Reply::no_content())
        })
        .await
}

fn no_longer_available() -> ApiError {
    let detail = "the task is no longer available";
    ApiError::new(StatusCode::CONFLICT, "wrong_state", detail)
}
