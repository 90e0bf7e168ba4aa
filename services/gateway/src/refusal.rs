//! A refusal as `begin_model_call` returns it.

use rust_decimal::Decimal;
use serde::Deserialize;
use uuid::Uuid;

/// Why a call is not made.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub struct Refusal {
    pub code: String,
    pub reason: String,
    pub scope: String,
    /// The budget that refused, in words, where its scope alone does not identify it.
    pub budget: Option<String>,
    /// Advice for the caller about that budget.
    pub advice: Option<String>,
    pub period: Option<String>,
    pub limit_usd: Option<Decimal>,
    pub remaining_usd: Option<Decimal>,
    pub least_usd: Option<Decimal>,
    pub retry_after: Option<i64>,
    /// The rate limit that refused, such as `key.tokens_per_minute`.
    pub rate_limit: Option<String>,
    pub task_status: Option<String>,
    pub approval_id: Option<Uuid>,
}

impl Refusal {
    /// Whether `refuse_model_call` has recorded the call.
    pub fn is_recorded(&self, has_task: bool) -> bool {
        match self.code.as_str() {
            "budget_exceeded" | "service_suspended" | "too_much_held" | "call_limit" => true,
            "service_deferred" => has_task,
            _ => false,
        }
    }
}
