//! `devart campaign revise`: new instructions, work that is done again, or a comment on a group.

use std::path::PathBuf;

use anyhow::{Context, Result, ensure};
use clap::Args;
use devart_api_types::assignment::AssignmentSummary;
use devart_common::output::one_line;
use devart_common::text_file;
use devart_core::status::TaskStatus;
use serde_json::{Value, json};

use super::actions::{self, Action, Step};
use super::results::{self, Kind, Outcome};
use super::review::{self, Voter};
use super::selection::Selected;
use crate::commands::assign::instructions::{Instructions, joined};
use crate::remote::{Remote, without_nulls};
use crate::table::{counted, plain};

/// The arguments of `devart campaign revise`.
#[derive(Debug, Args)]
pub struct Revise {
    #[command(flatten)]
    action: Action,
    #[command(flatten)]
    changes: Changes,
    /// Do earlier work again: waiting diffs, open pull requests and failures; declined work only
    /// with its --repo
    #[arg(long)]
    redo: bool,
    /// Request changes to this group of `devart campaign diff`
    #[arg(long, requires = "comment", conflicts_with = "redo")]
    group: Option<String>,
    /// What the agent should change in the group
    #[arg(long, requires = "group", value_parser = review::comment)]
    comment: Option<String>,
    /// The file, or its new line in the printed diff, that the comment quotes
    #[arg(long, value_name = "PATH[:LINE]", requires = "group")]
    at: Option<String>,
    #[command(flatten)]
    voter: Voter,
}

/// What a revision changes. Everything else stays as it is, and an empty text removes its setting.
#[derive(Debug, Args)]
struct Changes {
    /// The new prompt
    #[arg(long)]
    prompt: Option<String>,
    /// Read the new prompt from a file
    #[arg(long, value_name = "FILE", conflicts_with = "prompt")]
    prompt_file: Option<PathBuf>,
    /// A note that the agent gets in addition to the prompt
    #[arg(long)]
    note: Option<String>,
    #[command(flatten)]
    instructions: Instructions,
    /// The most assignments that work or have a diff or pull request open
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    max_open: Option<u32>,
}

impl Changes {
    /// None if no option was given.
    fn body(&self) -> Result<Option<Value>> {
        let prompt = self
            .prompt_file
            .as_deref()
            .map(text_file::read)
            .transpose()?;
        let own = without_nulls(json!({
            "prompt": prompt.or(self.prompt.clone()), "note": self.note, "max_open": self.max_open,
        }));
        let body = joined(own, self.instructions.read()?);
        Ok(Some(body).filter(|it| *it != json!({})))
    }
}

pub async fn run(it: &Revise) -> Result<()> {
    let (selection, body) = (&it.action.selection, it.changes.body()?);
    if let Some((group, comment)) = it.group.as_ref().zip(it.comment.as_ref()) {
        ensure!(
            body.is_none(),
            "--group takes only a comment, and no new instructions"
        );
        return request_changes(it, group, comment).await;
    }
    let name = selection.shown_name();
    ensure!(
        it.redo || !selection.is_filtered(),
        "new instructions apply to the whole campaign. --repo and --state select rows for --redo"
    );
    let remote = &Remote::to_change().await?;
    let mut found = selection.load(remote).await?;
    let mut revision = json!({});
    // A revision without a change lets a campaign continue after its failures.
    if let Some(body) = body.or((!it.redo).then(|| json!({}))) {
        ensure!(
            !found.is_assignment(),
            "only a campaign takes new instructions. To send this assignment a message: devart \
             assign --continue {name} MESSAGE"
        );
        let path = format!("{}/revisions", found.path);
        revision = remote.post(&path, &body).await?;
        if !selection.format.json {
            say!("{}", one_line(&plain(&revision["message"])));
        }
        found = selection.load(remote).await?;
    }
    let is_named =
        |row: &AssignmentSummary| found.is_assignment() || selection.names(&row.repository);
    let rows = found.rows.iter();
    let takes_all = it.redo && !selection.is_filtered() && !found.is_assignment();
    let retried = match takes_all {
        true => retry_failed_runs(remote, &found).await?,
        false => Vec::new(),
    };
    let rows = rows
        .filter(|it| {
            it.view.has_earlier_instructions && it.status.0 != TaskStatus::Done || is_named(it)
        })
        .filter(|row| retried.iter().all(|it| it.id != row.id.to_string()));
    let steps = Vec::from_iter(rows.map(|row| Step {
        row,
        route: "redo",
        body: json!({"declined": is_named(row)}),
    }));
    if !it.redo {
        results::print(selection.format, revision, &[]);
        let count = steps
            .iter()
            .filter(|it| it.row.view.actions.redo.is_offered)
            .count();
        if count > 0 {
            let count = counted(count, "repository has", "repositories have");
            warn!(
                "{count} work from earlier instructions. To redo it: devart campaign revise {name} --redo"
            );
        }
        return Ok(());
    }
    // A redone diff needs the same approval as any other, so only an open pull request is a reason
    // to ask.
    let is_agreed = it.action.yes || !steps.iter().any(|it| it.row.has_open_pull());
    let mut outcomes = actions::ask_and_send(remote, &steps, is_agreed, "Redo").await?;
    outcomes.extend(retried);
    if outcomes.is_empty() {
        warn!("No selected repository has work from earlier instructions.");
    }
    results::print(selection.format, revision, &outcomes);
    results::require_no_failure(&outcomes)
}

