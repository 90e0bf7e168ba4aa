//! Requests to merge and close the pull requests of assignments.

use devart_api_base::model::Validate;
use devart_api_base::model::scalar::Timestamp;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// An action on an assignment's pull request.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AssignmentAction {
    /// `ready`, `update`, `merge` or `close`.
    pub action: String,
    /// For `merge`: `squash`, `merge` or `rebase`. Defaults to the first of them that the repository
    /// allows.
    pub method: Option<String>,
    /// Only says whether the action would be accepted.
    pub dry_run: Option<bool>,
}

/// Whether an action was accepted. The GitHub bridge carries it out afterwards.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct AssignmentActionResult {
    pub accepted: bool,
    /// The next step, or the reason for a refusal.
    pub message: String,
}

/// A user's word about a branch on the host `git`.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct BranchOutcome {
    /// `merged` or `declined`.
    pub outcome: String,
}

/// Gives or stops a standing order to merge.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewMergeOrder {
    /// `squash`, `merge` or `rebase`. Defaults to the first of them that each repository allows.
    pub method: Option<String>,
    /// Ends the order instead.
    pub stop: Option<bool>,
    /// Changes nothing, and returns the order that stands now.
    pub dry_run: Option<bool>,
}

/// A standing order to merge a campaign's pull requests when they are ready.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct MergeOrder {
    pub method: Option<String>,
    pub ordered_by: String,
    pub since: Timestamp,
}

/// A campaign's standing order, and its exceptions.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct MergeOrderResult {
    pub order: Option<MergeOrder>,
    /// The open pull requests that the order will not merge as they are.
    pub never: Vec<NeverMerged>,
}

/// A pull request that a standing order leaves open.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct NeverMerged {
    pub repository: String,
    pub reason: String,
}

/// The effects of closing a campaign.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct ClosedCampaign {
    /// Whether it had a standing order to merge.
    pub ended_order: bool,
    pub paused_schedules: i32,
    pub cancelled_runs: i32,
}

impl Validate for AssignmentAction {}
impl Validate for NewMergeOrder {}
impl Validate for BranchOutcome {}
