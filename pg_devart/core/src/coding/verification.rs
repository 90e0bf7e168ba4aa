//! Derives the verdict on a proposal from the runner's record. A runner reports what it ran and
//! never a verdict, so one that skips a command cannot report a pass by mistake.

mod evidence;
mod findings;

use serde::{Deserialize, Serialize};

use super::goal::{self, Outcome};
use super::test_files::{self, ChangedFile};
use super::test_results::Tests;
pub use evidence::{Doubt, OldTests, doubt};
pub use findings::{Counts, Finding};

#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Facts {
    /// The turn's scripts, if it has any.
    pub environment: Option<Environment>,
    pub source: Source,
    pub record: Option<Record>,
    /// The proposed tree.
    pub tree: String,
    /// Whether the bridge has derived the same tree from the proposal's files.
    pub is_tree_confirmed: bool,
    pub changes_only_title: bool,
    pub goal: Option<Goal>,
    /// What it and the earlier commits of its pull request change, as the bridge has derived it.
    #[serde(default)]
    pub files: Vec<ChangedFile>,
    /// Whether `files` come from several diffs. Only the runner then knows the branch's own diff,
    /// since one commit may undo another, and a user may have pushed.
    #[serde(default)]
    pub has_earlier_commits: bool,
}

#[derive(Debug, Clone, Deserialize)]
pub struct Goal {
    pub command: String,
    /// False once a pull request exists, since a reviewer may want an exception.
    pub is_required: bool,
}

/// Where a turn's scripts come from.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Source {
    DefaultBranch,
    BaseBranch,
    Assignment,
    Inferred,
}

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
pub struct Environment {
    pub setup: Option<String>,
    pub services: Option<String>,
    pub verify: Vec<Check>,
}

#[derive(Debug, Clone, Deserialize)]
pub struct Check {
    pub name: String,
    pub command: String,
}

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
pub struct Record {
    pub skipped: Option<String>,
    pub tree: Option<String>,
    /// The goal is the last.
    pub commands: Vec<Run>,
    /// The same scripts on the commit at which the branch left, or last merged, its base.
    pub parent_commands: Vec<Run>,
    /// An earlier run on the same tree, which failed.
    pub earlier_commands: Vec<Run>,
    /// The [`test_files::edited_tests`] of the whole branch.
    pub edited_tests: Option<Vec<String>>,
    /// `services` and `verify` again, with the base's tests on the change's code.
    pub old_test_commands: Vec<Run>,
    /// The branch's files in projects that inferred commands do not test.
    pub uncovered_paths: Option<Vec<String>>,
}

#[derive(Debug, Clone, Deserialize)]
pub struct Run {
    pub stage: String,
    pub name: String,
    pub command: String,
    /// A whole number, which JSON may write as `0.0`.
    pub exit_code: Option<f64>,
    pub problem: Option<String>,
    pub tests: Option<Tests>,
}

/// `verified`: the commands pass, the old tests pass on the new code, no test of the base is
/// missing, and inferred commands cover the change. `tests_changed`: it passes with its own tests,
/// but fails or drops old ones. `unproven`: the commands pass, but other evidence is missing.
/// `no_new_failures`: only tests fail that also fail on the base. `not_run`: there is no complete
/// record.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum Verdict {
    Verified,
    TestsChanged,
    Unproven,
    NoNewFailures,
    Failed,
    NotRun,
}

