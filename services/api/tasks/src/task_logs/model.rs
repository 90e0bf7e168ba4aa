//! The log lines of tasks.

use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::model::Validate;
use devart_api_base::model::json::StorableText;
use devart_api_base::model::scalar::Timestamp;
use serde::{Deserialize, Serialize};
use sqlx::FromRow;
use utoipa::{IntoParams, ToSchema};
use uuid::Uuid;

/// The most lines in one request or response.
const MAX_LINES: u16 = 1000;

/// The severity of a log line.
#[derive(Debug, Clone, Copy, Default, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum LogLevel {
    Debug,
    #[default]
    Info,
    Warning,
    Error,
}

impl LogLevel {
    /// The value's name in the database.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Debug => "debug",
            Self::Info => "info",
            Self::Warning => "warning",
            Self::Error => "error",
        }
    }
}

/// A line to append.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewLogLine {
    /// Cut at 8,192 characters.
    #[schema(value_type = String)]
    pub message: StorableText,
    #[serde(default)]
    pub level: LogLevel,
}

/// Lines to append to a task's log.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewLogLines {
    pub lease_token: Uuid,
    #[schema(max_items = 1000)]
    pub lines: Vec<NewLogLine>,
}

impl Validate for NewLogLines {
    fn validate(&self) -> ApiResult<()> {
        match self.lines.len() <= MAX_LINES.into() {
            true => Ok(()),
            false => Err(ApiError::invalid("lines", "must have at most 1000 items")),
        }
    }
}

/// The outcome of appending lines.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct AppendedLogLines {
    /// How many of the lines were stored.
    pub accepted: i32,
    /// The log is full: further lines are dropped.
    pub truncated: bool,
}

/// A line of a task's log.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct LogLine {
    /// Its position in the log, from 1.
    pub seq: i32,
    pub attempt: i32,
    /// When the server received it.
    pub logged_at: Timestamp,
    #[schema(value_type = LogLevel)]
    pub level: String,
    pub message: String,
}

/// A part of a task's log.
#[derive(Debug, Serialize, ToSchema)]
pub struct TaskLog {
    /// Oldest first.
    pub items: Vec<LogLine>,
    /// The log is full, and its last line says so.
    pub truncated: bool,
}

/// Which lines to read.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct LogQuery {
    /// Only lines with a greater `seq`.
    #[param(default = 0)]
    pub after: Option<u32>,
    #[param(minimum = 1, maximum = 1000, default = 1000)]
    limit: Option<u16>,
}

impl LogQuery {
    /// # Errors
    /// 400 when it is out of range.
    pub fn limit(&self) -> ApiResult<u16> {
        match self.limit.unwrap_or(MAX_LINES) {
            limit @ 1..=MAX_LINES => Ok(limit),
            _ => Err(ApiError::malformed("limit must be 1 to 1000").with_field("limit")),
        }
    }
}
