//! `devart erase`: previews an erasure, asks for confirmation, and waits until it completes.

use std::io::{IsTerminal, stdin};
use std::time::Duration;

use anyhow::{Result, ensure};
use clap::Args;
use devart_common::output::one_line;
use serde_json::{Value, json};

use crate::remote::{Refusal, Remote};
use crate::table::plain;

const PATH: &str = "/api/erasures";
const KINDS: [&str; 7] = [
    "tasks",
    "runs",
    "model_calls",
    "tool_calls",
    "approvals",
    "files",
    "records",
];

/// The arguments of the command.
#[derive(Debug, Args)]
pub struct Erase {
    #[command(flatten)]
    subject: Subject,
    /// Keep the values of other tags that only the erased calls have
    #[arg(long)]
    keep_tags: bool,
    /// Succeed even if nothing matched
    #[arg(long)]
    if_exists: bool,
    /// Exit with an error if nothing matched (the default)
    #[arg(long, conflicts_with = "if_exists")]
    require_match: bool,
    /// Do not ask for confirmation
    #[arg(long, short)]
    yes: bool,
}

#[derive(Debug, Args)]
#[group(required = true, multiple = false)]
struct Subject {
    /// A customer's tasks, runs and calls
    #[arg(long, value_name = "ID", allow_negative_numbers = true)]
    customer: Option<String>,
    /// A task, with its children, forks, run, and later turns of its conversation
    #[arg(long, value_name = "ID")]
    task: Option<String>,
    /// A model call or tool call, with its task, or with later calls that repeat its last message
    #[arg(long, value_name = "ID")]
    call: Option<String>,
    /// The tasks and runs that a user created, and the calls of their personal keys
    #[arg(long, value_name = "EMAIL")]
    user: Option<String>,
    /// The calls with a tag, and their tasks
    #[arg(long, value_name = "KEY=VALUE")]
    tag: Option<String>,
}

/// Runs the command through the API.
pub async fn run(command: Erase) -> Result<()> {
    let subject = command.subject;
    let body = json!({
        "customer": subject.customer, "task": subject.task, "call": subject.call,
        "user_email": subject.user, "tag": subject.tag, "keep_tags": command.keep_tags,
    });
    let remote = Remote::to_change().await?;
    let preview = match remote.post(&format!("{PATH}/preview"), &body).await {
        Err(error) if command.if_exists && Refusal::status_of(&error) == Some(404) => {
            say!("{error:#} Nothing was erased.");
            return Ok(());
        }
        preview => preview?,
    };
    describe(&preview);
    if !command.yes {
        confirm()?;
    }
    let id = plain(&remote.post(PATH, &body).await?["id"]);
    say!("Erasing. This continues on the server if you press Ctrl-C.");
    let erased = in_words(&follow(&remote, &id).await?);
    match &erased {
        Some(counts) => say!("Erased {counts}."),
        None => say!("Nothing matched, so nothing was erased."),
    }
    let others = preview["other_projects"].as_array().into_iter().flatten();
    for project in others.map(plain) {
        say!("The user may also have data in {project}. Repeat this with --project {project}.");
    }
    ensure!(
        erased.is_some() || command.if_exists,
        "nothing matched. Check the spelling and --project, or add --if-exists"
    );
    Ok(())
}

fn describe(preview: &Value) {
    let project = plain(&preview["project"]);
    match in_words(preview) {
        Some(counts) => say!("This erases {counts} in the project {project}. Amounts stay."),
        None => say!(
            "Found no task or call in the project {project}. Check the spelling and --project."
        ),
    }
    for suggestion in preview["suggestions"].as_array().into_iter().flatten() {
        say!("{}", one_line(&plain(suggestion)));
    }
    if preview["is_complete"] == false {
        say!("Counting stopped early, so the erasure may find more.");
    }
    if preview["open_tasks"] != 0 {
        say!(
            "Open tasks that are cancelled first: {}",
            preview["open_tasks"]
        );
    }
}

fn in_words(erasure: &Value) -> Option<String> {
    let counted = |kind: &&str| {
        let count = erasure["counts"][*kind].as_i64().filter(|it| *it > 0)?;
        let noun = if count == 1 {
            kind.trim_end_matches('s')
        } else {
            kind
        };
        Some(format!("{count} {}", noun.replace('_', " ")))
    };
    let parts: Vec<String> = KINDS.iter().filter_map(counted).collect();
    (!parts.is_empty()).then(|| parts.join(", "))
}

fn confirm() -> Result<()> {
    ensure!(
        stdin().is_terminal(),
        "nothing was erased. Add --yes to erase without a terminal"
    );
    warn!("This cannot be undone. Type yes to erase:");
    let mut answer = String::new();
    stdin().read_line(&mut answer)?;
    ensure!(
        answer.trim().eq_ignore_ascii_case("yes"),
        "nothing was erased"
    );
    Ok(())
}

async fn follow(remote: &Remote, id: &str) -> Result<Value> {
    let mut reported = String::new();
    loop {
        let erasure = remote.poll(&format!("{PATH}/{id}")).await?;
        if !erasure["finished_at"].is_null() {
            return Ok(erasure);
        }
        if let Some(reason) = erasure["waiting_for"].as_str().filter(|it| *it != reported) {
            say!("Waiting. {reason}");
            reason.clone_into(&mut reported);
        }
        tokio::time::sleep(Duration::from_millis(500)).await;
    }
}
