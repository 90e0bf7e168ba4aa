//! Counts, timelines and bulk changes, for the console's boards and task page.

use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::model::Validate;
use devart_api_base::model::json::TaskJson;
use devart_api_base::model::scalar::{Timestamp, Usd};
use devart_api_base::model::task::{TaskCount, TaskPriority, TaskStatus, Trust};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sqlx::FromRow;
use utoipa::{IntoParams, ToSchema};
use uuid::Uuid;

/// The maximum number of tasks in a bulk change.
const MOST_TASKS: usize = 200;

/// Which tasks to count.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct CountFilter {
    pub priority: Option<TaskPriority>,
    pub agent_id: Option<Uuid>,
    pub workflow_run_id: Option<Uuid>,
    /// Filter by whether a task is flagged as a cost anomaly.
    pub flagged: Option<bool>,
    /// Filter by whether a task comes from untrusted input.
    pub trust: Option<Trust>,
}

/// How many tasks there are in each status.
#[derive(Debug, Serialize, ToSchema)]
pub struct TaskCounts {
    /// One entry per status.
    pub items: Vec<TaskCount>,
}

/// A task as a waterfall.
#[derive(Debug, Serialize, ToSchema)]
pub struct Timeline {
    /// The statuses that the task has had, in order; the latest 500.
    pub phases: Vec<Phase>,
    /// Whether there are earlier phases. `GET /api/tasks/{id}/events` lists all of them.
    pub has_earlier: bool,
    /// The steps that its agents saved, in order; the latest 500.
    pub steps: Vec<StepSpan>,
    /// The first 200.
    pub children: Vec<ChildSpan>,
    /// Whether there are more children. `GET /api/tasks/{id}/children` lists all of them.
    pub has_more_children: bool,
}

/// A period in which a task had one status: an attempt if it was IN_PROGRESS, otherwise a wait.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct Phase {
    /// The id of the event that began the phase.
    pub id: i64,
    pub status: TaskStatus,
    pub since: Timestamp,
    /// Null while still in progress.
    pub until: Option<Timestamp>,
    pub attempt: i32,
    pub agent_id: Option<Uuid>,
    /// The agent's name.
    pub agent: Option<String>,
    /// For an attempt: the amount spent.
    pub spent_usd: Option<Usd>,
    /// For an attempt: the amount currently reserved.
    pub held_usd: Option<Usd>,
    /// The message recorded when it began, such as an error.
    pub detail: Option<Value>,
}

/// The time span of a step or a wait.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct StepSpan {
    pub key: String,
    /// `pure`, `idempotent`, `once` or `wait`.
    pub effect: String,
    /// `RUNNING`, `DONE`, `FAILED`, `ASKED` or `ALLOWED`.
    pub status: String,
    pub attempt: i32,
    /// How many times it started.
    pub tries: i32,
    pub error: Option<String>,
    pub cost_usd: Option<Usd>,
    /// The amount reserved before its cost was known.
    pub held_usd: Option<Usd>,
    pub started_at: Timestamp,
    pub finished_at: Option<Timestamp>,
}

/// A child's duration and cost, including its descendants.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct ChildSpan {
    pub id: Uuid,
    pub title: String,
    pub status: TaskStatus,
    pub agent_id: Option<Uuid>,
    pub created_at: Timestamp,
    pub claimed_at: Option<Timestamp>,
    pub finished_at: Option<Timestamp>,
    pub spent_usd: Usd,
    pub held_usd: Usd,
}

/// Notifications that devart sent about a task.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct TaskMessage {
    /// The channel: `github`, `rabbitmq`, `telegram`, ... Null if it appears only in the console.
    pub bridge: Option<String>,
    /// For an alert, its kind as in `GET /api/alerts`; for GitHub, `comment`, `review` or `check`;
    /// for agents, `invite`, `delay` or `dead`.
    pub kind: String,
    pub payload: Value,
    pub at: Timestamp,
    /// `waiting`, `sent`, or `given_up`.
    pub state: String,
}

/// The messages about a task.
#[derive(Debug, Serialize, ToSchema)]
pub struct TaskMessages {
    /// The newest 100, the newest first.
    pub items: Vec<TaskMessage>,
}

/// Overrides for running a task again.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Replay {
    /// Defaults to the original payload; at most 256 KiB.
    #[schema(value_type = Option<Value>)]
    pub payload: Option<TaskJson>,
}

/// An action that can be applied to many tasks at once.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum BulkAction {
    Cancel,
    Retry,
    Delete,
    Pause,
    Resume,
}

/// An action to apply to many tasks.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct BulkChange {
    pub action: BulkAction,
    #[schema(min_items = 1, max_items = 200)]
    pub task_ids: Vec<Uuid>,
    /// With `cancel` and `pause`.
    #[schema(max_length = 1000)]
    pub reason: Option<String>,
}

/// The outcome for one task.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct BulkOutcome {
    pub task_id: Uuid,
    /// Null if the task does not exist.
    pub status: Option<TaskStatus>,
    /// Why it was not changed; null on success.
    pub problem: Option<String>,
}

/// The outcome for each task.
#[derive(Debug, Serialize, ToSchema)]
pub struct BulkOutcomes {
    /// By id.
    pub items: Vec<BulkOutcome>,
}

impl BulkAction {
    /// The value's name in the database.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Cancel => "cancel",
            Self::Retry => "retry",
            Self::Delete => "delete",
            Self::Pause => "pause",
            Self::Resume => "resume",
        }
    }
}

impl Validate for Replay {}

impl Validate for BulkChange {
    fn validate(&self) -> ApiResult<()> {
        match self.task_ids.len() {
            1..=MOST_TASKS => Ok(()),
            _ => Err(ApiError::invalid(
                "task_ids",
                "task_ids must contain 1 to 200 ids",
            )),
        }
    }
}
