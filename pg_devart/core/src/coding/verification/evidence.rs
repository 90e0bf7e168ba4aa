//! What a change whose commands have passed must also show to be verified: the old tests pass on
//! its code, its own run has every test of the base, and the commands cover its files.

use serde::Serialize;

use super::super::test_files::is_manifest;
use super::{Record, Run, Source, Verdict};

/// How a separate run of the base's tests on the change's code has ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum OldTests {
    Passed,
    Failed,
    /// None of those that ran on the base has passed, and some are missing, as after a compile error.
    DidNotStart,
    FailOnBaseToo,
}

/// The first piece of evidence that a change lacks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Doubt {
    Flaky,
    BaseDidNotRun,
    CoverageIsUnknown,
    NotCovered,
    NoTestRan,
    OldTestsDidNotRun,
    OldTestsAreMissing,
    OldTestsFail,
    OldTestsDoNotStart,
    OldTestsFailOnBaseToo,
    /// The old tests pass, but the change's own run lacks some of them.
    DropsTests,
    /// The old tests pass, but with a manifest of the base, which may have undone part of the change.
    ChangesManifest,
}

impl Doubt {
    pub fn verdict(self) -> Verdict {
        match self {
            Self::Flaky
            | Self::BaseDidNotRun
            | Self::CoverageIsUnknown
            | Self::NotCovered
            | Self::NoTestRan
            | Self::OldTestsDidNotRun
            | Self::OldTestsAreMissing => Verdict::Unproven,
            Self::OldTestsFail
            | Self::OldTestsDoNotStart
            | Self::OldTestsFailOnBaseToo
            | Self::DropsTests
            | Self::ChangesManifest => Verdict::TestsChanged,
        }
    }

    pub fn reason(self) -> &'static str {
        match self {
            Self::Flaky => {
                "The same tree failed before, so a test is flaky or the change has added a race."
            }
            Self::BaseDidNotRun => "The commands did not run on the base.",
            Self::CoverageIsUnknown => {
                "The record does not say whether the inferred commands cover the change."
            }
            Self::NotCovered => "It changes files that the inferred commands do not cover.",
            Self::NoTestRan => "A command that runs tests on the base shows none with the change.",
            Self::OldTestsDidNotRun => {
                "It changes tests or their settings, and the old tests did not run on the new code."
            }
            Self::OldTestsAreMissing => "Some tests of the base did not run on the new code.",
            Self::OldTestsFail => "The old tests fail on the new code.",
            Self::OldTestsDoNotStart => "The old tests do not start on the new code.",
            Self::OldTestsFailOnBaseToo => {
                "The old tests fail on the new code, and on the base too."
            }
            Self::DropsTests => {
                "The old tests pass on the new code, but it removes, renames or skips some of them."
            }
            Self::ChangesManifest => {
                "It changes tests and a manifest, and the old tests ran only with the old manifest."
            }
        }
    }
}

impl OldTests {
    /// `None` without a complete run.
    pub(super) fn of(record: &Record) -> Option<Self> {
        let (old, base) = (&record.old_test_commands, &record.parent_commands);
        let failed = Vec::from_iter(old.iter().filter(|it| it.has_failed()));
        let has_started = |it: &&Run| it.is_check() && !it.shows_nothing(base);
        if failed.is_empty() {
            let is_whole = checks(record).all(|it| it.among(old).is_some());
            (is_whole && !old.is_empty()).then_some(Self::Passed)
        } else if !failed.iter().any(has_started) {
            Some(Self::DidNotStart)
        } else if failed.iter().all(|it| it.also_fails_in(base)) {
            Some(Self::FailOnBaseToo)
        } else {
            Some(Self::Failed)
        }
    }
}

impl Run {
    /// Whether it has no pass to show, although the base has tests.
    fn shows_nothing(&self, base: &[Self]) -> bool {
        let before = self.among(base).and_then(|it| it.tests.as_ref());
        match &self.tests {
            Some(it) if it.is_compared => it.passed == 0 && it.missing > 0,
            _ => before.is_some_and(|it| it.passed > 0),
        }
    }

