//! Erasures, and the retention periods of a project.

use devart_api_base::model::Validate;
use devart_api_base::model::scalar::Timestamp;
use serde::{Deserialize, Serialize};
use sqlx::FromRow;
use utoipa::{IntoParams, ToSchema};
use uuid::Uuid;

/// The data to erase in the current project. Set exactly one of the first five members.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewErasure {
    #[schema(example = "c_42")]
    pub customer: Option<String>,
    /// A task's id, or its last 8 characters.
    pub task: Option<String>,
    /// The id of a model call or a tool call, or its last 8 characters.
    pub call: Option<String>,
    /// A user's email address, or the id of a removed account.
    pub user_email: Option<String>,
    /// KEY=VALUE.
    pub tag: Option<String>,
    /// Keep the values of other tags that only the erased calls have.
    #[serde(default)]
    pub keep_tags: bool,
}

/// The number of items that an erasure has found. If all are 0 when it finishes, nothing matched.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct ErasureCounts {
    pub tasks: i64,
    pub runs: i64,
    pub model_calls: i64,
    pub tool_calls: i64,
    pub approvals: i64,
    pub files: i64,
    /// Budgets and ledger entries. Present only if no task or call matched.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub records: Option<i64>,
}

/// The data that an erasure would remove.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct ErasurePreview {
    pub project: String,
    pub counts: ErasureCounts,
    /// The tasks that would be cancelled first.
    pub open_tasks: i64,
    /// False if counting stopped early. The erasure itself finds everything.
    pub is_complete: bool,
    /// The user's other projects, each of which needs its own erasure.
    pub other_projects: Vec<String>,
    /// If nothing matched: similar customers and tags, also in your other projects.
    pub suggestions: Vec<String>,
}

/// An erasure and its progress.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct Erasure {
    pub id: Uuid,
    /// customer, task, call, user or tag; retention while the project's periods are applied.
    pub kind: String,
    pub requested_by: String,
    pub created_at: Timestamp,
    /// Null until everything is erased.
    pub finished_at: Option<Timestamp>,
    #[sqlx(json)]
    pub counts: ErasureCounts,
    /// Why it is not making progress.
    pub waiting_for: Option<String>,
}

/// A page of erasures.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct ErasureFilter {
    #[param(minimum = 1, maximum = 200, default = 50)]
    pub limit: Option<u32>,
    /// `next_cursor` of the previous page.
    pub cursor: Option<Uuid>,
}

/// A project's retention periods.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Retention {
    /// Null follows the setting `retention_days_tasks`.
    #[schema(minimum = 1, maximum = 9999)]
    pub task_days: Option<i32>,
    /// Null keeps failed tasks and runs forever.
    #[schema(minimum = 1, maximum = 9999)]
    pub failed_task_days: Option<i32>,
    /// Null follows the setting `retention_days_model_bodies`.
    #[schema(minimum = 1, maximum = 9999)]
    pub model_body_days: Option<i32>,
}

impl Validate for NewErasure {}
impl Validate for Retention {}
