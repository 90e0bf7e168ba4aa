//! Prints a campaign's assignments as a table, and what users can do next.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Result, ensure};
use devart_common::output::one_line;
use serde::Deserialize;
use serde_json::Value;

use super::row::{FINISHED, Row, size, words};
use super::selection::quoted;
use super::waits;
use crate::table::{Column, Format, counted, decimal};

const COLUMNS: [Column; 11] = [
    ("TEMPLATE", "key"),
    ("REPOSITORY", "repository"),
    ("STATE", "state"),
    ("GOAL", "goal"),
    ("VERDICT", "verdict"),
    ("TESTS", "tests"),
    ("MADE BY", "made_by"),
    ("SIZE", "size"),
    ("COST", "cost_usd"),
    ("ID", "id"),
    ("PULL REQUEST", "pull_request"),
];
/// The columns that are left out while no row has a value in them.
const OPTIONAL: [&str; 3] = ["goal", "tests", "made_by"];
/// With more waiting diffs, only the command that groups them is printed.
const MOST_LISTED_DIFFS: usize = 5;
/// In characters. `devart assign --show` prints the whole cause.
const LONGEST_CAUSE: usize = 400;

/// As `devart.campaign` returns it.
#[derive(Clone, PartialEq, Deserialize)]
pub struct Campaign {
    run_id: String,
    workflow: String,
    budget_usd: Value,
    cost_usd: Value,
    advice: Option<String>,
    #[serde(default)]
    merge_order: Value,
    runs: Vec<Run>,
    pub(super) assignments: Vec<Row>,
}

#[derive(Clone, PartialEq, Deserialize)]
struct Run {
    id: String,
    budget_requests: usize,
    can_retry: bool,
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
        let rows = Vec::from_iter(self.assignments.iter().map(Row::cells));
        let is_shown = |(_, member): &Column| match *member {
            "key" => keys.len() > 1,
            _ => !OPTIONAL.contains(member) || rows.iter().any(|it| !it[member].is_null()),
        };
        let columns = Vec::from_iter(COLUMNS.into_iter().filter(is_shown));
        say!("");
        Format::default().list(rows, &columns, "It has no assignments.");
        let mut paragraphs = vec![self.totals(), self.causes(), self.waits()];
        paragraphs.extend(self.advice.as_deref().map(one_line));
        paragraphs.extend(self.decisions(page));
        paragraphs.push(self.next_steps());
        paragraphs.extend(self.runs.iter().filter_map(Run::budget_advice));
        for Run { id, .. } in self.runs.iter().filter(|it| it.can_retry) {
            paragraphs.push(format!(
                "To retry what failed or was cancelled: devart workflow retry {id}"
            ));
        }
        let id = &self.run_id;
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

    /// What is stuck, on whom, and since when.
    fn waits(&self) -> String {
        let rows = self.assignments.iter();
        waits::describe(rows.filter_map(|it| Some((it.repository.clone(), it.waiting.as_ref()?))))
    }

    /// The commands that would move rows on.
    fn next_steps(&self) -> String {
        let name = quoted(&self.workflow);
        let count = |is_meant: &dyn Fn(&Row) -> bool| {
            self.assignments.iter().filter(|it| is_meant(it)).count()
        };
        let is_in = |states: &[&str]| count(&|it| states.contains(&it.shown_state()));
        let is_ordered = self.merge_order.is_object();
        let by_hand = |count| if is_ordered { 0 } else { count };
        let steps = [
            (
                count(&|it| it.has_preview),
                "read",
                "of the dry run",
                "diff",
                "",
            ),
            (
                count(&Row::can_be_redone),
                "redo",
                "with earlier instructions",
                "revise",
                " --redo",
            ),
            (by_hand(is_in(&["draft"])), "mark", "as ready", "ready", ""),
            (
                is_in(&["conflict", "behind"]),
                "update",
                "from the base",
                "update",
                "",
            ),
            (by_hand(is_in(&["ready"])), "merge", "now", "merge", ""),
        ];
        let steps = steps.into_iter().filter(|it| it.0 > 0);
        let mut lines = Vec::from_iter(steps.map(|(count, verb, rest, command, option)| {
            let count = counted(count, "change", "changes");
            format!("To {verb} {count} {rest}: devart campaign {command} {name}{option}")
        }));
        lines.extend(is_ordered.then(|| {
            format!(
                "Pull requests are merged when they are ready. To end that order: devart campaign \
                 merge {name} --stop"
            )
        }));
        lines.join("\n")
    }