/// What the commands did. It follows from the verdict.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Status {
    Passed,
    Failed,
    NotVerified,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Judgment {
    pub verdict: Verdict,
    pub status: Status,
    /// Why it is not verified, unless it has failed. It names no test or file, so it can be published.
    pub reason: Option<&'static str>,
    /// Whether every failed command also failed without the change. A missed goal rules that out.
    pub also_fails_without_change: bool,
    /// Whether the tree has passed only after it had failed. The change may have added a race.
    pub is_flaky: bool,
    pub has_no_new_failures: bool,
    pub is_verified: bool,
    /// The totals of the commands that have a report.
    pub tests: Option<Counts>,
    /// How a separate run of the old tests has ended.
    pub old_tests: Option<OldTests>,
    /// Whether it is verified, and the reports name every test.
    pub ran_same_tests: bool,
    /// The `edited_tests` of a change that has passed and is not verified.
    pub unchecked_test_changes: Vec<String>,
    /// The tests in sentences. They have only counts, so they can be published.
    pub summary: Option<String>,
    /// The existing tests and settings that the branch changes, and its new settings.
    pub edited_tests: Vec<String>,
    /// Whether there is a `verify` command that the change should pass.
    pub is_required: bool,
    /// Whether the record counts. Without `verify`, it counts only for the goal.
    pub has_record: bool,
    pub goal: Option<GoalVerdict>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct GoalVerdict {
    pub status: GoalStatus,
    pub is_required: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum GoalStatus {
    Met,
    /// Also if it is broken, which the change may have caused.
    Failed,
    NotRun,
}

/// The runs of a record that counts.
struct Ran<'a> {
    record: &'a Record,
    /// Without the goal.
    commands: &'a [Run],
    goal: Option<&'a Run>,
}

/// A stage, a name and a command.
type Script<'a> = (&'a str, &'a str, &'a str);

/// The runner's own script, for a repository without `setup`.
const RUNNERS_SETUP: Script = ("setup", "--setup", "");

impl Verdict {
    /// As every interface shows it.
    pub fn in_words(self) -> &'static str {
        match self {
            Self::Verified => "verified",
            Self::TestsChanged => "tests changed",
            Self::Unproven => "unproven",
            Self::NoNewFailures => "no new failures",
            Self::Failed => "failed",
            Self::NotRun => "not run",
        }
    }

    fn status(self) -> Status {
        match self {
            Self::Verified | Self::TestsChanged | Self::Unproven => Status::Passed,
            Self::NoNewFailures | Self::Failed => Status::Failed,
            Self::NotRun => Status::NotVerified,
        }
    }
}

impl Facts {
    fn edited_tests(&self) -> Vec<String> {
        let reported = self.record.as_ref().and_then(|it| it.edited_tests.as_ref());
        let mut paths = test_files::edited_tests(&self.files);
        if reported.is_some() && self.has_earlier_commits {
            paths.clear();
        }
        paths.extend(reported.into_iter().flatten().map(String::as_str));
        paths.into_iter().map(str::to_owned).collect()
    }
}

impl Source {
    fn lacks_verify(self) -> &'static str {
        match self {
            Self::DefaultBranch => "The default branch has no verify in .github/devart.yml.",
            Self::BaseBranch => "The base branch has no verify in .github/devart.yml.",
            Self::Assignment => "The assignment's environment has no verify.",
            Self::Inferred => "There is no .github/devart.yml, and no inferred command works here.",
        }
    }
}

impl Environment {
    /// In the order in which they run.
    fn scripts(&self) -> Vec<Script<'_>> {
        let preparation = [("setup", &self.setup), ("services", &self.services)]
            .into_iter()
            .filter_map(|(key, script)| Some((key, key, script.as_deref()?)));
        let checks = self.verify.iter();
        preparation
            .chain(checks.map(|it| ("verify", it.name.as_str(), it.command.as_str())))
            .collect()
    }
}

impl Run {
    fn script(&self) -> Script<'_> {
        (&self.stage, &self.name, &self.command)
    }

    fn is_check(&self) -> bool {
        self.stage == "verify"
    }

    /// The run of the same script among these.
    fn among<'a>(&self, runs: &'a [Self]) -> Option<&'a Self> {
        runs.iter().find(|it| it.script() == self.script())
    }

    fn has_failed(&self) -> bool {
        self.exit_code != Some(0.0)
            || self.problem.is_some()
            || self.tests.as_ref().is_some_and(|it| it.failed > 0)
    }
}

/// What the runs of `setup`, `services` and `verify` show, given those of the base.
pub fn finding(commands: &[Run], base: &[Run]) -> Finding {
    findings::of_all(commands, base)
}

