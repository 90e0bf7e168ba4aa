//! Prints a proposed change to a repository, for `devart inbox` and `devart task diff`.

use anyhow::{Context, Result};
use devart_common::output::{self, one_line};
use devart_kit::invisible::is_invisible;
use serde_json::Value;
use uuid::Uuid;

use crate::ids::GivenId;
use crate::remote::{Refusal, Remote};
use crate::table::{self, Format, decimal, plain};

/// The issue that a task works on, if any.
pub(super) async fn issue_of(remote: &Remote, task_id: Uuid) -> Result<Option<Value>> {
    let is_absent = |it: &Refusal| matches!(it.status, 403 | 404);
    match remote.get(&format!("/api/tasks/{task_id}/issue")).await {
        Err(error) if error.downcast_ref().is_some_and(is_absent) => Ok(None),
        issue => issue.map(Some),
    }
}

pub(super) fn turn_of(issue: &Value, task_id: Uuid) -> Option<&Value> {
    let mut turns = issue["turns"].as_array()?.iter();
    turns.find(|it| it["task_id"] == task_id.to_string())
}

/// `devart task diff`
pub(super) async fn of_task(given: &GivenId, format: Format) -> Result<()> {
    let remote = Remote::to_read().await?;
    let id = remote.resolve(given, &["task"]).await?;
    let issue = issue_of(&remote, id).await?.unwrap_or_default();
    let proposal_id = turn_of(&issue, id).and_then(|it| it["proposal_id"].as_str());
    let proposal_id = proposal_id.with_context(|| {
        format!("the task has no proposal; `devart task download {id}` gets any changed files")
    })?;
    let proposal = remote.get(&format!("/api/proposals/{proposal_id}")).await?;
    match format.json {
        true => table::print_json(&proposal),
        false => print(&proposal),
    }
    Ok(())
}

/// Prints the issue, the summary, the cost and the diff.
pub(super) fn print(proposal: &Value) {
    let issue = &proposal["issue"];
    let [repository, number, title, url, branch, pull_url] =
        ["repository", "number", "title", "url", "branch", "pull_url"]
            .map(|it| one_line(&plain(&issue[it])));
    say!("{repository}#{number}: {title}\n{url}");
    say!("proposal for {branch}: {}", plain(&proposal["state"]));
    if !pull_url.is_empty() {
        say!("pull request: {pull_url}");
    }
    let [own, all] =
        [proposal, issue].map(|it| decimal(&it["cost_usd"]).unwrap_or_default().normalize());
    say!("cost: ${own} for this turn, ${all} for all turns");
    print_text("error", &proposal["error"]);
    print_text("the issue", &proposal["issue_text"]);
    if proposal["message"] != proposal["issue_text"] {
        print_text("this turn's message", &proposal["message"]);
    }
    print_text("the commit's title", &proposal["title"]);
    print_text("the agent's summary", &proposal["body"]);
    match proposal["files"].as_array() {
        Some(files) => files.iter().for_each(print_file),
        None => say!(
            "\nThere is no diff. For the agent's own patch, see `devart task files {}`.",
            plain(&proposal["task_id"])
        ),
    }
}

/// The text is quoted, so that it cannot pass for a part of the diff.
fn print_text(label: &str, text: &Value) {
    if let Some(text) = text.as_str().filter(|it| !it.trim().is_empty()) {
        say!("\n{label}:");
        text.trim_end()
            .lines()
            .for_each(|line| print_exactly(&format!("> {line}")));
    }
}

fn print_file(file: &Value) {
    let mut heading = format!("\n=== {} {}", plain(&file["status"]), file["path"]);
    if file["previous_path"].is_string() {
        heading += &format!(" from {}", file["previous_path"]);
    }
    heading += &format!(", +{} -{}", file["additions"], file["deletions"]);
    match ["old_mode", "mode"].map(|it| file[it].as_str()) {
        [Some(old), Some(new)] if old != new => {
            heading += &format!(", {} becomes {}", kind(old), kind(new))
        }
        [_, Some(mode)] if mode != "100644" => heading += &format!(", {}", kind(mode)),
        _ => (),
    }
    print_exactly(&heading);
    if let Some(reason) = file["omitted"].as_str() {
        let size = file["size"].as_u64().map(|it| format!(", {it} bytes"));
        say!(
            "NOT SHOWN: {}{}",
            reason.replace('_', " "),
            size.unwrap_or_default()
        );
    }
    if let Some(patch) = file["patch"].as_str() {
        print_exactly(patch.trim_end_matches('\n'));
    }
}

fn kind(mode: &str) -> &str {
    match mode {
        "100644" => "regular file",
        "100755" => "executable",
        "120000" => "symbolic link",
        other => other,
    }
}

/// Escapes all invisible characters except line breaks and tabs, which indent code.
fn print_exactly(text: &str) {
    let mut shown = String::new();
    for character in text.chars().chain(['\n']) {
        match is_invisible(character) && !matches!(character, '\n' | '\t') {
            true => shown.extend(character.escape_default()),
            false => shown.push(character),
        }
    }
    output::print(&shown);
}
