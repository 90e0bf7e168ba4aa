//! Describes the failed checks of a commit, with the end of their logs.

use serde_json::Value;

use crate::access::PAGE;
use crate::github::Identity;
use crate::hidden_text::{printable, visible};
use crate::refusal::Refusal;
use crate::remote::Remote;
use crate::topics::work::Work;

/// Further checks get only their name.
const MOST_LOGS: usize = 8;
const EXCERPT_BYTES: usize = 6000;
/// The end of a log that is searched for the failed step, which cleanup steps follow.
const SEARCHED_BYTES: usize = 512 << 10;
const MOST_PAGES: usize = 10;

pub async fn failures(
    remote: &Remote<'_>,
    work: &Work,
    head: Option<&str>,
) -> Result<Vec<String>, Refusal> {
    let current = work
        .head(remote)
        .await?
        .filter(|it| Some(it.as_str()) == head);
    let head = current
        .ok_or_else(|| Refusal::invalid("The checks are not about the branch's current head."))?;
    let mut parts = Vec::new();
    for run in list(remote, &format!("/commits/{head}/check-runs"), "check_runs").await? {
        let is_own = run["app"]["id"].as_u64().map(Identity::App) == Some(remote.github.identity);
        if !is_own && matches!(text(&run["conclusion"]), "failure" | "timed_out") {
            let details = match parts.len() < MOST_LOGS {
                true => details(remote, &run).await?,
                false => "(Its log is left out.)".to_owned(),
            };
            parts.push(failure(&run["name"], &details));
        }
    }
    for status in list(remote, &format!("/commits/{head}/status"), "statuses").await? {
        let is_own = text(&status["context"]).starts_with("devart/");
        if !is_own && matches!(text(&status["state"]), "failure" | "error") {
            parts.push(failure(&status["context"], text(&status["description"])));
        }
    }
    if parts.is_empty() {
        return Err(Refusal::invalid(
            "No check fails any more, or devart lacks the permission \"Checks: read\" or \"Commit \
             statuses: read\".",
        ));
    }
    Ok(parts)
}

fn failure(name: &Value, details: &str) -> String {
    printable(&format!(
        "The check \"{}\" failed.\n\n{details}",
        text(name)
    ))
}

/// Empty without the permission, because a repository may use only one kind of checks.
async fn list(remote: &Remote<'_>, path: &str, member: &str) -> Result<Vec<Value>, Refusal> {
    let mut all = Vec::new();
    for page in 1..=MOST_PAGES {
        let response: Value = match remote
            .get(&format!("{path}?per_page={PAGE}&page={page}"))
            .await
        {
            Err(refusal) if refusal.is_forbidden() => break,
            response => response?,
        };
        all.extend(response[member].as_array().into_iter().flatten().cloned());
        if all.len() < page * PAGE {
            break;
        }
    }
    Ok(all)
}

async fn details(remote: &Remote<'_>, run: &Value) -> Result<String, Refusal> {
    let output = ["title", "summary", "text"]
        .map(|it| visible(text(&run["output"][it])))
        .join("\n");
    if run["app"]["slug"] != "github-actions" {
        return Ok(output);
    }
    let log = match remote
        .access
        .location(&remote.path(&format!("/actions/jobs/{}/logs", run["id"])))
        .await
    {
        Ok(url) => remote.github.downloads.log_tail(&url, SEARCHED_BYTES).await,
        Err(refusal) if refusal.is_permanent() => Err(refusal.needs("Actions", "read")),
        Err(refusal) => return Err(refusal),
    };
    Ok(match log {
        Ok(log) => format!("The end of its log:\n\n{}", excerpt(&log)),
        Err(refusal) => format!("Its log is unavailable. {refusal}\n\n{output}"),
    })
}

/// The lines up to the last error, as an indented code block.
fn excerpt(log: &str) -> String {
    let mut lines: Vec<&str> = log.lines().collect();
    if let Some(last) = lines.iter().rposition(|it| it.contains("##[error]")) {
        lines.truncate(last + 1);
    }
    let block = lines
        .into_iter()
        .map(plain)
        .collect::<Vec<_>>()
        .join("\n    ");
    format!(
        "    {}",
        &block[block.ceil_char_boundary(block.len().saturating_sub(EXCERPT_BYTES))..]
    )
}

/// Removes a line's timestamp and colors.
fn plain(line: &str) -> String {
    let stamped = line
        .split_once("Z ")
        .filter(|(time, _)| time.len() == 27 && time.starts_with("20"));
    let mut parts = stamped.map_or(line, |it| it.1).split("\u{1b}[");
    let first = parts.next();
    let rest = parts.filter_map(|it| Some(it.split_once(|it: char| it.is_ascii_alphabetic())?.1));
    first.into_iter().chain(rest).collect()
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}
