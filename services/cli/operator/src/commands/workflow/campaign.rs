//! Prints a campaign's assignments as a table, and what users can do next.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Result, ensure};
use devart_common::output::one_line;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::table::{Column, Format, counted, decimal};

const COLUMNS: [Column; 9] = [
    ("TEMPLATE", "key"),
    ("REPOSITORY", "repository"),
    ("STATE", "state"),
    ("GOAL", "goal"),
    ("VERIFICATION", "verification"),
    ("SIZE", "size"),
    ("COST", "cost_usd"),
    ("ID", "id"),
    ("PULL REQUEST", "pull_request"),
];
const FINISHED: [&str; 4] = ["DONE", "FAILED", "CANCELLED", "SKIPPED"];
/// In characters. `devart assign --show` prints the whole cause.
const LONGEST_CAUSE: usize = 400;

/// As `devart.campaign` returns it.
#[derive(Clone, PartialEq, Deserialize)]
pub struct Campaign {
    run_id: String,
    budget_usd: Value,
    cost_usd: Value,
    advice: Option<String>,
    budget_requests: usize,
    can_retry: bool,
    assignments: Vec<Row>,
}

#[derive(Clone, Default, PartialEq, Deserialize)]
#[serde(default)]
struct Row {
    id: String,
    key: String,
    repository: String,
    status: String,
    state: String,
    error: Option<String>,
    needs_attention: Option<String>,
    goal: Option<String>,
    verification: Option<String>,
    is_flaky: bool,
    edited_tests: usize,
    files: Option<usize>,
    additions: Option<usize>,
    deletions: Option<usize>,
    cost_usd: Value,
    pull_request: Value,
    turn_id: Option<String>,
    approval_id: Option<String>,
    has_waiting_diff: bool,
}

impl Row {
    fn is_finished(&self) -> bool {
        FINISHED.contains(&self.status.as_str())
    }

    fn waits_for_user(&self) -> bool {
        !self.is_finished()
            && (self.approval_id.is_some()
                || self.needs_attention.is_some()
                || self.state == "in_review")
    }

    /// A BLOCKED assignment waits for a place under `max_parallel`, which another one holds.
    fn is_moving(&self) -> bool {
        !self.is_finished() && !self.waits_for_user() && self.status != "BLOCKED"
    }

    /// Once a pull request exists, its goal is only reported.
    fn has_failing_diff(&self) -> bool {
        let misses_goal = self.goal.as_ref().is_some_and(|it| it != "met");
        self.has_waiting_diff
            && (self.verification.as_deref() == Some("failed")
                || self.is_flaky
                || misses_goal && self.pull_request.is_null())
    }

    fn verdict(&self) -> Option<String> {
        let status = self.verification.as_deref()?;
        let status = words(if self.is_flaky { "flaky" } else { status });
        Some(match self.edited_tests {
            0 => status,
            _ => status + ", edits tests",
        })
    }

    fn cells(&self) -> Value {
        json!({
            "key": self.key, "repository": self.repository, "state": words(&self.state),
            "goal": self.goal.as_deref().map(words),
            "verification": self.verdict(), "size": size([self]),
            "cost_usd": decimal(&self.cost_usd).filter(|it| !it.is_zero()).map(|_| &self.cost_usd),
            "id": self.id, "pull_request": self.pull_request["url"],
        })
    }
}

impl Campaign {
    /// Whether this template has assignments.
    pub fn has(&self, key: &str) -> bool {
        self.assignments.iter().any(|it| it.key == key)
    }

    /// Whether only users can move it on. `others` are the statuses of the remaining templates.
    pub fn waits_for_users(&self, others: &[&str]) -> bool {
        let is_still =
            |it: &&str| FINISHED.contains(it) || matches!(*it, "BLOCKED" | "AWAITING_APPROVAL");
        let mut rows = self.assignments.iter();
        others.iter().all(is_still)
            && !rows.clone().any(Row::is_moving)
            && (rows.any(Row::waits_for_user) || others.contains(&"AWAITING_APPROVAL"))
    }

    /// A task that waits for an agent while none works.
    pub fn stalled(&self) -> Option<&str> {
        let mut rows = self.assignments.iter();
        if rows.clone().any(|it| it.state == "working") {
            return None;
        }
        let row = rows.find(|it| it.is_moving())?;
        Some(row.turn_id.as_deref().unwrap_or(&row.id))
    }

    /// The names and states to show while following: the counts, and the running assignments.
    pub fn progress(&self) -> Vec<(String, String)> {
        let states = self.states().into_iter();
        let counts = states.map(|(state, count)| (format!("    {state}"), count.to_string()));
        let working = self.assignments.iter().filter(|it| it.state == "working");
        let working = working.map(|it| (one_line(&it.repository), words(&it.state)));
        counts.chain(working).collect()
    }

