//! `devart why`: explains what a task waits for, or lists the stuck tasks.

mod pull_requests;
mod task_limit;

use anyhow::Result;
use clap::Args;
use devart_common::output;
use serde::Deserialize;
use serde_json::{Value, json};
use uuid::Uuid;

use crate::ids::GivenId;
use crate::remote::Remote;
use crate::table::{self, Format};

/// The arguments of `devart why`.
#[derive(Debug, Args)]
pub struct Why {
    /// Task ID or its last 8 characters; omit it to list stuck tasks, waiting pull requests and
    /// agents at their task limit
    task: Option<GivenId>,
    #[command(flatten)]
    format: Format,
}

/// The result of `devart.why`.
#[derive(Debug, Deserialize)]
struct Answer {
    status: String,
    /// `external` for a task with untrusted input.
    trust: String,
    why: String,
    since: Option<String>,
    until: Option<String>,
    movers: Vec<Mover>,
    approval_id: Option<Uuid>,
    #[serde(default)]
    replay_misses: Vec<Value>,
    #[serde(default)]
    replay_changes: Vec<Value>,
    #[serde(default)]
    unrecorded_tools: Vec<Value>,
    #[serde(default)]
    file_warnings: Vec<Value>,
    #[serde(default)]
    denials: Vec<Denial>,
    concurrency: Option<Concurrency>,
}

#[derive(Debug, Deserialize)]
struct Denial {
    tool: String,
    attempt: Option<i32>,
    #[serde(default)]
    policies: Vec<Value>,
}

#[derive(Debug, Deserialize)]
struct Concurrency {
    key: String,
    limit: i32,
    running: i64,
    waiting: bool,
    holders: Vec<Holder>,
}

#[derive(Debug, Deserialize)]
struct Holder {
    id: Uuid,
    name: String,
}

#[derive(Debug, Deserialize)]
struct Mover {
    kind: String,
    id: Option<Uuid>,
    name: Option<String>,
    status: Option<String>,
}

/// Explains why the task is not done, or lists the stuck tasks.
///
/// # Errors
/// When the task does not exist, or the API is unavailable.
pub async fn run(it: &Why) -> Result<()> {
    let remote = &Remote::to_operate(true).await?;
    match remote.resolve_option(it.task.as_ref(), "task").await? {
        Some(id) => tell(remote, id, it.format).await,
        None => overview(remote, it.format).await,
    }
}

/// Lists the stuck tasks, the pull requests that wait, and the agents at their task limit.
async fn overview(remote: &Remote, format: Format) -> Result<()> {
    let mut stuck = remote.list("/api/inbox", &json!({"kind": "stuck"})).await?;
    let at_limit = task_limit::find(remote).await?;
    let pulls = pull_requests::find(remote).await?;
    if format.json {
        stuck.extend(pulls);
        stuck.extend(at_limit.iter().map(task_limit::AtLimit::json));
        table::print_json(&stuck.into());
        return Ok(());
    }
    if stuck.is_empty() && pulls.is_empty() {
        say!("No task is stuck. This check skips tasks that wait for an agent or an approval.");
        say!("To see what needs your attention: devart inbox");
        say!("To see why a task has not finished: devart why TASK");
    }
    for task in stuck {
        let [id, title, problem] = ["id", "title", "why"].map(|it| table::plain(&task[it]));
        say!("{id} {title:?}: {}", output::one_line(&problem));
    }
    pull_requests::print(&pulls)?;
    task_limit::print(at_limit);
    Ok(())
}

async fn tell(remote: &Remote, id: Uuid, format: Format) -> Result<()> {
    let answer = remote.get(&format!("/api/tasks/{id}/why")).await?;
    if format.json {
        table::print_json(&answer);
        return Ok(());
    }
    for line in serde_json::from_value::<Answer>(answer)?.lines() {
        say!("{line}");
    }
    let mut events = remote.all(&format!("/api/tasks/{id}/events")).await?;
    events.retain(|it| it["from_status"] == "IN_PROGRESS" && !it["detail"]["error"].is_null());
    events.sort_by_key(|it| it["id"].as_i64());
    for event in events {
        print_error(
            &event["attempt"],
            table::plain(&event["detail"]["error"]).trim(),
        );
    }
    Ok(())
}

