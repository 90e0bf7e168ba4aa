//! Steps that agents save within tasks, waits, and explanations of why a task is not done.

use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::model::Validate;
use devart_api_base::model::hold::Settlement;
use devart_api_base::model::json::{GivenJson, SmallJson, StorableText, TaskJson};
use devart_api_base::model::scalar::{Timestamp, Usd};
use devart_api_base::model::step::StepEffect;
use devart_api_base::model::task::{TaskStatus, Trust};
use devart_core::json::MAX_READABLE_BYTES;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use serde_json::value::RawValue;
use sqlx::FromRow;
use sqlx::types::Json;
use utoipa::{IntoParams, ToSchema};
use uuid::Uuid;

/// The result of a step.
pub type StepJson = GivenJson<{ MAX_READABLE_BYTES }>;

/// A request to begin a step.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct StepBegin {
    pub lease_token: Uuid,
    #[serde(default)]
    pub effect: StepEffect,
}

/// Whether to run a step.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct StepPermit {
    pub task_id: Uuid,
    pub key: String,
    /// RUNNING: run it. DONE: an earlier attempt finished it. ASKED: a user must decide, and the
    /// agent has lost the task.
    pub status: String,
    /// With DONE: its result, with the keys in the order in which they were saved.
    #[schema(value_type = Option<Value>)]
    pub result: Option<Json<Box<RawValue>>>,
    /// How many times it started.
    pub tries: i32,
    /// With DONE: the step's cost, which is not charged again.
    pub cost_usd: Option<Usd>,
    /// Present if the replayed original wrote to the task's stream. See `POST /api/streams`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub streamed: bool,
    /// With ASKED: the approval request.
    pub approval_id: Option<Uuid>,
}

/// A request to complete a step.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct StepCompletion {
    pub lease_token: Uuid,
    /// The result. Store anything larger than 1 MiB elsewhere.
    #[schema(value_type = Option<Value>)]
    pub result: Option<StepJson>,
    /// Settled in the same transaction, with `amount_usd` or `usage`.
    pub hold_id: Option<Uuid>,
    #[schema(minimum = 0)]
    pub amount_usd: Option<Usd>,
    #[schema(
        value_type = Option<Object>,
        example = json!({"input_token": 1180, "output_token": 412})
    )]
    pub usage: Option<SmallJson>,
}

/// A saved step.
#[derive(Debug, Serialize, ToSchema)]
pub struct SavedStep {
    pub task_id: Uuid,
    pub key: String,
    pub status: String,
    pub lease_expires_at: Timestamp,
    /// With a hold: the result of settling it.
    pub settlement: Option<Settlement>,
}

/// An attempt that uses unique names for its steps.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct StepNames {
    pub lease_token: Uuid,
    /// Reports that the attempt fails because it has repeated the step with this name.
    pub repeated: Option<String>,
}

/// How a task names its steps.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct StepNaming {
    /// `unique`: within their enclosing step or tool call. `numbered`: by their order, since an
    /// older SDK began the task. `waiting`: the lease has ended, and the task waits for a user.
    pub naming: String,
    /// Whether `POST /api/tasks/{id}/recorded-steps` has any items.
    pub has_steps: bool,
}

/// A failed step.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct StepFailure {
    pub lease_token: Uuid,
    /// The error message. Truncated at 10,000 characters.
    #[schema(value_type = String)]
    pub error: StorableText,
}

/// The status of a step.
#[derive(Debug, Serialize, ToSchema)]
pub struct StepStanding {
    pub task_id: Uuid,
    pub key: String,
    pub status: String,
}

/// Confirms that a step with an unknown outcome did happen.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct StepConfirmation {
    /// The result with which its task continues.
    #[schema(value_type = Option<Value>)]
    pub result: Option<StepJson>,
}