    pub fn require_no_failure(&self) -> Result<()> {
        let has_failed = |it: &&Row| {
            it.status == "FAILED" || it.needs_attention.is_some() || it.has_failing_diff()
        };
        let count = self.assignments.iter().filter(has_failed).count();
        ensure!(
            count == 0,
            "{} failed, failed verification, missed the goal or needed attention",
            counted(count, "assignment", "assignments")
        );
        Ok(())
    }

    pub fn print(&self, page: Option<&str>, waits_for_users: bool) {
        let keys = BTreeSet::from_iter(self.assignments.iter().map(|it| &it.key));
        let columns = &COLUMNS[usize::from(keys.len() < 2)..];
        say!("");
        let rows = self.assignments.iter().map(Row::cells).collect();
        Format::default().list(rows, columns, "It has no assignments.");
        let mut paragraphs = vec![self.totals(), self.causes()];
        paragraphs.extend(self.advice.as_deref().map(one_line));
        paragraphs.extend(self.decisions(page));
        let id = &self.run_id;
        paragraphs.extend(self.budget_advice());
        if self.can_retry {
            paragraphs.push(format!("To retry what failed: devart workflow retry {id}"));
        }
        if waits_for_users {
            paragraphs.push(format!(
                "Only users can move this campaign on. Afterwards: devart workflow status {id} \
                 --follow"
            ));
        }
        for paragraph in paragraphs.iter().filter(|it| !it.is_empty()) {
            say!("\n{paragraph}");
        }
    }

    fn budget_advice(&self) -> Option<String> {
        let count = counted(self.budget_requests, "assignment waits", "assignments wait");
        (self.budget_requests > 0).then(|| {
            format!(
                "{count} because the run's budget is too low for the next model call. To raise it \
                 for all: devart budget set run {} USD",
                self.run_id
            )
        })
    }

    fn states(&self) -> BTreeMap<String, usize> {
        let mut counts = BTreeMap::new();
        for row in &self.assignments {
            *counts.entry(words(&row.state)).or_default() += 1;
        }
        counts
    }

    fn totals(&self) -> String {
        let usd = |it| decimal(it).map(|it| format!("${}", it.normalize()));
        let states = self.states().into_iter();
        let states = Vec::from_iter(states.map(|(state, count)| format!("{count} {state}")));
        let count = counted(self.assignments.len(), "assignment", "assignments");
        let mut parts = vec![match states.is_empty() {
            true => count,
            false => format!("{count}: {}", states.join(", ")),
        }];
        parts.extend(size(&self.assignments));
        let cost = usd(&self.cost_usd).unwrap_or_default();
        parts.push(match usd(&self.budget_usd) {
            Some(budget) => format!("{cost} of {budget} spent"),
            None => format!("{cost} spent"),
        });
        parts.join(". ") + "."
    }

    /// Each cause once, below the repositories that have it.
    fn causes(&self) -> String {
        let mut causes = BTreeMap::<String, Vec<&str>>::new();
        for row in &self.assignments {
            if let Some(cause) = row.error.as_ref().or(row.needs_attention.as_ref()) {
                let mut short: String = cause.trim().chars().take(LONGEST_CAUSE).collect();
                if short.len() < cause.trim().len() {
                    short += &format!("… (devart assign --show {})", row.id);
                }
                causes.entry(short).or_default().push(&row.repository);
            }
        }
        let lines = causes.iter().map(|(cause, names)| {
            format!("{}:\n    {}", one_line(&names.join(", ")), one_line(cause))
        });
        Vec::from_iter(lines).join("\n")
    }

    /// The waiting diffs, and then the other approvals, of which several rows can share one.
    fn decisions(&self, page: Option<&str>) -> [String; 2] {
        let commands = |is_diff: bool| {
            let mut seen = BTreeSet::new();
            let rows = self.assignments.iter();
            let rows = rows.filter(|it| it.has_waiting_diff == is_diff);
            Vec::from_iter(rows.filter_map(|it| {
                let id = it.approval_id.as_ref().filter(|id| seen.insert(*id))?;
                Some(one_line(&format!(
                    "    devart inbox {id}  # {}",
                    it.repository
                )))
            }))
        };
        let (diffs, others) = (commands(true), commands(false));
        let page = page.map_or("in the console".to_owned(), |it| format!("at {it}"));
        let review = format!(
            "{} for approval. Review {page}, or read a diff here and then use devart approve, \
             revise or reject:",
            counted(diffs.len(), "diff waits", "diffs wait")
        );
        let decide = counted(others.len(), "other request waits", "other requests wait");
        [(review, diffs), (decide + " for approval:", others)].map(
            |(head, commands)| match commands.is_empty() {
                true => String::new(),
                false => format!("{head}\n{}", commands.join("\n")),
            },
        )
    }
}

