//! What a turn's assignment adds to its checkout: who makes the change, and whose commands verify it.

use serde::Deserialize;
use serde_json::{Map, Value};

use super::Goal;
use super::goal::environment_of;
use crate::environment::Variables;

#[derive(Default, Deserialize)]
#[serde(default)]
pub struct Plan {
    only_if: Option<String>,
    pub script: Option<String>,
    variables: Map<String, Value>,
    pub agent: AgentUse,
    /// Whether the script starts from the base's files, although the branch has commits.
    pub replaces_change: bool,
    /// Whether the pull request's head is checked even if the turn changes nothing.
    pub checks_head: bool,
    /// The title that the open pull request is to get.
    pub title: Option<String>,
    pub may_infer: bool,
    pub is_inferred: bool,
    pub may_change_workflows: bool,
    /// Whether a runner without an agent has already found that the turn needs one.
    pub awaits_agent: bool,
    /// For such a runner: whether another is online that may have an agent.
    pub has_other_agent: bool,
}

/// When the coding agent starts.
#[derive(Clone, Copy, Default, PartialEq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AgentUse {
    #[default]
    First,
    /// Only if the script or the merge leaves work.
    IfNeeded,
    Never,
}

impl Plan {
    pub fn only_inferred(is_inferred: bool) -> Self {
        Self {
            is_inferred,
            ..Self::default()
        }
    }

    pub fn condition(&self) -> Option<Goal> {
        Some(Goal::condition(
            self.only_if.clone()?,
            self.variables.clone(),
        ))
    }

    /// The run's variables, for the environment.
    pub fn variables(&self) -> Variables {
        environment_of(&self.variables)
    }
}
