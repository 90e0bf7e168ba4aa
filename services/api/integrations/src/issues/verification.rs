//! The commands that a runner ran on a proposed tree, and their result.

use devart_api_base::model::json::StorableText;
use devart_core::coding::verification::Verdict;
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
    /// The same scripts on the base. Without them, the verdict is at best `unproven`.
    pub parent_commands: Option<Vec<VerificationRun>>,
    /// Up to 500 existing tests and test settings that the whole branch changes, and its new settings.
    pub edited_tests: Option<Vec<String>>,
    /// `services` and `verify` again, with the tests and their settings as they are on the base.
    /// A change with edited tests needs them.
    pub old_test_commands: Option<Vec<VerificationRun>>,
    /// With inferred commands: up to 500 files of the branch's diff that they do not cover.
    pub uncovered_paths: Option<Vec<String>>,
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
    /// `setup`, `services`, `verify` or `goal`. Before a change, also `only_if` or `script`.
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
    /// Null if it has no report.
    pub tests: Option<ReportedTests>,
}

/// The tests in the reports of one command, compared with those of the base.
#[derive(Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct ReportedTests {
    pub passed: u32,
    pub failed: u32,
    /// Without those that count as `missing`.
    pub skipped: u32,
    /// Whether the base has a report too.
    pub is_compared: bool,
    pub new_failures: u32,
    /// The tests that ran on the base, and are missing or skipped.
    pub missing: u32,
    /// Whether a program has printed only its totals.
    pub has_unnamed_passes: bool,
    pub has_unnamed_failures: bool,
    /// The first failures. A stored verification lists them as `failed_tests` instead.
    pub failures: Vec<FailedTest>,
    /// The same for `missing_tests`.
    pub missing_names: Vec<String>,
}

/// A test that fails with the change.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct FailedTest {
    pub name: String,
    pub message: String,
    /// False if it also fails on the base.
    pub is_new: bool,
}

/// The totals of all commands that have a report.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct TestCounts {
    pub passed: u64,
    pub failed: u64,
    pub skipped: u64,
    /// The tests that ran on the base, and are missing or skipped.
    pub missing: u64,
    pub new_failures: u64,
}

/// How a separate run of the base's tests on the change's code has ended.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum OldTests {
    Passed,
    Failed,
    DidNotStart,
    FailOnBaseToo,
}

/// What the commands did. It is `passed` for the verdicts `verified`, `tests_changed` and
/// `unproven`.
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
    pub verdict: Verdict,
    pub status: VerificationStatus,
    /// Whether the verdict is `verified`.
    pub is_verified: bool,
    /// Whether the verdict is `no_new_failures`.
    pub has_no_new_failures: bool,
    /// The findings about the tests in sentences, with only counts.
    pub summary: Option<String>,
    /// Null if no command has a report.
    pub tests: Option<TestCounts>,
    /// The first of them. Empty for a caller who may not read prompts.
    pub failed_tests: Vec<FailedTest>,
    /// The same for the tests that ran on the base, and are missing or skipped.
    pub missing_tests: Vec<String>,
    /// Null unless the old tests had a run of their own.
    pub old_tests: Option<OldTests>,
    /// The first failures of that run. Empty for a caller who may not read prompts.
    pub failed_old_tests: Vec<FailedTest>,
    pub old_test_commands: Vec<VerificationRun>,
    /// Whether it is verified, and the reports name every test.
    pub ran_same_tests: bool,
    /// The `edited_tests`, if the verdict is `tests_changed` or `unproven`.
    pub unchecked_test_changes: Vec<String>,
    /// The files of the branch's diff that inferred commands do not cover.
    pub uncovered_paths: Vec<String>,
    /// What inferred commands leave untested, or why they were dropped.
    pub not_covered: Vec<String>,
    /// Why the verdict is `tests_changed`, `unproven` or `not_run`. The last lists no runs, unless
    /// a goal was to run.
    pub reason: Option<String>,
    /// Null without a goal.
    pub goal: Option<VerifiedGoal>,
    /// Whose commands apply: those of the `repository`, those that the requester of the
    /// `assignment` chose, or `inferred` ones. Null without any.
    pub commands_from: Option<String>,
    /// The name of the agent whose runner ran the commands.
    pub agent: Option<String>,
    pub tree: Option<String>,
    pub commands: Vec<VerificationRun>,
    /// The same scripts on the base. Null if the change is verified.
    pub parent_commands: Option<Vec<VerificationRun>>,
    /// Whether every failed command also failed without the change. The change may still have
    /// broken more.
    pub also_fails_without_change: bool,
    /// Whether the tree passed only after it had failed. It is then `unproven`.
    #[serde(default)]
    pub is_flaky: bool,
    /// The failed run of a flaky verification, including its goal.
    pub earlier_commands: Option<Vec<VerificationRun>>,
    /// The existing test files that the branch edits, renames or deletes, and its new or changed
    /// settings for tests. They are recognized by their paths.
    #[serde(default)]
    pub edited_tests: Vec<String>,
    /// How often the agent was asked to repair a failure.
    pub repairs: i32,
    /// The paths that those repairs changed.
    pub repaired_paths: Vec<String>,
}
