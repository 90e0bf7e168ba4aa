//! The JSON results of the money functions. Amounts keep all of their digits.

use devart_core::choice::Reason;
use devart_core::cost::Cost;
use devart_core::price::{Prices, Usage, number};
use pgrx::datum::{TimestampWithTimeZone, Uuid};
use pgrx::prelude::*;
use rust_decimal::Decimal;
use serde_json::{Value, json};

use super::gate::{Admission, Refused};
use crate::stops::Stop;

/// Formats an amount with six decimals, or null.
pub fn usd(amount: Option<Decimal>) -> Value {
    amount.map_or(Value::Null, |mut amount| {
        amount.rescale(devart_core::usd::USD_SCALE);
        number(amount)
    })
}

/// An id, or null.
pub fn id(id: Option<Uuid>) -> Value {
    id.map_or(Value::Null, |id| Value::String(id.to_string()))
}

fn reason(reason: Option<&Reason>) -> Value {
    reason.map_or(Value::Null, |reason| Value::String(reason.text()))
}

/// Formats a timestamp as RFC 3339.
pub fn moment(at: TimestampWithTimeZone) -> Value {
    Value::String(at.to_iso_string())
}

/// The result of a successful charge.
pub fn charged(admission: &Admission) -> Value {
    json!({
        "success": true,
        "charged_service_id": id(Some(admission.service_id)),
        "delegated": admission.delegated_from.is_some(),
        "suspended": admission.suspended,
        "spent_usd": usd(Some(admission.spent)),
        "remaining_usd": usd(admission.remaining),
        "reason": reason(admission.reason.as_ref()),
    })
}

/// The result of a refused charge.
pub fn not_charged(refused: &Refused) -> Value {
    json!({
        "success": false,
        "charged_service_id": null,
        "delegated": false,
        "suspended": refused.asked.is_suspended(),
        "spent_usd": usd(Some(refused.asked.spent)),
        "remaining_usd": usd(Some(refused.refusal.remaining)),
        "reason": refused.refusal.reason.text(),
        "code": refused.refusal.reason.code(),
    })
}

/// The result of a charge refused by a stop or pause.
pub fn charge_stopped(stop: &Stop) -> Value {
    json!({
        "success": false,
        "charged_service_id": null,
        "delegated": false,
        "suspended": false,
        "spent_usd": null,
        "remaining_usd": usd(Some(Decimal::ZERO)),
        "reason": stop.text(),
        "code": stop.code(),
    })
}

/// The result of an admitted hold.
pub fn admitted(
    admission: &Admission,
    cost: &Cost,
    hold_id: Uuid,
    expires_at: TimestampWithTimeZone,
) -> Value {
    let affordable = admission.remaining.and_then(|remaining| {
        admission
            .prices
            .as_ref()?
            .affordable(cost.usage(), remaining)
    });
    json!({
        "admitted": true,
        "hold_id": id(Some(hold_id)),
        "service_id": id(Some(admission.service_id)),
        "delegated_from": id(admission.delegated_from),
        "held_usd": usd(Some(admission.amount)),
        "most_usd": usd(admission.most(cost)),
        "reason": reason(admission.reason.as_ref()),
        "code": admission.reason.as_ref().map(Reason::code),
        "remaining_usd": usd(admission.remaining),
        "max_affordable_units": affordable.as_ref().map(Usage::to_json),
        "expires_at": moment(expires_at),
    })
}

/// Returns the end of the requested service's deferral, if that caused the refusal.
fn deferred_until(refused: &Refused) -> Option<TimestampWithTimeZone> {
    let until = refused.asked.deferred_until?;
    (refused.refusal.reason == Reason::Deferred)
        .then(|| until.try_into().expect("it was a timestamp"))
}

/// The result of a hold refused because its cost cannot be estimated. `prices` are used to compute
/// the usage that `remaining` buys.
pub fn no_estimate(service_id: Uuid, remaining: Option<Decimal>, prices: Option<&Prices>) -> Value {
    let affordable = remaining.and_then(|remaining| prices?.affordable(None, remaining));
    json!({
        "admitted": false,
        "hold_id": null,
        "service_id": null,
        "delegated_from": null,
        "reason": "no estimate: give estimate_usd or usage; the service has no minimum estimate \
         and no history of such calls",
        "code": "no_estimate",
        "scope": "service",
        "scope_id": id(Some(service_id)),
        "needed_usd": null,
        "remaining_usd": usd(remaining),
        "max_affordable_units": affordable.as_ref().map(Usage::to_json),
        "expires_at": null,
        "deferred_until": null,
    })
}

/// The result of a refused hold. `scope_id` identifies the service or budget that refused it.
pub fn not_admitted(refused: &Refused) -> Value {
    let refusal = &refused.refusal;
    let is_priced = !matches!(refusal.reason, Reason::PriceUnknown(_));
    // Without a limit, any dollar amount would be admitted, so remaining_usd is null.
    let is_limited = is_priced || refused.asked.limit.is_some() || !refusal.remaining.is_zero();
    json!({
        "admitted": false,
        "hold_id": null,
        "service_id": null,
        "delegated_from": null,
        "reason": refusal.reason.text(),
        "code": refusal.reason.code(),
        "scope": refusal.scope.as_str(),
        "scope_id": id(Some(refusal.budget_id.unwrap_or(refused.asked.id))),
        "needed_usd": usd(is_priced.then_some(refusal.needed)),
        "remaining_usd": usd(is_limited.then_some(refusal.remaining)),
        "max_affordable_units": refusal.affordable.as_ref().map(Usage::to_json),
        "expires_at": null,
        "deferred_until": deferred_until(refused).map(moment),
    })
}

/// The result of a hold refused by a stop or pause.
pub fn stopped(stop: &Stop) -> Value {
    json!({
        "admitted": false,
        "hold_id": null,
        "service_id": null,
        "delegated_from": null,
        "reason": stop.text(),
        "code": stop.code(),
        "scope": stop.scope.as_str(),
        "scope_id": id(stop.scope_id),
        "needed_usd": null,
        "remaining_usd": usd(Some(Decimal::ZERO)),
        "max_affordable_units": null,
        "expires_at": null,
    })
}
