//! Replaying steps without a request each, and saving a step with a single one.

use axum::response::Response;
use devart_api_base::error::ApiResult;
use devart_api_base::http::change::Work;
use devart_api_base::http::reply::Reply;
use devart_api_base::http::url::Id;
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::{FinishedSteps, RecordedSteps, RecordedStepsRequest, SavedSteps};

pub fn router() -> OpenApiRouter<AppState> {
    routes![read, save]
}

/// Read the steps to replay
///
/// Returns the task's steps to the agent that runs it. A step that is not listed, and whose effect
/// is not `once`, may run without being begun, and be saved with `POST /api/steps`.
#[utoipa::path(
    post, path = "/api/tasks/{id}/recorded-steps", tag = "agent work",
    params(("id" = Uuid, Path)), request_body = RecordedStepsRequest,
    responses((status = 200, body = RecordedSteps), Problems),
)]
async fn read(Id(id): Id, work: Work<RecordedStepsRequest>) -> ApiResult<Response> {
    work.call(async |db, request| Reply::ok(&data::read(db, id, &request).await?))
        .await
}

/// Save steps that were not begun
///
/// Saves the results of new `pure` and `idempotent` steps in one transaction, and extends their
/// tasks' leases. A step is not saved if its key is taken, its task is locked, or its lease is lost.
#[utoipa::path(
    post, path = "/api/steps", tag = "agent work", request_body = FinishedSteps,
    responses((status = 200, body = SavedSteps), Problems),
)]
async fn save(work: Work<FinishedSteps>) -> ApiResult<Response> {
    work.call(async |db, steps| Reply::ok(&data::save(db, &steps.items).await?))
        .await
}