pub fn judge(facts: &Facts) -> Judgment {
    let environment = facts.environment.as_ref();
    let has_verify = environment.is_some_and(|it| !it.verify.is_empty());
    let expected = environment.map(Environment::scripts).unwrap_or_default();
    let ran = valid_record(facts, expected);
    let goal = facts.goal.as_ref().map(|it| judge_goal(it, &ran));
    let missed = goal.filter(|it| it.is_required && it.status != GoalStatus::Met);
    let missed = missed.map(|it| it.status);
    let edited_tests = facts.edited_tests();
    let (verdict, reason) = match &ran {
        _ if !has_verify => (Verdict::NotRun, Some(facts.source.lacks_verify())),
        Err(reason) => (Verdict::NotRun, Some(*reason)),
        Ok(ran) => ran.verdict(facts.source, missed, &edited_tests),
    };
    let (status, is_verified) = (verdict.status(), verdict == Verdict::Verified);
    let counted = ran.as_ref().ok().filter(|_| verdict != Verdict::NotRun);
    let commands = counted.map_or(&[][..], |it| it.commands);
    let tests = Counts::of(commands);
    let old_tests = counted.and_then(|it| OldTests::of(it.record));
    let has_names = |it: &Tests| it.is_compared && !it.has_unnamed_passes;
    Judgment {
        verdict,
        status,
        reason,
        also_fails_without_change: status == Status::Failed
            && missed != Some(GoalStatus::Failed)
            && counted.is_some_and(Ran::also_fails_on_base),
        is_flaky: missed.is_none() && ran.as_ref().is_ok_and(Ran::is_second_try),
        has_no_new_failures: verdict == Verdict::NoNewFailures,
        is_verified,
        tests,
        old_tests,
        ran_same_tests: is_verified
            && tests.is_some()
            && commands.iter().flat_map(|it| &it.tests).all(has_names),
        unchecked_test_changes: match status == Status::Passed && !is_verified {
            true => edited_tests.clone(),
            false => Vec::new(),
        },
        summary: counted.map(|_| findings::summary(verdict, tests, old_tests)),
        edited_tests,
        is_required: has_verify,
        has_record: ran.is_ok() && (has_verify || goal.is_some()),
        goal,
    }
}

impl Ran<'_> {
    /// `missed` is the status of a required goal that is not met.
    fn verdict(
        &self,
        source: Source,
        missed: Option<GoalStatus>,
        edited_tests: &[String],
    ) -> (Verdict, Option<&'static str>) {
        match (finding(self.commands, &self.record.parent_commands), missed) {
            (Finding::Passed, None) => match doubt(self.record, source, edited_tests) {
                None => (Verdict::Verified, None),
                Some(it) => (it.verdict(), Some(it.reason())),
            },
            (Finding::Passed, Some(GoalStatus::NotRun)) => {
                (Verdict::NotRun, Some("The goal did not run."))
            }
            (Finding::OldFailures, None) => (Verdict::NoNewFailures, None),
            _ => (Verdict::Failed, None),
        }
    }

    fn is_second_try(&self) -> bool {
        !self.record.earlier_commands.is_empty() && failed(self.commands).is_empty()
    }

    fn also_fails_on_base(&self) -> bool {
        let mut failed = self.commands.iter().filter(|it| it.has_failed());
        failed.all(|it| it.also_fails_in(&self.record.parent_commands))
    }
}

fn judge_goal(goal: &Goal, ran: &Result<Ran, &'static str>) -> GoalVerdict {
    let run = ran.as_ref().ok().and_then(|it| it.goal);
    GoalVerdict {
        status: match run.filter(|it| it.command == goal.command) {
            None => GoalStatus::NotRun,
            Some(run) if goal::judge(&goal.command, run) == Outcome::Met => GoalStatus::Met,
            Some(_) => GoalStatus::Failed,
        },
        is_required: goal.is_required,
    }
}

fn failed(runs: &[Run]) -> Vec<Script<'_>> {
    let failed = runs.iter().filter(|it| it.has_failed());
    failed.map(Run::script).collect()
}

