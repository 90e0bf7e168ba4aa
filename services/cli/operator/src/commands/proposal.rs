//! Prints a proposed change to a repository, for `devart inbox` and `devart task diff`.

mod verification;

use anyhow::{Context, Result};
use devart_common::output::{self, one_line};
use devart_kit::invisible::is_invisible;
use serde_json::Value;
use uuid::Uuid;

pub(super) use self::verification::print_verdict;
use crate::ids::GivenId;
use crate::remote::{Refusal, Remote};
use crate::table::{self, Format, decimal, plain};

/// Words for a proposal's `made_by`.
pub(super) fn maker(made_by: &str) -> &'static str {
    match made_by {
        "script" => "made by the script",
        "both" => "made by the script and the agent",
        _ => "made by the agent",
    }
}

/// The issue that a task works on, if any.
pub(super) async fn issue_of(remote: &Remote, task_id: Uuid) -> Result<Option<Value>> {
    find(remote, &format!("/api/tasks/{task_id}/issue")).await
}

pub(super) async fn find(remote: &Remote, path: &str) -> Result<Option<Value>> {
    let is_absent = |it: &Refusal| matches!(it.status, 403 | 404);
    match remote.get(path).await {
        Err(error) if error.downcast_ref().is_some_and(is_absent) => Ok(None),
        found => found.map(Some),
    }
}

pub(super) fn turn_of(issue: &Value, task_id: Uuid) -> Option<&Value> {
    let mut turns = issue["turns"].as_array()?.iter();
    turns.find(|it| it["task_id"] == task_id.to_string())
}

/// The last proposal of a turn, or of an assignment's turns.
async fn last_proposal(remote: &Remote, id: Uuid) -> Result<Option<String>> {
    let proposal_of = |turn: &Value| turn["proposal_id"].as_str().map(str::to_owned);
    if let Some(issue) = issue_of(remote, id).await? {
        return Ok(turn_of(&issue, id).and_then(proposal_of));
    }
    let assignment = find(remote, &format!("/api/assignments/{id}")).await?;
    let turns = assignment.as_ref().and_then(|it| it["turns"].as_array());
    Ok(turns.and_then(|it| it.iter().rev().find_map(proposal_of)))
}

/// The last turn of an assignment. Any other task stands for itself.
pub(super) async fn last_turn(remote: &Remote, given: &GivenId) -> Result<Uuid> {
    let id = remote.resolve(given, &["task"]).await?;
    let assignment = find(remote, &format!("/api/assignments/{id}")).await?;
    let last = assignment
        .as_ref()
        .and_then(|it| it["turns"].as_array()?.last());
    Ok(last
        .and_then(|it| it["task_id"].as_str()?.parse().ok())
        .unwrap_or(id))
}

/// The newest change of a turn or an assignment.
pub(super) async fn newest(remote: &Remote, given: &GivenId) -> Result<Value> {
    let id = remote.resolve(given, &["task"]).await?;
    let proposal_id = last_proposal(remote, id).await?;
    let proposal_id = proposal_id.with_context(|| {
        format!("the task has no proposal; `devart task download {id}` gets any changed files")
    })?;
    remote.get(&format!("/api/proposals/{proposal_id}")).await
}

/// `devart task diff`
pub(super) async fn of_task(given: &GivenId, format: Format) -> Result<()> {
    let proposal = newest(&Remote::to_read().await?, given).await?;
    match format.json {
        true => table::print_json(&proposal),
        false => print(&proposal),
    }
    Ok(())
}