/// The size of these assignments' changes together, if any has one.
fn size<'a>(rows: impl IntoIterator<Item = &'a Row>) -> Option<String> {
    let sizes = rows.into_iter().filter(|it| it.files.is_some());
    let sizes =
        sizes.map(|it| [it.files, it.additions, it.deletions].map(Option::unwrap_or_default));
    let [files, added, deleted] = sizes.reduce(|a, b| [0, 1, 2].map(|at| a[at] + b[at]))?;
    Some(format!(
        "{}, +{added} -{deleted}",
        counted(files, "file", "files")
    ))
}

fn words(state: &str) -> String {
    one_line(&state.replace('_', " "))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn campaign(rows: &[&Value]) -> Campaign {
        let whole = json!({
            "run_id": "r", "budget_usd": 100, "cost_usd": 0.250, "can_retry": false,
            "budget_requests": 0, "assignments": rows,
        });
        serde_json::from_value(whole).expect("a campaign")
    }

    fn row(status: &str, state: &str) -> Value {
        json!({"id": "i", "repository": format!("a/{state}"), "status": status, "state": state})
    }

    #[test]
    fn it_waits_for_users_only_when_nothing_else_can_move() {
        let (review, blocked) = (row("WAITING", "in_review"), row("BLOCKED", "queued"));
        let (done, ending) = (row("DONE", "not_needed"), row("WAITING", "no_change"));
        let queued = row("WAITING", "queued");
        for (rows, others, expected) in [
            (&[&review, &blocked, &done][..], &["BLOCKED"][..], true),
            (&[&done], &["AWAITING_APPROVAL"], true),
            (&[&review], &["IN_PROGRESS"], false),
            (&[&review, &queued], &[], false),
            (&[&review, &ending], &[], false),
            (&[&done, &blocked], &[], false),
        ] {
            let found = campaign(rows).waits_for_users(others);
            assert_eq!(found, expected, "{rows:?} {others:?}");
        }
        assert_eq!(campaign(&[&review, &queued]).stalled(), Some("i"));
        assert_eq!(
            campaign(&[&row("WAITING", "working"), &queued]).stalled(),
            None
        );
    }

    #[test]
    fn totals_causes_and_decisions_summarize_the_rows() {
        let diff = json!({
            "repository": "a/b", "status": "WAITING", "state": "needs_approval", "files": 1,
            "additions": 2, "deletions": 3, "approval_id": "p", "has_waiting_diff": true,
        });
        let mut failed = row("FAILED", "failed");
        failed["error"] = json!("setup\nfailed");
        let it = campaign(&[&diff, &failed, &failed]);
        assert_eq!(
            it.totals(),
            "3 assignments: 2 failed, 1 needs approval. 1 file, +2 -3. $0.25 of $100 spent."
        );
        assert_eq!(it.causes(), "a/failed, a/failed:\n    setup failed");
        let [diffs, others] = it.decisions(None);
        assert!(diffs.ends_with("\n    devart inbox p  # a/b"), "{diffs}");
        assert_eq!(others, "");
        assert!(it.require_no_failure().is_err());
        assert!(campaign(&[&diff]).require_no_failure().is_ok());
    }

    #[test]
    fn a_diff_that_misses_its_goal_is_a_failure_until_it_has_a_pull_request() {
        let (none, pull) = (Value::Null, json!({"url": "u"}));
        for (goal, pull, is_ok) in [
            ("met", &none, true),
            ("failed", &none, false),
            ("not_run", &none, false),
            ("failed", &pull, true),
        ] {
            let diff = json!({
                "has_waiting_diff": true, "verification": "not_verified", "goal": goal,
                "pull_request": pull,
            });
            let found = campaign(&[&diff]).require_no_failure();
            assert_eq!(found.is_ok(), is_ok, "{diff}");
        }
    }

    #[test]
    fn a_spent_budget_names_the_command_that_raises_it() {
        let mut it = campaign(&[]);
        assert_eq!(it.budget_advice(), None);
        it.budget_requests = 2;
        let advice = it.budget_advice().expect("advice");
        assert!(advice.starts_with("2 assignments wait"), "{advice}");
        assert!(advice.ends_with("devart budget set run r USD"), "{advice}");
    }
}
