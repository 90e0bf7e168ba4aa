//! Cron schedules that start workflows.

use devart_api_base::model::Validate;
use devart_api_base::model::json::TaskJson;
use devart_api_base::model::scalar::{Timestamp, Usd, present};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sqlx::FromRow;
use utoipa::{IntoParams, ToSchema};
use uuid::Uuid;

/// The action to take if the previous run has not finished.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, sqlx::Type, ToSchema)]
#[serde(rename_all = "snake_case")]
#[sqlx(type_name = "text", rename_all = "snake_case")]
pub enum Overlap {
    /// Skip this start.
    Skip,
    Allow,
    CancelPrevious,
}

/// A schedule.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct Schedule {
    pub id: Uuid,
    pub name: String,
    /// The workflow's name. Each start uses its newest active version.
    pub workflow: String,
    #[schema(example = "0 8 * * mon-fri")]
    pub cron: String,
    #[schema(example = "Europe/Berlin")]
    pub time_zone: String,
    pub variables: Value,
    pub overlap: Overlap,
    pub catch_up_seconds: i32,
    pub jitter_seconds: i32,
    pub pause_after_failures: i32,
    /// The budget of each run. Null for that of the workflow.
    pub budget_usd: Option<Usd>,
    pub is_active: bool,
    /// Why it has paused itself or, while it is active, why its last start created no run.
    pub reason: Option<String>,
    /// Why it cannot start the newest active version, such as a missing variable. Null in the
    /// response to a change.
    #[sqlx(default)]
    pub problem: Option<String>,
    /// The next start, without jitter.
    pub next_at: Option<Timestamp>,
    pub created_by: Option<Uuid>,
    pub created_at: Timestamp,
}

/// A schedule to create.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewSchedule {
    #[schema(min_length = 1, max_length = 200)]
    pub name: String,
    /// The workflow's name.
    pub workflow: String,
    /// Cron expression (minute, hour, day of month, month, weekday), or an alias such as `@daily`.
    pub cron: String,
    /// UTC when left out.
    pub time_zone: Option<String>,
    #[serde(default = "TaskJson::empty_object")]
    #[schema(value_type = Value, default = json!({}))]
    pub variables: TaskJson,
    /// Defaults to `skip`, or to `allow` if the workflow has `assign`.
    pub overlap: Option<Overlap>,
    /// How late a missed start may still run; default 3600.
    #[schema(minimum = 0, maximum = 2592000)]
    pub catch_up_seconds: Option<i32>,
    /// Maximum random delay added to each start.
    #[schema(minimum = 0, maximum = 86400)]
    pub jitter_seconds: Option<i32>,
    /// The schedule pauses itself after this many consecutive failed runs. The default is 5, and 0
    /// means never.
    #[schema(minimum = 0, maximum = 1000)]
    pub pause_after_failures: Option<i32>,
    /// The budget of each run, instead of the workflow's own.
    pub budget_usd: Option<Usd>,
}

/// Changes to a schedule. Omitted fields are unchanged.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ScheduleChanges {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub workflow: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cron: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub time_zone: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Value>)]
    pub variables: Option<TaskJson>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub overlap: Option<Overlap>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 0, maximum = 2592000)]
    pub catch_up_seconds: Option<i32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 0, maximum = 86400)]
    pub jitter_seconds: Option<i32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 0, maximum = 1000)]
    pub pause_after_failures: Option<i32>,
    /// Null for the workflow's own budget.
    #[serde(
        default,
        deserialize_with = "present",
        skip_serializing_if = "Option::is_none"
    )]
    #[schema(value_type = Option<Usd>, minimum = 0)]
    pub budget_usd: Option<Option<Usd>>,
    /// False pauses it; true resumes it from the next start.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub is_active: Option<bool>,
}

/// Which schedules to list, newest first.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct ScheduleFilter {
    #[param(minimum = 1, maximum = 200, default = 50)]
    pub limit: Option<u32>,
    /// `next_cursor` of the previous page.
    pub cursor: Option<Uuid>,
}

/// How many starts to preview.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct Preview {
    #[param(minimum = 1, maximum = 100, default = 5)]
    pub n: Option<i32>,
}

/// An unsaved schedule to preview.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct Plan {
    /// A cron expression, as in a schedule.
    #[param(example = "0 8 * * mon-fri")]
    pub cron: String,
    /// UTC when left out.
    #[param(example = "Europe/Berlin")]
    pub time_zone: Option<String>,
    #[param(minimum = 1, maximum = 100, default = 5)]
    pub n: Option<i32>,
}

/// A schedule's next starts, if it is active.
#[derive(Debug, Serialize, ToSchema)]
pub struct NextStarts {
    pub items: Vec<Timestamp>,
}

/// A scheduled start, made or skipped.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct Start {
    #[serde(skip)]
    pub place: i64,
    pub planned_at: Timestamp,
    pub at: Timestamp,
    pub run_id: Option<Uuid>,
    /// Why nothing was started.
    pub reason: Option<String>,
}

/// Which part of a schedule's starts to list, latest first.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct StartQuery {
    #[param(minimum = 1, maximum = 200, default = 50)]
    pub limit: Option<u32>,
    /// `next_cursor` of the previous page.
    pub cursor: Option<i64>,
}

impl Overlap {
    /// The value's name in the database.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Skip => "skip",
            Self::Allow => "allow",
            Self::CancelPrevious => "cancel_previous",
        }
    }
}

impl Validate for NewSchedule {}
impl Validate for ScheduleChanges {}
