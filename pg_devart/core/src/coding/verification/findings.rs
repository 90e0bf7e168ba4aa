//! What the tests' reports add to the exit codes of a verification. The agent's code writes the
//! reports, so they never turn a failed command into a pass.

use std::collections::BTreeSet;

use serde::Serialize;

use super::{Facts, Run, Verdict};
use crate::coding::test_files::{chooses_tests, is_test_file};

/// From the best to the worst.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Finding {
    Passed,
    /// Every test that passed before passes again, so a repair would be of no use.
    OldFailures,
    Failed,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub struct Counts {
    pub passed: u64,
    pub failed: u64,
    pub skipped: u64,
    pub missing: u64,
    pub new_failures: u64,
}

impl Run {
    pub(super) fn has_new_failures(&self) -> bool {
        let tests = self.tests.as_ref();
        tests.is_some_and(|it| it.is_compared && it.new_failures > 0)
    }

    fn finding(&self, base: &[Run]) -> Finding {
        if !self.has_failed() {
            return Finding::Passed;
        }
        let before = base.iter().find(|it| it.script() == self.script());
        let (Some(tests), Some(before), None) = (&self.tests, before, &self.problem) else {
            return Finding::Failed;
        };
        let has_passed = self.exit_code == Some(0.0);
        let is_explained = tests.is_compared
            && tests.failed > 0
            && tests.new_failures + tests.missing == 0
            && (has_passed || !tests.has_unnamed_failures);
        // A command that now passes with the same failures has been told to ignore them.
        match is_explained && has_passed == (before.exit_code == Some(0.0)) {
            true => Finding::OldFailures,
            false => Finding::Failed,
        }
    }

    /// Without a report, only its words tell a linter from tests.
    fn may_hide_tests(&self) -> bool {
        match &self.tests {
            Some(it) => !it.is_compared || it.missing > 0 || it.has_unnamed_passes,
            None => {
                let text = format!("{} {}", self.name, self.command).to_lowercase();
                self.stage == "verify" && (text.contains("test") || text.contains("spec"))
            }
        }
    }
}

pub(super) fn of_all(commands: &[Run], base: &[Run]) -> Finding {
    let findings = commands.iter().map(|it| it.finding(base));
    findings.max().unwrap_or(Finding::Passed)
}

/// Completes a verdict that has passed or failed.
pub(super) fn add(verdict: &mut Verdict, facts: &Facts, commands: &[Run]) {
    for tests in commands.iter().filter_map(|it| it.tests.as_ref()) {
        let all = verdict.tests.get_or_insert_default();
        all.passed += u64::from(tests.passed);
        all.failed += u64::from(tests.failed);
        all.skipped += u64::from(tests.skipped);
        all.missing += u64::from(tests.missing);
        all.new_failures += u64::from(tests.new_failures);
    }
    verdict.ran_same_tests = verdict.tests.is_some() && !commands.iter().any(Run::may_hide_tests);
    if !verdict.ran_same_tests {
        verdict.unchecked_test_changes = test_changes(facts, commands);
    }
    verdict.summary = Some(summary(verdict));
}

fn test_changes(facts: &Facts, commands: &[Run]) -> Vec<String> {
    let checks = || commands.iter().filter(|it| it.stage == "verify");
    let is_script = |path: &str| checks().any(|it| may_run(&it.command, path));
    let edited = facts.edited_paths.iter().filter(|path| {
        chooses_tests(path) || is_script(path) || facts.edited_manifests.contains(path)
    });
    let added = facts.added_paths.iter().filter(|it| chooses_tests(it));
    let removed = facts.removed_paths.iter().filter(|it| is_test_file(it));
    let all = BTreeSet::from_iter(edited.chain(added).chain(removed));
    all.into_iter().cloned().collect()
}

/// A program that a command only checks, as in `python3 cart.py`, is the work itself. So is a file
/// that it only reads.
fn may_run(command: &str, path: &str) -> bool {
    const READERS: [&str; 7] = ["[", "test", "grep", "git", "cmp", "diff", "wc"];
    let is_shell = path.ends_with(".sh") || !path.contains('.');
    let runs = |part: &str| {
        let mut words = part.split_whitespace().skip_while(|it| *it == "!");
        let is_reader = words.clone().next().is_some_and(|it| READERS.contains(&it));
        !is_reader && words.any(|it| it.trim_start_matches("./") == path)
    };
    is_shell
        && command
            .split(['\n', ';', '&', '|', '(', ')', '`'])
            .any(runs)
}

fn summary(verdict: &Verdict) -> String {
    let mut sentences = vec![match verdict.tests {
        None => "Tests were not counted.".to_owned(),
        Some(it) if it.passed + it.failed + it.skipped == 0 => "No test ran.".to_owned(),
        Some(it) => format!("Tests: {}.", it.in_words()),
    }];
    if verdict.has_no_new_failures {
        sentences.push("No new failures, but steps after the old ones may not have run.".into());
    }
    match verdict.tests.map_or(0, |it| it.missing) {
        0 => (),
        1 => sentences.push("1 test that passed before is missing or skipped.".into()),
        count => sentences.push(format!(
            "{count} tests that passed before are missing or skipped."
        )),
    }
    if !verdict.unchecked_test_changes.is_empty() && verdict.tests.is_none_or(|it| it.missing == 0)
    {
        sentences.push(
            "It deletes a test file or changes how tests run, and no report shows that the same \
             tests ran."
                .into(),
        );
    }
    sentences.join(" ")
}

