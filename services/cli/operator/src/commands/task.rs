//! `devart task`: create, inspect, cancel and retry tasks.

pub(super) mod activity;
pub(super) mod files;
mod logs;
mod question;
mod record;
mod workspace;

use std::path::PathBuf;

use anyhow::{Result, bail};
use clap::{ArgAction, Args, Subcommand};
use devart_common::text_file;
use devart_core::status::{TaskPriority, TaskStatus};
use rust_decimal::Decimal;
use serde_json::{Value, json};
use uuid::Uuid;

use super::proposal;
use crate::ids::GivenId;
use crate::remote::{Refusal, Remote, without_nulls};
use crate::search::TextSearch;
use crate::table::{self, Column, Format};
use crate::{api, names};

const COLUMNS: &[Column] = &[
    ("ID", "id"),
    ("STATUS", "status"),
    ("PRIORITY", "priority"),
    ("CREATED", "created_at"),
    ("TITLE", "title"),
];

const FIELDS: &[Column] = &[
    ("id", "id"),
    ("title", "title"),
    ("status", "status"),
    ("priority", "priority"),
    ("trust", "trust"),
    ("capabilities", "required_capabilities"),
    ("agent", "agent_id"),
    ("run", "workflow_run_id"),
    ("parent", "parent_task_id"),
    ("attempt", "attempt"),
    ("created", "created_at"),
    ("finished", "finished_at"),
    ("description", "description"),
    ("payload", "payload"),
    ("result", "result"),
    ("last error", "last_error"),
];

const CONCURRENCY_FIELDS: &[Column] = &[
    ("concurrency key", "concurrency_key"),
    ("concurrency limit", "concurrency_limit"),
];

const CUSTOMER_FIELDS: &[Column] = &[("customer", "customer"), ("conversation", "conversation")];

const ISSUE_FIELDS: &[Column] = &[
    ("issue", "issue_url"),
    ("assignment", "assignment"),
    ("pull request", "pull_request"),
    ("proposal", "proposal"),
    ("all turns cost", "all_turns_usd"),
];

/// The subcommands of `devart task`.
#[derive(Debug, Subcommand)]
pub enum Task {
    /// Create a task and print its id
    Create(Box<Create>),
    /// List tasks, newest first
    List(Box<List>),
    /// Show a task with its input and result
    Show {
        /// Task ID or its last 8 characters
        id: GivenId,
        #[command(flatten)]
        format: Format,
    },
    /// Print the change that a task has proposed for an issue or an assignment
    Diff {
        /// Task ID or its last 8 characters
        id: GivenId,
        /// In a clone: print it with its commit's message, for git am or git apply
        #[arg(long, conflicts_with = "json")]
        patch: bool,
        #[command(flatten)]
        format: Format,
    },
    /// Cancel a task and its unfinished descendants
    Cancel {
        /// Task ID or its last 8 characters
        id: GivenId,
        /// Reason stored in the task's history
        #[arg(long)]
        reason: Option<String>,
        /// With =false, its descendants continue
        #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true)]
        #[arg(default_value_t = true, default_missing_value = "true", action = ArgAction::Set)]
        descendants: bool,
    },
    /// Retry a failed task
    Retry {
        /// Task ID or its last 8 characters
        id: GivenId,
    },
    /// Print the messages, commands and results in a task's model calls
    Activity(activity::Activity),
    /// Print a task's log
    Logs(logs::Logs),
    /// List a task's input and output files
    Files(files::Files),
    /// Save one file of a task, or the changed files of its workspace
    Download(files::Download),
    /// Show a task's open question, or answer it
    Answer(question::Answer),
    /// Create a task that replays this one up to a model call, and print its id
    Fork(record::Fork),
    /// Write a task's model calls, tool calls and steps as JSON, for tests
    Export(record::Export),
}

