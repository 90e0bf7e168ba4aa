//! Budgets other than those of services.

use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::model::Validate;
use devart_api_base::model::budget::BudgetScope;
use devart_api_base::model::budget::check_budget;
use devart_api_base::model::scalar::{Timestamp, Usd, present};
use devart_api_base::model::service::BudgetPeriod;
use serde::{Deserialize, Serialize};
use sqlx::FromRow;
use utoipa::{IntoParams, ToSchema};
use uuid::Uuid;

use crate::services::model::{default_thresholds, utc, yes};

/// A limit on an agent, a task, a workflow run, a user, a key, a customer, a project, or all spending.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct Budget {
    pub id: Uuid,
    pub scope: BudgetScope,
    /// The id of the resource that the budget limits; the nil UUID for the total.
    pub scope_id: Uuid,
    /// The name of the agent, key, customer or project, the run's workflow, the task's title or the
    /// user's email address. Null if it was deleted or is not visible to you.
    pub name: Option<String>,
    /// The name of its project; null for the total.
    pub project: Option<String>,
    /// Whether it follows the project's default for members, customers or tasks.
    pub from_default: bool,
    pub budget_usd: Usd,
    pub period: BudgetPeriod,
    pub time_zone: String,
    /// A hard limit refuses; a soft one only alerts.
    pub hard_limit: bool,
    /// Percentages of the budget at which an alert goes out.
    pub alert_thresholds: Vec<i32>,
    /// In the current window, since the budget was created.
    pub spent_usd: Usd,
    pub held_usd: Usd,
    pub window_start: Timestamp,
    /// When the budget resets; null if it never resets.
    pub window_end: Option<Timestamp>,
    pub created_at: Timestamp,
}

/// A budget to create; one per scope and id.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewBudget {
    pub scope: BudgetScope,
    /// Required, except for `total`, `customer`, and `project`, which defaults to the current one.
    pub scope_id: Option<Uuid>,
    /// The application's id of the customer, for the scope `customer`.
    pub customer: Option<String>,
    #[schema(minimum = 0)]
    pub budget_usd: Usd,
    #[serde(default)]
    pub period: BudgetPeriod,
    /// Time zone in which the period resets.
    #[serde(default = "utc")]
    #[schema(default = "UTC")]
    pub time_zone: String,
    #[serde(default = "yes")]
    #[schema(default = true)]
    pub hard_limit: bool,
    #[serde(default = "default_thresholds")]
    pub alert_thresholds: Vec<i32>,
}

/// Changes to a budget. Omitted fields are unchanged.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct BudgetChanges {
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 0)]
    pub budget_usd: Option<Usd>,
    /// Changing the period or time zone starts a new window.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub period: Option<BudgetPeriod>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub time_zone: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hard_limit: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub alert_thresholds: Option<Vec<i32>>,
}

/// Which budgets to list, newest first.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct BudgetFilter {
    #[param(inline)]
    pub scope: Option<BudgetScope>,
    pub scope_id: Option<Uuid>,
    /// Only the budget of this customer.
    pub customer: Option<String>,
    /// All projects whose budgets you may read. The scope `project` implies it.
    pub all_projects: Option<bool>,
    #[param(minimum = 1, maximum = 200, default = 50)]
    pub limit: Option<u32>,
    /// `next_cursor` of the previous page.
    pub cursor: Option<Uuid>,
}

impl Validate for NewBudget {
    fn validate(&self) -> ApiResult<()> {
        check_budget(self.budget_usd)?;
        match self.scope_id.is_some()
            || matches!(
                self.scope,
                BudgetScope::Total | BudgetScope::Project | BudgetScope::Customer
            ) {
            true => Ok(()),
            false => Err(ApiError::invalid("scope_id", "scope_id must be given")),
        }
    }
}

impl Validate for BudgetChanges {}

/// The budget of each member of a project who has none of their own.
#[derive(Debug, Serialize, Deserialize, FromRow, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct MemberBudget {
    /// Null: no limit.
    #[schema(minimum = 0)]
    pub budget_usd: Option<Usd>,
    /// Defaults to `month`.
    pub period: Option<BudgetPeriod>,
}

impl Validate for MemberBudget {}

/// A project's limits for each customer and each task. Null is no limit.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct BudgetDefaults {
    /// For each customer who has no budget of their own.
    pub customer_budget_usd: Option<Usd>,
    pub customer_budget_period: BudgetPeriod,
    /// The budget of each new top-level task. Only admins can create a task with a higher one.
    pub task_budget_usd: Option<Usd>,
    /// The paid model calls after which a task waits for approval.
    pub task_call_limit: Option<i32>,
}

/// Changes to a project's limits. Omitted fields are unchanged, and null removes a limit.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct BudgetDefaultChanges {
    #[serde(
        default,
        deserialize_with = "present",
        skip_serializing_if = "Option::is_none"
    )]
    #[schema(value_type = Option<Usd>, minimum = 0)]
    pub customer_budget_usd: Option<Option<Usd>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub customer_budget_period: Option<BudgetPeriod>,
    #[serde(
        default,
        deserialize_with = "present",
        skip_serializing_if = "Option::is_none"
    )]
    #[schema(value_type = Option<Usd>, minimum = 0)]
    pub task_budget_usd: Option<Option<Usd>>,
    #[serde(
        default,
        deserialize_with = "present",
        skip_serializing_if = "Option::is_none"
    )]
    #[schema(value_type = Option<i32>, minimum = 1, maximum = 1000000)]
    pub task_call_limit: Option<Option<i32>>,
}

impl Validate for BudgetDefaultChanges {}
