//! `devart assign`: asks a coding agent for a pull request.

mod clone;
mod follow;

use std::path::PathBuf;

use anyhow::{Context, Result, ensure};
use clap::Args;
use devart_common::output::one_line;
use devart_common::text_file;
use rust_decimal::Decimal;
use serde_json::{Value, json};

use super::task::files;
use crate::ids::GivenId;
use crate::remote::{Refusal, Remote, without_nulls};
use crate::table::{self, Format, plain};
use crate::{api, names};

/// The arguments of `devart assign`.
#[derive(Debug, Args)]
pub struct Assign {
    /// What the agent should change; with --continue, the next message
    #[arg(required_unless_present_any = ["prompt_file", "show"])]
    prompt: Option<String>,
    /// Read the prompt from a file
    #[arg(long, value_name = "FILE", conflicts_with = "prompt")]
    prompt_file: Option<PathBuf>,
    /// Send the prompt to this assignment as its next message
    #[arg(long = "continue", value_name = "ID", conflicts_with = "New")]
    continued: Option<GivenId>,
    /// Print the state of this assignment
    #[arg(long, value_name = "ID", conflicts_with_all = ["New", "prompt", "prompt_file", "continued"])]
    show: Option<GivenId>,
    #[command(flatten)]
    new: New,
    /// Repeating the command with the same key starts nothing again
    #[arg(long, value_name = "KEY")]
    idempotency_key: Option<String>,
    /// Print the agent's activity and the verification, until a diff waits or the work stops
    #[arg(short, long, conflicts_with = "json")]
    follow: bool,
    #[command(flatten)]
    format: Format,
}

/// The options of a new assignment.
#[derive(Debug, Args)]
struct New {
    /// The repository [default: the origin of the current clone]
    #[arg(long = "repo", value_name = "OWNER/NAME", value_parser = names::name)]
    repository: Option<String>,
    /// The branch to change [default: the rule's base, or else the default branch]
    #[arg(long, value_name = "BRANCH")]
    base: Option<String>,
    /// A devart.yml to use if the repository has none on GitHub
    #[arg(long, value_name = "FILE")]
    environment: Option<PathBuf>,
    /// The most that all of its turns may spend
    #[arg(long, value_name = "USD", allow_negative_numbers = true)]
    budget: Option<Decimal>,
    /// Its title in devart [default: the prompt's first line]
    #[arg(long)]
    title: Option<String>,
    /// An input file of up to 25 MiB; may be repeated
    #[arg(long = "file", value_name = "FILE")]
    files: Vec<PathBuf>,
    /// A task that must finish first, or an assignment that must be merged; may be repeated
    #[arg(long, value_name = "TASK")]
    depends_on: Vec<GivenId>,
    /// Mark the prompt as untrusted input, so that every diff needs approval
    #[arg(long)]
    untrusted: bool,
}

/// Runs the command through the API.
pub async fn run(it: &Assign) -> Result<()> {
    if let Some(id) = &it.show {
        let remote = Remote::to_read().await?;
        let path = format!("/api/assignments/{}", remote.resolve(id, &["task"]).await?);
        let assignment = remote.get(&path).await?;
        match (it.format.json, it.follow) {
            (true, _) => table::print_json(&assignment),
            (_, true) => follow::follow(&remote, &assignment).await?,
            _ => follow::print_state(&remote, &assignment).await?,
        }
        return Ok(());
    }
    let prompt = match &it.prompt_file {
        Some(file) => text_file::read(file)?,
        None => it.prompt.clone().unwrap_or_default(),
    };
    let remote = Remote::to_change().await?;
    let (path, body) = match &it.continued {
        Some(id) => continuation(&remote, id, &prompt).await?,
        None => creation(&remote, &it.new, &prompt).await?,
    };
    let remote = remote.with_idempotency_key(it.idempotency_key.clone());
    let assignment = remote.post(&path, &body).await?;
    let id = api::text(&assignment, "id")?;
    match it.format.json {
        true => table::print_json(&assignment),
        false => say!("{id}"),
    }
    warn!("Its page is {}", follow::page(&remote, &id).await?);
    match it.follow {
        true => follow::follow(&remote, &assignment).await,
        false => Ok(()),
    }
}

/// The path and the body of the request for a new assignment.
async fn creation(remote: &Remote, it: &New, prompt: &str) -> Result<(String, Value)> {
    let repository = match &it.repository {
        Some(name) => name.clone(),
        None => clone::origin()?,
    };
    let environment = it.environment.as_deref().map(text_file::read).transpose()?;
    report_problems(remote, &repository).await?;
    if it.repository.is_none() {
        clone::warn_about_local_work(it.base.as_deref(), environment.is_some());
    }
    let (mut depends_on, mut uploads) = (Vec::new(), Vec::new());
    for given in &it.depends_on {
        depends_on.push(remote.resolve(given, &["task"]).await?);
    }
    for path in &it.files {
        uploads.push(files::upload(remote, path).await?);
    }
    let body = without_nulls(json!({
        "prompt": prompt, "repository": repository, "title": it.title, "base": it.base,
        "environment": environment, "budget_usd": it.budget.map(table::number),
        "files": uploads, "depends_on": depends_on, "untrusted": it.untrusted,
    }));
    Ok(("/api/assignments".to_owned(), body))
}

async fn continuation(remote: &Remote, id: &GivenId, message: &str) -> Result<(String, Value)> {
    let path = format!("/api/assignments/{}", remote.resolve(id, &["task"]).await?);
    report_problems(remote, &plain(&remote.get(&path).await?["repository"])).await?;
    Ok((format!("{path}/messages"), json!({"message": message})))
}

/// Prints everything that is missing, and fails if any of it prevents an assignment.
async fn report_problems(remote: &Remote, repository: &str) -> Result<()> {
    let filter = json!({"repository": repository});
    let problems = match remote
        .get_filtered("/api/assignments/problems", &filter)
        .await
    {
        Err(error)
            if error
                .downcast_ref()
                .is_some_and(|it: &Refusal| it.status == 404) =>
        {
            return Err(error.context("assignments need a server of 0.11.0 or later"));
        }
        problems => problems?,
    };
    let problems = problems.as_array().context("the problems are no list")?;
    // A runner that is registered through the database belongs to no user.
    let owns_no_runner = problems.iter().any(|it| it["code"] == "runner")
        && Remote::instead_of_database(true)?.is_none();
    for it in problems {
        if it["code"] == "self_approval" && owns_no_runner {
            continue;
        }
        let [problem, fix] = ["problem", "fix"].map(|name| one_line(&plain(&it[name])));
        warn!("{problem}\n    {fix}");
    }
    ensure!(
        problems.iter().all(|it| it["is_blocking"] != true),
        "nothing was assigned. Run the commands above, and then this one again"
    );
    Ok(())
}