/// A new task.
#[derive(Debug, Args)]
pub struct Create {
    /// One line that says what to do
    title: String,
    /// Instructions for the agent
    #[arg(long)]
    description: Option<String>,
    /// Read the description from a file
    #[arg(long, value_name = "FILE", conflicts_with = "description")]
    description_file: Option<PathBuf>,
    /// A required capability; may be repeated
    #[arg(long = "capability", value_name = "NAME", value_parser = names::name)]
    capabilities: Vec<String>,
    /// Input for the agent
    #[arg(long, value_name = "JSON", value_parser = payload)]
    payload: Option<Value>,
    /// critical, high, medium or low [default: medium]
    #[arg(long, value_parser = priority)]
    priority: Option<String>,
    /// Name or id of the service that pays for the task
    #[arg(long, value_parser = GivenId::or_name)]
    service: Option<GivenId>,
    /// A task that must finish first; may be repeated
    #[arg(long, value_name = "TASK")]
    depends_on: Vec<GivenId>,
    /// Wait for an approval before the task starts
    #[arg(long)]
    needs_approval: bool,
    /// Mark the task's content as untrusted input, so that its irreversible tool calls need approval
    #[arg(long)]
    untrusted: bool,
    /// Number of retries after a failure
    #[arg(long, value_name = "N")]
    max_retries: Option<u32>,
    /// Time limit of an attempt
    #[arg(long, value_name = "SECONDS")]
    timeout: Option<u32>,
    /// Tasks with the same key share a limit on how many run at once
    #[arg(long, value_name = "KEY")]
    concurrency_key: Option<String>,
    /// Maximum number of running tasks with that key [default: 1]
    #[arg(
        long,
        value_name = "N",
        requires = "concurrency_key",
        allow_negative_numbers = true
    )]
    concurrency_limit: Option<i32>,
    /// Your application's id of the customer
    #[arg(long, value_name = "ID", allow_negative_numbers = true)]
    customer: Option<String>,
    /// Tasks of the same conversation run one by one, and can read earlier results
    #[arg(
        long,
        value_name = "ID",
        conflicts_with = "concurrency_key",
        allow_negative_numbers = true
    )]
    conversation: Option<String>,
    /// The most that the task and its children may spend
    #[arg(long, value_name = "USD", allow_negative_numbers = true)]
    budget: Option<Decimal>,
    /// An input file of up to 25 MiB; may be repeated
    #[arg(long = "file", value_name = "FILE")]
    files: Vec<PathBuf>,
    /// Repeating the command with the same key creates no second task
    #[arg(long, value_name = "KEY")]
    idempotency_key: Option<String>,
    /// Print the task's log until it finishes, then the task; fail unless it is DONE
    #[arg(short, long, conflicts_with = "json")]
    follow: bool,
    #[command(flatten)]
    format: Format,
}

/// The arguments of `devart task list`.
#[derive(Debug, Args)]
pub struct List {
    /// Only tasks with this status, such as todo, in_progress, done or failed
    #[arg(long, value_parser = status)]
    status: Option<String>,
    /// Only tasks of this agent, by name or id
    #[arg(long, value_parser = GivenId::or_name)]
    agent: Option<GivenId>,
    /// Only tasks of this workflow run
    #[arg(long)]
    run: Option<GivenId>,
    /// Only tasks of this customer
    #[arg(long, value_name = "ID", allow_negative_numbers = true)]
    customer: Option<String>,
    /// Only the turns of this conversation
    #[arg(long, value_name = "ID", allow_negative_numbers = true)]
    conversation: Option<String>,
    /// Only tasks with these words in the title
    #[arg(long, value_name = "WORDS")]
    search: Option<String>,
    #[command(flatten)]
    text_search: TextSearch,
    /// Maximum number of tasks
    #[arg(long, default_value_t = 50, value_parser = clap::value_parser!(u32).range(1..))]
    limit: u32,
    #[command(flatten)]
    format: Format,
}

/// Runs the command through the API.
pub async fn run(command: Task) -> Result<()> {
    match command {
        Task::Create(it) => create(&it).await,
        Task::List(it) => list(&it).await,
        Task::Show { id, format } => {
            let remote = Remote::to_read().await?;
            let id = remote.resolve(&id, &["task"]).await?;
            let mut task = remote.get(&format!("/api/tasks/{id}")).await?;
            if task["repository"].is_string() {
                add_withheld_texts(&remote, id, &mut task).await?;
            }
            if task["kind"] == "turn"
                && task["conversation"].is_string()
                && let Some(issue) = proposal::issue_of(&remote, id).await?
            {
                match format.json {
                    true => task["issue"] = issue,
                    false => add_issue_fields(&mut task, id, &issue),
                }
            }
            if !format.json && task["kind"] == "assignment" {
                task["assignment"] = format!("see `devart assign --show {id}`").into();
            }
            show(&task, format);
            Ok(())
        }
        Task::Diff {
            id, patch: true, ..
        } => super::checkout::print_patch(&id).await,
        Task::Diff { id, format, .. } => proposal::of_task(&id, format).await,
        Task::Cancel {
            id,
            reason,
            descendants,
        } => {
            let body = json!({"reason": reason, "descendants": descendants});
            change(&id, "cancel", body).await
        }
        Task::Retry { id } => change(&id, "retry", json!({})).await,
        Task::Activity(it) => activity::run(&it).await,
        Task::Logs(it) => logs::run(&it).await,
        Task::Files(it) => files::list(&it).await,
        Task::Download(it) => files::download(&it).await,
        Task::Answer(it) => question::answer(&it).await,
        Task::Fork(it) => record::fork(&it).await,
        Task::Export(it) => record::export(&it).await,
    }
}

/// Completes an issue's turn, if the user may read its texts.
async fn add_withheld_texts(remote: &Remote, id: Uuid, task: &mut Value) -> Result<()> {
    let is_absent = |it: &Refusal| matches!(it.status, 403 | 404);
    let mut texts = match remote.get(&format!("/api/tasks/{id}/issue/texts")).await {
        Err(error) if error.downcast_ref().is_some_and(is_absent) => return Ok(()),
        texts => texts?,
    };
    for name in ["description", "result", "last_error"] {
        task[name] = texts[name].take();
    }
    Ok(())
}

