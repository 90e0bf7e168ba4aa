//! Calls of function tools and of tool servers.

use std::collections::BTreeMap;

use devart_api_base::model::Validate;
use devart_api_base::model::json::StorableText;
use devart_api_base::model::scalar::{Timestamp, Usd};
use devart_api_base::model::step::StepEffect;
use serde::{Deserialize, Serialize};
use sqlx::FromRow;
use sqlx::types::Json;
use utoipa::{IntoParams, ToSchema};
use uuid::Uuid;

use crate::policies::model::ToolCallPolicy;

/// Room for two JSON texts of 8 MiB that are escaped again as strings.
const BODY_MEBIBYTES: usize = 33;

/// A call of a function tool that an agent is about to make.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewToolCall {
    pub lease_token: Uuid,
    #[schema(max_length = 128)]
    pub tool: String,
    /// The JSON text of an object, with sorted keys and no spaces; at most 8 MiB.
    pub arguments: String,
    /// `arguments` with the defaults that it omits, for policies and approvers.
    pub full_arguments: Option<String>,
    /// The call's number among this attempt's calls with the same tool and arguments.
    #[schema(minimum = 1)]
    pub occurrence: i32,
    #[serde(default)]
    pub effect: StepEffect,
    /// Whether a user must approve the call. Implies the effect `once`.
    #[serde(default)]
    pub approval: bool,
    /// With `customer`, the task's customer approves the call, as a question.
    pub approver: Option<String>,
    /// With `approver`: the text that the customer confirms. It is cut at 300 characters.
    pub question: Option<String>,
    /// The seconds to wait in place for an approval. Any value, even 0, allows the verdict
    /// `pending`.
    #[schema(minimum = 0, maximum = 86400)]
    pub wait: Option<i32>,
    /// With false, the tool runs in every attempt.
    pub replay: Option<bool>,
    /// The keys of the enclosing steps, and the ids of the enclosing tool calls.
    pub within: Option<Vec<String>>,
    /// The keys of the steps that this attempt has replayed.
    pub replayed_steps: Option<Vec<String>>,
    /// A digest of each field of the tool's context, by name. If one differs from the recorded
    /// call's, a user decides whether this is the same work. A value can be several digests,
    /// separated by spaces, of which one must be equal.
    pub context: Option<BTreeMap<String, String>>,
    /// The tool's result is untrusted input. After it, the task's `once` calls need approval.
    pub untrusted: Option<bool>,
    pub files: Option<CallFiles>,
    /// The arguments that identify the effect of a `once` tool, such as `invoice` or
    /// `payment.invoice`. The call does not repeat an earlier one that had other values there.
    pub identified_by: Option<Vec<String>>,
}

/// The files that a call finds.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CallFiles {
    /// Of all open workspaces. A result or an approval counts only for the digest that it had.
    pub digest: Option<String>,
    /// A hash of each path that changed since the previous call, or `""` if it was deleted.
    pub changed: Option<BTreeMap<String, String>>,
    /// Allows the verdict `other_files`: the call was recorded with another digest, so let parallel
    /// calls go first.
    pub patient: Option<bool>,
    /// Paths that earlier calls changed in a sandbox that is not a workspace.
    pub unrecorded: Option<Vec<String>>,
}

impl Validate for NewToolCall {
    const BODY_MEBIBYTES: usize = BODY_MEBIBYTES;
}

/// Whether to run a tool.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct ToolCallPermit {
    /// `run`: run the tool, then finish the call. `replay`: use `result` or `error`. `rejected`:
    /// give `error` to the model. `busy`: repeat the request when the task's other steps have
    /// finished. `pending`: repeat the request soon. The approval is not decided yet or, without
    /// `approval_id`, parallel calls may still be replayed. `waiting`: the lease has ended, and the
    /// task awaits approval or has failed with `error`.
    pub verdict: String,
    pub call_id: Option<Uuid>,
    pub result: Option<String>,
    pub error: Option<String>,
    pub approval_id: Option<Uuid>,
    /// The call's number among the identical calls of all attempts.
    #[sqlx(rename = "task_occurrence")]
    pub occurrence: i32,
    /// Present if the replayed original wrote to the task's stream. See `POST /api/streams`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub streamed: bool,
    /// The `extra` that was saved with a replayed outcome.
    pub extra: Option<String>,
    /// A policy has just denied the call. False for the replay of a denial.
    #[serde(skip)]
    pub denied: bool,
    /// Present if the call is rejected or denied, and no model asked for it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub by_code: bool,
}

