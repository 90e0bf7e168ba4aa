//! One assignment in a campaign's table.

use devart_common::output::one_line;
use devart_core::coding::verification::Verdict;
use serde::Deserialize;
use serde_json::{Value, json};

use super::waits::Wait;
use crate::table::{counted, decimal};

pub const FINISHED: [&str; 4] = ["DONE", "FAILED", "CANCELLED", "SKIPPED"];

/// As `devart.campaign` returns it. `devart.assignment` has the fields that select a row.
#[derive(Clone, Default, PartialEq, Deserialize)]
#[serde(default)]
pub struct Row {
    pub id: String,
    pub run_id: String,
    pub key: String,
    pub repository: String,
    pub status: String,
    pub state: String,
    pub waiting: Option<Wait>,
    pub outcome: Option<String>,
    pub error: Option<String>,
    pub needs_attention: Option<String>,
    pub why_not_needed: Option<String>,
    pub has_earlier_instructions: bool,
    goal: Option<String>,
    verdict: Option<Verdict>,
    is_flaky: bool,
    tests: Option<Tests>,
    edited_tests: usize,
    changes_workflows: bool,
    made_by: Option<String>,
    files: Option<usize>,
    additions: Option<usize>,
    deletions: Option<usize>,
    cost_usd: Value,
    pub pull_request: Value,
    pub turn_id: Option<String>,
    pub approval_id: Option<String>,
    pub has_waiting_diff: bool,
    pub has_preview: bool,
}

#[derive(Clone, Default, PartialEq, Deserialize)]
#[serde(default)]
struct Tests {
    passed: usize,
    failed: usize,
    skipped: usize,
    missing: usize,
}

impl Row {
    /// The most exact state, such as `conflict` for a row that is `in_review`.
    pub fn shown_state(&self) -> &str {
        self.waiting.as_ref().map_or(&self.state, |it| &it.state)
    }

    pub fn is_finished(&self) -> bool {
        FINISHED.contains(&self.status.as_str())
    }

    pub fn has_open_pull(&self) -> bool {
        self.pull_request["state"] == "open"
    }

    pub fn is_declined(&self) -> bool {
        self.outcome.as_deref() == Some("declined")
    }

    /// Whether `--redo` takes it without `--repo`.
    pub fn can_be_redone(&self) -> bool {
        self.has_earlier_instructions
            && !self.is_declined()
            && self.status != "DONE"
            && self.shown_state() != "changed_by_user"
    }

    pub fn waits_for_user(&self) -> bool {
        !self.is_finished()
            && (self.approval_id.is_some()
                || self.needs_attention.is_some()
                || self.state == "in_review")
    }

    /// A BLOCKED assignment waits for a place under `max_parallel`, which another one holds.
    pub fn is_moving(&self) -> bool {
        let is_held = self.status == "BLOCKED" && self.shown_state() != "screening";
        !self.is_finished() && !self.waits_for_user() && !is_held
    }

    /// Once a pull request exists, its goal is only reported.
    pub fn has_failing_diff(&self) -> bool {
        let misses_goal = self.goal.as_ref().is_some_and(|it| it != "met");
        self.has_waiting_diff
            && (self.verdict == Some(Verdict::Failed)
                || self.is_flaky
                || misses_goal && self.pull_request.is_null())
    }

    fn verdict(&self) -> Option<String> {
        let verdict = self.verdict?;
        let edits_tests = self.edited_tests > 0 && verdict != Verdict::TestsChanged;
        let marks = [
            Some(verdict.in_words().to_owned()),
            self.is_flaky.then(|| "flaky".to_owned()),
            edits_tests.then(|| "edits tests".to_owned()),
            self.changes_workflows.then(|| "edits workflows".to_owned()),
        ];
        Some(Vec::from_iter(marks.into_iter().flatten()).join(", "))
    }

    pub fn cells(&self) -> Value {
        let mark = match self.has_earlier_instructions {
            true => " (earlier instructions)",
            false => "",
        };
        json!({
            "key": self.key, "repository": self.repository,
            "state": words(self.shown_state()) + mark, "goal": self.goal.as_deref().map(words),
            "verdict": self.verdict(), "tests": self.tests.as_ref().map(Tests::counts),
            "made_by": self.made_by, "size": size([self]),
            "cost_usd": decimal(&self.cost_usd).filter(|it| !it.is_zero()).map(|_| &self.cost_usd),
            "id": self.id, "pull_request": self.pull_request["url"],
        })
    }
}

impl Tests {
    fn counts(&self) -> String {
        let others = [
            (self.failed, "failed"),
            (self.skipped, "skipped"),
            (self.missing, "missing"),
        ];
        let others = others.into_iter().filter(|(count, _)| *count > 0);
        let all = [(self.passed, "passed")].into_iter().chain(others);
        Vec::from_iter(all.map(|(count, word)| format!("{count} {word}"))).join(", ")
    }
}

/// The size of these assignments' changes together, if any has one.
pub fn size<'a>(rows: impl IntoIterator<Item = &'a Row>) -> Option<String> {
    let sizes = rows.into_iter().filter(|it| it.files.is_some());
    let sizes =
        sizes.map(|it| [it.files, it.additions, it.deletions].map(Option::unwrap_or_default));
    let [files, added, deleted] = sizes.reduce(|a, b| [0, 1, 2].map(|at| a[at] + b[at]))?;
    Some(format!(
        "{}, +{added} -{deleted}",
        counted(files, "file", "files")
    ))
}

pub fn words(state: &str) -> String {
    match state {
        "publishing" => "waiting to be published".to_owned(),
        _ => one_line(&state.replace('_', " ")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_verdict_comes_before_its_marks() {
        for (row, verdict) in [
            (
                json!({"verdict": "verified", "edited_tests": 1}),
                "verified, edits tests",
            ),
            (
                json!({"verdict": "tests_changed", "edited_tests": 1}),
                "tests changed",
            ),
            (
                json!({"verdict": "unproven", "is_flaky": true}),
                "unproven, flaky",
            ),
            (json!({"verdict": "no_new_failures"}), "no new failures"),
        ] {
            let row: Row = serde_json::from_value(row).expect("a row");
            assert_eq!(row.cells()["verdict"], verdict);
        }
    }
}
