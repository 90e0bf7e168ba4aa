//! Runs of workflows.

use devart_api_base::model::Validate;
use devart_api_base::model::json::TaskJson;
use devart_api_base::model::label::Label;
use devart_api_base::model::scalar::{Timestamp, Usd};
use devart_api_base::model::task::{TaskStatus, Trust};
use devart_core::status;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sqlx::FromRow;
use utoipa::{IntoParams, ToSchema};
use uuid::Uuid;

/// The status of a run.
pub type RunStatus = Label<status::RunStatus>;

/// A run of a workflow.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct Run {
    pub id: Uuid,
    pub workflow_id: Uuid,
    /// The workflow's name.
    pub workflow: String,
    pub version: i32,
    pub status: RunStatus,
    pub variables: Value,
    /// Why it ended without success.
    pub reason: Option<String>,
    pub started_by: Option<Uuid>,
    pub started_at: Timestamp,
    pub finished_at: Option<Timestamp>,
    /// The cost so far of its tasks and their descendants.
    pub cost_usd: Option<Usd>,
    pub trust: Trust,
    /// The run whose results it reuses.
    pub forked_from: Option<Uuid>,
    /// The schedule that started it.
    pub schedule_id: Option<Uuid>,
    /// How many templates it has.
    pub templates_total: i64,
    /// How many of them are DONE or SKIPPED.
    pub templates_done: i64,
}

/// The state of a task template in a run.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct RunTemplate {
    pub key: String,
    /// In dependency order.
    pub position: i32,
    pub level: i32,
    pub depends_on: Vec<String>,
    pub status: TaskStatus,
    /// Why it was skipped or failed.
    pub reason: Option<String>,
    /// The number of elements in its `for_each` list; null for a template with a single task.
    pub items: Option<i32>,
    /// How many of its tasks are done.
    pub done: i32,
    pub failed: i32,
    /// Its first task.
    pub task_id: Option<Uuid>,
    pub started_at: Option<Timestamp>,
    pub finished_at: Option<Timestamp>,
    /// The cost so far of its tasks and their descendants.
    pub cost_usd: Usd,
}

/// A run with the progress of each task template.
#[derive(Debug, Serialize, ToSchema)]
pub struct RunDetail {
    #[serde(flatten)]
    pub run: Run,
    pub templates: Vec<RunTemplate>,
}

/// Which runs to list, newest first.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct RunFilter {
    pub status: Option<RunStatus>,
    pub workflow_id: Option<Uuid>,
    #[param(minimum = 1, maximum = 200, default = 50)]
    pub limit: Option<u32>,
    /// `next_cursor` of the previous page.
    pub cursor: Option<Uuid>,
}

/// The input of a new run.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewRun {
    /// As the workflow's `variables_schema` declares them; at most 256 KiB.
    #[serde(default = "TaskJson::empty_object")]
    #[schema(value_type = Value, default = json!({}))]
    pub variables: TaskJson,
    /// The customer of the run's tasks.
    #[schema(min_length = 1, max_length = 200)]
    pub customer: Option<String>,
    /// The most that the run may spend. Defaults to the workflow's `budget_usd`.
    pub budget_usd: Option<Usd>,
}

/// A request to start a new run that reuses the results of an earlier run.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Fork {
    /// The key of the template that runs again, along with all templates after it.
    pub from_key: String,
    /// Variables to override. The others keep their values.
    #[serde(default = "TaskJson::empty_object")]
    #[schema(value_type = Value, default = json!({}))]
    pub variables: TaskJson,
    /// Variables of the original run to omit from the new one.
    #[serde(default)]
    pub without: Vec<String>,
}

impl Validate for NewRun {}
impl Validate for Fork {}
