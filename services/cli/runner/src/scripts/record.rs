//! The record of a script that has run, for the verification of a change.

use std::sync::Arc;

use devart_common::colors::without_colors;
use devart_core::coding::test_results::{Results, Tests};
use devart_core::coding::verification::Counts;
use serde::{Deserialize, Serialize};

use super::indented;
use crate::directory::OWN_FOLDER;
use crate::shell::Ended;
use crate::{output, reports};

/// The room for the outputs of all scripts, and of one.
const ALL_OUTPUT_BYTES: usize = 160_000;
const OUTPUT_BYTES: usize = 16_000;
/// The same for a whole output that is stored as a file.
const WHOLE_OUTPUT_BYTES: usize = 4 << 20;
/// The failed tests, and the missing ones, that a verification names.
const NAMED_TESTS: usize = 40;

#[derive(Clone, Serialize, Deserialize)]
pub struct Run {
    stage: String,
    name: String,
    command: String,
    pub exit_code: Option<i32>,
    /// Why it failed whatever its exit code. No later script runs.
    pub problem: Option<String>,
    seconds: f64,
    output: String,
    /// The task's file with the whole output.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub output_file: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tests: Option<Tests>,
    /// Each test of its reports.
    #[serde(skip)]
    pub results: Option<Arc<Results>>,
    /// Set if it has failed, and `output` is cut.
    #[serde(skip)]
    pub whole_output: Option<WholeOutput>,
}

#[derive(Clone)]
pub struct WholeOutput {
    /// Empty until it is stored.
    pub name: String,
    pub text: String,
}

impl Run {
    /// `key` is `setup`, `--setup`, `services`, `verify.NAME`, `goal`, `only_if` or `script`. `count` scripts share the
    /// record.
    pub fn new(key: &str, command: &str, ended: &Ended, count: usize) -> Self {
        let (stage, name) = key
            .split_once('.')
            .unwrap_or((key.trim_start_matches('-'), key));
        let refusal = ended.refusal.as_deref().unwrap_or_default();
        let output = [&ended.printed.result, &ended.printed.errors, refusal].join("\n");
        let text = without_colors(output.trim_matches('\n'));
        let mut run = Self {
            stage: stage.to_owned(),
            name: name.to_owned(),
            command: command.to_owned(),
            exit_code: ended.status.as_ref().ok().and_then(|it| it.code()),
            problem: match &ended.status {
                Ok(status) => status.code().is_none().then(|| status.to_string()),
                Err(timeout) => Some(timeout.clone()),
            },
            seconds: ended.duration.as_millis() as f64 / 1000.0,
            output: output::end_of(&text, OUTPUT_BYTES.min(ALL_OUTPUT_BYTES / count)),
            output_file: None,
            tests: None,
            results: None,
            whole_output: None,
        };
        if !run.has_passed() && run.output != text {
            let (name, text) = (String::new(), output::end_of(&text, WHOLE_OUTPUT_BYTES));
            run.whole_output = Some(WholeOutput { name, text });
        }
        run
    }

    /// The record of a goal that cannot be started.
    pub fn of_invalid_goal(stage: &str, command: &str, problem: String) -> Self {
        Self {
            stage: stage.to_owned(),
            name: stage.to_owned(),
            command: command.to_owned(),
            exit_code: None,
            problem: Some(problem),
            seconds: 0.0,
            output: String::new(),
            output_file: None,
            tests: None,
            results: None,
            whole_output: None,
        }
    }

    pub fn name(&self) -> &str {
        &self.name
    }

    pub fn output(&self) -> &str {
        &self.output
    }

    /// Takes the results of its reports.
    pub fn count_tests(&mut self, mut results: Results) {
        if self.exit_code == Some(0) {
            results.keep_last_tries();
        }
        self.tests = Some(results.compare(None, 0));
        self.results = Some(Arc::new(results));
    }

    /// Compares its tests with those of the same command on the base. If it passes here without the
    /// report that it had there, all of them are missing. A base that fails may have stopped early,
    /// so the run of its `old` tests then shows what it has. `count` commands share the record.
    pub fn compare_tests(&mut self, base: &[Self], old: &[Self], count: usize, secrets: &[String]) {
        let base = self.among(base);
        let old = self.among(old);
        let old = old.filter(|_| base.is_some_and(|it| !it.has_passed()));
        let [before, old] = [base, old].map(|it| it.and_then(|it| it.results.as_deref()));
        let none = before.or(old).filter(|_| self.has_passed());
        let Some(results) = self.results.clone().or(none.map(|_| Arc::default())) else {
            return;
        };
        let most = (NAMED_TESTS / count).max(1);
        let mut tests = results.compare(before, most);
        let other = old.map(|it| results.compare(Some(it), most));
        if let Some(other) = other.filter(|it| it.missing > tests.missing) {
            tests = other;
        }
        let masked = |text: &str| output::readable(text.as_bytes(), secrets);
        for failure in &mut tests.failures {
            failure.name = reports::short_name(&masked(&failure.name));
            failure.message = reports::short_message(&masked(&failure.message));
        }
        for name in &mut tests.missing_names {
            *name = reports::short_name(&masked(name));
        }
        self.tests = Some(tests);
    }

