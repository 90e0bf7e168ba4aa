//! Prints a campaign's assignments as a table, and what users can do next.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Result, ensure};
use devart_api_types::assignment::AssignmentSummary;
use devart_api_types::campaign::{Campaign, CampaignRun};
use devart_api_types::scalar::Usd;
use devart_common::output::one_line;
use devart_core::coding::state::State;
use devart_core::coding::view::{Action, View};
use uuid::Uuid;

use super::row::{cells, size, words};
use super::selection::quoted;
use super::waits;
use crate::table::{Column, Format, counted};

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

/// What the commands say about a campaign.
#[derive(Clone, PartialEq)]
pub struct Report(pub Campaign);

impl Report {
    fn summaries(&self) -> impl Iterator<Item = &AssignmentSummary> + Clone {
        self.0.assignments.iter().map(|it| &it.summary)
    }

    fn views(&self) -> impl Iterator<Item = &View> + Clone {
        self.summaries().map(|it| &it.view)
    }

    /// Whether this template has assignments.
    pub fn has(&self, key: &str) -> bool {
        self.0.assignments.iter().any(|it| it.key == key)
    }

    /// Whether only users can move it on. `others` are the statuses of the remaining templates.
    pub fn waits_for_users(&self, others: &[&str]) -> bool {
        let is_still = |it: &&str| {
            matches!(
                *it,
                "DONE" | "FAILED" | "CANCELLED" | "SKIPPED" | "BLOCKED" | "AWAITING_APPROVAL"
            )
        };
        others.iter().all(is_still)
            && !self.views().any(View::is_moving)
            && (self.views().any(View::is_at_rest) || others.contains(&"AWAITING_APPROVAL"))
    }

    /// A task that waits for an agent while none works.
    pub fn stalled(&self) -> Option<Uuid> {
        if self.views().any(|it| it.state == State::Working) {
            return None;
        }
        let mut rows = self.0.assignments.iter();
        let row = rows.find(|it| it.summary.view.is_moving())?;
        let turn = row
            .turn_id
            .filter(|_| row.summary.view.shown_state != State::Trial);
        Some(turn.unwrap_or(row.summary.id))
    }

    /// The names and states to show while following: the counts, and the running assignments.
    pub fn progress(&self) -> Vec<(String, String)> {
        let states = self.states().into_iter();
        let counts = states.map(|(state, count)| (format!("    {state}"), count.to_string()));
        let working = self
            .summaries()
            .filter(|it| it.view.state == State::Working);
        let working = working.map(|it| (one_line(&it.repository), words(it.view.state)));
        counts.chain(working).collect()
    }

    pub fn require_no_failure(&self) -> Result<()> {
        let count = self.views().filter(|it| it.failure.is_some()).count();
        ensure!(
            count == 0,
            "{} failed, failed verification, missed the goal or needed attention",
            counted(count, "assignment", "assignments")
        );
        Ok(())
    }

    pub fn print(&self, page: Option<&str>, waits_for_users: bool) {
        let keys = BTreeSet::from_iter(self.0.assignments.iter().map(|it| &it.key));
        let rows = Vec::from_iter(self.0.assignments.iter().map(cells));
        let is_shown = |(_, member): &Column| match *member {
            "key" => keys.len() > 1,
            _ => !OPTIONAL.contains(member) || rows.iter().any(|it| !it[member].is_null()),
        };
        let columns = Vec::from_iter(COLUMNS.into_iter().filter(is_shown));
        say!("");
        Format::default().list(rows, &columns, "It has no assignments.");
        let mut paragraphs = vec![self.totals(), self.causes(), self.waits()];
        paragraphs.extend(self.0.advice.as_deref().map(one_line));
        paragraphs.extend(self.decisions(page));
        paragraphs.push(self.next_steps());
        paragraphs.extend(self.0.runs.iter().filter_map(budget_advice));
        for CampaignRun { id, .. } in self.0.runs.iter().filter(|it| it.can_retry) {
            paragraphs.push(format!(
                "To retry what failed or was cancelled: devart workflow retry {id}"
            ));
        }
        let id = &self.0.run_id;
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
        let rows = self.summaries();
        waits::describe(
            rows.filter_map(|it| Some((it.repository.clone(), it.view.waiting.as_ref()?))),
        )
    }

