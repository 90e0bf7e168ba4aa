//! An assignment as users see it.

use devart_core::coding::assignment::Outcome;
use devart_core::coding::state::{ProposalState, PullState};
use devart_core::coding::view::View;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

use crate::TaskStatus;
use crate::repository::RepositoryHost;
use crate::scalar::{Timestamp, Usd};

/// What an assignment and its row in a campaign have in common.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct AssignmentSummary {
    /// The id of its task.
    pub id: Uuid,
    pub repository: String,
    pub host: RepositoryHost,
    pub status: TaskStatus,
    /// Null while it is open, and if it failed or a user cancelled it.
    pub outcome: Option<Outcome>,
    /// Why it failed, or was cancelled or skipped.
    pub error: Option<String>,
    /// The check that showed that its repository needs no change.
    pub why_not_needed: Option<String>,
    /// The cost of all of its turns.
    pub cost_usd: Usd,
    pub pull_request: Option<AssignmentPullRequest>,
    #[serde(flatten)]
    pub view: View,
}

impl AssignmentSummary {
    pub fn has_open_pull(&self) -> bool {
        self.pull_request
            .as_ref()
            .is_some_and(|it| it.state == PullState::Open)
    }
}

/// A task that asks a coding agent for one pull request.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Assignment {
    #[serde(flatten)]
    pub summary: AssignmentSummary,
    pub title: String,
    pub prompt: String,
    /// Null for the default branch.
    pub base: Option<String>,
    pub branch: String,
    pub has_environment: bool,
    pub goal: Option<String>,
    pub dry_run: bool,
    /// Its campaign's run.
    pub run_id: Option<Uuid>,
    /// Its campaign's name.
    pub campaign: Option<String>,
    pub budget_usd: Option<Usd>,
    pub created_at: Timestamp,
    pub finished_at: Option<Timestamp>,
    /// Whether reviews and failed checks reach devart, and so start turns.
    pub gets_webhooks: bool,
    /// Whether it takes a message.
    pub can_continue: bool,
    /// The assignment that followed its reply.
    pub next_id: Option<Uuid>,
    /// The whole conversation, oldest first.
    pub turns: Vec<AssignmentTurn>,
}

/// The pull request of an assignment. On the host `git`, its branch stands for one.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct AssignmentPullRequest {
    /// Null on the host `git`.
    pub number: Option<i32>,
    /// On the host `git`, the address that the remote printed after the push.
    pub url: Option<String>,
    pub state: PullState,
}

/// A turn of an assignment's conversation, with its last proposal.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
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
