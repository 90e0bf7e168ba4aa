//! Cost analytics.

use devart_api_base::model::day::Day;
use devart_api_base::model::scalar::{Timestamp, Usd};
use devart_api_base::model::service::ServiceState;
use serde::de::value::StrDeserializer;
use serde::{Deserialize, Deserializer, Serialize};
use sqlx::FromRow;
use utoipa::{IntoParams, ToSchema};
use uuid::Uuid;

/// A range of days, inclusive, and a page of the results.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct CostFilter {
    /// The first day, in UTC; from 1970-01-01 to 2999-12-31.
    #[param(inline)]
    pub since: Option<Day>,
    /// The last day, in UTC; from 1970-01-01 to 2999-12-31.
    #[param(inline)]
    pub until: Option<Day>,
    #[param(minimum = 1, maximum = 200, default = 50)]
    pub limit: Option<u32>,
    /// `next_cursor` of the previous page.
    pub cursor: Option<i64>,
}

/// The cost of one kind of task.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct KindCosts {
    #[serde(skip)]
    pub place: i64,
    /// Workflow and template, as `release/test`, or the required capabilities; `any` if there are
    /// none.
    pub kind: String,
    /// How many were charged for the first time on these days.
    pub tasks: i64,
    /// The total cost of these tasks.
    pub total_usd: Usd,
    pub average_usd: Usd,
    /// Median cost.
    pub p50_usd: Usd,
    /// 95th percentile cost. For past days, this and the median are accurate to 2.5%.
    pub p95_usd: Usd,
    /// Percentage that failed permanently.
    pub failed_percent: Usd,
    /// Spend wasted on failed and recovered attempts.
    pub wasted_usd: Usd,
}

/// The dimensions by which usage can be grouped.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum UsageGroup {
    Day,
    Service,
    Agent,
    Workflow,
    /// The kind of the task.
    Kind,
    /// The unit, such as tokens. It adds quantities to the amounts of money.
    Unit,
}

impl UsageGroup {
    /// The group's name in queries.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Day => "day",
            Self::Service => "service",
            Self::Agent => "agent",
            Self::Workflow => "workflow",
            Self::Kind => "kind",
            Self::Unit => "unit",
        }
    }
}

/// The grouping, the range of days, and a page of the results.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct UsageFilter {
    /// One or more of `day`, `service`, `agent`, `workflow`, `kind` and `unit`, separated by
    /// commas. Defaults to `service`.
    #[serde(default = "by_service", deserialize_with = "groups")]
    #[param(value_type = Option<String>, example = "day,service")]
    pub by: Vec<UsageGroup>,
    /// The first day, in UTC; from 1970-01-01 to 2999-12-31.
    #[param(inline)]
    pub since: Option<Day>,
    /// The last day, in UTC; from 1970-01-01 to 2999-12-31.
    #[param(inline)]
    pub until: Option<Day>,
    #[param(minimum = 1, maximum = 200, default = 50)]
    pub limit: Option<u32>,
    /// `next_cursor` of the previous page.
    pub cursor: Option<i64>,
}

fn by_service() -> Vec<UsageGroup> {
    vec![UsageGroup::Service]
}

fn groups<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<UsageGroup>, D::Error> {
    let text = String::deserialize(deserializer)?;
    text.split(',')
        .map(|name| UsageGroup::deserialize(StrDeserializer::new(name.trim())))
        .collect()
}

/// Spend and usage. A field is null if the results are not grouped by it, or if the spend had no
/// agent, workflow or task.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct Usage {
    #[serde(skip)]
    pub place: i64,
    /// The day, in UTC.
    #[schema(format = Date, example = "2026-01-31")]
    pub day: Option<String>,
    pub service_id: Option<Uuid>,
    pub service: Option<String>,
    pub agent_id: Option<Uuid>,
    pub agent: Option<String>,
    pub workflow_id: Option<Uuid>,
    pub workflow: Option<String>,
    pub kind: Option<String>,
    /// Null if the row reports money, not usage.
    pub unit: Option<String>,
    pub quantity: Option<f64>,
    pub spent_usd: Usd,
    /// How many calls were settled.
    pub calls: i64,
}

