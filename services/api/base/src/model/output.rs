//! Task output types that several areas use.

use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use utoipa::ToSchema;
use uuid::Uuid;

use super::file::TaskFile;
use super::question::Question;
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
