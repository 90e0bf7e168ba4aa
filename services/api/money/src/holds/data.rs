//! Holds: reserving, settling and releasing money.

use devart_api_base::model::hold::{DispatchOutcome, Settlement};
use devart_api_base::model::json::GivenJson;
use devart_kit::db::AsCaller;
use sqlx::PgConnection;
use sqlx::types::Json;
use uuid::Uuid;

use super::model::{
    Correction, CorrectionRequest, Dispatch, DispatchedRequest, ExtendRequest, SettleRequest,
};

const DISPATCH: &str = "
    select devart_private.dispatch_task_as(
        $1, $2, service_id => $3, estimate_usd => $4, usage => $5, task_id => $6,
        lease_token => $7, idempotency_key => $8, ask => $9,
        ttl => make_interval(secs => coalesce($10, 600)::float8), dispatched => $11)";

const MARK_DISPATCHED: &str = "
    select devart_private.mark_dispatched_as(
        $1, $2, hold_id => $3, lease_token => $4, first => $5)";

const EXTEND: &str = "
    select devart_private.extend_charge_as(
        $1, $2, hold_id => $3, more_usd => $4, usage => $5, ttl_seconds => $6::int,
        idempotency_key => $7)";

const CORRECT: &str =
    "select devart.correct_charge(charge_id => $1, amount_usd => $2, reason => $3)";

const SETTLE: &str = "
    select devart_private.settle_charge_as($1, $2, hold_id => $3, amount_usd => $4, usage => $5)";

const RELEASE: &str =
    "select devart_private.release_charge_as($1, $2, hold_id => $3, unused => $4)";

/// Reserves money for the calling agent. A refusal is returned as a result, not an error.
pub async fn dispatch(db: AsCaller<'_>, dispatch: &Dispatch) -> sqlx::Result<DispatchOutcome> {
    let Json(outcome) = sqlx::query_scalar(DISPATCH)
        .bind(db.caller.role())
        .bind(db.caller.claims())
        .bind(dispatch.service_id)
        .bind(dispatch.estimate_usd)
        .bind(dispatch.usage.as_ref().map(GivenJson::argument))
        .bind(dispatch.task_id)
        .bind(dispatch.lease_token)
        .bind(&dispatch.idempotency_key)
        .bind(dispatch.ask)
        .bind(dispatch.ttl_seconds.map(i64::from))
        .bind(dispatch.dispatched)
        .fetch_one(db.connection)
        .await?;
    Ok(outcome)
}

/// Records that a hold's call is about to be sent. Returns whether it may be.
pub async fn mark_dispatched(
    db: AsCaller<'_>,
    hold_id: Uuid,
    request: &DispatchedRequest,
) -> sqlx::Result<bool> {
    sqlx::query_scalar(MARK_DISPATCHED)
        .bind(db.caller.role())
        .bind(db.caller.claims())
        .bind(hold_id)
        .bind(request.lease_token)
        .bind(request.first)
        .fetch_one(db.connection)
        .await
}

/// Increases a hold. A refusal is returned as a result, not an error.
pub async fn extend(
    db: AsCaller<'_>,
    hold_id: Uuid,
    more: &ExtendRequest,
) -> sqlx::Result<DispatchOutcome> {
    let Json(outcome) = sqlx::query_scalar(EXTEND)
        .bind(db.caller.role())
        .bind(db.caller.claims())
        .bind(hold_id)
        .bind(more.more_usd)
        .bind(more.usage.as_ref().map(GivenJson::argument))
        .bind(more.ttl_seconds.map(i64::from))
        .bind(&more.idempotency_key)
        .fetch_one(db.connection)
        .await?;
    Ok(outcome)
}

/// Corrects the amount of a charge.
pub async fn correct(
    db: &mut PgConnection,
    charge_id: Uuid,
    correction: &CorrectionRequest,
) -> sqlx::Result<Correction> {
    let Json(corrected) = sqlx::query_scalar(CORRECT)
        .bind(charge_id)
        .bind(correction.amount_usd)
        .bind(&correction.reason)
        .fetch_one(db)
        .await?;
    Ok(corrected)
}

/// Replaces a hold with the actual cost.
pub async fn settle(
    db: AsCaller<'_>,
    hold_id: Uuid,
    cost: &SettleRequest,
) -> sqlx::Result<Settlement> {
    let Json(settlement) = sqlx::query_scalar(SETTLE)
        .bind(db.caller.role())
        .bind(db.caller.claims())
        .bind(hold_id)
        .bind(cost.amount_usd)
        .bind(cost.usage.as_ref().map(GivenJson::argument))
        .fetch_one(db.connection)
        .await?;
    Ok(settlement)
}

/// Releases a hold. With `unused`, does so only if its call was never sent. Returns whether
/// anything was released.
pub async fn release(db: AsCaller<'_>, hold_id: Uuid, unused: bool) -> sqlx::Result<bool> {
    sqlx::query_scalar(RELEASE)
        .bind(db.caller.role())
        .bind(db.caller.claims())
        .bind(hold_id)
        .bind(unused)
        .fetch_one(db.connection)
        .await
}
