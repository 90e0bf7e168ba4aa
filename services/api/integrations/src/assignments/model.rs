//! Assignments: tasks that ask a coding agent for one pull request.

use devart_api_base::model::Validate;
use devart_api_base::model::scalar::Usd;
use devart_api_base::model::task::TaskPriority;
use serde::{Deserialize, Serialize};
use sqlx::FromRow;
use utoipa::{IntoParams, ToSchema};
use uuid::Uuid;

pub use devart_api_types::assignment::Assignment;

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
