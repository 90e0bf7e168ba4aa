//! The scope of a budget.

use rust_decimal::Decimal;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::scalar::Usd;
use crate::error::{ApiError, ApiResult};

/// The scope of a budget.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, sqlx::Type, ToSchema)]
#[serde(rename_all = "snake_case")]
#[sqlx(type_name = "text", rename_all = "snake_case")]
pub enum BudgetScope {
    /// An agent's spending.
    Agent,
    /// Spending by a task and its descendants.
    Task,
    /// Spending by a workflow run's tasks and their descendants.
    Run,
    /// Spending in one project by a user's personal keys, the tasks that the user created, and
    /// their descendants. Agents that the user registered are not covered.
    User,
    /// All spending, on every service. There is at most one.
    Total,
    /// Everything spent in a project. Only admins of the installation set it.
    Project,
    /// A gateway key's spending.
    Key,
    /// Spending by a customer's tasks and calls.
    Customer,
}

impl BudgetScope {
    /// The value's name in the database.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Agent => "agent",
            Self::Task => "task",
            Self::Run => "run",
            Self::User => "user",
            Self::Total => "total",
            Self::Project => "project",
            Self::Key => "key",
            Self::Customer => "customer",
        }
    }
}

/// Rejects a new budget so small that its column could round it to 0. The column does so before a
/// trigger or a constraint sees the amount.
pub fn check_budget(Usd(usd): Usd) -> ApiResult<()> {
    if usd.is_zero() || usd.abs() >= Decimal::new(1, 6) {
        return Ok(());
    }
    let detail = "budget_usd must be 0, or at least 0.000001";
    Err(ApiError::invalid("budget_usd", detail))
}
