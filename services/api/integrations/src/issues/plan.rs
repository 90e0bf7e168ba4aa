//! The part of a turn's checkout that follows from its assignment.

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use utoipa::ToSchema;

use super::model::RepositoryEnvironment;

/// Who makes a turn's change, and whose commands verify it.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct TurnPlan {
    /// A condition to run on `commit` first, and to report to `/api/tasks/{id}/goal`.
    pub only_if: Option<String>,
    /// The text of a script to run after `setup`.
    pub script: Option<String>,
    /// The run's variables, for the environment of both.
    #[schema(value_type = Object)]
    pub variables: Map<String, Value>,
    /// When the coding agent starts: `first`, `if_needed` or `never`.
    pub agent: String,
    /// Whether the script starts from the base's files, although the branch has commits.
    pub replaces_change: bool,
    /// Whether to verify and propose even without a change, so that the pull request's head gets a
    /// verdict under revised instructions.
    pub checks_head: bool,
    /// The title that the open pull request is to get.
    pub title: Option<String>,
    /// Whether the runner may infer commands, because the turn has none.
    pub may_infer: bool,
    /// Whether a runner has reported them.
    pub is_inferred: bool,
    pub may_change_workflows: bool,
    /// Whether a runner has declined the turn with the cause `needs_agent`.
    pub awaits_agent: bool,
    /// For a runner with `no_agent`: whether another is online that may have a coding agent.
    pub has_other_agent: bool,
}

/// The commands that a runner has inferred from the base, and tried there.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct InferredCommands {
    /// Null if none of them works.
    pub environment: Option<RepositoryEnvironment>,
    /// Up to 50 notes of 2,000 characters about what they leave untested.
    pub not_covered: Vec<String>,
}
