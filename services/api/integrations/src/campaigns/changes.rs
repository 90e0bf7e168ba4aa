//! A campaign's diffs, in groups of equal changes.

use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};
use uuid::Uuid;

/// Which diffs to group.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct ChangeFilter {
    /// Names or patterns such as `acme/api-*`, separated by commas.
    pub repositories: Option<String>,
    /// An id from an earlier response with the same `repositories`. The result then has exactly the
    /// requests that it covered, or is 404 if one of them no longer waits.
    pub group_id: Option<String>,
}

/// Groups of equal changes, the largest first.
#[derive(Debug, Serialize, ToSchema)]
pub struct ChangeGroups {
    pub items: Vec<ChangeGroup>,
}

/// Equal changes with the same verdict.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct ChangeGroup {
    /// It covers exactly these members.
    pub id: String,
    /// `pending`, or `previewed` for the diffs of a dry run.
    pub state: String,
    pub changes_workflows: bool,
    pub members: Vec<ChangeMember>,
    /// Each distinct text once.
    pub texts: Vec<ChangeText>,
}

/// One repository's diff in a group.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct ChangeMember {
    pub assignment_id: Uuid,
    pub repository: String,
    pub proposal_id: Uuid,
    pub turn_id: Uuid,
    /// Null in a dry run.
    pub approval_id: Option<Uuid>,
    /// `script`, `agent` or `both`.
    pub made_by: Option<String>,
}

/// A text that goes with the diffs of some repositories.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct ChangeText {
    /// `tests`, `failed_tests`, `failed_old_tests`, `missing_tests`, `commands`, `commands_from`,
    /// `not_covered`, `left_out`,
    /// `pull_request_title`, `labels`, `reviewers`, `commit_message`, `summary` or `reply`.
    pub kind: String,
    pub text: String,
    pub repositories: Vec<String>,
}
