//! Assignments: tasks that ask a coding agent for one pull request.

use devart_api_base::model::Validate;
use devart_api_base::model::scalar::{Timestamp, Usd};
use devart_api_base::model::task::{TaskPriority, TaskStatus};
use serde::{Deserialize, Serialize};
use sqlx::FromRow;
use utoipa::{IntoParams, ToSchema};
use uuid::Uuid;

use crate::issues::model::ProposalState;

/// A prompt for a coding agent.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewAssignment {
    /// At most 100,000 bytes. It is never posted on GitHub. Without it, there must be a script,
    /// and no model is called.
    pub prompt: Option<String>,
    /// As `owner/name`. It needs an assignable work rule.
    pub repository: String,
    /// Defaults to the prompt's first line.
    #[schema(min_length = 1, max_length = 300)]
    pub title: Option<String>,
    /// The branch to change. Defaults to the rule's base, or else to the default branch.
    pub base: Option<String>,
    /// The text of a `devart.yml`, which counts only if the repository has none. With `none`, no
    /// commands are inferred.
    pub environment: Option<String>,
    /// The most that all of its turns may spend. The rule's budget for each turn applies too.
    pub budget_usd: Option<Usd>,
    /// Defaults to the rule's priority.
    pub priority: Option<TaskPriority>,
    /// Input files for each turn: ids from `POST /api/files`.
    pub files: Option<Vec<Uuid>>,
    /// Tasks that must be DONE or SKIPPED first. An assignment among them must be merged or not
    /// needed.
    pub depends_on: Option<Vec<Uuid>>,
    /// A user must approve it before its first turn.
    pub needs_approval: Option<bool>,
    /// The prompt has untrusted input, so each proposal needs approval whatever the rule says.
    pub untrusted: Option<bool>,
    /// A command that passes when the work is done. If it passes at the start, no model is called.
    pub goal: Option<String>,
    /// Only runs the condition, the goal, and the script with the tests. Nothing is proposed.
    pub dry_run: Option<bool>,
    /// A search that rules the repository out by exiting with 1. It runs without `setup`.
    pub only_if: Option<String>,
    /// The text of a script that makes the change before any model is called. At most 64 KiB.
    pub script: Option<String>,
    /// The title of the pull request and of its commit.
    pub pr_title: Option<String>,
    /// The text with which the pull request begins.
    pub pr_body: Option<String>,
    pub labels: Option<Vec<String>>,
    /// Logins, or teams such as `acme/platform`.
    pub reviewers: Option<Vec<String>>,
}

/// A message to the agent.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AssignmentMessage {
    /// At most 100,000 bytes.
    pub message: String,
}

/// A task that asks a coding agent for one pull request.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Assignment {
    /// The id of its task.
    pub id: Uuid,
    pub title: String,
    pub prompt: String,
    pub repository: String,
    /// Null for the default branch.
    pub base: Option<String>,
    pub branch: String,
    pub status: TaskStatus,
    /// As in the list of issues.
    pub state: String,
    /// `merged`, `not_needed`, `needed`, `replied`, `declined` or `already_open`. Null while it is
    /// open, and if it failed or a user cancelled it.
    pub outcome: Option<String>,
    /// Why it failed, or was cancelled or skipped.
    pub error: Option<String>,
    /// Why only a user can move it on, although it is open.
    pub needs_attention: Option<String>,
    pub has_environment: bool,
    pub goal: Option<String>,
    pub dry_run: bool,
    /// Its campaign.
    pub run_id: Option<Uuid>,
    pub budget_usd: Option<Usd>,
    /// The cost of all `turns`.
    pub cost_usd: Usd,
    pub created_at: Timestamp,
    pub finished_at: Option<Timestamp>,
    pub pull_request: Option<AssignmentPullRequest>,
    /// Whether reviews and failed checks reach devart, and so start turns.
    pub gets_webhooks: bool,
    /// Whether it takes a message.
    pub can_continue: bool,
    /// The assignment that followed its reply.
    pub next_id: Option<Uuid>,
    /// The whole conversation, oldest first.
    pub turns: Vec<AssignmentTurn>,
}

/// The pull request of an assignment.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct AssignmentPullRequest {
    pub number: i32,
    pub url: Option<String>,
    /// `open`, `closed` or `merged`.
    pub state: String,
}

/// A turn of an assignment's conversation, with its last proposal.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct AssignmentTurn {
    pub task_id: Uuid,
    /// Null for a turn that a `/devart` comment started after a cancellation.
    pub assignment_id: Option<Uuid>,
    /// Its cause: `prompt`, `comment`, `review`, `checks`, `revision` or `outdated`.
    pub kind: String,
    /// The GitHub user who started it.
    pub sender: Option<String>,
    pub status: TaskStatus,
    pub created_at: Timestamp,
    pub cost_usd: Usd,
    pub proposal_id: Option<Uuid>,
    pub proposal_state: Option<ProposalState>,
    /// Its pending approval: for its proposal, for more budget or for a tool call.
    pub approval_id: Option<Uuid>,
    pub message: Option<String>,
    /// The agent's last words. Null for a caller who may neither approve nor read prompts.
    pub reply: Option<String>,
    pub error: Option<String>,
}

/// The repository of a planned assignment.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct ProblemFilter {
    /// As `owner/name`.
    pub repository: String,
    /// False for work without a prompt.
    pub needs_model: Option<bool>,
    /// Whether the work is to change `.github/workflows`.
    pub changes_workflows: Option<bool>,
}

/// Something that an assignment would lack.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct AssignmentProblem {
    /// `rule`, `bridge`, `credential`, `model`, `runner` or `self_approval`.
    pub code: String,
    pub problem: String,
    /// The command that fixes it.
    pub fix: String,
    /// Whether it prevents an assignment from being created.
    pub is_blocking: bool,
}

impl Validate for NewAssignment {}
impl Validate for AssignmentMessage {}
