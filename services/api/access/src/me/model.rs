//! The caller and its remaining budgets.

use devart_api_base::model::budget::BudgetScope;
use devart_api_base::model::scalar::{Timestamp, Usd};
use serde::Serialize;
use sqlx::FromRow;
use utoipa::ToSchema;
use uuid::Uuid;

/// A budget that applies to the calling agent.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct RemainingBudget {
    pub scope: BudgetScope,
    pub budget_usd: Usd,
    pub spent_usd: Usd,
    pub held_usd: Usd,
    pub remaining_usd: Usd,
    /// A hard limit refuses; a soft one only alerts.
    pub hard_limit: bool,
    /// When it resets; null if it never does, or has just reset.
    pub window_end: Option<Timestamp>,
}

/// The budgets that apply to an agent.
#[derive(Debug, Serialize, ToSchema)]
pub struct RemainingBudgets {
    /// Ordered by remaining budget, lowest first.
    pub items: Vec<RemainingBudget>,
}

/// The caller.
#[derive(Debug, Serialize, sqlx::FromRow, ToSchema)]
pub struct Me {
    pub id: Uuid,
    pub email: Option<String>,
    /// `admin`, `supervisor`, `viewer` or `agent`; null for a user without a role in the project.
    pub role: Option<String>,
    /// Whether your account is linked to Telegram.
    #[sqlx(default)]
    pub has_telegram_link: bool,
    /// The name of the request's project; null if you have access to none.
    pub project: Option<String>,
    pub project_id: Uuid,
    /// Your role in the project `default`, whose admins administer the installation.
    pub installation_role: Option<String>,
    /// Whether you may read the costs and budgets of all projects.
    pub reads_all_costs: bool,
    /// Whether your role may read the project's prompts and tool results.
    pub reads_prompts: bool,
    /// False: for a shared service you see only your project's spending, and no budget.
    pub reads_shared_costs: bool,
    /// For a user without a role: the email addresses of up to three admins. Absent with open
    /// sign-up or Supabase Auth.
    #[sqlx(skip)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub admins_to_ask: Vec<String>,
}