/// A run that has failed takes its assignments back only as a whole.
async fn retry_failed_runs(remote: &Remote, found: &Selected) -> Result<Vec<Outcome>> {
    let mut outcomes = Vec::new();
    let Some(campaign) = found.campaign() else {
        return Ok(outcomes);
    };
    for run in campaign.runs.iter().filter(|it| it.status == "FAILED") {
        let rows = campaign.assignments.iter().filter(|it| it.run_id == run.id);
        let rows = rows.map(|it| &it.summary);
        let failed = Vec::from_iter(rows.filter(|it| it.status.0 == TaskStatus::Failed));
        if failed.iter().any(|it| it.view.has_earlier_instructions) {
            let path = format!("/api/workflow-runs/{}/retry", run.id);
            remote.post(&path, &json!({})).await?;
            outcomes.extend(failed.into_iter().map(|row| Outcome {
                id: row.id.to_string(),
                repository: row.repository.clone(),
                kind: Kind::Accepted,
                message: "It starts again with its run.".to_owned(),
            }));
        }
    }
    Ok(outcomes)
}

async fn request_changes(it: &Revise, group: &String, comment: &str) -> Result<()> {
    let (remote, selection) = (&it.voter.connect().await?, &it.action.selection);
    let groups = review::waiting_groups(remote, selection, std::slice::from_ref(group)).await?;
    let mut note = comment.to_owned();
    if let Some((place, group)) = it.at.as_ref().zip(groups.first()) {
        let proposal = group.first_proposal(remote).await?;
        note = format!("{}\n{comment}", quotation(&proposal["files"], place)?);
    }
    review::vote(remote, selection, &groups, "revise", Some(&note)).await
}

/// The path and the code at `place`. It has no line number, which differs between repositories.
fn quotation(files: &Value, place: &str) -> Result<String> {
    let numbered = place.rsplit_once(':');
    let numbered = numbered.and_then(|(path, line)| Some((path, line.parse::<usize>().ok()?)));
    let path = numbered.map_or(place, |it| it.0);
    let file = files
        .as_array()
        .into_iter()
        .flatten()
        .find(|it| it["path"] == path);
    let file = file.with_context(|| format!("the group does not change {path:?}"))?;
    let Some((_, line)) = numbered else {
        return Ok(format!("{}:", file["path"]));
    };
    let code = new_line(file["patch"].as_str().unwrap_or_default(), line);
    let code = code.with_context(|| format!("the diff of {path:?} does not show line {line}"))?;
    // The bar keeps the code from closing the fence and passing for the approver's words.
    let code = String::from_iter(one_line(&code.replace('\t', " ")).chars().take(200));
    Ok(format!("{}:\n```\n| {code}\n```", file["path"]))
}

/// The line of a patch that has this number after the change, with its sign.
fn new_line(patch: &str, wanted: usize) -> Option<&str> {
    let mut next = 0;
    for line in patch.lines() {
        if let Some(header) = line.strip_prefix("@@ ") {
            let start = header.split_once('+')?.1.split([',', ' ']).next()?;
            next = start.parse().ok()?;
        } else if !line.starts_with(['-', '\\']) {
            if next == wanted {
                return Some(line);
            }
            next += 1;
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_comment_quotes_the_path_and_the_code_without_a_line_number() -> Result<()> {
        let patch = "@@ -1 +1 @@\n-a\n+b\n@@ -7,2 +70,2 @@ def f():\n x\n-old\n+new\n";
        let files = json!([{"path": "a.py", "patch": patch}]);
        assert_eq!(quotation(&files, "a.py:71")?, "\"a.py\":\n```\n| +new\n```");
        assert_eq!(quotation(&files, "a.py")?, "\"a.py\":");
        assert!(quotation(&files, "a.py:5").is_err() && quotation(&files, "b.py").is_err());
        Ok(())
    }
}
