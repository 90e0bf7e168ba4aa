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

/// A job that no runner has taken has exceeded its time "while awaiting a runner" instead.
const EXCEEDED_TIME: &str = "has exceeded the maximum execution time of";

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
    let mut runs = Vec::new();
    for run in list(remote, &format!("/commits/{head}/check-runs"), "check_runs").await? {
        let is_own = run["app"]["id"].as_u64().map(Identity::App) == Some(remote.github.identity);
        let timeout = exceeded_time(remote, event, &run).await?;
        let has_failed = matches!(text(&run["conclusion"]), "failure" | "timed_out");
        if !is_own && (has_failed || timeout.is_some()) {
            runs.push((run, timeout.unwrap_or_default()));
        }
    }
    let mut statuses = list(remote, &format!("/commits/{head}/status"), "statuses").await?;
    statuses.retain(|it| {
        let is_own = text(&it["context"]).starts_with("devart/");
        !is_own && matches!(text(&it["state"]), "failure" | "error")
    });
    if runs.is_empty() && statuses.is_empty() {
        return Err(Refusal::invalid(
            "No check fails any more, or the job was cancelled within its time, or devart lacks the \
             permission \"Checks: read\" or \"Commit statuses: read\".",
        ));
    }
    let workflow_runs = match runs.iter().any(|it| is_job(&it.0)) {
        true => {
            list(
                remote,
                &format!("/actions/runs?head_sha={head}"),
                "workflow_runs",
            )
            .await?
        }
        false => Vec::new(),
    };
    let mut failures: Vec<Failure> = Vec::new();
    for (run, timeout) in runs {
        let key = job_key(&run, &workflow_runs).unwrap_or_else(|| suite_key(&run));
        // Turns from before 0.11.0 have the suite's key for a job too.
        let is_known = event.known.contains(&key) || event.known.contains(&suite_key(&run));
        if !is_known && failures.iter().all(|it| it.key != key) {
            let (details, log) = match failures.len() < MOST_LOGS {
                true => details(remote, &run).await?,
                false => ("(Its log is left out.)".to_owned(), None),
            };
            failures.push(failure(key, &run["name"], &(timeout + &details), log));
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

fn is_job(run: &Value) -> bool {
    run["app"]["slug"] == "github-actions"
}

fn suite_key(run: &Value) -> String {
    format!("check {} {}", run["check_suite"]["id"], run["name"])
}

/// Each event that starts a workflow has its own suite, and two workflows can have jobs of the same
/// name. Without the permission to read Actions, only the name counts.
fn job_key(run: &Value, workflow_runs: &[Value]) -> Option<String> {
    let mut all = workflow_runs.iter();
    let own = all.find(|it| it["check_suite_id"] == run["check_suite"]["id"]);
    let workflow = own.map_or(&Value::Null, |it| &it["workflow_id"]);
    is_job(run).then(|| format!("job {workflow} {}", run["name"]))
}

/// GitHub's explanation as a paragraph, if it has cancelled the job for exceeding its time. Only the
/// event's own jobs are looked up, since each cancelled job of a matrix has an event.
async fn exceeded_time(
    remote: &Remote<'_>,
    event: &Event,
    run: &Value,
) -> Result<Option<String>, Refusal> {
    let is_of_event = event.check_run_id.is_some_and(|id| run["id"] == id)
        || event
            .check_suite_id
            .is_some_and(|id| run["check_suite"]["id"] == id);
    if !(is_of_event && is_job(run) && run["conclusion"] == "cancelled") {
        return Ok(None);
    }
    let path = format!("/check-runs/{}/annotations", run["id"]);
    let annotations: Vec<Value> = remote.list(&path).await?;
    let mut messages = annotations.iter().map(|it| text(&it["message"]));
    Ok(messages
        .find(|it| it.contains(EXCEEDED_TIME))
        .map(|it| visible(it) + "\n\n"))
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
    let separator = if path.contains('?') { '&' } else { '?' };
    for page in 1..=MOST_PAGES {
        let response: Value = match remote
            .get(&format!("{path}{separator}per_page={PAGE}&page={page}"))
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
    if !is_job(run) {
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
    anstream::adapter::strip_str(stamped.map_or(line, |it| it.1)).to_string()
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}
