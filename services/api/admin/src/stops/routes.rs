//! Stop and pause, for everything and for an agent, a service, a run or a task.

use axum::Json;
use axum::response::Response;
use devart_api_base::auth::Session;
use devart_api_base::error::ApiResult;
use devart_api_base::http::change::Change;
use devart_api_base::http::reply::Reply;
use devart_api_base::http::url::Id;
use devart_api_base::intake::body::NoBody;
use devart_api_base::model::service::ServiceRef;
use devart_api_base::model::stop::StopScope;
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;
use uuid::Uuid;

use super::data;
use super::model::{NewPause, NewStop, Resumption, Stop, Stops};

pub fn router() -> OpenApiRouter<AppState> {
    routes![
        list,
        stop,
        release,
        pause_agent,
        resume_agent,
        pause_service,
        resume_service,
        pause_run,
        resume_run,
        pause_task,
        resume_task
    ]
}

/// List stops and pauses
///
/// Returns those that are currently in force.
#[utoipa::path(
    get, path = "/api/stop", tag = "stops", responses((status = 200, body = Stops), Problems),
)]
async fn list(session: Session) -> ApiResult<Json<Stops>> {
    Ok(Json(data::list(&mut *session.begin().await?).await?))
}

/// Stop everything
///
/// Supervisors only. Blocks new claims, holds and spending. Running tasks can still complete, and
/// used holds can be settled. Agents are notified at their next heartbeat. Repeating the request
/// updates the reason. Stops the current project, or all projects if an admin of the installation
/// calls it in `default`.
#[utoipa::path(
    post, path = "/api/stop", tag = "stops", request_body = NewStop,
    responses((status = 200, body = Stop), Problems),
)]
async fn stop(change: Change<NewStop>) -> ApiResult<Response> {
    change
        .run(async |db, body| Reply::ok(&data::stop(db, &body.reason).await?))
        .await
}

/// Resume everything
///
/// Individual pauses stay in effect. Supervisors only.
#[utoipa::path(
    post, path = "/api/stop/release", tag = "stops",
    responses((status = 200, body = Resumption), Problems),
)]
async fn release(change: Change<NoBody>) -> ApiResult<Response> {
    change
        .run(async |db, _| {
            let resumed = data::resume_work(db).await?;
            Reply::ok(&Resumption { resumed })
        })
        .await
}

/// Pause an agent
///
/// It cannot claim tasks or spend money. Supervisors only.
#[utoipa::path(
    post, path = "/api/agents/{id}/pause", tag = "stops", params(("id" = Uuid, Path)),
    request_body = NewPause, responses((status = 200, body = Stop), Problems),
)]
async fn pause_agent(Id(id): Id, change: Change<NewPause>) -> ApiResult<Response> {
    pause(StopScope::Agent, id, change).await
}

/// Resume an agent
///
/// Ends its pause. Supervisors only.
#[utoipa::path(
    post, path = "/api/agents/{id}/resume", tag = "stops", params(("id" = Uuid, Path)),
    responses((status = 200, body = Resumption), Problems),
)]
async fn resume_agent(Id(id): Id, change: Change<NoBody>) -> ApiResult<Response> {
    resume(StopScope::Agent, id, change).await
}

/// Pause a service
///
/// Its tasks cannot be claimed and it cannot be charged, even as a fallback. Supervisors only.
#[utoipa::path(
    post, path = "/api/services/{id}/pause", tag = "stops",
    params(("id" = String, Path, description = "The service's id or name")),
    request_body = NewPause, responses((status = 200, body = Stop), Problems),
)]
async fn pause_service(service: ServiceRef, change: Change<NewPause>) -> ApiResult<Response> {
    let id = change.service_id(&service).await?;
    pause(StopScope::Service, id, change).await
}

/// Resume a service
///
/// Ends its pause. Supervisors only.
#[utoipa::path(
    post, path = "/api/services/{id}/resume", tag = "stops",
    params(("id" = String, Path, description = "The service's id or name")),
    responses((status = 200, body = Resumption), Problems),
)]
async fn resume_service(service: ServiceRef, change: Change<NoBody>) -> ApiResult<Response> {
    let id = change.service_id(&service).await?;
    resume(StopScope::Service, id, change).await
}

/// Pause a run
///
/// Its tasks and their descendants cannot be claimed or spend money. Supervisors only.
#[utoipa::path(
    post, path = "/api/workflow-runs/{id}/pause", tag = "stops", params(("id" = Uuid, Path)),
    request_body = NewPause, responses((status = 200, body = Stop), Problems),
)]
async fn pause_run(Id(id): Id, change: Change<NewPause>) -> ApiResult<Response> {
    pause(StopScope::Run, id, change).await
}

/// Resume a run
///
/// Ends its pause. Supervisors only.
#[utoipa::path(
    post, path = "/api/workflow-runs/{id}/resume", tag = "stops", params(("id" = Uuid, Path)),
    responses((status = 200, body = Resumption), Problems),
)]
async fn resume_run(Id(id): Id, change: Change<NoBody>) -> ApiResult<Response> {
    resume(StopScope::Run, id, change).await
}

/// Pause a task
///
/// The task and its descendants cannot be claimed or spend money. Supervisors only.
#[utoipa::path(
    post, path = "/api/tasks/{id}/pause", tag = "stops", params(("id" = Uuid, Path)),
    request_body = NewPause, responses((status = 200, body = Stop), Problems),
)]
async fn pause_task(Id(id): Id, change: Change<NewPause>) -> ApiResult<Response> {
    pause(StopScope::Task, id, change).await
}

/// Resume a task
///
/// Ends its pause. Supervisors only.
#[utoipa::path(
    post, path = "/api/tasks/{id}/resume", tag = "stops", params(("id" = Uuid, Path)),
    responses((status = 200, body = Resumption), Problems),
)]
async fn resume_task(Id(id): Id, change: Change<NoBody>) -> ApiResult<Response> {
    resume(StopScope::Task, id, change).await
}

async fn pause(scope: StopScope, id: Uuid, change: Change<NewPause>) -> ApiResult<Response> {
    change
        .run(async |db, body| {
            let reason = body.reason.as_deref();
            Reply::ok(&data::pause(db, scope, id, reason).await?)
        })
        .await
}

async fn resume(scope: StopScope, id: Uuid, change: Change<NoBody>) -> ApiResult<Response> {
    change
        .run(async |db, _| {
            let resumed = data::resume(db, scope, id).await?;
            Reply::ok(&Resumption { resumed })
        })
        .await
}
