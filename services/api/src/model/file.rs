//! The input and output files of tasks.

use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};
use uuid::Uuid;

use super::scalar::Timestamp;

/// A file of a task.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct TaskFile {
    /// Derived from the kind, name, type and content.
    pub id: Uuid,
    /// Null for an upload that no task has yet.
    pub task_id: Option<Uuid>,
    /// `input` or `output`.
    pub kind: String,
    pub name: String,
    /// As its uploader declared it.
    pub content_type: String,
    /// In bytes.
    pub size: i64,
    pub created_at: Timestamp,
}

/// The files of a task, by kind and name.
#[derive(Debug, Serialize, ToSchema)]
pub struct TaskFiles {
    pub items: Vec<TaskFile>,
}

/// The name of an uploaded file.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct FileName {
    /// At most 255 bytes. Only the name of an output file may contain slashes.
    pub name: String,
}
