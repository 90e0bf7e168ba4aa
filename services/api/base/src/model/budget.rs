//! The scope of a budget.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// What a budget limits.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, sqlx::Type, ToSchema)]
#[serde(rename_all = "snake_case")]
#[sqlx(type_name = "text", rename_all = "snake_case")]
pub enum BudgetScope {
    /// What an agent spends.
    Agent,
    /// What a task and its descendants spend.
    Task,
    /// What a workflow run's tasks and their descendants spend.
    Run,
    /// What a user's personal keys, the tasks that the user created and their descendants spend in
    /// one project. Agents that the user registered are not covered.
    User,
    /// All spending, on every service. There is at most one.
    Total,
    /// Everything spent in a project. Only admins of the installation set it.
    Project,
    /// What a gateway key spends.
    Key,
    /// What a customer's tasks and calls spend.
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
