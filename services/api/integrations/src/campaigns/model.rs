//! Campaigns: runs whose tasks are assignments.

use devart_api_base::model::Validate;
use devart_api_base::model::scalar::{Timestamp, Usd};
use devart_api_base::model::task::TaskStatus;
use serde::{Deserialize, Serialize};
use sqlx::FromRow;
use utoipa::{IntoParams, ToSchema};
use uuid::Uuid;

use crate::assignments::reads::{AssignmentPullRequest, AssignmentWait};
use crate::issues::verification::Verdict;

/// The assignments of one run, or of all runs with one workflow's name.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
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
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct CampaignMergeOrder {
    pub method: Option<String>,
    pub ordered_by: String,
    pub since: Timestamp,
}

/// One run of a campaign.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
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
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct CampaignTests {
    pub passed: i64,
    pub failed: i64,
    pub skipped: i64,
    /// Those that passed without the change, and are now missing or skipped.
    pub missing: i64,
    pub new_failures: i64,
}

/// A row of a campaign's table.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct CampaignAssignment {
    pub id: Uuid,
    pub run_id: Uuid,
    /// The key of its task template.
    pub key: String,
    pub repository: String,
    pub status: TaskStatus,
    /// As in the list of issues.
    pub state: String,
    pub waiting: Option<AssignmentWait>,
    pub outcome: Option<String>,
    /// The check that showed that its repository needs no change.
    pub why_not_needed: Option<String>,
    /// Whether the campaign was revised after this work was done.
    pub has_earlier_instructions: bool,
    /// Why it failed, or was cancelled or skipped.
    pub error: Option<String>,
    /// Why only a user can move it on, although it is open.
    pub needs_attention: Option<String>,
    /// `met`, `failed` or `not_run`, for its last proposal or else on the base. Null without a goal.
    pub goal: Option<String>,
    /// Of its last proposal.
    pub verdict: Option<Verdict>,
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
    #[serde(default)]
    pub is_flaky: bool,
    /// How many existing test files and test settings its branch changes.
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

/// The length of a list.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct RowLimit {
    /// From 1 to 1000. Defaults to 1000.
    pub max_rows: Option<i32>,
}

/// The campaigns of a project: the open ones, and then the latest.
#[derive(Debug, Serialize, ToSchema)]
pub struct CampaignList {
    pub items: Vec<ListedCampaign>,
}

/// The totals of a campaign's table.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct ListedCampaign {
    pub name: String,
    /// That of its oldest open run, or else of its newest.
    pub status: String,
    pub runs: i32,
    pub assignments: i64,
    pub waiting_diffs: i64,
    pub open_pull_requests: i64,
    pub merged: i64,
    pub failed: i64,
    pub cost_usd: Usd,
    /// When its newest run started.
    pub started_at: Timestamp,
}

/// Open pull requests, those that have waited longest first.
#[derive(Debug, Serialize, ToSchema)]
pub struct WaitingPullRequests {
    pub items: Vec<WaitingPullRequest>,
}

/// An assignment's open pull request, on which no agent works.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct WaitingPullRequest {
    pub assignment_id: Uuid,
    pub campaign: Option<String>,
    pub repository: String,
    pub number: i32,
    pub url: Option<String>,
    /// As in an assignment's `waiting`.
    pub state: String,
    pub reason: Option<String>,
    pub waits_for: Option<String>,
    pub since: Option<Timestamp>,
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