    fn lacks_tests(&self, base: &[Self]) -> bool {
        self.shows_nothing(base) || self.tests.as_ref().is_some_and(|it| it.missing > 0)
    }

    fn has_run_on(&self, base: &[Self]) -> bool {
        self.among(base).is_some() || self.tests.as_ref().is_some_and(|it| it.is_compared)
    }
}

fn checks(record: &Record) -> impl Iterator<Item = &Run> {
    record.commands.iter().filter(|it| it.is_check())
}

/// For a record whose commands have passed. `None` if the change is verified.
pub fn doubt(record: &Record, source: Source, edited_tests: &[String]) -> Option<Doubt> {
    let (base, uncovered) = (&record.parent_commands, record.uncovered_paths.as_ref());
    let drops_tests = checks(record).any(|it| it.lacks_tests(base));
    if !record.earlier_commands.is_empty() {
        Some(Doubt::Flaky)
    } else if !checks(record).all(|it| it.has_run_on(base)) {
        Some(Doubt::BaseDidNotRun)
    } else if uncovered.is_none() && source == Source::Inferred {
        Some(Doubt::CoverageIsUnknown)
    } else if uncovered.is_some_and(|it| !it.is_empty()) {
        Some(Doubt::NotCovered)
    } else if checks(record).any(|it| it.shows_nothing(base)) {
        Some(Doubt::NoTestRan)
    } else if edited_tests.is_empty() {
        drops_tests.then_some(Doubt::OldTestsAreMissing)
    } else {
        let mut old = record.old_test_commands.iter();
        match OldTests::of(record) {
            None => Some(Doubt::OldTestsDidNotRun),
            Some(OldTests::Failed) => Some(Doubt::OldTestsFail),
            Some(OldTests::DidNotStart) => Some(Doubt::OldTestsDoNotStart),
            Some(OldTests::FailOnBaseToo) => Some(Doubt::OldTestsFailOnBaseToo),
            Some(OldTests::Passed) if old.any(|it| it.lacks_tests(base)) => {
                Some(Doubt::OldTestsAreMissing)
            }
            Some(OldTests::Passed) if drops_tests => Some(Doubt::DropsTests),
            Some(OldTests::Passed) => {
                let has = |it| edited_tests.iter().any(|path| is_manifest(path) == it);
                (has(true) && has(false)).then_some(Doubt::ChangesManifest)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::super::{Judgment, Status, judge};
    use super::Doubt::*;
    use super::*;

    /// Such as "1 passed=2 failed=1": an exit code, and the counts of a report. "" is no run.
    fn runs(text: &str) -> Value {
        let mut words = text.split_whitespace();
        let number = |it: &str| it.parse::<u32>().expect("a number");
        let Some(code) = words.next().map(number) else {
            return json!([]);
        };
        let mut run = json!({"stage": "verify", "name": "t", "command": "t", "exit_code": code});
        for (name, count) in words.filter_map(|it| it.split_once('=')) {
            run["tests"][name] = json!(number(count));
            run["tests"]["is_compared"] = json!(true);
        }
        json!([run])
    }

    fn facts(path: &str, [base, own, old]: [&str; 3]) -> Value {
        json!({
            "environment": {"verify": runs("0")}, "source": "default_branch", "tree": "a",
            "is_tree_confirmed": true, "changes_only_title": false,
            "files": [{"path": path, "is_new": false, "edits_test_settings": false}],
            "record": {"tree": "a", "commands": runs(own), "parent_commands": runs(base),
                "old_test_commands": runs(old)}})
    }

    #[track_caller]
    fn assert_doubt(facts: &Value, doubt: Option<Doubt>) -> Judgment {
        let it = judge(&serde_json::from_value(facts.clone()).expect("facts"));
        let verdict = doubt.map_or(Verdict::Verified, Doubt::verdict);
        let expected = (verdict, doubt.map(Doubt::reason), Status::Passed);
        assert_eq!((it.verdict, it.reason, it.status), expected, "{facts}");
        assert_eq!(it.is_verified, doubt.is_none());
        it
    }

    #[test]
    fn a_change_of_code_alone_must_show_every_test_of_the_base() {
        for (base, own, doubt) in [
            ("0 passed=2", "0 passed=2", None),
            ("0", "0", None),
            ("1 passed=1 failed=1", "0 passed=2", None),
            ("", "0", Some(BaseDidNotRun)),
            ("0 passed=2", "0", Some(NoTestRan)),
            ("0 passed=2", "0 missing=2", Some(NoTestRan)),
            (
                "0 passed=2",
                "0 passed=1 missing=1",
                Some(OldTestsAreMissing),
            ),
        ] {
            assert_doubt(&facts("cart.rs", [base, own, ""]), doubt);
        }
    }

    #[test]
    fn a_change_of_tests_must_pass_the_old_ones_too() {
        let (all, fewer) = ("0 passed=2", "0 passed=1 missing=1");
        let (red, broken) = ("1 passed=1 failed=1", "1 passed=1 failed=1 new_failures=1");
        for (base, own, old, doubt) in [
            (all, all, all, None),
            ("0", "0", "0", None),
            (red, all, all, None),
            (all, all, "", Some(OldTestsDidNotRun)),
            (all, all, broken, Some(OldTestsFail)),
            (all, fewer, broken, Some(OldTestsFail)),
            ("0", "0", "1", Some(OldTestsFail)),
            (all, all, "2", Some(OldTestsDoNotStart)),
            (all, all, "2 failed=1 missing=2", Some(OldTestsDoNotStart)),
            (red, all, red, Some(OldTestsFailOnBaseToo)),
            (all, fewer, all, Some(DropsTests)),
            (all, fewer, fewer, Some(OldTestsAreMissing)),
            (all, all, "0", Some(OldTestsAreMissing)),
            (all, "0 missing=2", broken, Some(NoTestRan)),
        ] {
            let it = assert_doubt(&facts("cart_test.go", [base, own, old]), doubt);
            assert_eq!(it.edited_tests, ["cart_test.go"]);
        }
    }

    #[test]
    fn only_on_a_branch_with_earlier_commits_does_the_runner_say_which_tests_differ() {
        for (path, reported, has_earlier_commits, doubt) in [
            ("test_a.py", json!([]), false, Some(OldTestsDidNotRun)),
            ("test_a.py", Value::Null, true, Some(OldTestsDidNotRun)),
            ("test_a.py", json!([]), true, None),
            ("a.py", json!(["test_a.py"]), true, Some(OldTestsDidNotRun)),
        ] {
            let mut facts = facts(path, ["0", "0", ""]);
            facts["record"]["edited_tests"] = reported;
            facts["has_earlier_commits"] = json!(has_earlier_commits);
            assert_doubt(&facts, doubt);
        }
    }

    #[test]
    fn the_old_tests_show_nothing_about_a_manifest_that_was_restored_with_them() {
        for (edited, doubt) in [
            (json!(["pom.xml"]), None),
            (json!(["a_test.py", "b_test.py"]), None),
            (json!(["CartTest.java", "pom.xml"]), Some(ChangesManifest)),
        ] {
            let mut facts = facts("a.py", ["0", "0", "0"]);
            facts["record"]["edited_tests"] = edited;
            assert_doubt(&facts, doubt);
        }
    }

    #[test]
    fn inferred_commands_must_cover_the_change() {
        for (uncovered, doubt) in [
            (json!([]), None),
            (json!(["api/a.py"]), Some(NotCovered)),
            (Value::Null, Some(CoverageIsUnknown)),
        ] {
            let mut facts = facts("api/a.py", ["0", "0", ""]);
            facts["source"] = json!("inferred");
            facts["record"]["uncovered_paths"] = uncovered;
            assert_doubt(&facts, doubt);
        }
    }
}
