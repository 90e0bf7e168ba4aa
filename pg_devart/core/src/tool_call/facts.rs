//! What the database knows about a tool call. A flag that is missing or unknown is an error.

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::policy::Action;
use crate::replay::guard;

/// A fact is `None` until it is loaded.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Facts {
    pub(super) call: Call,
    #[serde(default)]
    pub(super) record: Record,
    pub(super) task: Option<Task>,
    pub(super) approval: Option<Answer>,
    /// The runs that the call may repeat, oldest first.
    pub(super) suspects: Option<Vec<guard::Run>>,
    /// An approval by a standing grant.
    pub(super) grant: Option<Answer>,
    pub(super) second_run: Option<SecondRun>,
    pub(super) confirmation: Option<Answer>,
    pub(super) policies: Option<Policies>,
    pub(super) objections: Option<Vec<Objection>>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Call {
    pub has_task: bool,
    pub is_once: bool,
    pub needs_approval: bool,
    pub needs_confirmation: bool,
    /// Its tool has `replay=False`.
    pub runs_each_attempt: bool,
    /// A policy covers it, or has objected to an identical call of its task.
    pub is_under_policy: bool,
}

#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Record {
    /// How the call differs from a recorded call with the same arguments.
    pub changes: Option<Value>,
    /// The previous identical call to a tool server, if it is still running.
    pub running_id: Option<String>,
    /// The run of that call, if the client did not wait for its response.
    pub abandoned_id: Option<String>,
    pub denial: Option<Denial>,
    pub is_step_done: bool,
    pub is_step_untried: bool,
    /// The latest run of the call's step.
    pub run: Option<Run>,
}

/// The call's latest outcome, if that is a denial.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Denial {
    pub id: String,
    pub is_of_other_response: bool,
    /// A user has retried the task since.
    pub is_retried: bool,
    pub has_later_effect: bool,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Run {
    pub id: String,
    pub outcome: Outcome,
    pub is_once: bool,
    pub is_of_server: bool,
    pub is_of_earlier_attempt: bool,
    pub was_approved: bool,
    /// It read from a tool server, and the model is asked again. The data may have been fixed.
    pub is_stale_read: bool,
    /// Its error may have caused a reported failure, or came from a rate limit. No committed model
    /// call and no user has seen it.
    pub is_stale_error: bool,
}

#[derive(Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Outcome {
    Running,
    Succeeded,
    Failed,
    Unknown,
}

/// All but the first of these are false unless the call is `once`.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Task {
    /// It has an earlier attempt or a fork, or is one.
    pub has_record: bool,
    /// The tool has run in this task, or may have in another turn of its conversation.
    pub may_have_used_tool: bool,
    pub is_untrusted: bool,
    pub is_restored: bool,
}

/// The decision about a request. Without an id, there is none that still applies.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Answer {
    pub id: Option<String>,
    pub is_approved: bool,
    pub is_consumed: bool,
    /// A user chose the result of an earlier run.
    pub chose_earlier_run: bool,
    /// The tool has run since the request, so its approver may not have known of that run.
    pub is_overtaken: bool,
    /// The objections that the request showed.
    #[serde(default)]
    pub objections: Vec<Objection>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SecondRun {
    pub is_allowed: bool,
    /// The note of an approver who did not allow it.
    pub note: Option<String>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Policies {
    /// The call's last run, if the task was suspended inside it.
    pub suspended_id: Option<String>,
    pub answer: Answer,
    /// The objections of a request that was rejected before a manual retry.
    pub rejected: Option<Vec<Objection>>,
    pub cannot_wait: bool,
    /// A policy denies the call only because of what this attempt has reached.
    pub is_premature: bool,
}

/// A policy that does not hold, as it is stored with calls and requests.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Objection {
    pub name: String,
    pub version: String,
    pub action: Action,
    pub reason: String,
    /// The fields that fail, and the count that would be exceeded. A stored approval may lack them.
    pub parts: Option<Vec<String>>,
    pub message: Option<String>,
    pub quorum: Option<u32>,
    pub is_uncounted: Option<bool>,
}
