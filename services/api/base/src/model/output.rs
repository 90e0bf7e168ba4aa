//! Task output types that several areas use.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use utoipa::ToSchema;
use uuid::Uuid;

use super::file::TaskFile;
use super::question::Question;
use super::task::TaskStatus;

/// The parts of a task that its customer may see.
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
    /// True from the loss of its agent until a new attempt has caught up with its stream.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub recovering: Option<bool>,
    /// For a task that ended without a result, the outcome of each recorded tool call that it
    /// streamed, by `toolCallId`: `succeeded`, `failed`, `unknown` or `not_run`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tool_outcomes: Option<BTreeMap<String, String>>,
}
