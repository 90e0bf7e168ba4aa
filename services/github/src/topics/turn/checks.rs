//! Describes the failed checks of a commit, and downloads their logs.

use devart_changes::host::Host;
use serde::Serialize;
use serde_json::{Value, json};

use super::{Event, MOST_PARTS, shorten};
use crate::access::PAGE;
use crate::github::Identity;
use crate::hidden_text::{printable, visible};
use crate::refusal::{OfGithub, Refusal};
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

/// The failed checks of a commit.
struct Failed {
    runs: Vec<Run>,
    statuses: Vec<Value>,
    /// Why there may be more.
    unreadable: Option<Refusal>,
}

struct Run {
    key: String,
    /// In the form of a check run.
    run: Value,
    timeout: String,
}

/// The failures that no turn had when the event arrived. For an assignment, it leaves out those
/// that the base has too.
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
    let Failed {
        mut runs,
        mut statuses,
        unreadable,
    } = failed(remote, &head, event).await?;
    if runs.is_empty() && statuses.is_empty() {
        return Err(unreadable.unwrap_or_else(|| {
            Refusal::invalid("No check fails any more, or the job was cancelled within its time.")
        }));
    }
    if let (None, Some(number)) = (work.issue_number, work.pull_number) {
        let base = remote
            .text(&format!("/pulls/{number}"), "/base/ref")
            .await?;
        if let Some(base) = remote.head(&base).await? {
            let old = failed(remote, &base, event).await?;
            runs.retain(|it| old.runs.iter().all(|old| !it.is_same_check(old)));
            let old = Vec::from_iter(old.statuses.iter().map(|it| &it["context"]));
            statuses.retain(|it| !old.contains(&&it["context"]));
        }
        if runs.is_empty() && statuses.is_empty() {
            return Err(Refusal::invalid(
                "Each failed check also fails on the base branch.",
            ));
        }
    }
    let mut failures: Vec<Failure> = Vec::new();
    for Run { key, run, timeout } in runs {
        // A stored turn may have the suite's key for a job too.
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

async fn failed(remote: &Remote<'_>, commit: &str, event: &Event) -> Result<Failed, Refusal> {
    let mut unreadable = None;
    let workflow_runs = async || {
        let path = format!("/actions/runs?head_sha={commit}");
        list(remote, &path, "workflow_runs").await
    };
    let path = format!("/commits/{commit}/check-runs");
    let (all, mut workflows) = match list(remote, &path, "check_runs").await {
        Err(it) if it.is_forbidden() => {
            let workflows = permitted(workflow_runs().await, &mut unreadable)?;
            (jobs(remote, &workflows).await?, Some(workflows))
        }
        all => (all?, None),
    };
    let mut runs = Vec::new();
    for run in all {
        let is_own = run["app"]["id"].as_u64().map(Identity::App) == Some(remote.github.identity);
        let timeout = exceeded_time(remote, event, &run).await?;
        if is_own || !has_failed(&run) && timeout.is_none() {
            continue;
        }
        if is_job(&run) && workflows.is_none() {
            workflows = Some(permitted(workflow_runs().await, &mut None)?);
        }
        let key = job_key(&run, workflows.as_deref().unwrap_or_default());
        runs.push(Run {
            key: key.unwrap_or_else(|| suite_key(&run)),
            run,
            timeout: timeout.unwrap_or_default(),
        });
    }
    let statuses = list(remote, &format!("/commits/{commit}/status"), "statuses").await;
    let mut statuses = permitted(statuses, &mut unreadable)?;
    statuses.retain(|it| {
        let is_own = text(&it["context"]).starts_with("devart/");
        !is_own && matches!(text(&it["state"]), "failure" | "error")
    });
    Ok(Failed {
        runs,
        statuses,
        unreadable,
    })
}

/// A repository may use only one kind of checks, so a missing permission for another is only noted.
fn permitted(
    outcome: Result<Vec<Value>, Refusal>,
    unreadable: &mut Option<Refusal>,
) -> Result<Vec<Value>, Refusal> {
    match outcome {
        Err(it) if it.is_forbidden() => {
            *unreadable = Some(Refusal::invalid(format!("Checks cannot be read. {it}")));
            Ok(Vec::new())
        }
        outcome => outcome,
    }
}

/// The jobs of the failed runs, for a token that cannot read check runs. A job has the id, the name
/// and the conclusion of its check run.
async fn jobs(remote: &Remote<'_>, workflow_runs: &[Value]) -> Result<Vec<Value>, Refusal> {
    let mut all = Vec::new();
    for run in workflow_runs.iter().filter(|it| has_failed(it)) {
        for mut job in list(remote, &format!("/actions/runs/{}/jobs", run["id"]), "jobs").await? {
            job["app"] = json!({"slug": "github-actions"});
            job["check_suite"] = json!({"id": run["check_suite_id"]});
            all.push(job);
        }
    }
    Ok(all)
}

impl Run {
    /// Whether another commit's run is of the same check. A suite belongs to one commit.
    fn is_same_check(&self, other: &Self) -> bool {
        match is_job(&self.run) {
            true => self.key == other.key,
            false => ["/app/id", "/name"]
                .iter()
                .all(|it| self.run.pointer(it) == other.run.pointer(it)),
        }
    }
}

fn has_failed(run: &Value) -> bool {
    matches!(text(&run["conclusion"]), "failure" | "timed_out")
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

async fn list(remote: &Remote<'_>, path: &str, member: &str) -> Result<Vec<Value>, Refusal> {
    let mut all = Vec::new();
    let separator = if path.contains('?') { '&' } else { '?' };
    for page in 1..=MOST_PAGES {
        let path = format!("{path}{separator}per_page={PAGE}&page={page}");
        let response: Value = remote.get(&path).await?;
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
