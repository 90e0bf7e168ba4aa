//! Services that cost money.

use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::model::Validate;
use devart_api_base::model::agent::check_name;
use devart_api_base::model::budget::check_budget;
use devart_api_base::model::scalar::{Timestamp, Usd, present};
use devart_api_base::model::service::{BudgetPeriod, ServiceState};
use devart_core::moment::LONGEST_DELAY_SECONDS;
use serde::{Deserialize, Serialize};
use sqlx::FromRow;
use utoipa::{IntoParams, ToSchema};
use uuid::Uuid;

/// A service with a budget.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct Service {
    pub id: Uuid,
    pub name: String,
    pub description: Option<String>,
    pub status: ServiceState,
    /// Null: no limit.
    pub budget_usd: Option<Usd>,
    pub period: BudgetPeriod,
    pub time_zone: String,
    pub spent_usd: Usd,
    pub held_usd: Usd,
    pub substitute_service_id: Option<Uuid>,
    /// Percentages of the budget at which an alert goes out.
    pub alert_thresholds: Vec<i32>,
    /// A hard limit refuses and suspends; a soft one only alerts.
    pub hard_limit: bool,
    pub created_at: Timestamp,
    /// When its deferral ends; null if it is not deferred.
    pub deferred_until: Option<Timestamp>,
    /// The reason for the deferral.
    pub deferred_reason: Option<String>,
    /// The minimum hold for a call without an estimate. If null, such calls need a cost history.
    pub estimate_floor_usd: Option<Usd>,
    /// Whether projects share it. Members then see their own project's spending, and no budget.
    pub shared: bool,
    /// The projects that it is limited to. Shown to admins of the installation.
    pub shared_with: Option<Vec<String>>,
}

/// A service and how much of its budget is left.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct ServiceStatus {
    pub id: Uuid,
    pub name: String,
    pub description: Option<String>,
    pub status: ServiceState,
    pub budget_usd: Option<Usd>,
    pub period: BudgetPeriod,
    pub time_zone: String,
    pub spent_usd: Usd,
    pub held_usd: Usd,
    /// Null: no limit.
    pub remaining_usd: Option<Usd>,
    pub used_percent: Option<Usd>,
    pub substitute_service_id: Option<Uuid>,
    pub substitute_name: Option<String>,
    pub alert_thresholds: Vec<i32>,
    pub hard_limit: bool,
    pub created_at: Timestamp,
    pub window_start: Timestamp,
    /// When the budget resets; null if it never resets.
    pub window_end: Option<Timestamp>,
    /// When its deferral ends; null if it is not deferred.
    pub deferred_until: Option<Timestamp>,
    /// The reason for the deferral.
    pub deferred_reason: Option<String>,
    /// The minimum hold for a call without an estimate. If null, such calls need a cost history.
    pub estimate_floor_usd: Option<Usd>,
    /// Whether projects share it. Members then see their own project's spending, and no budget.
    pub shared: bool,
    /// The projects that it is limited to. Shown to admins of the installation.
    pub shared_with: Option<Vec<String>>,
}

/// The projects that can use a service.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Sharing {
    /// If false, only the project `default` can use it.
    #[serde(default = "yes")]
    #[schema(default = true)]
    pub shared: bool,
    /// Project names. Omit it for all projects.
    pub projects: Option<Vec<String>>,
}

impl Validate for Sharing {}

/// Defers a service, either until a time or for a duration. A past time ends the deferral.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Deferral {
    pub until: Option<Timestamp>,
    /// The duration from now; 0 ends the deferral.
    #[schema(minimum = 0, maximum = 31536000)]
    pub seconds: Option<f64>,
    /// Shown to users; truncated at 1000 characters.
    pub reason: Option<String>,
}

/// A service to create.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewService {
    #[schema(min_length = 1, max_length = 200)]
    pub name: String,
    pub description: Option<String>,
    /// If omitted, there is no limit.
    #[schema(minimum = 0)]
    pub budget_usd: Option<Usd>,
    #[serde(default)]
    pub period: BudgetPeriod,
    /// Time zone in which the period resets.
    #[serde(default = "utc")]
    #[schema(default = "UTC")]
    pub time_zone: String,
    /// The fallback, used when this service is suspended or exhausted.
    pub substitute_service_id: Option<Uuid>,
    /// Percentages of the budget at which an alert goes out.
    #[serde(default = "default_thresholds")]
    pub alert_thresholds: Vec<i32>,
    #[serde(default = "yes")]
    #[schema(default = true)]
    pub hard_limit: bool,
}