/// Spend wasted on failed and recovered attempts, for one kind of task. Saved steps are reused by
/// the next attempt, so they count only if the task failed permanently.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct Waste {
    #[serde(skip)]
    pub place: i64,
    pub kind: String,
    pub tasks: i64,
    pub total_usd: Usd,
    pub wasted_usd: Usd,
    pub wasted_percent: Usd,
}

/// A page of service forecasts.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct ForecastFilter {
    #[param(minimum = 1, maximum = 200, default = 50)]
    pub limit: Option<u32>,
    /// `next_cursor` of the previous page.
    pub cursor: Option<i64>,
}

/// A service's projected spend at the end of its current window, based on the same hours of the
/// last seven days.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct Forecast {
    #[serde(skip)]
    pub place: i64,
    pub service_id: Uuid,
    pub service: String,
    pub status: ServiceState,
    /// Null: no limit.
    pub budget_usd: Option<Usd>,
    /// In the current window.
    pub spent_usd: Usd,
    pub held_usd: Usd,
    /// When the budget resets; null if it never resets.
    pub window_end: Option<Timestamp>,
    /// Null if the window has no end, or with less than a day of data.
    pub expected_usd: Option<Usd>,
    /// Uncertainty (±) from day-to-day variation. Null with less than two days of data.
    pub give_or_take_usd: Option<Usd>,
    /// How many of the last seven days the forecast is based on.
    pub days_known: Usd,
    /// When the budget will be spent, if that is before the window ends and within 31 days.
    pub exhausted_at: Option<Timestamp>,
}

/// A task that cost far more than others of its kind.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct Outlier {
    pub task_id: Uuid,
    /// Null if the task was deleted.
    pub title: Option<String>,
    pub kind: String,
    pub cost_usd: Usd,
    pub usual_usd: Usd,
    /// The cost above which a task is flagged.
    pub most_usd: Usd,
    /// The number of tasks of the same kind that it was compared with.
    pub tasks: i32,
    pub flagged_at: Timestamp,
    /// When it was unflagged.
    pub ended_at: Option<Timestamp>,
    /// The caller that unflagged the task; null if its cost was corrected.
    pub ended_by: Option<String>,
    pub reason: Option<String>,
}

/// The cost of one attempt at a task.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct AttemptCosts {
    /// Null for charges outside any attempt.
    pub attempt: Option<i32>,
    pub spent_usd: Usd,
    /// `done`, `failed`, `rescued`, `returned`, `waits` or `cancelled`; null while in progress.
    pub outcome: Option<String>,
    pub wasted_usd: Usd,
}

/// Why a task is flagged: its cost, and the cost of others of its kind at that time.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct TaskFlag {
    pub cost_usd: Usd,
    /// The number of tasks of the same kind that it was compared with.
    pub tasks: i32,
    /// `mean` and standard deviation, or `mad`: median and median absolute deviation.
    pub method: String,
    /// How many deviations above the typical cost are still normal.
    pub deviations: Usd,
    pub usual_usd: Usd,
    pub spread_usd: Usd,
    /// The cost above which a task is flagged.
    pub most_usd: Usd,
    pub flagged_at: Timestamp,
    /// When it was unflagged.
    pub ended_at: Option<Timestamp>,
    /// The caller that unflagged the task; null if its cost was corrected.
    pub ended_by: Option<String>,
    pub reason: Option<String>,
}

/// A task's costs.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct TaskCosts {
    pub task_id: Uuid,
    pub kind: String,
    /// The task's own cost.
    pub own_usd: Usd,
    /// The cost of its descendants, each counted once.
    pub children_usd: Usd,
    pub total_usd: Usd,
    /// Spend wasted on failed and recovered attempts of the task and its descendants.
    pub wasted_usd: Usd,
    /// The part of the total that expired holds were charged, and that is not corrected yet.
    pub presumed_usd: Usd,
    /// The task's own attempts.
    #[sqlx(json)]
    pub attempts: Vec<AttemptCosts>,
    /// Null if it was never flagged.
    #[sqlx(skip)]
    pub flag: Option<TaskFlag>,
}
