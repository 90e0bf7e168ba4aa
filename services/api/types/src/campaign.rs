//! Campaigns: runs whose tasks are assignments.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

use crate::assignment::AssignmentSummary;
use crate::scalar::{Timestamp, Usd};

/// The assignments of one run, or of all runs with one workflow's name.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Campaign {
    /// Of several runs, the oldest that is open, or else the newest.
    pub run_id: Uuid,
    /// The campaign's name.
    pub workflow: String,
    /// That run's status.
    pub status: String,
    /// The sum of the runs' budgets. Null if one has none.
    pub budget_usd: Option<Usd>,
    pub cost_usd: Usd,
    /// A warning, such as that the first run with this goal needed no change anywhere, or that a
    /// merge came too late for the dependents.
    pub advice: Option<String>,
    /// How many assignments wait for the run's budget to be raised.
    pub budget_requests: i64,
    /// Whether a retry of `run_id` would do anything.
    pub can_retry: bool,
    pub merge_order: Option<CampaignMergeOrder>,
    /// The runs that have a row, oldest first.
    pub runs: Vec<CampaignRun>,
    /// In the order of the task templates, and then of the repositories.
    pub assignments: Vec<CampaignAssignment>,
}

/// A standing order to merge each pull request when it is ready.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct CampaignMergeOrder {
    pub method: Option<String>,
    pub ordered_by: String,
    pub since: Timestamp,
}

/// One run of a campaign.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct CampaignRun {
    pub id: Uuid,
    pub status: String,
    pub started_at: Timestamp,
    pub budget_usd: Option<Usd>,
    pub cost_usd: Usd,
    /// How many assignments wait for its budget to be raised.
    pub budget_requests: i64,
    pub can_retry: bool,
}

/// How many tests had each result on a change.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct CampaignTests {
    pub passed: i64,
    pub failed: i64,
    pub skipped: i64,
    /// Those that passed without the change, and are now missing or skipped.
    pub missing: i64,
    pub new_failures: i64,
}

/// A row of a campaign's table.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct CampaignAssignment {
    #[serde(flatten)]
    pub summary: AssignmentSummary,
    pub run_id: Uuid,
    /// The key of its task template.
    pub key: String,
    /// `met`, `failed` or `not_run`, for its last proposal or else on the base. Null without a goal.
    pub goal: Option<String>,
    /// `passed`, `failed` or `not_verified`. It follows from the verdict.
    pub verification: Option<String>,
    /// Whether the verdict is `verified`.
    pub is_verified: bool,
    /// Whether it failed only in tests that also fail without the change.
    pub has_no_new_failures: bool,
    /// Null if the tests were not counted.
    pub tests: Option<CampaignTests>,
    /// Who made its change: `script`, `agent` or `both`.
    pub made_by: Option<String>,
    /// Whether its change touches `.github/workflows`.
    pub changes_workflows: bool,
    /// Whether its tree passed only after it had failed.
    pub is_flaky: bool,
    /// How many existing test files and test settings its branch changes.
    pub edited_tests: i64,
    pub turn_id: Option<Uuid>,
    pub proposal_id: Option<Uuid>,
    /// Its pending approval: for its proposal, for more budget, for a tool call or to start.
    pub approval_id: Option<Uuid>,
    /// Whether `approval_id` is that of its proposal.
    pub has_waiting_diff: bool,
    /// Whether `proposal_id` is a diff that a dry run has kept.
    pub has_preview: bool,
    /// Whether `approval_id` is a request for more budget.
    pub waits_for_budget: bool,
    /// Whether the caller has voted on `approval_id`, which waits for other approvers.
    pub has_voted: bool,
    /// Equal for waiting or kept diffs with the same verdict, paths and changed lines. Unless they
    /// are verified and change no workflow, the lines around those must be equal too.
    pub same_change: Option<String>,
}
