//! Tasks, and the requests that create, change and filter them.

use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::model::Validate;
use devart_api_base::model::json::TaskJson;
use devart_api_base::model::scalar::{Timestamp, Usd, present};
use devart_api_base::model::task::{TaskKind, TaskPriority, TaskStatus, Trust};
use devart_core::traceparent;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sqlx::FromRow;
use utoipa::{IntoParams, ToSchema};
use uuid::Uuid;

const TITLE_MAX_CHARS: usize = 500;
const DESCRIPTION_MAX_BYTES: usize = 1 << 20;
/// Room for the longest description with its escapes.
const BODY_MEBIBYTES: usize = 4;

/// A piece of work.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct Task {
    pub id: Uuid,
    pub kind: TaskKind,
    pub title: String,
    pub description: Option<String>,
    pub priority: TaskPriority,
    pub status: TaskStatus,
    pub parent_task_id: Option<Uuid>,
    pub workflow_run_id: Option<Uuid>,
    pub template_id: Option<Uuid>,
    pub service_id: Option<Uuid>,
    /// The agent that holds the task, or held it last.
    pub agent_id: Option<Uuid>,
    pub required_capabilities: Vec<String>,
    pub payload: Value,
    pub result: Option<Value>,
    /// How many times the task was claimed.
    pub attempt: i32,
    pub retry_count: i32,
    pub max_retries: i32,
    pub last_error: Option<String>,
    /// The earliest time at which the task can run.
    pub run_at: Option<Timestamp>,
    /// The outcome of its last wait, if it waited.
    pub wake: Option<Value>,
    pub lease_expires_at: Option<Timestamp>,
    /// How long an attempt may run, regardless of heartbeats.
    pub timeout_seconds: Option<i32>,
    pub estimated_cost_usd: Option<Usd>,
    /// Whether the task is flagged for costing far more than others of its kind.
    pub is_flagged: bool,
    /// The trace that the task belongs to (W3C Trace Context).
    pub traceparent: Option<String>,
    pub created_by: Option<Uuid>,
    pub created_at: Timestamp,
    pub claimed_at: Option<Timestamp>,
    pub finished_at: Option<Timestamp>,
    pub trust: Trust,
    /// For an external task: the single repository that it comes from.
    pub repository: Option<String>,
    /// The task that this one repeats.
    pub replay_of: Option<Uuid>,
    /// Tasks of a project with the same key share a limit on how many run at once.
    pub concurrency_key: Option<String>,
    /// The most tasks of that key that run at once.
    pub concurrency_limit: Option<i32>,
    /// The application's own id of the customer.
    pub customer: Option<String>,
    /// The conversation of which the task is a turn.
    pub conversation: Option<String>,
    /// What an AWAITING_APPROVAL or WAITING task waits for: `people`, `money`, `event`, `time`,
    /// `children` or `question`.
    pub waits_for: Option<String>,
    /// For a turn: whether an edit or a regeneration has replaced it.
    pub is_replaced: Option<bool>,
}