/// A step of a task.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct Step {
    pub key: String,
    /// pure, idempotent or once; `wait`: the outcome of a wait.
    pub effect: String,
    /// RUNNING, DONE or FAILED; ASKED while a user decides whether it may run, then ALLOWED.
    pub status: String,
    /// The task's attempt in which it last began.
    pub attempt: i32,
    /// How many times it started.
    pub tries: i32,
    pub result: Option<Value>,
    pub error: Option<String>,
    pub hold_id: Option<Uuid>,
    pub cost_usd: Option<Usd>,
    pub started_at: Timestamp,
    pub finished_at: Option<Timestamp>,
}

/// Which part of a task's steps to list, by key.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct StepQuery {
    #[param(minimum = 1, maximum = 200, default = 50)]
    pub limit: Option<u32>,
    /// `next_cursor` of the previous page.
    pub cursor: Option<String>,
}

/// The condition that a task waits for: exactly one of `event`, `until` and `children`.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewWait {
    pub lease_token: Uuid,
    /// The name of an event.
    #[schema(min_length = 1, max_length = 100)]
    pub event: Option<String>,
    /// With `event`: the event's key.
    #[schema(max_length = 200)]
    pub key: Option<String>,
    /// With `event`: the payload to use on timeout.
    #[schema(value_type = Option<Value>)]
    pub otherwise: Option<TaskJson>,
    /// The time to wait until.
    pub until: Option<Timestamp>,
    /// True: until none of the task's children is open.
    #[serde(default)]
    pub children: bool,
    /// When the wait for an event or for children ends at the latest; 7 days when left out.
    pub expires_at: Option<Timestamp>,
    /// Instead of `expires_at`: the timeout in seconds, which does not depend on the agent's clock.
    #[schema(minimum = 0, maximum = 4_294_967_295_u32)]
    pub expires_in_seconds: Option<u32>,
    /// The wait's name among the task's steps, under which its outcome is stored. A task that waits
    /// for the same thing several times gives each wait its own name.
    #[schema(min_length = 1, max_length = 200)]
    pub step: Option<String>,
}

/// Whether a task waits.
#[derive(Debug, Serialize, ToSchema)]
pub struct Wait {
    pub task_id: Uuid,
    /// True: the agent has lost the task, which is requeued when the wait ends. False: the wait is
    /// over and the agent continues.
    pub waiting: bool,
    /// Why it is over: `reason` is event, time, children, approval, answer or expired.
    pub outcome: Option<Value>,
}

/// An event to emit.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewEvent {
    #[schema(min_length = 1, max_length = 100)]
    pub name: String,
    /// The event's key. Only the first event with a given name and key takes effect. An event
    /// without a key reaches the tasks that exist when it is emitted.
    #[serde(default)]
    #[schema(max_length = 200)]
    pub key: String,
    /// Passed to the waiting tasks.
    #[schema(value_type = Option<Value>)]
    pub payload: Option<TaskJson>,
    /// The task that emits it. Erasing that task erases the event.
    pub task_id: Option<Uuid>,
}

/// The result of emitting an event.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct EmittedEvent {
    /// False if it has no effect, because an earlier event has this name and key, or without a key
    /// also this task and payload.
    pub first: bool,
    /// How many tasks were woken.
    pub woken: i64,
}

/// Why a task has not finished.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Why {
    pub task_id: Uuid,
    pub status: TaskStatus,
    /// A one-sentence explanation.
    pub why: String,
    /// Whether the task may contain untrusted input.
    pub trust: Trust,
    /// When the wait began (RFC 3339).
    pub since: Option<String>,
    /// When the wait ends at the latest (RFC 3339).
    pub until: Option<String>,
    /// The things that the task is waiting on; at most ten of each kind.
    pub movers: Vec<Mover>,
    /// The stops and pauses that block it.
    pub stops: Vec<StopInForce>,
    /// The pending approval.
    pub approval_id: Option<Uuid>,
    /// The time since which no live agent could claim the task (RFC 3339).
    pub starved_since: Option<String>,
    /// The last five attempts that paid again for model calls of an earlier attempt.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub replay_misses: Vec<ReplayMiss>,
    /// The differences between attempts, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub replay_changes: Vec<ReplayChange>,
    /// The tools that the model called, and of which the task has no recorded call.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unrecorded_tools: Vec<UnrecordedTool>,
    /// The last five warnings about the files that tool calls found.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub file_warnings: Vec<FileWarning>,
    /// The last ten tool calls that policies denied, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub denials: Vec<Denial>,
    /// Present for an unfinished task with a concurrency key.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub concurrency: Option<Concurrency>,
}

