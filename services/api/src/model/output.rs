//! What a task shows its customer, and the token that gives access to it.

use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use sqlx::FromRow;
use utoipa::ToSchema;
use uuid::Uuid;

use super::Validate;
use super::file::TaskFile;
use super::question::Question;
use super::scalar::Timestamp;
use super::task::TaskStatus;

/// What a customer may see of a task.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct TaskOutput {
    pub task_id: Uuid,
    pub status: TaskStatus,
    /// `question`, `people`, `money`, `event`, `time` or `children`.
    pub waits_for: Option<String>,
    pub question: Option<Question>,
    /// Null until the task is DONE.
    #[schema(value_type = Option<Value>)]
    pub result: Option<Box<RawValue>>,
    /// Its output files.
    pub files: Vec<TaskFile>,
}

/// How long an access token lasts.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewAccessToken {
    /// 900 when left out.
    #[schema(minimum = 1, maximum = 86400)]
    pub expires_in_seconds: Option<i32>,
}

impl Validate for NewAccessToken {}

/// A token for a customer's browser.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct TaskAccessToken {
    pub token: String,
    pub task_id: Uuid,
    pub expires_at: Timestamp,
}
