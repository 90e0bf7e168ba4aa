//! `devart assign`: asks a coding agent for a change, in one repository or in many.

mod campaign;
pub mod clone;
mod definition;
pub mod follow;
pub(super) mod instructions;
mod own_runner;
mod problems;

use std::path::PathBuf;

use anyhow::{Result, ensure};
use clap::Args;
use devart_common::text_file;
use rust_decimal::Decimal;
use serde_json::{Value, json};

use super::task::files;
use crate::ids::GivenId;
use crate::remote::{Remote, without_nulls};
use crate::table::{self, Format, plain};
use crate::{api, names};
use instructions::Instructions;
pub use own_runner::{OwnRunner, Request};
use problems::Needs;

/// The arguments that only a new assignment has. clap leaves a group empty if it contains another.
const NEW: [&str; 15] = [
    "Instructions",
    "repositories",
    "dry_run",
    "ignore_workflows",
    "base",
    "budget",
    "title",
    "files",
    "depends_on",
    "untrusted",
    "except",
    "topic",
    "max_open",
    "name",
    "print",
];

/// The arguments of `devart assign`.
#[derive(Debug, Args)]
pub struct Assign {
    /// What the agent should change; with --continue, the next message
    #[arg(required_unless_present_any = ["prompt_file", "show", "script", "resume"])]
    prompt: Option<String>,
    /// Read the prompt from a file
    #[arg(long, value_name = "FILE", conflicts_with = "prompt")]
    prompt_file: Option<PathBuf>,
    /// Send the prompt to this assignment as its next message
    #[arg(long = "continue", value_name = "ID", conflicts_with_all = NEW)]
    continued: Option<GivenId>,
    /// Print the state of this assignment
    #[arg(long, value_name = "ID", conflicts_with_all = NEW, conflicts_with_all = ["prompt", "prompt_file", "continued"])]
    show: Option<GivenId>,
    /// Go on with this assignment, after Ctrl-C or a decision in the inbox
    #[arg(long, value_name = "ID", conflicts_with_all = NEW, conflicts_with_all = ["prompt", "prompt_file", "continued", "show", "json"])]
    resume: Option<GivenId>,
    #[command(flatten)]
    new: New,
    /// The options for a folder on your own installation.
    #[command(flatten)]
    pub runner: OwnRunner,
    /// Set up what is missing in your own installation without asking
    #[arg(short, long)]
    pub yes: bool,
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
    /// The repository; repeat it or use * for a campaign [default: the current folder, or its origin]
    #[arg(long = "repo", value_name = "OWNER/NAME", value_parser = names::name)]
    repositories: Vec<String>,
    #[command(flatten)]
    instructions: Instructions,
    /// Only run --only-if, the goal, and the script with the tests; nothing is proposed
    #[arg(long)]
    dry_run: bool,
    /// Go on although the work names .github/workflows, and the rule forbids changing them
    #[arg(long)]
    ignore_workflows: bool,
    /// The branch to change [default: the current folder's branch, the rule's base, or the default branch]
    #[arg(long, value_name = "BRANCH")]
    base: Option<String>,
    /// The most that the assignment or the whole campaign may spend
    #[arg(long, value_name = "USD", allow_negative_numbers = true)]
    budget: Option<Decimal>,
    /// Its title in devart [default: the prompt's first line]
    #[arg(long)]
    title: Option<String>,
    /// An input file of up to 25 MiB, or for a campaign 500 KiB in all; may be repeated
    #[arg(long = "file", value_name = "FILE")]
    files: Vec<PathBuf>,
    /// A task that must finish first, or an assignment that must be merged; may be repeated
    #[arg(long, value_name = "TASK")]
    depends_on: Vec<GivenId>,
    /// Mark the prompt as untrusted input, so that every diff needs approval
    #[arg(long)]
    untrusted: bool,
    /// Campaign: leave out a repository or a pattern; may be repeated
    #[arg(long, value_name = "OWNER/NAME", value_parser = names::name, requires = "repositories")]
    except: Vec<String>,
    /// Campaign: take only the repositories with this GitHub topic
    #[arg(long, requires = "repositories")]
    topic: Option<String>,
    /// Campaign: the most assignments that work or have a diff or pull request open [default: 10]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    max_open: Option<u32>,
    /// Campaign: its workflow's name [default: from a digest of the goal, or else of the prompt]
    #[arg(long, value_parser = names::name)]
    name: Option<String>,
    /// Campaign: print its workflow as YAML, and start nothing
    #[arg(long, conflicts_with_all = ["follow", "json", "idempotency_key"])]
    print: bool,
}

