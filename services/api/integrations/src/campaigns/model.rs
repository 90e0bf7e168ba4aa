//! Campaigns: runs whose tasks are assignments.

use devart_api_base::model::Validate;
use devart_api_base::model::scalar::{Timestamp, Usd};
use devart_api_base::model::task::TaskStatus;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

use crate::assignments::model::AssignmentPullRequest;

/// A run with assignments.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Campaign {
    pub run_id: Uuid,
    pub workflow: String,
    /// The run's status.
    pub status: String,
    pub budget_usd: Option<Usd>,
    pub cost_usd: Usd,
    /// A warning, such as that the first run with this goal needed no change anywhere, or that a
    /// merge came too late for the dependents.
    pub advice: Option<String>,
    /// How many assignments wait for the run's budget to be raised.
    pub budget_requests: i64,
    /// Whether a retry of the run would do anything.
    pub can_retry: bool,
    /// In the order of the task templates, and then of the repositories.
    pub assignments: Vec<CampaignAssignment>,
}

/// A row of a campaign's table.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct CampaignAssignment {
    pub id: Uuid,
    /// The key of its task template.
    pub key: String,
    pub repository: String,
    pub status: TaskStatus,
    /// As in the list of issues.
    pub state: String,
    pub outcome: Option<String>,
    /// Why it failed, or was cancelled or skipped.
    pub error: Option<String>,
    /// Why only a user can move it on, although it is open.
    pub needs_attention: Option<String>,
    /// `met`, `failed` or `not_run`, for its last proposal or else on the base. Null without a goal.
    pub goal: Option<String>,
    /// `passed`, `failed` or `not_verified`, for its last proposal.
    pub verification: Option<String>,
    /// Whether its tree passed only after it had failed.
    #[serde(default)]
    pub is_flaky: bool,
    /// How many existing test files its change edits or deletes.
    #[serde(default)]
    pub edited_tests: i64,
    pub files: Option<i64>,
    pub additions: Option<i64>,
    pub deletions: Option<i64>,
    pub cost_usd: Usd,
    pub pull_request: Option<AssignmentPullRequest>,
    pub turn_id: Option<Uuid>,
    pub proposal_id: Option<Uuid>,
    /// Its pending approval: for its proposal, for more budget, for a tool call or to start.
    pub approval_id: Option<Uuid>,
    /// Whether `approval_id` is that of its proposal.
    pub has_waiting_diff: bool,
    /// Whether `approval_id` is a request for more budget.
    pub waits_for_budget: bool,
    /// Whether the caller has voted on `approval_id`, which waits for other approvers.
    pub has_voted: bool,
    /// Equal for waiting proposals that passed and have the same paths and changed lines.
    pub same_change: Option<String>,
}

/// Repositories, as in `assign.repositories` of a workflow.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct RepositorySelection {
    /// Names as `owner/name`, in which `*` matches any characters.
    #[serde(rename = "match")]
    pub patterns: Vec<String>,
    #[serde(default)]
    pub except: Vec<String>,
    pub topic: Option<String>,
}

/// What a campaign would find.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct RepositoryMatches {
    pub repositories: Vec<RepositoryMatch>,
    /// How many matches are left out because they are archived.
    pub archived: i64,
    /// How many are left out because they are forks.
    pub forks: i64,
    /// How many are left out because devart cannot write to them, or open pull requests there.
    pub read_only: i64,
    /// How many are left out because no rule of this project allows assignments there. Only for an
    /// admin of the installation does it count those without a work rule of this project.
    pub not_assignable: i64,
    /// The names without `*` in `except` that the GitHub bridge has never listed, as far as the
    /// caller may know.
    pub unknown_except: Vec<String>,
    /// Why repositories may be missing from the list.
    pub warning: Option<String>,
    /// Whether the GitHub bridge was asked for a newer list. `listed_at` changes when that arrives.
    pub is_refreshing: bool,
    /// When the GitHub bridge last listed the repositories.
    pub listed_at: Timestamp,
}

/// A repository that would get an assignment.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct RepositoryMatch {
    pub name: String,
    pub open_assignments: Vec<OpenAssignment>,
}

/// An assignment that is unfinished, or whose pull request is open.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct OpenAssignment {
    pub id: Uuid,
    pub title: String,
    pub run_id: Option<Uuid>,
    pub pull_request: Option<AssignmentPullRequest>,
}

impl Validate for RepositorySelection {}
