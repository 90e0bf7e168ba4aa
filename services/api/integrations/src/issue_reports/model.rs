//! The list of issues, their totals, and the texts of a turn.

use std::collections::BTreeMap;

use devart_api_base::model::scalar::{Timestamp, Usd};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sqlx::FromRow;
use utoipa::{IntoParams, ToSchema};
use uuid::Uuid;

/// Which issues to list, newest first.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct IssueFilter {
    /// As `owner/name`.
    pub repository: Option<String>,
    /// Also list assignments, which have no `number`.
    pub with_assignments: Option<bool>,
    /// The `next_cursor` of the previous page.
    pub cursor: Option<Uuid>,
    #[param(minimum = 1, maximum = 200, default = 50)]
    pub limit: Option<u32>,
}

/// Which work the totals count.
#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct TotalsFilter {
    /// Count each assignment's conversation as an issue.
    pub with_assignments: Option<bool>,
}

/// The work on an issue or an assignment. Work that follows the end of its pull request is listed separately.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct ListedIssue {
    pub id: Uuid,
    #[sqlx(rename = "repository_name")]
    pub repository: String,
    /// Null for an assignment.
    pub number: Option<i32>,
    /// The newest assignment of the conversation. Null for an issue.
    pub assignment_id: Option<Uuid>,
    pub title: String,
    pub url: Option<String>,
    /// `queued`, `working`, `needs_approval`, `in_review`, `merged`, `closed`, `no_change`,
    /// `rejected`, `failed` or `cancelled`.
    pub state: String,
    pub pull_number: Option<i32>,
    pub pull_url: Option<String>,
    /// The oldest unfinished turn, or else the last one. Before any turn, the assignment.
    pub task_id: Uuid,
    pub turns: i64,
    /// The cost of all turns.
    pub cost_usd: Usd,
    pub created_at: Timestamp,
}

/// The totals of each repository, by name.
#[derive(Debug, Serialize, ToSchema)]
pub struct IssueTotals {
    pub items: Vec<RepositoryTotals>,
}

/// The outcome and cost of a repository's issues.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct RepositoryTotals {
    pub repository: String,
    pub issues: i64,
    pub pull_requests: i64,
    pub merged: i64,
    /// `merged` divided by `issues`.
    pub merged_share: f64,
    pub cost_usd: Usd,
    /// The cost of all issues divided by `merged`. Null without a merge.
    pub cost_per_merge_usd: Option<Usd>,
}

/// The texts of an issue's turn, including those that are withheld from its task.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct TurnTexts {
    pub description: Option<String>,
    pub result: Option<Value>,
    pub last_error: Option<String>,
    /// The withheld errors, by attempt. Requires the right to read prompts.
    pub errors: BTreeMap<String, String>,
    /// The text of its last proposal.
    pub summary: Option<String>,
}
