//! `devart task activity`: an agent's messages, commands and results, and the runner's own steps.

use std::collections::VecDeque;
use std::time::Duration;

use anyhow::{Context, Result};
use clap::Args;
use devart_common::colors::without_colors;
use devart_common::output;
use serde_json::Value;
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;
use uuid::Uuid;

use crate::ids::GivenId;
use crate::remote::Remote;
use crate::table::{Format, plain};

const POLL_INTERVAL: Duration = Duration::from_secs(2);
/// Begins the runner's own lines in a log. It indents a command's line that begins like this.
const NOTE_PREFIX: &str = "devart: ";

/// The arguments of `devart task activity`.
#[derive(Debug, Args)]
pub struct Activity {
    /// Task ID or its last 8 characters
    id: GivenId,
    /// Keep printing until the task finishes
    #[arg(short, long)]
    follow: bool,
    /// Print one JSON object per model call
    #[arg(long)]
    json: bool,
}

pub(super) async fn run(it: &Activity) -> Result<()> {
    let remote = Remote::to_read().await?;
    let id = crate::commands::proposal::last_turn(&remote, &it.id).await?;
    let mut reader = Reader::new(id, Format { json: it.json });
    loop {
        // The status is read first, so that no call made before the end is missed.
        let task = remote.poll(&format!("/api/tasks/{id}")).await?;
        match reader.print_next(&remote).await? {
            true => {}
            false if !it.follow || task["finished_at"].is_string() => break,
            false => tokio::time::sleep(POLL_INTERVAL).await,
        }
    }
    if reader.query.is_empty() {
        warn!("The task has no model calls through the gateway. See `devart task logs {id}`.");
    }
    Ok(())
}

/// Prints a task's activity from where it last stopped.
pub(crate) struct Reader {
    task_id: Uuid,
    format: Format,
    query: String,
    printer: Printer,
    /// The number of the last line that was read from the log.
    seq: i64,
    /// The runner's lines that are not printed yet.
    notes: VecDeque<Value>,
}

impl Reader {
    /// For the user who wrote the prompt, and so does not need the first one printed.
    pub(crate) fn without_prompt(task_id: Uuid) -> Self {
        let mut reader = Self::new(task_id, Format { json: false });
        reader.printer.skips_prompt = true;
        reader
    }

    fn new(task_id: Uuid, format: Format) -> Self {
        Self {
            task_id,
            format,
            query: String::new(),
            printer: Printer::default(),
            seq: 0,
            notes: VecDeque::new(),
        }
    }

    /// Prints a page, and returns whether it had any calls.
    pub(crate) async fn print_next(&mut self, remote: &Remote) -> Result<bool> {
        if !self.format.json {
            self.read_notes(remote).await?;
        }
        let path = format!("/api/tasks/{}/activity{}", self.task_id, self.query);
        let page = remote.poll(&path).await?;
        let calls = page["items"].as_array();
        let calls = calls.context("the activity has no items")?;
        for call in calls {
            self.print_notes(|it| moment(&it["logged_at"]) <= moment(&call["created_at"]));
            match self.format.json {
                true => say!("{}", output::json_text(&call.to_string())),
                false => self.printer.print(call),
            }
            self.query = format!("?after={}", plain(&call["call_id"]));
        }
        self.print_notes(|_| calls.is_empty());
        Ok(!calls.is_empty())
    }

    async fn read_notes(&mut self, remote: &Remote) -> Result<()> {
        loop {
            let path = format!("/api/tasks/{}/logs?after={}", self.task_id, self.seq);
            let page = remote.poll(&path).await?;
            let lines = page["items"].as_array().context("the log has no items")?;
            let Some(last) = lines.last() else {
                return Ok(());
            };
            self.seq = last["seq"].as_i64().context("a log line has no seq")?;
            let is_note = |it: &&Value| {
                let text = plain(&it["message"]);
                text.starts_with(NOTE_PREFIX) || text.starts_with("[log truncated:")
            };
            self.notes.extend(lines.iter().filter(is_note).cloned());
        }
    }

    fn print_notes(&mut self, is_due: impl Fn(&Value) -> bool) {
        while let Some(note) = self.notes.pop_front_if(|it| is_due(it)) {
            let (at, text) = (plain(&note["logged_at"]), plain(&note["message"]));
            let (first, rest) = text.split_once('\n').unwrap_or((&text, ""));
            print_block(at.get(11..19).unwrap_or_default(), first, rest);
        }
    }
}

fn moment(time: &Value) -> Option<OffsetDateTime> {
    OffsetDateTime::parse(time.as_str()?, &Rfc3339).ok()
}

/// Numbers the commands, so that the results of parallel ones can be told apart.
#[derive(Default)]
struct Printer {
    commands: usize,
    /// The keys and numbers of the commands without a result, those of the latest call first.
    unanswered: Vec<(Value, usize)>,
    is_in_gap: bool,
    /// Until the agent answers, since each attempt sends the prompt again.
    skips_prompt: bool,
    /// Why the previous call failed. An agent retries many times within seconds.
    error: Option<String>,
}

impl Printer {
    fn print(&mut self, call: &Value) {
        let created_at = plain(&call["created_at"]);
        let at = created_at.get(11..19).unwrap_or_default();
        let mut asked = 0;
        for entry in call["entries"].as_array().into_iter().flatten() {
            let mut heading = plain(&entry["kind"]);
            if heading == "prompt" && self.skips_prompt {
                continue;
            }
            self.skips_prompt = false;
            let key = &entry["key"];
            if heading == "command" {
                self.commands += 1;
                self.unanswered.insert(asked, (key.clone(), self.commands));
                asked += 1;
                heading += &format!(" {} ({})", self.commands, plain(&entry["tool"]));
            } else if heading == "result"
                && let Some(place) = self.unanswered.iter().position(|it| it.0 == *key)
            {
                heading += &format!(" {}", self.unanswered.remove(place).1);
                asked -= usize::from(place < asked);
            }
            if entry["truncated"] == true {
                heading += &format!(", whole in `devart call show {}`", plain(&call["call_id"]));
            }
            let text = plain(&entry["text"]);
            match entry["kind"] == "result" {
                true => print_block(at, &heading, &without_colors(&text)),
                false => print_block(at, &heading, &text),
            }
        }
        let is_gap = call["is_recorded"] == false && call["error"].is_null();
        let error = call["error"].as_str();
        if let Some(error) = error.filter(|_| error != self.error.as_deref()) {
            print_block(at, "the model call failed", error);
        } else if is_gap && !self.is_in_gap {
            let advice = "These calls have expired, were erased, or were not recorded. To record later ones,\n\
                run `devart settings set record_model_bodies true`.";
            print_block(at, "not stored", advice);
        }
        self.is_in_gap = is_gap;
        self.error = error.map(str::to_owned);
    }
}

/// The text is indented, so that it cannot pass for a heading.
fn print_block(at: &str, heading: &str, text: &str) {
    say!("{at} {}", output::one_line(heading));
    for line in text.trim_end().lines() {
        say!("    {}", line.replace('\t', "    "));
    }
}
