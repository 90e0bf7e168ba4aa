//! A file of a task.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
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
    /// The type that the uploader declared, or else the type for the file's extension.
    pub content_type: String,
    /// In bytes.
    pub size: i64,
    pub created_at: Timestamp,
}
