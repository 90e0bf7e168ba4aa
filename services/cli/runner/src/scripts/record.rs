//! The record of a script that has run, for the verification of a change.

use devart_common::colors::without_colors;
use serde::{Deserialize, Serialize};

use super::indented;
use crate::directory::OWN_FOLDER;
use crate::output;
use crate::shell::Ended;

/// The room for the outputs of all scripts, and of one.
const ALL_OUTPUT_BYTES: usize = 160_000;
const OUTPUT_BYTES: usize = 16_000;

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
    /// `key` is `setup`, `--setup`, `services`, `verify.NAME` or `goal`. `count` scripts share the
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
            whole_output: None,
        };
        if !run.has_passed() && run.output != text {
            let name = String::new();
            run.whole_output = Some(WholeOutput { name, text });
        }
        run
    }

    /// The record of a goal that cannot be started.
    pub fn of_invalid_goal(command: &str, problem: String) -> Self {
        Self {
            stage: "goal".to_owned(),
            name: "goal".to_owned(),
            command: command.to_owned(),
            exit_code: None,
            problem: Some(problem),
            seconds: 0.0,
            output: String::new(),
            output_file: None,
            whole_output: None,
        }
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
        self.exit_code == Some(0) && self.problem.is_none()
    }

    /// The result in one line, for the log.
    pub fn summary(&self) -> String {
        let (name, seconds) = (&self.name, self.seconds);
        let stage = if self.is_check() { "verify." } else { "" };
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
            true => format!("{stage}{name} passed in {seconds:.1} s"),
            false => format!(
                "{stage}{name} failed after {seconds:.1} s ({})",
                self.cause()
            ),
        }
    }

    fn cause(&self) -> String {
        let code = || format!("exit code {}", self.exit_code.unwrap_or_default());
        self.problem.clone().unwrap_or_else(code)
    }

    /// The result, for the agent.
    pub fn report(&self) -> String {
        let name = &self.name;
        if self.has_passed() {
            return format!("{name} passed.\n");
        }
        let cause = self.cause();
        let report = format!("{name} failed ({cause}):\n\n{}\n", indented(&self.output));
        match &self.whole_output {
            Some(WholeOutput { name, .. }) => format!(
                "{report}That is only the end. Search the whole output for the failure: \
                 {OWN_FOLDER}/{name}\n\n"
            ),
            None => report,
        }
    }
}
