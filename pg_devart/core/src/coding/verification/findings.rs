//! What the tests' reports add to the exit codes of a verification. The agent's code writes the
//! reports, so they never turn a failed command into a pass.

use serde::Serialize;

use super::{OldTests, Run, Verdict};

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
    /// For a run that has failed: whether it fails on the base too, and no failure is known to be new.
    pub(super) fn also_fails_in(&self, base: &[Self]) -> bool {
        let tests = self.tests.as_ref();
        self.among(base).is_some_and(Self::has_failed)
            && !tests.is_some_and(|it| it.is_compared && it.new_failures > 0)
    }

    fn finding(&self, base: &[Run]) -> Finding {
        if !self.has_failed() {
            return Finding::Passed;
        }
        let before = self.among(base);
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
}

pub(super) fn of_all(commands: &[Run], base: &[Run]) -> Finding {
    let findings = commands.iter().map(|it| it.finding(base));
    findings.max().unwrap_or(Finding::Passed)
}

pub(super) fn summary(verdict: Verdict, tests: Option<Counts>, old: Option<OldTests>) -> String {
    let mut sentences = vec![match tests {
        None => "Tests were not counted.".to_owned(),
        Some(it) if it.passed + it.failed + it.skipped == 0 => "No test ran.".to_owned(),
        Some(it) => format!("Tests: {}.", it.in_words()),
    }];
    if verdict == Verdict::NoNewFailures {
        sentences.push("Steps after the old failures may not have run.".into());
    }
    match tests.map_or(0, |it| it.missing) {
        0 => (),
        1 => sentences.push("1 test that ran before is missing or skipped.".into()),
        count => sentences.push(format!(
            "{count} tests that ran before are missing or skipped."
        )),
    }
    if verdict == Verdict::Verified && old == Some(OldTests::Passed) {
        sentences.push("The old tests pass on the new code too.".into());
    }
    sentences.join(" ")
}

impl Counts {
    /// `None` if no command has a report.
    pub(super) fn of(commands: &[Run]) -> Option<Self> {
        let mut counts = None;
        for tests in commands.iter().filter_map(|it| it.tests.as_ref()) {
            let all: &mut Self = counts.get_or_insert_default();
            all.passed += u64::from(tests.passed);
            all.failed += u64::from(tests.failed);
            all.skipped += u64::from(tests.skipped);
            all.missing += u64::from(tests.missing);
            all.new_failures += u64::from(tests.new_failures);
        }
        counts
    }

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

    use super::super::{Judgment, Status, judge};

    /// The verdict for a command with this exit code and report, and this exit code on the base.
    fn verdict(code: i32, mut tests: Value, base_code: i32) -> Judgment {
        let run = |name: &str, code: i32, tests: &Value| {
            let command = format!("./ci/{name}.sh");
            json!({"stage": "verify", "name": name, "command": command, "exit_code": code, "tests": tests})
        };
        if tests.is_object() && tests["is_compared"].is_null() {
            tests["is_compared"] = json!(true);
        }
        let commands = [run("lint", 0, &Value::Null), run("test", code, &tests)];
        let facts = json!({
            "environment": {"verify": commands}, "source": "assignment", "tree": "a",
            "is_tree_confirmed": true, "changes_only_title": false, "record": {
                "tree": "a", "commands": commands,
                "parent_commands": [commands[0], run("test", base_code, &Value::Null)]}});
        judge(&serde_json::from_value(facts).expect("facts"))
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
            let it = verdict(code, tests.clone(), base_code);
            let found = (it.status, it.has_no_new_failures, it.is_verified);
            assert_eq!(found, expected, "{code} {tests} {base_code}");
        }
        let broken = verdict(1, json!({"failed": 2, "new_failures": 1}), 1);
        assert!(!broken.also_fails_without_change);
    }

    #[test]
    fn the_summary_has_the_counts() {
        let summary = |tests| verdict(0, tests, 0).summary.expect("a summary");
        assert_eq!(summary(Value::Null), "Tests were not counted.");
        assert_eq!(summary(json!({})), "No test ran.");
        assert_eq!(
            summary(json!({"passed": 208, "skipped": 140, "missing": 2})),
            "Tests: 208 passed, 140 skipped. 2 tests that ran before are missing or skipped."
        );
    }
}
