//! Hold types that several areas use.

use axum::http::StatusCode;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use utoipa::ToSchema;
use uuid::Uuid;

use super::scalar::Usd;
use crate::error::ApiError;

/// The result of a reservation.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct DispatchOutcome {
    pub admitted: bool,
    /// The hold to settle or release.
    pub hold_id: Option<Uuid>,
    /// The service that is billed.
    pub service_id: Option<Uuid>,
    /// The requested service, if its fallback was charged.
    pub delegated_from: Option<Uuid>,
    #[serde(default)]
    pub held_usd: Option<Usd>,
    /// The call's maximum cost, if higher than the hold. It is charged if the actual cost is never
    /// reported.
    #[serde(default)]
    pub most_usd: Option<Usd>,
    /// Why it was refused or sent to a fallback.
    pub reason: Option<String>,
    /// A machine-readable reason: budget_exceeded, service_suspended, service_disabled,
    /// service_deferred, price_unknown, no_estimate, too_much_held, stopped, paused; for an
    /// extension also hold_over and reserve_anew.
    pub code: Option<String>,
    /// Null: no hard limit.
    pub remaining_usd: Option<Usd>,
    /// How much usage the remaining budget buys, in the requested mix of units or, if no usage was
    /// given, for each unit alone.
    #[schema(value_type = Option<Object>)]
    pub max_affordable_units: Option<Map<String, Value>>,
    /// When the hold expires (RFC 3339).
    pub expires_at: Option<String>,
    /// With a refusal: the scope of the limit that refused it (service, agent, task, run, user).
    #[serde(default)]
    pub scope: Option<String>,
    #[serde(default)]
    pub needed_usd: Option<Usd>,
    /// With service_deferred: when the deferral ends (RFC 3339).
    #[serde(default)]
    pub deferred_until: Option<String>,
    /// If the refusal took the task from the agent: AWAITING_APPROVAL while it waits for budget, or
    /// TODO or SCHEDULED if the agent has reached its limit of waiting tasks. The task is then
    /// offered to other agents, and to this one later.
    #[serde(default)]
    pub task_status: Option<String>,
    #[serde(default)]
    pub approval_id: Option<Uuid>,
}

/// The result of settling a hold.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Settlement {
    pub charged_usd: Usd,
    /// Charged beyond what was still held.
    pub overage_usd: Usd,
    /// The hold had expired or was released.
    pub late: bool,
    /// The hold had expired and was charged in full; this cost replaces that charge.
    #[serde(default)]
    pub presumed: bool,
    /// The service's budget is used up.
    pub suspended: bool,
    /// The service's remaining budget; null if it has no hard limit.
    pub remaining_usd: Option<Usd>,
}

/// Converts a refused reservation to a 402 error that includes its details.
impl From<&DispatchOutcome> for ApiError {
    fn from(outcome: &DispatchOutcome) -> Self {
        let reason = outcome
            .reason
            .as_deref()
            .unwrap_or("the budget does not allow this");
        let code = match outcome.code.as_deref() {
            Some("price_unknown") => "price_unknown",
            Some("too_much_held") => "too_much_held",
            Some("hold_over") => "hold_over",
            Some("reserve_anew") => "reserve_anew",
            Some("stopped") => "stopped",
            Some("paused") => "paused",
            Some("service_deferred") => "service_deferred",
            Some("no_estimate") => "no_estimate",
            _ => "budget_exceeded",
        };
        Self::new(StatusCode::PAYMENT_REQUIRED, code, reason)
            .with("reason", reason)
            .with("scope", outcome.scope.clone())
            .with("needed_usd", json!(outcome.needed_usd))
            .with("remaining_usd", json!(outcome.remaining_usd))
            .with("max_affordable_units", json!(outcome.max_affordable_units))
            .with("deferred_until", outcome.deferred_until.clone())
            .with("task_status", outcome.task_status.clone())
            .with("approval_id", json!(outcome.approval_id))
    }
}
