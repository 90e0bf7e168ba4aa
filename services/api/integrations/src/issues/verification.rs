//! The commands that a runner ran on a proposed tree, and their result.

use devart_api_base::model::json::StorableText;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::goal::VerifiedGoal;

/// A runner's record: either `skipped` alone, or at least `tree` and `commands`. It needs the
/// agent's key, and may have 1 MiB.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewVerification {
    /// Why nothing ran: `no_sandbox`.
    pub skipped: Option<String>,
    /// The id of the tree on which `commands` ran.
    pub tree: Option<String>,
    /// The checkout's scripts in order, and then its goal. The list may end after a failure.
    pub commands: Option<Vec<VerificationRun>>,
    /// The same scripts without the change.
    pub parent_commands: Option<Vec<VerificationRun>>,
    /// An earlier run on the same tree, if that failed and this one passed.
    pub earlier_commands: Option<Vec<VerificationRun>>,
    pub repairs: Option<i32>,
    /// Up to 500 paths that the repairs changed.
    pub repaired_paths: Option<Vec<String>>,
}

/// One run of a script. It passed if `exit_code` is 0 and there is no `problem`.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct VerificationRun {
    /// `setup`, `services`, `verify` or `goal`.
    pub stage: String,
    /// The key under `verify`, or `setup`, `services`, `--setup` or `goal`.
    pub name: String,
    /// Empty for `--setup`.
    pub command: String,
    pub exit_code: Option<i32>,
    /// Another cause of failure, such as a timeout.
    pub problem: Option<String>,
    #[schema(minimum = 0, maximum = 1000000000)]
    pub seconds: f64,
    /// Null for a caller who may not read prompts.
    #[schema(value_type = Option<String>, max_length = 16384)]
    pub output: Option<StorableText>,
    /// The name of the task's file with the whole output, if it failed and `output` is only the end.
    pub output_file: Option<String>,
}

/// `passed` means that all scripts of `.github/devart.yml` passed on the proposed tree, and
/// so did a required goal.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum VerificationStatus {
    Passed,
    Failed,
    NotVerified,
}

/// The result that devart derives from a runner's record.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Verification {
    pub status: VerificationStatus,
    /// Why it is not verified. It then lists no runs, unless a goal was to run.
    pub reason: Option<String>,
    /// Null without a goal.
    pub goal: Option<VerifiedGoal>,
    /// Whose commands apply: those of the `repository`, or those that the requester of the
    /// `assignment` chose. Null without any.
    pub commands_from: Option<String>,
    /// The name of the agent whose runner ran the commands.
    pub agent: Option<String>,
    pub tree: Option<String>,
    pub commands: Vec<VerificationRun>,
    /// The same scripts without the change. They run only after a failure.
    pub parent_commands: Option<Vec<VerificationRun>>,
    /// Whether every failed command also failed without the change. The change may still have
    /// broken more.
    pub also_fails_without_change: bool,
    /// Whether the tree passed only after it had failed. It then needs approval, and policies do not
    /// count it as `verified`.
    #[serde(default)]
    pub is_flaky: bool,
    /// The failed run of a flaky verification, including its goal.
    pub earlier_commands: Option<Vec<VerificationRun>>,
    /// The existing test files that the change edits, renames or deletes, and its new settings for
    /// tests. They are recognized by their paths.
    #[serde(default)]
    pub edited_tests: Vec<String>,
    /// How often the agent was asked to repair a failure.
    pub repairs: i32,
    /// The paths that those repairs changed.
    pub repaired_paths: Vec<String>,
}