    /// The run of the same `verify` command among these.
    fn among<'a>(&self, runs: &'a [Self]) -> Option<&'a Self> {
        let mut checks = runs.iter().filter(|it| it.is_check() && self.is_check());
        checks.find(|it| it.name == self.name)
    }

    /// For the runs beside the change's own, which share the size of its record.
    pub fn without_passing_output(mut self) -> Self {
        if self.has_passed() {
            self.output.clear();
        }
        self
    }

    /// Such as "208 passed, 140 skipped".
    pub fn counts(&self) -> Option<String> {
        let it = self.tests.as_ref()?;
        let [passed, failed, skipped] = [it.passed, it.failed, it.skipped].map(u64::from);
        Some(
            Counts {
                passed,
                failed,
                skipped,
                ..Counts::default()
            }
            .in_words(),
        )
    }

    /// A sentence if it has skipped a tenth of its tests or more.
    pub fn many_skips(&self) -> Option<String> {
        let (tests, results) = self.tests.as_ref().zip(self.results.as_ref())?;
        let [skipped, ran] = [tests.skipped, tests.passed + tests.failed].map(u64::from);
        let reason = results
            .commonest_skip_reason()
            .and_then(|it| it.lines().next());
        let reason = reason.map(|it| format!(", most often because of {it:.200?}"));
        (skipped > 0 && skipped * 9 >= ran).then(|| {
            let (name, all, reason) = (&self.name, skipped + ran, reason.unwrap_or_default());
            format!("verify.{name} skips {skipped} of {all} tests{reason}")
        })
    }

    pub fn is_setup(&self) -> bool {
        self.stage == "setup"
    }

    pub fn is_check(&self) -> bool {
        self.stage == "verify"
    }

    pub fn is_goal(&self) -> bool {
        self.stage == "goal"
    }

    pub fn has_passed(&self) -> bool {
        self.exit_code == Some(0)
            && self.problem.is_none()
            && self.tests.as_ref().is_none_or(|it| it.failed == 0)
    }

    /// The result in one line, for the log.
    pub fn summary(&self) -> String {
        let (name, seconds) = (&self.name, self.seconds);
        let stage = if self.is_check() { "verify." } else { "" };
        let counts = self
            .counts()
            .map(|it| format!(": {it}"))
            .unwrap_or_default();
        match self.has_passed() {
            true if self.is_goal() => format!("the goal is met, after {seconds:.1} s"),
            false if self.is_goal() => {
                let state = if self.problem.is_some() {
                    "broken"
                } else {
                    "not met"
                };
                format!(
                    "the goal is {state}, after {seconds:.1} s ({})",
                    self.cause()
                )
            }
            true => format!("{stage}{name} passed in {seconds:.1} s{counts}"),
            false => format!(
                "{stage}{name} failed after {seconds:.1} s ({}){counts}",
                self.cause()
            ),
        }
    }

    pub fn cause(&self) -> String {
        let code = || match self.exit_code.unwrap_or_default() {
            0 => "exit code 0, but its report has a failure".to_owned(),
            code => format!("exit code {code}"),
        };
        self.problem.clone().unwrap_or_else(code)
    }

    /// The result, for the agent.
    pub fn report(&self) -> String {
        let name = &self.name;
        if self.has_passed() {
            return format!("{name} passed.\n");
        }
        let cause = self.cause();
        let mut report = format!("{name} failed ({cause}):\n\n");
        for it in self.tests.iter().flat_map(|it| &it.failures) {
            let note = if it.is_new {
                ""
            } else {
                ", which also fails without your change,"
            };
            report += &format!(
                "The test {}{note} failed:\n\n{}\n",
                it.name,
                indented(&it.message)
            );
        }
        if self
            .tests
            .as_ref()
            .is_some_and(|it| !it.failures.is_empty())
        {
            report += "The command's output:\n\n";
        }
        report += &format!("{}\n", indented(&self.output));
        match &self.whole_output {
            Some(WholeOutput { name, .. }) => format!(
                "{report}That is only the end. Search the whole output for the failure: \
                 {OWN_FOLDER}/{name}\n\n"
            ),
            None => report,
        }
    }
}
