//! Campaigns: runs whose tasks are assignments.

use devart_api_base::model::Validate;
use devart_api_base::model::scalar::{Timestamp, Usd};
use devart_api_types::assignment::AssignmentPullRequest;
use serde::{Deserialize, Serialize};
use sqlx::FromRow;
use utoipa::{IntoParams, ToSchema};
use uuid::Uuid;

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
    /// Null for a branch on the host `git`.
    pub number: Option<i32>,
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
