//! Task types that several areas use.

use devart_core::status;
use serde::{Deserialize, Serialize};
use sqlx::FromRow;
use utoipa::ToSchema;

use super::Validate;
use super::label::Label;

/// How many tasks have a status.
#[derive(Debug, Serialize, Deserialize, FromRow, ToSchema)]
pub struct TaskCount {
    pub status: TaskStatus,
    pub tasks: i64,
    /// The count is a lower bound.
    pub is_more: bool,
}

/// How urgent a task is, in the order in which tasks are claimed.
pub type TaskPriority = Label<status::TaskPriority>;

/// What a task is.
pub type TaskKind = Label<status::TaskKind>;

pub use devart_api_types::TaskStatus;

/// Whether a task's content is trusted or comes from untrusted input.
#[derive(
    Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, sqlx::Type, ToSchema,
)]
#[serde(rename_all = "snake_case")]
#[sqlx(type_name = "text", rename_all = "snake_case")]
pub enum Trust {
    #[default]
    Internal,
    /// The task contains untrusted input, or descends from a task that does.
    External,
}

/// Why a task is cancelled.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Cancellation {
    #[schema(max_length = 10000)]
    pub reason: Option<String>,
}

impl Trust {
    /// The value's name in the database.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Internal => "internal",
            Self::External => "external",
        }
    }
}

impl Validate for Cancellation {}
