//! Derives the status of a proposal's verification from the runner's record. A runner reports what
//! it ran and never a status, so one that skips a command cannot report a pass by mistake.

mod findings;

use serde::{Deserialize, Serialize};

use super::goal::{self, Outcome};
use super::test_files::{chooses_tests, is_test_file};
use super::test_results::Tests;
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
    /// The existing files that the change edits, renames or deletes.
    #[serde(default)]
    pub edited_paths: Vec<String>,
    #[serde(default)]
    pub added_paths: Vec<String>,
    /// The files that it, or an earlier commit of its pull request, deletes or renames.
    #[serde(default)]
    pub removed_paths: Vec<String>,
    /// The manifests in which it changes lines about tests.
    #[serde(default)]
    pub edited_manifests: Vec<String>,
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

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Status {
    Passed,
    Failed,
    NotVerified,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Verdict {
    pub status: Status,
    /// Why it is not verified.
    pub reason: Option<&'static str>,
    /// Whether every failed command also failed without the change. A missed goal rules that out.
    pub also_fails_without_change: bool,
    /// Whether the tree has passed only after it had failed. The change may have added a race.
    pub is_flaky: bool,
    /// Whether it has failed, but only with tests that also fail without the change.
    pub has_no_new_failures: bool,
    /// Whether it has passed, is not flaky, and has run the tests that passed before.
    pub is_verified: bool,
    /// The totals of the commands that have a report.
    pub tests: Option<Counts>,
    /// Whether the reports show that every test that passed before has run again.
    pub ran_same_tests: bool,
    /// The deleted test files, and the changed settings and scripts of tests, unless that is so.
    pub unchecked_test_changes: Vec<String>,
    /// These findings in sentences. They have only counts, so they can be published.
    pub summary: Option<String>,
    /// The test files among `edited_paths`, and the tests' settings among `added_paths`.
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

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum GoalStatus {
    Met,
    /// Also if it is broken, which the change may have caused.
    Failed,
    NotRun,
}

/// The runs of a record that counts.
struct Ran<'a> {
    commands: &'a [Run],
    parent_commands: &'a [Run],
    earlier_commands: &'a [Run],
    goal: Option<&'a Run>,
}

/// A stage, a name and a command.
type Script<'a> = (&'a str, &'a str, &'a str);

/// The runner's own script, for a repository without `setup`.
const RUNNERS_SETUP: Script = ("setup", "--setup", "");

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

impl Ran<'_> {
    fn is_second_try(&self) -> bool {
        !self.earlier_commands.is_empty() && failed(self.commands).is_empty()
    }
}

pub fn judge(facts: &Facts) -> Verdict {
    let environment = facts.environment.as_ref();
    let has_verify = environment.is_some_and(|it| !it.verify.is_empty());
    let expected = environment.map(Environment::scripts).unwrap_or_default();
    let ran = valid_record(facts, expected);
    let goal = facts.goal.as_ref().map(|it| judge_goal(it, &ran));
    let missed = goal.filter(|it| it.is_required && it.status != GoalStatus::Met);
    let edited_tests = facts.edited_paths.iter().filter(|it| is_test_file(it));
    let new_settings = facts.added_paths.iter().filter(|it| chooses_tests(it));
    let mut verdict = Verdict {
        status: Status::NotVerified,
        reason: None,
        also_fails_without_change: false,
        is_flaky: missed.is_none() && ran.as_ref().is_ok_and(Ran::is_second_try),
        has_no_new_failures: false,
        is_verified: false,
        tests: None,
        ran_same_tests: false,
        unchecked_test_changes: Vec::new(),
        summary: None,
        edited_tests: edited_tests.chain(new_settings).cloned().collect(),
        is_required: has_verify,
        has_record: ran.is_ok() && (has_verify || goal.is_some()),
        goal,
    };
    match &ran {
        _ if !has_verify => verdict.reason = Some(facts.source.lacks_verify()),
        Err(reason) => verdict.reason = Some(reason),
        Ok(ran) => match (failed(ran.commands).as_slice(), missed.map(|it| it.status)) {
            ([], None) => verdict.status = Status::Passed,
            ([], Some(GoalStatus::NotRun)) => verdict.reason = Some("The goal did not run."),
            (scripts, missed) => {
                let before = failed(ran.parent_commands);
                verdict.status = Status::Failed;
                verdict.also_fails_without_change = missed != Some(GoalStatus::Failed)
                    && scripts.iter().all(|it| before.contains(it))
                    && ran.commands.iter().all(|it| !it.has_new_failures());
                verdict.has_no_new_failures = missed.is_none()
                    && findings::of_all(ran.commands, ran.parent_commands) == Finding::OldFailures;
            }
        },
    }
    if let (Ok(ran), true) = (&ran, verdict.status != Status::NotVerified) {
        findings::add(&mut verdict, facts, ran.commands);
    }
    verdict.is_verified = verdict.status == Status::Passed
        && !verdict.is_flaky
        && verdict.tests.is_none_or(|it| it.missing == 0)
        && verdict.unchecked_test_changes.is_empty();
    verdict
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
            commands,
            parent_commands: &record.parent_commands,
            earlier_commands: &record.earlier_commands,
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
    fn verdict(pointer: &str, value: Value) -> Verdict {
        let verify = ["lint", "test"].map(|it| json!({"name": it, "command": it}));
        let mut facts = json!({
            "environment": {"setup": "make deps", "services": null, "verify": verify},
            "source": "default_branch", "tree": "a", "is_tree_confirmed": true,
            "changes_only_title": false, "edited_paths": [], "added_paths": [], "record": {
                "earlier_commands": [],
                "tree": "a", "skipped": null, "parent_commands": [run("test", 1)],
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
        let flags = |it: Verdict| (it.status, it.is_flaky, it.is_verified);
        let earlier = |runs| flags(verdict("/record/earlier_commands", runs));
        assert_eq!(earlier(json!([])), (Passed, false, true));
        assert_eq!(earlier(json!([run("test", 1)])), (Passed, true, false));
        let runs = [run("setup", 0), run("lint", 0), run("test", 1)];
        let twice = json!({"tree": "a", "commands": runs, "earlier_commands": runs});
        assert_eq!(flags(verdict("/record", twice)), (Failed, false, false));
    }

    #[test]
    fn edited_tests_are_named_without_changing_the_status() {
        let found = verdict("/edited_paths", json!(["cart.py", "test/test_cart.py"]));
        assert_eq!(found.edited_tests, ["test/test_cart.py"]);
        assert!(found.is_verified);
        let found = verdict("/added_paths", json!(["test/test_new.py", "pytest.ini"]));
        assert_eq!(found.edited_tests, ["pytest.ini"]);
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