    /// The commands that would move rows on.
    fn next_steps(&self) -> String {
        let name = quoted(&self.0.workflow);
        let next = |action| {
            self.views()
                .filter(|it| it.next_action == Some(action))
                .count()
        };
        let previews = self
            .0
            .assignments
            .iter()
            .filter(|it| it.has_preview)
            .count();
        let is_ordered = self.0.merge_order.is_some();
        let steps = [
            (previews, "read", "of the dry run", "diff", ""),
            (
                next(Action::Redo),
                "redo",
                "with earlier instructions",
                "revise",
                " --redo",
            ),
            (next(Action::Ready), "mark", "as ready", "ready", ""),
            (
                next(Action::Update),
                "update",
                "from the base",
                "update",
                "",
            ),
            (next(Action::Merge), "merge", "now", "merge", ""),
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
        for view in self.views() {
            *counts.entry(words(view.shown_state)).or_default() += 1;
        }
        counts
    }

    fn totals(&self) -> String {
        let usd = |it: Usd| format!("${}", it.0.normalize());
        let states = self.states().into_iter();
        let states = Vec::from_iter(states.map(|(state, count)| format!("{count} {state}")));
        let count = counted(self.0.assignments.len(), "assignment", "assignments");
        let mut parts = vec![match states.is_empty() {
            true => count,
            false => format!("{count}: {}", states.join(", ")),
        }];
        parts.extend(size(self.views()));
        let cost = usd(self.0.cost_usd);
        parts.push(match self.0.budget_usd.map(usd) {
            Some(budget) => format!("{cost} of {budget} spent"),
            None => format!("{cost} spent"),
        });
        parts.join(". ") + "."
    }

    /// Each cause once, below the repositories that have it.
    fn causes(&self) -> String {
        let mut causes = BTreeMap::<String, Vec<&str>>::new();
        for row in self.summaries() {
            let cause = row.error.as_ref().or(row.view.needs_attention.as_ref());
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
            let rows = self.0.assignments.iter();
            let rows = rows.filter(|it| it.has_waiting_diff == is_diff);
            Vec::from_iter(rows.filter_map(|it| {
                let id = it.approval_id.as_ref().filter(|id| seen.insert(*id))?;
                Some(one_line(&format!(
                    "    devart inbox {id}  # {}",
                    it.summary.repository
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
            let name = quoted(&self.0.workflow);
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

fn budget_advice(run: &CampaignRun) -> Option<String> {
    let waiting = usize::try_from(run.budget_requests)
        .ok()
        .filter(|it| *it > 0)?;
    Some(format!(
        "{} because the run's budget is too low for the next model call. To raise it for all: \
         devart budget set run {} USD",
        counted(waiting, "assignment waits", "assignments wait"),
        run.id
    ))
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::super::row::tests::row;
    use super::*;

    const ID: Uuid = Uuid::nil();

    fn campaign(rows: &[&Value]) -> Report {
        let run = json!({
            "id": ID, "status": "RUNNING", "started_at": "2027-01-01T00:00:00Z", "cost_usd": 0,
            "can_retry": false, "budget_requests": 0,
        });
        let rows = Vec::from_iter(rows.iter().map(|it| row((*it).clone())));
        let whole = json!({
            "run_id": ID, "budget_usd": 100, "cost_usd": 0.250, "workflow": "w", "runs": [run],
            "status": "RUNNING", "budget_requests": 0, "can_retry": false, "assignments": rows,
        });
        Report(serde_json::from_value(whole).expect("a campaign"))
    }

    #[test]
    fn it_waits_for_users_only_when_nothing_else_can_move() {
        let [review, blocked, ending, queued] =
            ["user", "other_work", "devart", "agent"].map(|it| json!({"mover": it}));
        let done = json!({"status": "DONE"});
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
        assert_eq!(campaign(&[&review, &queued]).stalled(), Some(ID));
        let working = json!({"state": "working", "mover": "agent"});
        assert_eq!(campaign(&[&working, &queued]).stalled(), None);
    }

    #[test]
    fn totals_causes_and_decisions_summarize_the_rows() {
        let diff = json!({
            "shown_state": "needs_approval", "files": 1, "additions": 2, "deletions": 3,
            "approval_id": ID, "has_waiting_diff": true,
        });
        let failed = json!({
            "repository": "a/failed", "shown_state": "failed", "error": "setup\nfailed",
            "failure": "the assignment is FAILED",
        });
        let it = campaign(&[&diff, &failed, &failed]);
        assert_eq!(
            it.totals(),
            "3 assignments: 2 failed, 1 needs approval. 1 file, +2 -3. $0.25 of $100 spent."
        );
        assert_eq!(it.causes(), "a/failed, a/failed:\n    setup\n    failed");
        let [diffs, others] = it.decisions(None);
        assert!(
            diffs.ends_with(&format!("\n    devart inbox {ID}  # a/b")),
            "{diffs}"
        );
        assert_eq!(others, "");
        assert!(it.require_no_failure().is_err());
        assert!(campaign(&[&diff]).require_no_failure().is_ok());
    }

    #[test]
    fn each_next_action_names_its_command() {
        let [update, merge] = ["update", "merge"].map(|it| json!({"next_action": it}));
        let mut it = campaign(&[&update, &update, &merge]);
        assert_eq!(
            it.next_steps(),
            "To update 2 changes from the base: devart campaign update w\n\
             To merge 1 change now: devart campaign merge w"
        );
        let order = json!({"ordered_by": "ada", "since": "2027-01-01T00:00:00Z"});
        it.0.merge_order = serde_json::from_value(order).expect("an order");
        assert!(it.next_steps().ends_with("merge w --stop"));
    }

    #[test]
    fn a_spent_budget_names_the_command_that_raises_it() {
        let mut it = campaign(&[]).0.runs.remove(0);
        assert_eq!(budget_advice(&it), None);
        it.budget_requests = 2;
        let advice = budget_advice(&it).expect("advice");
        assert!(advice.starts_with("2 assignments wait"), "{advice}");
        assert!(
            advice.ends_with(&format!("devart budget set run {ID} USD")),
            "{advice}"
        );
    }
}
