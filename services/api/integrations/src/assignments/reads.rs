//! An assignment as users see it.

use devart_api_base::model::scalar::{Timestamp, Usd};
use devart_api_base::model::task::TaskStatus;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

use crate::issues::model::ProposalState;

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
    pub waiting: Option<AssignmentWait>,
    /// `merged`, `not_needed`, `needed`, `replied`, `declined` or `already_open`. Null while it is
    /// open, and if it failed or a user cancelled it.
    pub outcome: Option<String>,
    /// Why it failed, or was cancelled or skipped.
    pub error: Option<String>,
    /// Why only a user can move it on, although it is open.
    pub needs_attention: Option<String>,
    /// The check that showed that its repository needs no change.
    pub why_not_needed: Option<String>,
    /// Whether its campaign was revised after this work was done.
    pub has_earlier_instructions: bool,
    pub has_environment: bool,
    pub goal: Option<String>,
    pub dry_run: bool,
    /// Its campaign's run.
    pub run_id: Option<Uuid>,
    /// Its campaign's name.
    pub campaign: Option<String>,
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

/// What an open assignment waits for. It has none while an agent works.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct AssignmentWait {
    /// Before a pull request: `screening`, `waiting` for a place, `queued`, `needs_approval`, `needs_budget` or
    /// `publishing`. With one: `draft`, `checks_running`, `checks_failed`, `checks_unreadable`,
    /// `conflict`, `behind`, `review_required`, `changes_requested`, `changed_by_user`, `blocked`,
    /// `ready`, `in_merge_queue`, `merging`, or `in_review` until the bridge has read it.
    pub state: String,
    pub reason: Option<String>,
    /// The user or the system that can move it on.
    pub waits_for: Option<String>,
    pub since: Option<Timestamp>,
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
    /// Its cause: `prompt`, `comment`, `review`, `checks`, `revision`, `outdated` or another
    /// step that devart took.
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