    fn states(&self) -> BTreeMap<String, usize> {
        let mut counts = BTreeMap::new();
        for row in &self.assignments {
            *counts.entry(words(row.shown_state())).or_default() += 1;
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
            let cause = row.error.as_ref().or(row.needs_attention.as_ref());
            if let Some(cause) = cause.or(row.why_not_needed.as_ref()) {
                let mut short: String = cause.trim().chars().take(LONGEST_CAUSE).collect();
                if short.len() < cause.trim().len() {
                    short += &format!("… (devart assign --show {})", row.id);
                }
                causes.entry(short).or_default().push(&row.repository);
            }
        }
        let lines = causes.iter().map(|(cause, names)| {
            let lines = cause.lines().map(|it| format!("\n    {}", one_line(it)));
            format!("{}:{}", waits::some_of(names), String::from_iter(lines))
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
        let (mut diffs, others) = (commands(true), commands(false));
        let page = page.map_or("in the console".to_owned(), |it| format!("at {it}"));
        let review = format!(
            "{} for approval. Review {page}, or here:",
            counted(diffs.len(), "diff waits", "diffs wait")
        );
        if !diffs.is_empty() {
            diffs.truncate(if diffs.len() > MOST_LISTED_DIFFS {
                0
            } else {
                MOST_LISTED_DIFFS
            });
            let name = quoted(&self.workflow);
            diffs.insert(
                0,
                format!("    devart campaign diff {name}  # each distinct change once"),
            );
        }
        let decide = counted(others.len(), "other request waits", "other requests wait");
        [(review, diffs), (decide + " for approval:", others)].map(
            |(head, commands)| match commands.is_empty() {
                true => String::new(),
                false => format!("{head}\n{}", commands.join("\n")),
            },
        )
    }
}

impl Run {
    fn budget_advice(&self) -> Option<String> {
        let count = counted(self.budget_requests, "assignment waits", "assignments wait");
        (self.budget_requests > 0).then(|| {
            format!(
                "{count} because the run's budget is too low for the next model call. To raise it \
                 for all: devart budget set run {} USD",
                self.id
            )
        })
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn campaign(rows: &[&Value]) -> Campaign {
        let whole = json!({
            "run_id": "r", "budget_usd": 100, "cost_usd": 0.250, "workflow": "w",
            "runs": [{"id": "r", "can_retry": false, "budget_requests": 0}], "assignments": rows,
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
        assert_eq!(it.causes(), "a/failed, a/failed:\n    setup\n    failed");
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
                "has_waiting_diff": true, "verdict": "not_run", "goal": goal,
                "pull_request": pull,
            });
            let found = campaign(&[&diff]).require_no_failure();
            assert_eq!(found.is_ok(), is_ok, "{diff}");
        }
    }

    #[test]
    fn each_state_of_a_pull_request_names_its_next_command() {
        let waiting = |state: &str| {
            let mut it = row("WAITING", "in_review");
            it["waiting"] = json!({"state": state});
            it
        };
        let mut it = campaign(&[&waiting("conflict"), &waiting("behind"), &waiting("ready")]);
        assert_eq!(
            it.next_steps(),
            "To update 2 changes from the base: devart campaign update w\n\
             To merge 1 change now: devart campaign merge w"
        );
        it.merge_order = json!({"method": "squash"});
        assert!(!it.next_steps().contains("To merge"));
        assert!(it.next_steps().ends_with("merge w --stop"));
    }

    #[test]
    fn a_spent_budget_names_the_command_that_raises_it() {
        let mut it = campaign(&[]).runs.remove(0);
        assert_eq!(it.budget_advice(), None);
        it.budget_requests = 2;
        let advice = it.budget_advice().expect("advice");
        assert!(advice.starts_with("2 assignments wait"), "{advice}");
        assert!(advice.ends_with("devart budget set run r USD"), "{advice}");
    }
}