impl New {
    fn is_campaign(&self) -> bool {
        let has_pattern = self.repositories.iter().any(|it| it.contains('*'));
        has_pattern
            || self.repositories.len() > 1
            || self.topic.is_some()
            || self.name.is_some()
            || self.print
    }
}

impl Assign {
    fn read_prompt(&self) -> Result<Option<String>> {
        match &self.prompt_file {
            Some(file) => text_file::read(file).map(Some),
            None => Ok(self.prompt.clone()),
        }
    }

    /// Creates or continues the assignment. It first prints what that would lack.
    async fn send(&self, remote: &Remote, prompt: &str, has_runner: bool) -> Result<Value> {
        let (path, body, repository, needs) = match &self.continued {
            Some(id) => {
                let path = format!("/api/assignments/{}", remote.resolve(id, &["task"]).await?);
                let repository = plain(&remote.get(&path).await?["repository"]);
                (
                    format!("{path}/messages"),
                    json!({"message": prompt}),
                    repository,
                    Needs::default(),
                )
            }
            None => {
                let mut body = self.new.instructions.read()?;
                body["prompt"] =
                    json!(Some(prompt).filter(|it| !it.is_empty() || body["script"].is_null()));
                let needs = Needs::of(&self.new, &body);
                (
                    "/api/assignments".to_owned(),
                    body,
                    self.new.repositories[0].clone(),
                    needs,
                )
            }
        };
        problems::report(
            remote,
            &repository,
            Needs {
                has_runner,
                ..needs
            },
        )
        .await?;
        let body = match self.continued {
            Some(_) => body,
            None => creation(remote, &self.new, body).await?,
        };
        let once = Remote::to_read()
            .await?
            .with_idempotency_key(self.idempotency_key.clone());
        once.post(&path, &body).await
    }
}

/// Runs the command through the API.
pub async fn run(mut it: Assign) -> Result<()> {
    ensure!(
        it.runner == OwnRunner::default() && it.resume.is_none(),
        "--resume, --preset, --model, --egress, --mount and --env are for the runner that `devart \
         assign` starts in a folder, on your own installation and without a work rule of yours. \
         Here, `devart agent run` does the work"
    );
    if let Some(id) = &it.show {
        let remote = Remote::to_read().await?;
        let path = format!("/api/assignments/{}", remote.resolve(id, &["task"]).await?);
        let assignment = remote.get(&path).await?;
        match (it.format.json, it.follow) {
            (true, _) => table::print_json(&assignment),
            (_, true) => follow::follow(&remote, &serde_json::from_value(assignment)?).await?,
            _ => follow::print_state(&remote, &serde_json::from_value(assignment)?).await?,
        }
        return Ok(());
    }
    let prompt = it.read_prompt()?;
    let prompt = prompt.as_deref();
    ensure!(
        it.new.instructions.script.is_none() || it.new.name.is_some(),
        "--script needs --name. The name identifies the work, so that a corrected script opens no \
         second pull request"
    );
    if it.continued.is_none() && it.new.repositories.is_empty() {
        clone::adopt(&Remote::to_read().await?, &mut it.new).await?;
    }
    if it.new.is_campaign() {
        return campaign::run(&it, prompt).await;
    }
    let prompt = prompt.unwrap_or_default();
    ensure!(
        it.new.except.is_empty() && it.new.max_open.is_none(),
        "--except and --max-open are for a campaign. Repeat --repo, or give it a pattern such as \
         'acme/*'"
    );
    let remote = Remote::to_change().await?;
    let assignment = it.send(&remote, prompt, false).await?;
    let id = api::text(&assignment, "id")?;
    match it.format.json {
        true => table::print_json(&assignment),
        false => say!("{id}"),
    }
    warn!("Its page is {}", remote.page(&format!("assignments/{id}")));
    match it.follow {
        true => follow::follow(&remote, &serde_json::from_value(assignment)?).await,
        false => Ok(()),
    }
}

/// Completes the request for a new assignment, and uploads its files.
async fn creation(remote: &Remote, it: &New, body: Value) -> Result<Value> {
    let (mut depends_on, mut uploads) = (Vec::new(), Vec::new());
    for given in &it.depends_on {
        depends_on.push(remote.resolve(given, &["task"]).await?);
    }
    for path in &it.files {
        uploads.push(files::upload(remote, path).await?);
    }
    let others = json!({
        "repository": it.repositories[0], "title": it.title, "base": it.base,
        "budget_usd": it.budget.map(table::number), "files": uploads, "depends_on": depends_on,
        "untrusted": it.untrusted, "dry_run": it.dry_run.then_some(true),
    });
    Ok(without_nulls(instructions::joined(body, others)))
}