/// Prints the issue, the cost, the verification and everything that would be published.
pub(super) fn print(proposal: &Value) {
    let issue = &proposal["issue"];
    let [repository, number, title, url, branch, pull_url] =
        ["repository", "number", "title", "url", "branch", "pull_url"]
            .map(|it| one_line(&plain(&issue[it])));
    let is_assigned = number.is_empty();
    match is_assigned {
        true => say!("{repository}: {title}"),
        false => say!("{repository}#{number}: {title}\n{url}"),
    }
    say!("proposal for {branch}: {}", plain(&proposal["state"]));
    if !pull_url.is_empty() {
        say!("pull request: {pull_url}");
    }
    let [own, all] =
        [proposal, issue].map(|it| decimal(&it["cost_usd"]).unwrap_or_default().normalize());
    say!("cost: ${own} for this turn, ${all} for all turns");
    let models = Vec::from_iter(
        proposal["models"]
            .as_array()
            .into_iter()
            .flatten()
            .map(plain),
    );
    if !models.is_empty() {
        say!("model: {}", one_line(&models.join(", ")));
    }
    if let Some(made_by) = proposal["made_by"].as_str().filter(|it| *it != "agent") {
        say!("{}", maker(made_by));
    }
    verification::print(&proposal["verification"], &plain(&proposal["task_id"]));
    print_text("error", &proposal["error"]);
    let request = if is_assigned {
        "the prompt"
    } else {
        "the issue"
    };
    print_text(request, &proposal["issue_text"]);
    for request in proposal["requests"].as_array().into_iter().flatten() {
        print_text("in answer to", request);
    }
    print_published_texts(proposal);
    if let Some(commit) = proposal["merge_commit"].as_str() {
        say!("\nThis merges the base's commit {commit}, and the diff is relative to it.");
    }
    for (label, key) in [
        ("no longer changed by the pull request", "dropped_paths"),
        ("changed since the last proposal", "changed_paths"),
        ("new files that were left out", "left_out"),
    ] {
        print_paths(label, &proposal[key]);
    }
    print_files(proposal);
}

pub(super) fn print_files(proposal: &Value) {
    if proposal["changes_workflows"] == true {
        say!("\nIt CHANGES WORKFLOWS, which decide what runs in CI and with which secrets.");
    }
    match proposal["files"].as_array() {
        Some(files) if files.is_empty() => say!("\nNo file changes."),
        Some(files) => files.iter().for_each(print_file),
        None => say!(
            "\nThere is no diff. For the agent's own patch, see `devart task files {}`.",
            plain(&proposal["task_id"])
        ),
    }
}

fn print_published_texts(proposal: &Value) {
    if let Some(editor) = proposal["edited_by"].as_str() {
        say!("\nThe texts were edited by user {editor}.");
    }
    let is_new = proposal["opens_pull_request"] == true;
    let title = match &proposal["pull_request_title"] {
        Value::Null if is_new => &proposal["title"],
        title => title,
    };
    let is_on_github = proposal["issue"]["host"] != "git";
    if is_on_github {
        print_text("the pull request's title", title);
        for key in ["labels", "reviewers"] {
            print_paths(&format!("the pull request's {key}"), &proposal[key]);
        }
    }
    let has_files = proposal["files"].as_array().is_none_or(|it| !it.is_empty());
    if has_files || proposal["merge_commit"].is_string() {
        match &proposal["commit_message"] {
            Value::Null => print_text("the commit's title", &proposal["title"]),
            message => print_text("the commit's message", message),
        }
    }
    let label = match proposal["made_by"] == "script" {
        true => "the description",
        false => "the agent's summary",
    };
    print_text(label, &proposal["body"]);
    if proposal["reply"] != proposal["body"] {
        let place = if is_on_github { " on GitHub" } else { "" };
        print_text(&format!("the reply{place}"), &proposal["reply"]);
    } else if !is_new && is_on_github {
        say!("\nThe summary is also the reply on GitHub.");
    }
}

fn print_paths(label: &str, paths: &Value) {
    if let Some(paths) = paths.as_array().filter(|it| !it.is_empty()) {
        say!("\n{label}:");
        for path in paths {
            print_exactly(&format!("  {path}"));
        }
    }
}

/// The text is quoted, so that it cannot pass for a part of the diff.
pub(super) fn print_text(label: &str, text: &Value) {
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
    if file["was_binary"] == true {
        say!("WAS BINARY: the old content is not shown");
    }
    if file["is_not_utf8"] == true {
        say!("NOT UTF-8: the diff may not show the exact bytes");
    }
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