impl Counts {
    /// Such as "208 passed, 140 skipped".
    pub fn in_words(&self) -> String {
        let mut text = format!("{} passed", self.passed);
        for (count, word) in [(self.failed, "failed"), (self.skipped, "skipped")] {
            if count > 0 {
                text += &format!(", {count} {word}");
            }
        }
        text
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::super::{Status, Verdict, judge};

    /// The verdict for a command with this exit code and report, and this exit code on the base.
    fn verdict(code: i32, mut tests: Value, base_code: i32, more: Value) -> Verdict {
        let run = |name: &str, code: i32, tests: &Value| {
            let command = format!("./ci/{name}.sh");
            json!({"stage": "verify", "name": name, "command": command, "exit_code": code, "tests": tests})
        };
        if tests.is_object() && tests["is_compared"].is_null() {
            tests["is_compared"] = json!(true);
        }
        let commands = [run("lint", 0, &Value::Null), run("test", code, &tests)];
        let mut facts = json!({
            "environment": {"verify": commands}, "source": "inferred", "tree": "a",
            "is_tree_confirmed": true, "changes_only_title": false, "record": {
                "tree": "a", "commands": commands,
                "parent_commands": [run("test", base_code, &Value::Null)]}});
        for (name, value) in more.as_object().into_iter().flatten() {
            facts[name] = value.clone();
        }
        judge(&serde_json::from_value(facts).expect("facts"))
    }

    #[test]
    fn a_file_that_a_command_only_reads_is_not_its_script() {
        for (command, is_run) in [
            ("./check", true),
            ("test -x check && sh check; true", true),
            (r#"test -n "$(./check)""#, true),
            ("test -s check", false),
            ("make; ! grep -q bad check", false),
        ] {
            assert_eq!(super::may_run(command, "check"), is_run, "{command}");
        }
    }

    #[test]
    fn the_worst_finding_decides() {
        use Status::{Failed, Passed};
        let old = json!({"passed": 3, "failed": 1});
        for (code, tests, base_code, expected) in [
            (
                0,
                json!({"passed": 3.0, "skipped": 1}),
                0,
                (Passed, false, true),
            ),
            (0, Value::Null, 0, (Passed, false, true)),
            (
                0,
                json!({"passed": 2, "missing": 1}),
                0,
                (Passed, false, false),
            ),
            (
                1,
                json!({"failed": 2, "new_failures": 1}),
                1,
                (Failed, false, false),
            ),
            (
                0,
                json!({"failed": 1, "new_failures": 1}),
                0,
                (Failed, false, false),
            ),
            (1, old.clone(), 1, (Failed, true, false)),
            (0, old.clone(), 0, (Failed, true, false)),
            (0, old.clone(), 1, (Failed, false, false)),
            (1, old, 0, (Failed, false, false)),
            (1, json!({"passed": 3}), 1, (Failed, false, false)),
            (
                1,
                json!({"failed": 1, "missing": 1}),
                1,
                (Failed, false, false),
            ),
            (
                1,
                json!({"failed": 1, "is_compared": false}),
                1,
                (Failed, false, false),
            ),
            (
                1,
                json!({"failed": 1, "has_unnamed_failures": true}),
                1,
                (Failed, false, false),
            ),
            (1, Value::Null, 1, (Failed, false, false)),
        ] {
            let it = verdict(code, tests.clone(), base_code, Value::Null);
            let found = (it.status, it.has_no_new_failures, it.is_verified);
            assert_eq!(found, expected, "{code} {tests} {base_code}");
        }
        let broken = verdict(1, json!({"failed": 2, "new_failures": 1}), 1, Value::Null);
        assert!(!broken.also_fails_without_change);
    }

    #[test]
    fn a_change_of_how_tests_run_is_verified_only_by_their_reports() {
        for (change, is_doubtful) in [
            (
                json!({"edited_paths": ["test_a.py"], "removed_paths": ["test_a.py"]}),
                true,
            ),
            (
                json!({"edited_paths": ["package.json"], "edited_manifests": ["package.json"]}),
                true,
            ),
            (json!({"edited_paths": ["ci/test.sh"]}), true),
            (json!({"added_paths": ["conftest.py"]}), true),
            (
                json!({"edited_paths": ["test_a.py", "package.json"]}),
                false,
            ),
            (
                json!({"edited_paths": ["a.py"], "removed_paths": ["a.py"]}),
                false,
            ),
        ] {
            let is_verified = |tests| verdict(0, tests, 0, change.clone()).is_verified;
            assert!(is_verified(json!({"passed": 2})), "{change}");
            for tests in [
                Value::Null,
                json!({"passed": 2, "has_unnamed_passes": true}),
                json!({"passed": 2, "is_compared": false}),
            ] {
                assert_eq!(is_verified(tests), !is_doubtful, "{change}");
            }
        }
    }

    #[test]
    fn the_summary_has_the_counts() {
        let summary = |tests| {
            verdict(0, tests, 0, Value::Null)
                .summary
                .expect("a summary")
        };
        assert_eq!(summary(Value::Null), "Tests were not counted.");
        assert_eq!(summary(json!({})), "No test ran.");
        assert_eq!(
            summary(json!({"passed": 208, "skipped": 140, "missing": 2})),
            "Tests: 208 passed, 140 skipped. 2 tests that passed before are missing or skipped."
        );
    }
}
