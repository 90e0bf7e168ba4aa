//! `devart task logs`: the lines that agents append to a task.

use std::time::Duration;

use anyhow::{Context, Result};
use clap::Args;
use devart_common::colors::without_colors;
use devart_common::output;
use serde_json::Value;
use uuid::Uuid;

use crate::ids::GivenId;
use crate::remote::Remote;
use crate::table::{Format, plain};

const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// How many polls a task may spend waiting before a hint is printed.
const POLLS_BEFORE_HINT: u32 = 3;

/// The arguments of `devart task logs`.
#[derive(Debug, Args)]
pub struct Logs {
    /// Task ID or its last 8 characters
    id: GivenId,
    /// Keep printing new lines until the task finishes
    #[arg(short, long)]
    follow: bool,
    /// Print one JSON object per line
    #[arg(long)]
    json: bool,
}

/// Prints a log from where it last stopped.
struct Reader {
    task_id: Uuid,
    format: Format,
    seq: i64,
    attempt: i64,
}

pub(super) async fn run(it: &Logs) -> Result<()> {
    let remote = Remote::to_read().await?;
    let task_id = crate::commands::proposal::last_turn(&remote, &it.id).await?;
    let format = Format { json: it.json };
    if it.follow {
        let task = follow(&remote, task_id, format).await?;
        warn!("The task is {}.", plain(&task["status"]));
        return Ok(());
    }
    let mut reader = Reader::new(task_id, format);
    while reader.print(&remote.get(&reader.path()).await?)? {}
    if reader.seq == 0 {
        warn!("The task has no log lines.");
    }
    Ok(())
}

/// Prints the log until the task finishes, and returns the finished task.
pub(super) async fn follow(remote: &Remote, task_id: Uuid, format: Format) -> Result<Value> {
    let mut reader = Reader::new(task_id, format);
    let (mut waiting_as, mut polls) = (String::new(), 0);
    loop {
        // The status is read first, so that no line written before the end is missed.
        let task = remote.poll(&format!("/api/tasks/{task_id}")).await?;
        reader.print_new(remote).await?;
        let status = plain(&task["status"]);
        if matches!(status.as_str(), "DONE" | "FAILED" | "CANCELLED" | "SKIPPED") {
            return Ok(task);
        }
        polls = if status == waiting_as { polls + 1 } else { 0 };
        if polls == POLLS_BEFORE_HINT && status != "IN_PROGRESS" {
            warn!("The task is {status}; see `devart why {task_id}`.");
        }
        waiting_as = status;
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

impl Reader {
    fn new(task_id: Uuid, format: Format) -> Self {
        Self {
            task_id,
            format,
            seq: 0,
            attempt: 1,
        }
    }

    async fn print_new(&mut self, remote: &Remote) -> Result<()> {
        while self.print(&remote.poll(&self.path()).await?)? {}
        Ok(())
    }

    fn path(&self) -> String {
        format!("/api/tasks/{}/logs?after={}", self.task_id, self.seq)
    }

    /// Prints a page, and returns whether it had any lines.
    fn print(&mut self, page: &Value) -> Result<bool> {
        let lines = page["items"].as_array().context("the log has no items")?;
        for line in lines {
            self.seq = line["seq"].as_i64().context("a log line has no seq")?;
            match self.format.json {
                // The pretty form has line breaks only between its members.
                true => say!(
                    "{}",
                    output::json(line).replace("\n ", "").replace('\n', " ")
                ),
                false => self.print_text(line),
            }
        }
        Ok(!lines.is_empty())
    }

    fn print_text(&mut self, line: &Value) {
        let attempt = line["attempt"].as_i64().unwrap_or(self.attempt);
        if attempt != self.attempt {
            say!("--- attempt {attempt} ---");
            self.attempt = attempt;
        }
        let at = plain(&line["logged_at"]);
        let message = without_colors(&plain(&line["message"])).replace('\t', "    ");
        let message: Vec<&str> = message.lines().collect();
        say!(
            "{} {:<7} {}",
            at.get(11..19).unwrap_or(&at),
            plain(&line["level"]),
            message.join("\n                 ")
        );
    }
}