/// A task to create.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewTask {
    #[schema(min_length = 1, max_length = 500)]
    pub title: String,
    /// At most 1 MiB.
    pub description: Option<String>,
    /// Defaults to the parent's priority, or to MEDIUM without a parent.
    pub priority: Option<TaskPriority>,
    /// Input for the agent; at most 256 KiB. So that every client can read it, it may have at most
    /// 64 levels of nesting, no number of more than 400 characters without its exponent, and no
    /// character U+0000.
    #[serde(default = "TaskJson::empty_object")]
    #[schema(value_type = Value, default = json!({}))]
    pub payload: TaskJson,
    pub parent_task_id: Option<Uuid>,
    pub service_id: Option<Uuid>,
    /// Only agents with all of these may take it.
    #[serde(default)]
    pub required_capabilities: Vec<String>,
    /// The earliest time at which the task can run.
    pub run_at: Option<Timestamp>,
    #[serde(default = "default_max_retries")]
    #[schema(default = 3, minimum = 0, maximum = 100)]
    pub max_retries: i32,
    pub estimated_cost_usd: Option<Usd>,
    /// Tasks that must be DONE or SKIPPED first.
    #[serde(default)]
    pub depends_on: Vec<Uuid>,
    /// A user must approve it before an agent may take it.
    #[serde(default)]
    pub needs_approval: bool,
    /// The trace that the task belongs to (W3C Trace Context); the header `traceparent` when left
    /// out.
    pub traceparent: Option<String>,
    /// An attempt that runs for longer is ended and counts as a failure, regardless of heartbeats.
    #[schema(minimum = 1, maximum = 2592000)]
    pub timeout_seconds: Option<i32>,
    /// Tasks of a project with the same key share a limit on how many run at once.
    #[schema(min_length = 1, max_length = 200)]
    pub concurrency_key: Option<String>,
    /// The most tasks of that key that run at once; 1 when left out. Requires `concurrency_key`.
    #[schema(minimum = 1, maximum = 10000)]
    pub concurrency_limit: Option<i32>,
    /// The application's own id of the customer. A child has its parent's.
    #[schema(min_length = 1, max_length = 200)]
    pub customer: Option<String>,
    /// Tasks with the same conversation run one by one, in the order of creation. They must have the
    /// same customer, and no parent or concurrency key.
    #[schema(min_length = 1, max_length = 200)]
    pub conversation: Option<String>,
    /// The most that the task and its descendants may spend.
    pub budget_usd: Option<Usd>,
    /// Input files: ids from `POST /api/files`.
    pub files: Option<Vec<Uuid>>,
    /// An earlier turn of the conversation. This turn replaces it and those after it, and cancels
    /// the unfinished ones.
    pub replaces: Option<Uuid>,
    /// With `replaces`: the last turn that the customer has seen. If the conversation has a later
    /// one, the request gets 409.
    pub last_turn: Option<Uuid>,
    /// If an earlier turn has an open question: `wait` for its answer (the default), or `decline`
    /// it. Requires `conversation`.
    pub on_question: Option<String>,
    /// Shortens the lease, so that a crashed agent is noticed sooner. Requires `conversation`.
    #[schema(minimum = 5, maximum = 86400)]
    pub lease_seconds: Option<i32>,
    /// The task's content is untrusted input, such as an email from outside. Its `trust` becomes
    /// `external`, so its `once` tool calls need approval.
    pub untrusted: Option<bool>,
    /// From the request's header.
    #[serde(skip)]
    pub idempotency_key: Option<String>,
}

/// Changes to a task. Omitted fields are unchanged; null clears.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TaskChanges {
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(min_length = 1, max_length = 500)]
    pub title: Option<String>,
    #[serde(
        default,
        deserialize_with = "present",
        skip_serializing_if = "Option::is_none"
    )]
    #[schema(value_type = Option<String>)]
    pub description: Option<Option<String>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub priority: Option<TaskPriority>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Value>)]
    pub payload: Option<TaskJson>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub required_capabilities: Option<Vec<String>>,
    #[serde(
        default,
        deserialize_with = "present",
        skip_serializing_if = "Option::is_none"
    )]
    #[schema(value_type = Option<Timestamp>)]
    pub run_at: Option<Option<Timestamp>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 0, maximum = 100)]
    pub max_retries: Option<i32>,
    #[serde(
        default,
        deserialize_with = "present",
        skip_serializing_if = "Option::is_none"
    )]
    #[schema(value_type = Option<Usd>)]
    pub estimated_cost_usd: Option<Option<Usd>>,
    #[serde(
        default,
        deserialize_with = "present",
        skip_serializing_if = "Option::is_none"
    )]
    #[schema(value_type = Option<Uuid>)]
    pub service_id: Option<Option<Uuid>>,
    #[serde(
        default,
        deserialize_with = "present",
        skip_serializing_if = "Option::is_none"
    )]
    #[schema(value_type = Option<i32>, minimum = 1, maximum = 2592000)]
    pub timeout_seconds: Option<Option<i32>>,
}