/// Changes to a service. Omitted fields are unchanged; null clears.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ServiceChanges {
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(min_length = 1, max_length = 200)]
    pub name: Option<String>,
    #[serde(
        default,
        deserialize_with = "present",
        skip_serializing_if = "Option::is_none"
    )]
    #[schema(value_type = Option<String>)]
    pub description: Option<Option<String>>,
    /// DISABLED takes the service out of use. A suspension ends with more budget or with the next
    /// window.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub status: Option<ServiceState>,
    /// Null: no limit.
    #[serde(
        default,
        deserialize_with = "present",
        skip_serializing_if = "Option::is_none"
    )]
    #[schema(value_type = Option<Usd>, minimum = 0)]
    pub budget_usd: Option<Option<Usd>>,
    /// Changing the period or time zone starts a new window.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub period: Option<BudgetPeriod>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub time_zone: Option<String>,
    #[serde(
        default,
        deserialize_with = "present",
        skip_serializing_if = "Option::is_none"
    )]
    #[schema(value_type = Option<Uuid>)]
    pub substitute_service_id: Option<Option<Uuid>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub alert_thresholds: Option<Vec<i32>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hard_limit: Option<bool>,
    /// The minimum hold for a call without an estimate.
    #[serde(
        default,
        deserialize_with = "present",
        skip_serializing_if = "Option::is_none"
    )]
    #[schema(value_type = Option<Usd>, minimum = 0)]
    pub estimate_floor_usd: Option<Option<Usd>>,
}

/// A budget increase, either by an amount or to an amount.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct BudgetIncrease {
    /// The amount to add.
    pub amount_usd: Option<Usd>,
    /// The new budget; at least the current one.
    pub budget_usd: Option<Usd>,
}

/// Which services to list, newest first.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct ServiceFilter {
    #[param(minimum = 1, maximum = 200, default = 50)]
    pub limit: Option<u32>,
    /// `next_cursor` of the previous page.
    pub cursor: Option<Uuid>,
}

/// A cost that was incurred, or is known in advance.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewCharge {
    #[schema(minimum = 0)]
    pub amount_usd: Usd,
    /// The task it is for.
    pub task_id: Option<Uuid>,
    /// Idempotency key.
    #[schema(min_length = 1, max_length = 200)]
    pub idempotency_key: Option<String>,
    /// Whether the money is already spent. If true, the charge is recorded even over budget, and
    /// exceeding a limit suspends the service. If false, a charge over budget is refused. Defaults
    /// to false for versions 0.1 and 0.2 of the Python SDK, which expect that refusal.
    #[schema(default = true, nullable = false)]
    pub spent: Option<bool>,
}

/// The result of a charge.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct ChargeOutcome {
    pub success: bool,
    /// The service that was billed.
    pub charged_service_id: Option<Uuid>,
    /// A fallback service was charged.
    #[serde(default)]
    pub delegated: bool,
    /// The charge used up the budget.
    #[serde(default)]
    pub suspended: bool,
    pub spent_usd: Option<Usd>,
    pub remaining_usd: Option<Usd>,
    /// Why it was refused or sent to a fallback.
    pub reason: Option<String>,
    /// With a refusal: budget_exceeded, service_suspended or service_disabled.
    #[serde(default)]
    pub code: Option<String>,
}

impl Validate for NewService {
    fn validate(&self) -> ApiResult<()> {
        self.budget_usd.map_or(Ok(()), check_budget)?;
        check_name(&self.name)
    }
}

impl Validate for ServiceChanges {
    fn validate(&self) -> ApiResult<()> {
        self.name.as_deref().map_or(Ok(()), check_name)
    }
}

impl Validate for BudgetIncrease {
    fn validate(&self) -> ApiResult<()> {
        if self.amount_usd.is_some() != self.budget_usd.is_some() {
            return Ok(());
        }
        let detail = "Specify exactly one of amount_usd and budget_usd.";
        Err(ApiError::invalid("amount_usd", detail))
    }
}

impl Validate for Deferral {
    fn validate(&self) -> ApiResult<()> {
        if self.until.is_some() == self.seconds.is_some() {
            let detail = "Specify exactly one of until and seconds.";
            return Err(ApiError::invalid("until", detail));
        }
        let longest = LONGEST_DELAY_SECONDS as f64;
        if self
            .seconds
            .is_some_and(|seconds| !(0.0..=longest).contains(&seconds))
        {
            let detail = "seconds must be 0 to 31536000 (one year)";
            return Err(ApiError::invalid("seconds", detail));
        }
        Ok(())
    }
}

impl Validate for NewCharge {}

pub fn utc() -> String {
    "UTC".to_owned()
}

pub fn default_thresholds() -> Vec<i32> {
    vec![50, 80, 100]
}

pub fn yes() -> bool {
    true
}