/// Returns the record's runs if they count, and otherwise why they do not.
fn valid_record<'a>(
    facts: &'a Facts,
    mut expected: Vec<Script<'a>>,
) -> Result<Ran<'a>, &'static str> {
    let record = facts
        .record
        .as_ref()
        .ok_or(match facts.changes_only_title {
            true => "Only the title changes.",
            false => "The change comes from an SDK, which does not run verify.",
        })?;
    let (goal, commands) = match record.commands.split_last() {
        Some((last, others)) if last.stage == goal::STAGE => (Some(last), others),
        _ => (None, record.commands.as_slice()),
    };
    let ran = Vec::from_iter(commands.iter().map(Run::script));
    if ran.first() == Some(&RUNNERS_SETUP) && expected.first().is_none_or(|it| it.0 != "setup") {
        expected.insert(0, RUNNERS_SETUP);
    }
    if record.skipped.is_some() {
        Err("The runner runs without a sandbox (--no-sandbox).")
    } else if record.tree.as_ref() != Some(&facts.tree) {
        Err("The commands ran on another tree.")
    } else if !facts.is_tree_confirmed {
        Err("The bridge has not confirmed the proposed tree.")
    } else if !expected.starts_with(&ran) {
        Err("The commands that ran differ from those in .github/devart.yml.")
    } else if ran.len() < expected.len() && (goal.is_some() || failed(commands).is_empty()) {
        Err("Not all commands in .github/devart.yml ran.")
    } else {
        Ok(Ran {
            record,
            commands,
            goal,
        })
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::Status::{Failed, NotVerified, Passed};
    use super::*;

    fn run(name: &str, exit_code: i32) -> Value {
        let (stage, command) = match name {
            "setup" => ("setup", "make deps"),
            "--setup" => ("setup", ""),
            "goal" => ("goal", "done"),
            _ => ("verify", name),
        };
        json!({"stage": stage, "name": name, "command": command, "exit_code": exit_code})
    }

    /// The verdict for a change that passed `setup`, `lint` and `test`, after this edit.
    fn verdict(pointer: &str, value: Value) -> Judgment {
        let verify = ["lint", "test"].map(|it| json!({"name": it, "command": it}));
        let mut facts = json!({
            "environment": {"setup": "make deps", "services": null, "verify": verify},
            "source": "default_branch", "tree": "a", "is_tree_confirmed": true,
            "changes_only_title": false, "record": {
                "earlier_commands": [],
                "tree": "a", "skipped": null, "parent_commands": [run("lint", 0), run("test", 1)],
                "commands": [run("setup", 0), run("lint", 0), run("test", 0)]}});
        *facts.pointer_mut(pointer).expect("a member") = value;
        judge(&serde_json::from_value(facts).expect("facts"))
    }

    #[test]
    fn a_record_counts_only_for_the_proposed_tree_and_the_stored_commands() {
        let commands = "/record/commands";
        let (setup, lint, test) = (run("setup", 0), run("lint", 0), run("test", 0));
        for (pointer, value, reason) in [
            ("/environment", Value::Null, "has no verify"),
            ("/environment/verify", json!([]), "has no verify"),
            ("/record", Value::Null, "from an SDK"),
            ("/record/skipped", json!("no_sandbox"), "--no-sandbox"),
            ("/record/tree", json!("b"), "another tree"),
            ("/is_tree_confirmed", json!(false), "not confirmed"),
            ("/record/commands/2/command", json!("true"), "differ"),
            ("/environment/services", json!("redis"), "differ"),
            (commands, json!([setup, test, lint]), "differ"),
            (commands, json!([setup, lint, test, test]), "differ"),
            (commands, json!([run("--setup", 0), lint, test]), "differ"),
            (commands, json!([setup, lint]), "Not all"),
            (commands, json!([]), "Not all"),
        ] {
            let found = verdict(pointer, value);
            assert_eq!(found.status, NotVerified, "{pointer}");
            assert!(
                found.reason.is_some_and(|it| it.contains(reason)),
                "{found:?}"
            );
            assert_eq!(found.is_required, reason != "has no verify");
        }
    }

    #[test]
    fn a_command_passes_only_with_status_zero_and_no_problem() {
        let mut timed_out = run("test", 0);
        timed_out["problem"] = json!("timed out");
        for (pointer, value, status, also_fails) in [
            ("/record/commands/2/exit_code", json!(0), Passed, false),
            ("/record/commands/2/exit_code", json!(0.0), Passed, false),
            ("/record/commands/2/exit_code", json!(1), Failed, true),
            ("/record/commands/2/exit_code", Value::Null, Failed, true),
            ("/record/commands/2", timed_out, Failed, true),
            ("/record/commands/1/exit_code", json!(1), Failed, false),
            ("/record/commands", json!([run("setup", 2)]), Failed, false),
        ] {
            let found = verdict(pointer, value);
            let found = (found.status, found.also_fails_without_change, found.reason);
            assert_eq!(found, (status, also_fails, None), "{pointer}");
        }
    }

    #[test]
    fn a_pass_after_a_failure_of_the_same_tree_is_flaky_and_not_verified() {
        let flags = |it: Judgment| (it.status, it.is_flaky, it.is_verified);
        let earlier = |runs| flags(verdict("/record/earlier_commands", runs));
        assert_eq!(earlier(json!([])), (Passed, false, true));
        assert_eq!(earlier(json!([run("test", 1)])), (Passed, true, false));
        let runs = [run("setup", 0), run("lint", 0), run("test", 1)];
        let twice = json!({"tree": "a", "commands": runs, "earlier_commands": runs});
        assert_eq!(flags(verdict("/record", twice)), (Failed, false, false));
    }

    #[test]
    fn a_required_goal_can_fail_a_verification_and_never_makes_one_pass() {
        use GoalStatus::{Failed as Missed, Met, NotRun};
        let [met, missed, missing] = [0, 1, 127].map(|it| run("goal", it));
        let [good, bad] = [0, 1].map(|it| run("test", it));
        let mut other = met.clone();
        other["command"] = json!("true");
        for (has_verify, is_required, commands, expected) in [
            (true, true, json!([good, met]), (Passed, Met, false)),
            (true, true, json!([good, missed]), (Failed, Missed, false)),
            (true, true, json!([good, missing]), (Failed, Missed, false)),
            (true, true, json!([good]), (NotVerified, NotRun, false)),
            (
                true,
                true,
                json!([good, other]),
                (NotVerified, NotRun, false),
            ),
            (true, true, json!([met, good]), (NotVerified, NotRun, false)),
            (true, true, json!([met]), (NotVerified, NotRun, false)),
            (true, true, json!([bad, met]), (Failed, Met, true)),
            (true, true, json!([bad, missed]), (Failed, Missed, false)),
            (true, false, json!([good, missed]), (Passed, Missed, false)),
            (true, false, json!([bad, missed]), (Failed, Missed, true)),
            (false, true, json!([met]), (NotVerified, Met, false)),
            (
                false,
                true,
                json!([run("--setup", 0), met]),
                (NotVerified, Met, false),
            ),
            (false, true, json!([missed]), (NotVerified, Missed, false)),
            (false, true, json!([]), (NotVerified, NotRun, false)),
        ] {
            let verify = json!({"verify": [{"name": "test", "command": "test"}]});
            let mut facts = json!({
                "environment": has_verify.then_some(verify), "source": "default_branch",
                "tree": "a", "is_tree_confirmed": true, "changes_only_title": false,
                "goal": {"command": "done", "is_required": is_required},
                "record": {"tree": "a", "commands": commands, "parent_commands": [bad, missed]}});
            let outcome = |facts: &Value| {
                let it = judge(&serde_json::from_value(facts.clone()).expect("facts"));
                (
                    it.status,
                    it.goal.expect("a goal").status,
                    it.also_fails_without_change,
                )
            };
            assert_eq!(outcome(&facts), expected, "{facts}");
            facts["tree"] = json!("b");
            assert_eq!(outcome(&facts), (NotVerified, NotRun, false), "{facts}");
        }
    }

    #[test]
    fn the_runners_setup_may_precede_a_file_without_one() {
        let facts = json!({
            "environment": {"verify": [{"name": "test", "command": "test"}]},
            "source": "assignment", "tree": "a", "is_tree_confirmed": true,
            "changes_only_title": false,
            "record": {"tree": "a", "commands": [run("--setup", 0), run("test", 0)]}});
        assert_eq!(
            judge(&serde_json::from_value(facts).expect("facts")).status,
            Passed
        );
    }
}