/// The line of an error that names it. A Python traceback has that line last.
pub(super) fn error_summary(error: &str) -> &str {
    let mut lines = error.trim().lines();
    let summary = match error
        .trim_start()
        .starts_with("Traceback (most recent call last)")
    {
        true => lines.next_back(),
        false => lines.next(),
    };
    summary.unwrap_or_default().trim()
}

/// Prints the exception, and then the traceback with its own line breaks.
fn print_error(attempt: &Value, error: &str) {
    let summary = error_summary(error);
    say!("\nAttempt {attempt}: {}", output::one_line(summary));
    let details = error.strip_prefix(summary).unwrap_or(error);
    for line in details.lines().skip_while(|it| it.trim().is_empty()) {
        say!("    {}", line.replace('\t', "    "));
    }
}

impl Answer {
    fn lines(&self) -> Vec<String> {
        let mut lines = vec![format!("{}: {}", self.status, output::one_line(&self.why))];
        if self.trust == "external" {
            lines.push("  this task may contain untrusted input".to_owned());
        }
        let times = [("since", &self.since), ("until", &self.until)];
        for (word, at) in times {
            lines.extend(at.as_ref().map(|at| format!("  {word} {at}")));
        }
        lines.extend(self.movers.iter().map(Mover::line));
        let approval = self.approval_id.map(|id| format!("  approval {id}"));
        lines.extend(approval);
        // While the task waits for a slot, `why` and `movers` already include this.
        if let Some(it) = self.concurrency.as_ref().filter(|it| !it.waiting) {
            lines.push(format!(
                "  concurrency key {:?}: {} running, limit {}",
                it.key, it.running, it.limit
            ));
            for Holder { id, name } in &it.holders {
                lines.push(format!("    held by task {name:?} {id}"));
            }
        }
        for change in &self.replay_changes {
            lines.push(output::one_line(&table::plain(&change["explanation"])));
            for (sign, member) in [('-', "removed"), ('+', "added")] {
                let passages = change[member].as_array().into_iter().flatten();
                let line = |it| format!("  {sign} {}", output::one_line(&table::plain(it)));
                lines.extend(passages.map(line));
            }
        }
        let notes = self.file_warnings.iter().chain(&self.replay_misses);
        for note in notes.chain(&self.unrecorded_tools) {
            lines.push(output::one_line(&table::plain(&note["explanation"])));
        }
        lines.extend(self.denials.iter().flat_map(Denial::lines));
        lines
    }
}

impl Denial {
    fn lines(&self) -> Vec<String> {
        let tool = output::one_line(&self.tool);
        let attempt = self.attempt.map(|it| format!(" in attempt {it}"));
        let attempt = attempt.unwrap_or_default();
        let line = |policy: &Value| {
            let name = table::plain(&policy["name"]);
            let reason = policy["reason"].as_str().map(output::one_line);
            let reason = reason.map_or_else(|| ".".to_owned(), |it| format!(": {it}"));
            format!("The policy {name} denied a call of {tool}{attempt}{reason}")
        };
        self.policies.iter().map(line).collect()
    }
}

impl Mover {
    fn line(&self) -> String {
        let id = self.id.map(|id| id.to_string());
        let name = self.name.as_ref().map(|name| format!("{name:?}"));
        let words = [name, id, self.status.clone()];
        let words: Vec<String> = words.into_iter().flatten().collect();
        match words.is_empty() {
            true => format!("  waiting on {}", self.kind),
            false => format!("  waiting on {} {}", self.kind, words.join(" ")),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn output_has_an_escaped_reason_and_detail_lines() {
        let id = Uuid::nil();
        let answer: Answer = serde_json::from_value(json!({
            "task_id": id, "status": "BLOCKED", "stops": [], "trust": "external",
            "why": "It waits for\n\u{1b}[2Ka task.",
            "since": "2026-01-31T12:00:00+00:00",
            "movers": [{"kind": "task", "id": id, "name": "a\u{1b}", "status": "TODO"}, {"kind": "time"}],
        }))
        .expect("an answer");
        assert_eq!(
            answer.lines(),
            [
                "BLOCKED: It waits for \\u{1b}[2Ka task.".to_owned(),
                "  this task may contain untrusted input".to_owned(),
                "  since 2026-01-31T12:00:00+00:00".to_owned(),
                format!("  waiting on task \"a\\u{{1b}}\" {id} TODO"),
                "  waiting on time".to_owned(),
            ]
        );
    }
}
