//! An assignment's goal: in a checkout, on the base, and on a proposed tree.

use devart_api_base::model::Validate;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use utoipa::ToSchema;
use uuid::Uuid;

use super::verification::VerificationRun;

/// A command that passes when the work is done.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Goal {
    pub command: String,
    /// The run's variables, for the command's environment.
    #[schema(value_type = Object)]
    pub variables: Map<String, Value>,
    /// Whether to run it on `commit` first, and report that to `/api/tasks/{id}/goal`.
    pub checks_base: bool,
    /// A newer head of the base, on which to run and report it first. The turn has earlier work.
    pub recheck_commit: Option<String>,
    /// False once a pull request exists. Its status is then only reported.
    pub is_required: bool,
}

/// The goal's run before any change. It needs the agent's key.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct GoalReport {
    pub lease_token: Uuid,
    pub run: VerificationRun,
}

/// What devart derives from that run.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct GoalOnBase {
    /// `met`, `failed` or `broken`.
    pub status: String,
    pub message: String,
    /// False only if the agent is to start.
    pub ends_turn: bool,
}

/// A goal that is broken on a proposed tree has failed.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum GoalStatus {
    Met,
    Failed,
    NotRun,
}

/// The goal's result on a proposed tree.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct VerifiedGoal {
    pub command: String,
    pub status: GoalStatus,
    /// False if the pull request already existed.
    pub is_required: bool,
    pub exit_code: Option<i32>,
    /// Why it is broken, such as a timeout.
    pub problem: Option<String>,
    pub seconds: Option<f64>,
    /// Null for a caller who may not read prompts.
    pub output: Option<String>,
    /// As for a script's run.
    pub output_file: Option<String>,
}

impl Validate for GoalReport {}