/// A tool that is neither wrapped nor on a tool server, so that every attempt runs it again.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct UnrecordedTool {
    pub tool: String,
    pub explanation: String,
}

/// A tool call whose files differed from the record, or may lack a sandbox's changes.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct FileWarning {
    pub attempt: i32,
    pub call_id: Uuid,
    pub explanation: String,
}

/// A tool call that policies denied.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Denial {
    pub call_id: Uuid,
    /// `SERVER/TOOL`, or the name of a function tool.
    pub tool: String,
    pub attempt: Option<i32>,
    /// When the call was made (RFC 3339).
    pub at: String,
    #[serde(default)]
    #[schema(required)]
    pub policies: Vec<DenyingPolicy>,
}

/// A policy that denied a call.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct DenyingPolicy {
    pub name: String,
    /// Null for agents.
    pub reason: Option<String>,
}

/// The state of a task's concurrency key.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Concurrency {
    pub key: String,
    /// This task's limit.
    pub limit: i32,
    /// How many tasks of the key are running.
    pub running: i64,
    /// Whether this task is waiting for a slot.
    pub waiting: bool,
    /// At most ten of the running tasks that the caller may see.
    pub holders: Vec<SlotHolder>,
}

/// A running task that holds a slot of a concurrency key.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct SlotHolder {
    pub id: Uuid,
    /// The task's title.
    pub name: String,
    pub status: TaskStatus,
}

/// The point at which an attempt's model calls stopped being replayed.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct ReplayMiss {
    pub attempt: i32,
    /// The first model call that was paid again.
    pub call_id: Uuid,
    pub explanation: String,
}

/// A replay of a changed request, or a question about an attempt that differed from the record.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct ReplayChange {
    pub attempt: i32,
    pub explanation: String,
    /// The first replayed model call with this change.
    pub call_id: Option<Uuid>,
    /// The question.
    pub approval_id: Option<Uuid>,
    /// Passages that only the recorded request had. Null unless the caller may read prompts.
    pub removed: Option<Vec<String>>,
    /// Passages that only the new request has.
    pub added: Option<Vec<String>>,
}

/// Something that can unblock a task.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Mover {
    /// `agent`, `task`, `event`, `time`, `money` or `people`.
    pub kind: String,
    /// The id of the agent or task.
    pub id: Option<Uuid>,
    pub name: Option<String>,
    /// The event's key.
    pub key: Option<String>,
    /// The task's status.
    pub status: Option<String>,
}

/// A stop or pause that blocks a task.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct StopInForce {
    pub scope: String,
    pub reason: Option<String>,
}

impl Validate for StepBegin {}

impl Validate for StepCompletion {}

impl Validate for StepFailure {}

impl Validate for StepNames {}

impl Validate for StepConfirmation {}

impl Validate for NewEvent {}

impl Validate for NewWait {
    fn validate(&self) -> ApiResult<()> {
        let kinds = [self.event.is_some(), self.until.is_some(), self.children];
        if kinds.iter().filter(|is_given| **is_given).count() != 1 {
            let detail = "exactly one of event, until and children must be given";
            return Err(ApiError::invalid("event", detail));
        }
        if self.event.is_none() && (self.key.is_some() || self.otherwise.is_some()) {
            let detail = "key and otherwise are allowed only with event";
            return Err(ApiError::invalid("event", detail));
        }
        let ends = [
            self.until.is_some(),
            self.expires_at.is_some(),
            self.expires_in_seconds.is_some(),
        ];
        if ends.iter().filter(|is_given| **is_given).count() > 1 {
            let detail = "only one of until, expires_at and expires_in_seconds may be given";
            return Err(ApiError::invalid("expires_at", detail));
        }
        Ok(())
    }
}