/// The result or error of a function tool.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ToolCallEnd {
    pub lease_token: Uuid,
    /// JSON text, at most 8 MiB. A replay returns it unchanged.
    pub result: Option<String>,
    /// Cut at 10,000 characters.
    #[schema(value_type = Option<String>)]
    pub error: Option<StorableText>,
    /// JSON text for the SDK's own use, at most 8 MiB. A replay returns it unchanged.
    pub extra: Option<String>,
    /// The digests of the context's fields that the call changed.
    pub context: Option<BTreeMap<String, String>>,
    /// With `error`: the tool had no effect, so calling it again needs no user's approval.
    pub had_no_effect: Option<bool>,
}

impl Validate for ToolCallEnd {
    const BODY_MEBIBYTES: usize = BODY_MEBIBYTES;
}

/// The lease under which a tool call runs.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ToolCallYield {
    pub lease_token: Uuid,
}

impl Validate for ToolCallYield {}

/// How a tool call ended.
#[derive(Debug, Clone, Copy, Serialize, sqlx::Type, ToSchema)]
#[serde(rename_all = "snake_case")]
#[sqlx(type_name = "text", rename_all = "snake_case")]
pub enum ToolCallOutcome {
    Running,
    Succeeded,
    Failed,
    /// It was interrupted, and may have run.
    Unknown,
    /// It asked for approval. The call after the decision has a record of its own.
    Waiting,
    /// An approver rejected it, the request expired, or a policy denied it.
    Rejected,
    /// devart did not send it; `error` says why.
    Refused,
}

/// The record of a tool call.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct ToolCall {
    pub id: Uuid,
    pub task_id: Option<Uuid>,
    pub attempt: Option<i32>,
    pub agent_id: Option<Uuid>,
    /// The gateway key that made the call.
    pub key_id: Option<Uuid>,
    /// Null for a function tool.
    pub server: Option<String>,
    pub tool: String,
    /// JSON text.
    pub arguments: Option<String>,
    /// `arguments` with the defaults that it omits, if any.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub full_arguments: Option<String>,
    /// JSON text. From a tool server, it is MCP's `CallToolResult`.
    pub result: Option<String>,
    /// The list cut `arguments`, `full_arguments` or `result` at 4,000 characters.
    pub truncated: bool,
    pub error: Option<String>,
    #[schema(value_type = StepEffect)]
    pub effect: String,
    pub outcome: ToolCallOutcome,
    /// Present if a policy denied the call.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub denied: bool,
    /// The policies that asked about the call or denied it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Vec<ToolCallPolicy>>)]
    pub policies: Option<Json<Vec<ToolCallPolicy>>>,
    /// The tool did not run; the outcome is that of `replay_of`.
    pub replayed: bool,
    pub replay_of: Option<Uuid>,
    pub approval_id: Option<Uuid>,
    /// `customer` if the approval is the customer's confirmation. Null for agents.
    #[sqlx(default)]
    pub approver: Option<String>,
    /// The caller that answered the confirmation: `customer`, `service:ID` or `user:ID`.
    #[sqlx(default)]
    pub decided_by: Option<String>,
    pub cost_usd: Option<Usd>,
    pub created_at: Timestamp,
    pub finished_at: Option<Timestamp>,
}

/// Which calls to list.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct ToolCallFilter {
    pub task_id: Option<Uuid>,
    #[param(minimum = 1, maximum = 200, default = 50)]
    pub limit: Option<u32>,
    /// `next_cursor` of the previous page.
    pub cursor: Option<Uuid>,
}
