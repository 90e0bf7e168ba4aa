//! Describes the failed checks of a commit, and downloads their logs.

use serde::Serialize;
use serde_json::Value;

use super::{Event, MOST_PARTS, shorten};
use crate::access::PAGE;
use crate::github::Identity;
use crate::hidden_text::{printable, visible};
use crate::refusal::Refusal;
use crate::remote::Remote;
use crate::topics::work::Work;

/// Further checks get only their name.
const MOST_LOGS: usize = 8;
const EXCERPT_BYTES: usize = 6000;
const LOG_BYTES: usize = 4 << 20;
const MOST_PAGES: usize = 10;

/// The database composes the turn's message, from the failures that no turn has by then.
#[derive(Serialize)]
pub struct Failure {
    /// Stays the same when the check runs again.
    key: String,
    text: String,
    log: Option<Log>,
}

/// An input file of the turn.
#[derive(Serialize)]
struct Log {
    name: String,
    content: String,
}

/// The failures that no turn had when the event arrived.
pub(super) async fn failures(
    remote: &Remote<'_>,
    work: &Work,
    event: &Event,
) -> Result<Vec<Failure>, Refusal> {
    let current = work
        .head(remote)
        .await?
        .filter(|it| Some(it) == event.head_sha.as_ref());
    let head = current
        .ok_or_else(|| Refusal::invalid("The checks are not about the branch's current head."))?;
    let mut runs = list(remote, &format!("/commits/{head}/check-runs"), "check_runs").await?;
    runs.retain(|it| {
        let is_own = it["app"]["id"].as_u64().map(Identity::App) == Some(remote.github.identity);
        !is_own && matches!(text(&it["conclusion"]), "failure" | "timed_out")
    });
    let mut statuses = list(remote, &format!("/commits/{head}/status"), "statuses").await?;
    statuses.retain(|it| {
        let is_own = text(&it["context"]).starts_with("devart/");
        !is_own && matches!(text(&it["state"]), "failure" | "error")
    });
    if runs.is_empty() && statuses.is_empty() {
        return Err(Refusal::invalid(
            "No check fails any more, or devart lacks the permission \"Checks: read\" or \"Commit \
             statuses: read\".",
        ));
    }
    let mut failures = Vec::new();
    for run in runs {
        // Two workflows can have jobs of the same name.
        let key = format!("check {} {}", run["check_suite"]["id"], run["name"]);
        if !event.known.contains(&key) {
            let (details, log) = match failures.len() < MOST_LOGS {
                true => details(remote, &run).await?,
                false => ("(Its log is left out.)".to_owned(), None),
            };
            failures.push(failure(key, &run["name"], &details, log));
        }
    }
    for status in statuses {
        let key = format!("status {}", status["context"]);
        if !event.known.contains(&key) {
            failures.push(failure(
                key,
                &status["context"],
                text(&status["description"]),
                None,
            ));
        }
    }
    failures.truncate(MOST_PARTS);
    shorten(failures.iter_mut().map(|it| &mut it.text).collect());
    Ok(failures)
}

fn failure(key: String, name: &Value, details: &str, log: Option<Log>) -> Failure {
    let text = printable(&format!(
        "The check \"{}\" failed.\n\n{details}",
        text(name)
    ));
    Failure { key, text, log }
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

async fn details(remote: &Remote<'_>, run: &Value) -> Result<(String, Option<Log>), Refusal> {
    let output = ["title", "summary", "text"]
        .map(|it| visible(text(&run["output"][it])))
        .join("\n");
    if run["app"]["slug"] != "github-actions" {
        return Ok((output, None));
    }
    let log = match remote
        .access
        .location(&remote.path(&format!("/actions/jobs/{}/logs", run["id"])))
        .await
    {
        Ok(url) => remote.github.downloads.log_tail(&url, LOG_BYTES).await,
        Err(refusal) if refusal.is_permanent() => Err(refusal.needs("Actions", "read")),
        Err(refusal) => return Err(refusal),
    };
    Ok(match log {
        Ok(log) => {
            let log = Log::of_job(run, &log);
            let details = format!(
                "Its log is the attached file {}. Search it if the cause is not in its end:\n\n{}",
                log.name,
                excerpt(&log.content)
            );
            (details, Some(log))
        }
        Err(refusal) => (
            format!("Its log is unavailable. {refusal}\n\n{output}"),
            None,
        ),
    })
}

impl Log {
    fn of_job(run: &Value, log: &str) -> Self {
        let words = text(&run["name"]).split(|it: char| !it.is_ascii_alphanumeric());
        let name = words
            .filter(|it| !it.is_empty())
            .collect::<Vec<_>>()
            .join("-");
        let mut content = String::new();
        if log.len() >= LOG_BYTES {
            content.push_str("(The start of this log is left out.)\n");
        }
        content.extend(log.lines().map(|it| printable(&plain(it)) + "\n"));
        Self {
            name: format!("job-{}-{name:.80}.log", run["id"]),
            content,
        }
    }
}

/// The lines up to the last error, as an indented code block.
fn excerpt(log: &str) -> String {
    let mut lines: Vec<&str> = log.lines().collect();
    if let Some(last) = lines.iter().rposition(|it| it.contains("##[error]")) {
        lines.truncate(last + 1);
    }
    let block = lines.join("\n    ");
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
