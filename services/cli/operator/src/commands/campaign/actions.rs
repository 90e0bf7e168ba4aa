//! Marks pull requests as ready, updates, merges and closes them, each in its own request.

use anyhow::Result;
use clap::Args;
use devart_api_types::assignment::AssignmentSummary;
use serde_json::{Value, json};

use super::results::{self, Kind, Outcome};
use super::selection::Selection;
use crate::question::confirm;
use crate::remote::{Remote, without_nulls};
use crate::table::counted;

/// The arguments of a command that changes GitHub.
#[derive(Debug, Args)]
pub struct Action {
    #[command(flatten)]
    pub selection: Selection,
    /// Do not ask first
    #[arg(short, long)]
    pub yes: bool,
}

/// The request for one assignment: the end of its path, and its body without `dry_run`.
pub struct Step<'a> {
    pub row: &'a AssignmentSummary,
    pub route: &'static str,
    pub body: Value,
}

impl Step<'_> {
    async fn send(&self, remote: &Remote, is_dry_run: bool) -> Result<Outcome> {
        let AssignmentSummary { id, repository, .. } = self.row;
        let mut body = self.body.clone();
        body["dry_run"] = is_dry_run.into();
        let path = format!("/api/assignments/{id}/{}", self.route);
        Outcome::of(&id.to_string(), repository, remote.post(&path, &body).await)
    }
}

pub async fn send_all(
    remote: &Remote,
    steps: &[Step<'_>],
    is_dry_run: bool,
) -> Result<Vec<Outcome>> {
    let mut outcomes = Vec::new();
    for step in steps {
        outcomes.push(step.send(remote, is_dry_run).await?);
    }
    Ok(outcomes)
}

/// Lists what the steps would do, and asks. It then sends only those that it listed as possible,
/// since the user has not agreed to the others. `verb` begins the question.
pub async fn ask_and_send(
    remote: &Remote,
    steps: &[Step<'_>],
    is_agreed: bool,
    verb: &str,
) -> Result<Vec<Outcome>> {
    let mut outcomes = send_all(remote, steps, !is_agreed).await?;
    let count = results::count(&outcomes, Kind::Accepted);
    if is_agreed || count == 0 {
        return Ok(outcomes);
    }
    results::lines(&outcomes)
        .iter()
        .for_each(|it| warn!("{it}"));
    ask(&format!("{verb} {}?", counted(count, "change", "changes")))?;
    for (step, outcome) in steps.iter().zip(&mut outcomes) {
        if outcome.kind == Kind::Accepted {
            *outcome = step.send(remote, false).await?;
        }
    }
    Ok(outcomes)
}

pub fn ask(question: &str) -> Result<()> {
    confirm(&format!("\n{question}"), "nothing was sent")
}

fn steps<'a>(
    rows: impl Iterator<Item = &'a AssignmentSummary>,
    action: &str,
    method: Option<&str>,
) -> Vec<Step<'a>> {
    let body = without_nulls(json!({"action": action, "method": method}));
    let step = |row| Step {
        row,
        route: "actions",
        body: body.clone(),
    };
    rows.map(step).collect()
}

/// `ready`, `update` or `merge`, for each selected row with an open pull request.
pub async fn on_pull_requests(it: &Action, action: &str, method: Option<&str>) -> Result<()> {
    let remote = &Remote::to_change().await?;
    let found = it.selection.load(remote).await?;
    let is_meant = |row: &&AssignmentSummary| {
        row.has_open_pull() || found.is_assignment() || it.selection.names(&row.repository)
    };
    let steps = steps(found.rows.iter().filter(is_meant), action, method);
    let verb = match action {
        "ready" => "Request reviews of",
        "update" => "Update",
        _ => "Merge",
    };
    let outcomes = ask_and_send(remote, &steps, it.yes, verb).await?;
    if outcomes.is_empty() {
        warn!("No selected repository has an open pull request.");
    }
    results::print(it.selection.format, json!({}), &outcomes);
    results::require_success(&outcomes)
}

/// Closes the selected rows. Without a filter, one request closes the whole campaign.
pub async fn close(it: &Action) -> Result<()> {
    let remote = &Remote::to_change().await?;
    let (selection, format) = (&it.selection, it.selection.format);
    let found = selection.load(remote).await?;
    let is_open = |row: &&AssignmentSummary| row.view.actions.close.is_offered;
    if found.is_assignment() || selection.is_filtered() {
        let rows = found
            .rows
            .iter()
            .filter(|it| found.is_assignment() || is_open(it));
        let outcomes = ask_and_send(remote, &steps(rows, "close", None), it.yes, "Close").await?;
        if outcomes.is_empty() {
            warn!("No selected repository has open work.");
        }
        results::print(format, json!({}), &outcomes);
        return results::require_success(&outcomes);
    }
    let open = steps(found.rows.iter().filter(is_open), "close", None);
    let outcomes = send_all(remote, &open, true).await?;
    if !it.yes {
        results::lines(&outcomes)
            .iter()
            .for_each(|it| warn!("{it}"));
        let pulls = open.iter().filter(|it| it.row.has_open_pull()).count();
        ask(&format!(
            "Cancel the campaign {}, pause its schedules and close {}?",
            selection.shown_name(),
            counted(pulls, "pull request", "pull requests")
        ))?;
    }
    let closed = remote.post_empty(&format!("{}/close", found.path)).await?;
    results::print(format, json!({"campaign": closed}), &outcomes);
    if !format.json {
        say!("The campaign is closed, and its schedules are paused.");
    }
    results::require_no_failure(&outcomes)
}