/// Which tasks to list, newest first.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct TaskFilter {
    pub status: Option<TaskStatus>,
    pub priority: Option<TaskPriority>,
    pub agent_id: Option<Uuid>,
    pub workflow_run_id: Option<Uuid>,
    pub customer: Option<String>,
    pub conversation: Option<String>,
    /// Filter by whether a task is flagged as a cost anomaly.
    pub flagged: Option<bool>,
    /// Filter by whether a task comes from untrusted input.
    pub trust: Option<Trust>,
    /// Words in the title.
    pub q: Option<String>,
    /// A word or phrase in the title, description, payload, result or last error. The search can
    /// stop early: see `search` in the response.
    pub text: Option<String>,
    /// Start of a time range, inclusive. See `event`.
    pub since: Option<Timestamp>,
    /// End of a time range, exclusive.
    pub until: Option<Timestamp>,
    /// The event that must have occurred in the range: `created` (the default), `finished` or
    /// `charged`.
    pub event: Option<String>,
    #[param(minimum = 1, maximum = 200, default = 50)]
    pub limit: Option<u32>,
    /// `next_cursor` of the previous page.
    pub cursor: Option<Uuid>,
}

/// How long to wait for a task to end.
#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct TaskQuery {
    /// Respond when the task has ended, or after this many seconds.
    #[param(minimum = 0, maximum = 30, default = 0)]
    pub wait_seconds: Option<u64>,
}

/// Why and how a task is cancelled.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TaskCancellation {
    #[schema(max_length = 10000)]
    pub reason: Option<String>,
    /// False keeps its unfinished descendants, which are otherwise cancelled too.
    pub descendants: Option<bool>,
}

impl Validate for TaskCancellation {}

/// Why an untrusted task can be trusted.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TrustReason {
    /// For the audit log.
    #[schema(min_length = 1, max_length = 1000)]
    pub reason: String,
}

/// An irreversible external action.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum OutsideAct {
    /// An irreversible step, which runs at most once.
    Once,
    Publish,
    /// A sandbox that reaches the network.
    Egress,
}

/// A task's restrictions on external actions.
#[derive(Debug, Serialize, ToSchema)]
pub struct OutsideActs {
    /// Actions that need approval first.
    pub need_approval: Vec<OutsideAct>,
}

impl TaskFilter {
    /// The text that the title must contain, if any.
    pub fn words(&self) -> Option<&str> {
        self.q.as_deref().filter(|words| !words.is_empty())
    }

    /// Whether any filter is set.
    pub fn asks_for_some(&self) -> bool {
        self.words().is_some()
            || self.status.is_some()
            || self.priority.is_some()
            || self.agent_id.is_some()
            || self.workflow_run_id.is_some()
            || self.customer.is_some()
            || self.conversation.is_some()
            || self.flagged.is_some()
            || self.trust.is_some()
            || self.since.is_some()
            || self.until.is_some()
            || self.event.is_some()
    }
}

impl Validate for NewTask {
    const BODY_MEBIBYTES: usize = BODY_MEBIBYTES;

    fn validate(&self) -> ApiResult<()> {
        check_title(&self.title)?;
        check_description(self.description.as_deref())?;
        check_traceparent(self.traceparent.as_deref())
    }
}

impl Validate for TaskChanges {
    const BODY_MEBIBYTES: usize = BODY_MEBIBYTES;

    fn validate(&self) -> ApiResult<()> {
        self.title.as_deref().map_or(Ok(()), check_title)?;
        check_description(self.description.as_ref().and_then(Option::as_deref))
    }
}

impl Validate for TrustReason {}

fn check_title(title: &str) -> ApiResult<()> {
    match title.chars().take(TITLE_MAX_CHARS + 1).count() {
        1..=TITLE_MAX_CHARS => Ok(()),
        _ => Err(ApiError::invalid(
            "title",
            "title must be 1 to 500 characters long",
        )),
    }
}

fn check_description(description: Option<&str>) -> ApiResult<()> {
    if description.is_some_and(|text| text.len() > DESCRIPTION_MAX_BYTES) {
        return Err(ApiError::invalid(
            "description",
            "description must be at most 1 MiB",
        ));
    }
    Ok(())
}

fn check_traceparent(traceparent: Option<&str>) -> ApiResult<()> {
    if traceparent.is_some_and(|text| !traceparent::is_valid(text)) {
        return Err(ApiError::invalid(
            "traceparent",
            "traceparent must have the form of W3C Trace Context",
        ));
    }
    Ok(())
}

fn default_max_retries() -> i32 {
    3
}

/// Why a task's cost is expected.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct UnflagReason {
    #[schema(min_length = 1, max_length = 1000)]
    pub reason: String,
}

impl Validate for UnflagReason {}
