//! The agent's side of a task: claims, leases, outcomes.

use std::time::Duration;

use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::model::Validate;
use devart_api_base::model::json::{StorableText, TaskJson};
use devart_api_base::model::scalar::Timestamp;
use devart_api_base::model::task::{TaskPriority, TaskStatus, Trust};
use devart_core::moment::LONGEST_DELAY_SECONDS;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sqlx::FromRow;
use utoipa::ToSchema;
use uuid::Uuid;

const MAX_TASKS: i32 = 100;
const MAX_WAIT_SECONDS: u64 = 30;

/// How many tasks an agent wants, and how long it waits for the first.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ClaimRequest {
    #[serde(default = "one")]
    #[schema(default = 1, minimum = 1, maximum = 100)]
    pub max_tasks: i32,
    /// 0 returns immediately; otherwise the request waits for a task for up to this long.
    #[serde(default)]
    #[schema(default = 0, maximum = 30)]
    pub wait_seconds: u64,
}

/// A claimed task.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct ClaimedTask {
    pub task_id: Uuid,
    pub title: String,
    pub description: Option<String>,
    pub priority: TaskPriority,
    pub payload: Value,
    pub attempt: i32,
    /// Proves that the task is this agent's; needed to extend, complete or fail it.
    pub lease_token: Uuid,
    /// Extended by every heartbeat. A task whose lease expired is given to another agent.
    pub lease_expires_at: Timestamp,
    pub service_id: Option<Uuid>,
    pub workflow_run_id: Option<Uuid>,
    /// The trace that the task belongs to (W3C Trace Context); work on it continues this trace.
    pub traceparent: Option<String>,
    /// The hold that reserves the task's estimated cost; settle or release it.
    pub hold_id: Option<Uuid>,
    /// Whether the task may contain untrusted input, such as a prompt injection.
    pub trust: Trust,
}

/// The tasks that an agent claimed.
#[derive(Debug, Serialize, ToSchema)]
pub struct ClaimedTasks {
    pub items: Vec<ClaimedTask>,
}

/// How a task ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum Outcome {
    /// The work is done.
    Done,
    /// It failed and trying again is pointless.
    Failed,
}

/// A request to finish a task.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct StatusChange {
    pub status: Outcome,
    pub lease_token: Uuid,
    /// With DONE: the result; at most 256 KiB, with the same JSON restrictions as a task's payload.
    #[schema(value_type = Option<Value>)]
    pub result: Option<TaskJson>,
    /// With FAILED: the reason. Characters that cannot be stored are replaced: U+0000 with ␀, an
    /// unpaired surrogate with �. Truncated at 10,000 characters.
    #[schema(value_type = Option<String>)]
    pub error: Option<StorableText>,
}

/// A failed attempt.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct FailureReport {
    pub lease_token: Uuid,
    /// Why it failed. Characters that cannot be stored are replaced: U+0000 with ␀, an unpaired
    /// surrogate with �. Truncated at 10,000 characters.
    #[schema(value_type = String)]
    pub error: StorableText,
    /// Whether another attempt may succeed.
    #[serde(default = "yes")]
    #[schema(default = true)]
    pub retryable: bool,
    /// Minimum delay before the retry, at most a year; default: exponential backoff. If the agent
    /// has reached its limit of waiting tasks, the delay is capped at the backoff.
    #[schema(minimum = 0, maximum = 31536000)]
    pub retry_after_seconds: Option<u32>,
    /// For a coding agent's turn: a typed cause, such as `setup_failed` or `provider_unavailable`. It
    /// chooses the words of the public comment, which never has the error itself.
    pub cause: Option<String>,
}

/// A request to extend a task's lease.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct LeaseExtension {
    pub lease_token: Uuid,
    #[serde(default = "a_minute")]
    #[schema(default = 60, minimum = 1, maximum = 86400)]
    pub seconds: i32,
}

/// A task to requeue.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TaskRelease {
    pub lease_token: Uuid,
}

/// A lease under which its agent has stopped working.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct LostLease {
    pub lease_token: Uuid,
}

/// A task that its agent has no handler for, or cannot run right now.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TaskRefusal {
    pub lease_token: Uuid,
    /// The reason, in the same form as a failure's error.
    #[schema(value_type = String)]
    pub error: StorableText,
    /// The agent supports this task but cannot run it now. The task is offered again, whatever its
    /// required capabilities.
    #[serde(default)]
    #[schema(default = false)]
    pub for_now: bool,
    /// As for a failure. With `provider_unavailable`, a turn fails after a day.
    pub cause: Option<String>,
}

/// A task's status after its agent's report.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct TaskStanding {
    /// The task that was reported on, which shows that the response came from devart and not from a
    /// proxy.
    pub task_id: Uuid,
    pub status: TaskStatus,
    /// When it will be tried again.
    pub run_at: Option<Timestamp>,
}

/// An agent's lease on a task.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct Lease {
    pub task_id: Uuid,
    pub status: TaskStatus,
    pub lease_expires_at: Option<Timestamp>,
}

impl ClaimRequest {
    /// How long to wait for a task.
    pub fn timeout(&self) -> Duration {
        Duration::from_secs(self.wait_seconds)
    }
}

impl Validate for ClaimRequest {
    fn validate(&self) -> ApiResult<()> {
        if !(1..=MAX_TASKS).contains(&self.max_tasks) {
            return Err(ApiError::invalid("max_tasks", "max_tasks must be 1 to 100"));
        }
        if self.wait_seconds > MAX_WAIT_SECONDS {
            return Err(ApiError::invalid(
                "wait_seconds",
                "wait_seconds must be 0 to 30",
            ));
        }
        Ok(())
    }
}

impl Validate for StatusChange {
    fn validate(&self) -> ApiResult<()> {
        match (self.status, &self.result, &self.error) {
            (Outcome::Done, _, Some(_)) => Err(ApiError::invalid(
                "error",
                "error must be omitted when status is DONE",
            )),
            (Outcome::Failed, Some(_), _) => Err(ApiError::invalid(
                "result",
                "result must be omitted when status is FAILED",
            )),
            _ => Ok(()),
        }
    }
}

impl Validate for FailureReport {
    fn validate(&self) -> ApiResult<()> {
        let longest = LONGEST_DELAY_SECONDS.unsigned_abs();
        if u64::from(self.retry_after_seconds.unwrap_or(0)) > longest {
            let detail = "retry_after_seconds must be 0 to 31536000 (one year)";
            return Err(ApiError::invalid("retry_after_seconds", detail));
        }
        Ok(())
    }
}

impl Validate for LeaseExtension {}

impl Validate for TaskRelease {}
impl Validate for LostLease {}
impl Validate for TaskRefusal {}

fn one() -> i32 {
    1
}

fn yes() -> bool {
    true
}

fn a_minute() -> i32 {
    60
}