async fn create(it: &Create) -> Result<()> {
    let description = match &it.description_file {
        Some(file) => Some(text_file::read(file)?),
        None => it.description.clone(),
    };
    let remote = Remote::to_change().await?;
    let mut depends_on = Vec::new();
    for given in &it.depends_on {
        depends_on.push(remote.resolve(given, &["task"]).await?);
    }
    let mut uploads = Vec::new();
    for path in &it.files {
        uploads.push(files::upload(&remote, path).await?);
    }
    let body = without_nulls(json!({
        "title": it.title,
        "description": description,
        "required_capabilities": it.capabilities,
        "payload": it.payload,
        "priority": it.priority,
        "service_id": remote.resolve_option(it.service.as_ref(), "service").await?,
        "depends_on": depends_on,
        "needs_approval": it.needs_approval,
        "untrusted": it.untrusted.then_some(true),
        "max_retries": it.max_retries,
        "timeout_seconds": it.timeout,
        "concurrency_key": it.concurrency_key,
        "concurrency_limit": it.concurrency_limit,
        "customer": it.customer,
        "conversation": it.conversation,
        "budget_usd": it.budget.map(table::number),
        "files": (!uploads.is_empty()).then_some(uploads),
    }));
    let remote = remote.with_idempotency_key(it.idempotency_key.clone());
    let task = remote.post("/api/tasks", &body).await?;
    let id = api::text(&task, "id")?;
    match it.format.json {
        true => table::print_json(&task),
        false => say!("{id}"),
    }
    if it.follow {
        let task = logs::follow(&remote, id.parse()?, it.format).await?;
        show(&task, it.format);
        if task["status"] != "DONE" {
            bail!("the task is {}", table::plain(&task["status"]));
        }
    }
    Ok(())
}

/// Prints a task. The concurrency fields are included only if they apply, because their long labels
/// would widen the output for every task.
fn show(task: &Value, format: Format) {
    let has = |field: &str| !task[field].is_null();
    let mut fields = FIELDS.to_vec();
    let optional = CUSTOMER_FIELDS.iter().chain(ISSUE_FIELDS);
    fields.extend(optional.filter(|(_, field)| has(field)));
    if has("concurrency_key") && !has("conversation") {
        fields.extend(CONCURRENCY_FIELDS);
    }
    format.fields(task, &fields);
}

fn add_issue_fields(task: &mut Value, id: Uuid, issue: &Value) {
    task["issue_url"] = issue["url"].clone();
    task["assignment"] = issue["assignment_id"].clone();
    task["all_turns_usd"] = issue["cost_usd"].clone();
    if let Some(url) = issue["pull_url"].as_str() {
        task["pull_request"] = format!("{url} ({})", table::plain(&issue["pull_state"])).into();
    }
    if let Some(state) = proposal::turn_of(issue, id).and_then(|it| it["proposal_state"].as_str()) {
        task["proposal"] = format!("{state}; see `devart task diff {id}`").into();
    }
}

async fn list(it: &List) -> Result<()> {
    let remote = Remote::to_read().await?;
    let filter = json!({
        "status": it.status,
        "agent_id": remote.resolve_option(it.agent.as_ref(), "agent").await?,
        "workflow_run_id": remote.resolve_option(it.run.as_ref(), "run").await?,
        "customer": it.customer,
        "conversation": it.conversation,
        "q": it.search,
        "limit": it.limit,
    });
    let tasks = it.text_search.list(&remote, "/api/tasks", filter).await?;
    it.format
        .list(tasks, &it.text_search.columns(COLUMNS), "No tasks found.");
    Ok(())
}

async fn change(given: &GivenId, action: &str, body: Value) -> Result<()> {
    let remote = Remote::to_change().await?;
    let id = remote.resolve(given, &["task"]).await?;
    let path = format!("/api/tasks/{id}/{action}");
    let task = remote.post(&path, &body).await?;
    say!("task {id} is {}", api::text(&task, "status")?);
    Ok(())
}

fn payload(text: &str) -> Result<Value, String> {
    serde_json::from_str(text).map_err(|error| format!("it is not valid JSON: {error}"))
}

fn priority(text: &str) -> Result<String, &'static str> {
    let parsed = text.to_uppercase().parse::<TaskPriority>();
    let name = parsed.map(|it| it.to_string());
    name.map_err(|_| "expected critical, high, medium or low")
}

fn status(text: &str) -> Result<String, String> {
    let parsed = text.to_uppercase().replace('-', "_").parse::<TaskStatus>();
    parsed.map(|it| it.to_string()).map_err(|_| {
        let names: Vec<String> = TaskStatus::ALL.iter().map(ToString::to_string).collect();
        format!("expected one of {}", names.join(", ").to_lowercase())
    })
}
