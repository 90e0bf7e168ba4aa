//! Reserves money before a paid call, and settles or releases it afterwards.

use axum::response::Response;
use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::http::change::Change;
use devart_api_base::http::reply::Reply;
use devart_api_base::http::url::{ChargeId, HoldId};
use devart_api_base::model::hold::{DispatchOutcome, Settlement};
use devart_api_base::openapi::{Problem, Problems, Stopped};
use devart_api_base::routes;
use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::{
    Correction, CorrectionRequest, Dispatch, Dispatched, DispatchedRequest, ExtendRequest, Release,
    ReleaseRequest, SettleRequest,
};

pub fn router() -> OpenApiRouter<AppState> {
    routes![dispatch, mark_dispatched, extend, settle, release, correct]
}

/// Reserve money before a call
///
/// Creates a hold on this service or its fallback. If over budget, returns 402 with `reason`,
/// `remaining_usd` and `max_affordable_units`, and the task, if given, waits for budget unless
/// `ask` is false. Stopped or paused work also gets 402, with `code` `stopped` or `paused`, and its
/// task is unchanged. If the service is deferred (`service_deferred`), the task stays with its
/// agent and `deferred_until` gives the end of the deferral.
#[utoipa::path(
    post, path = "/api/tasks/dispatch", tag = "agent work", request_body = Dispatch,
    responses(
        (status = 200, body = DispatchOutcome),
        (status = 402,
         description = "Refused; see `reason`, `remaining_usd` and `max_affordable_units`",
         body = Problem, content_type = "application/problem+json"),
        Problems,
    ),
)]
async fn dispatch(change: Change<Dispatch>) -> ApiResult<Response> {
    change
        .call(async |db, dispatch| {
            let outcome = data::dispatch(db, &dispatch).await?;
            if outcome.admitted {
                Reply::ok(&outcome)
            } else {
                Ok(Reply::refused(&ApiError::from(&outcome)))
            }
        })
        .await
}

/// Mark a hold as dispatched
///
/// Call this just before the paid call, for a claim's hold or one created with `dispatched` false.
/// A dispatched hold is charged when it expires, not released. The response has `dispatched` false
/// if the hold has already ended. Stopped or paused work gets 402, with `code` `stopped` or
/// `paused`.
#[utoipa::path(
    post, path = "/api/charges/{hold_id}/dispatched", tag = "agent work",
    params(("hold_id" = Uuid, Path)), request_body = DispatchedRequest,
    responses(
        (status = 200, body = Dispatched),
        Stopped,
        Problems,
    ),
)]
async fn mark_dispatched(
    HoldId(id): HoldId,
    change: Change<DispatchedRequest>,
) -> ApiResult<Response> {
    change
        .call(async |db, request| {
            let dispatched = data::mark_dispatched(db, id, &request).await?;
            Reply::ok(&Dispatched { dispatched })
        })
        .await
}

/// Extend a hold
///
/// For work that takes longer or costs more than estimated. Refused with 402 as a new hold would
/// be; the hold then stays as it is.
#[utoipa::path(
    post, path = "/api/charges/{hold_id}/extend", tag = "agent work",
    params(("hold_id" = Uuid, Path)), request_body = ExtendRequest,
    responses(
        (status = 200, body = DispatchOutcome),
        (status = 402,
         description = "Refused; see `reason`, `remaining_usd` and `max_affordable_units`",
         body = Problem, content_type = "application/problem+json"),
        Problems,
    ),
)]
async fn extend(HoldId(id): HoldId, change: Change<ExtendRequest>) -> ApiResult<Response> {
    change
        .call(async |db, more| {
            let outcome = data::extend(db, id, &more).await?;
            if outcome.admitted {
                Reply::ok(&outcome)
            } else {
                Ok(Reply::refused(&ApiError::from(&outcome)))
            }
        })
        .await
}

/// Settle a hold
///
/// Charges the actual cost, even if it exceeds the hold, and releases the rest. An expired hold
/// that was charged in full can be settled once to correct the amount.
#[utoipa::path(
    post, path = "/api/charges/{hold_id}/settle", tag = "agent work",
    params(("hold_id" = Uuid, Path)), request_body = SettleRequest,
    responses((status = 200, body = Settlement), Problems),
)]
async fn settle(HoldId(id): HoldId, change: Change<SettleRequest>) -> ApiResult<Response> {
    change
        .call(async |db, cost| Reply::ok(&data::settle(db, id, &cost).await?))
        .await
}

/// Release a hold
///
/// Releases the reserved money without a charge. Agents can release their own holds, supervisors
/// any hold. A sandbox's hold ends with the sandbox. While the work is stopped or paused, a release
/// with `unused` gets 402 with `code` `stopped` or `paused`, and the hold ends with its task.
#[utoipa::path(
    post, path = "/api/charges/{hold_id}/release", tag = "agent work",
    params(("hold_id" = Uuid, Path)), request_body = ReleaseRequest,
    responses(
        (status = 200, body = Release),
        Stopped,
        Problems,
    ),
)]
async fn release(HoldId(id): HoldId, change: Change<ReleaseRequest>) -> ApiResult<Response> {
    change
        .call(async |db, request| {
            let released = data::release(db, id, request.unused).await?;
            Reply::ok(&Release { released })
        })
        .await
}

/// Correct a charge
///
/// Admins only. Sets the actual amount of a charge. The difference is recorded as an adjustment in
/// the charge's budget windows, and a service that the charge suspended is reactivated.
#[utoipa::path(
    post, path = "/api/charges/{charge_id}/correct", tag = "services",
    params(("charge_id" = Uuid, Path)), request_body = CorrectionRequest,
    responses((status = 200, body = Correction), Problems),
)]
async fn correct(ChargeId(id): ChargeId, change: Change<CorrectionRequest>) -> ApiResult<Response> {
    change
        .run(async |db, correction| Reply::ok(&data::correct(db, id, &correction).await?))
        .await
}
