//! `devart campaign`: reviews, corrects, merges and closes all runs of a campaign by its name.

mod actions;
mod merge;
pub(super) mod report;
mod results;
mod review;
mod revise;
pub(super) mod row;
pub(super) mod selection;
pub(super) mod waits;

use anyhow::Result;
use clap::Subcommand;
use serde_json::json;

use self::actions::Action;
use self::selection::{Selected, Selection, Whole, quoted};
use super::assign::follow;
use crate::ids::GivenId;
use crate::remote::Remote;
use crate::table::{self, Column, Format};

const COLUMNS: [Column; 10] = [
    ("NAME", "name"),
    ("STATUS", "status"),
    ("RUNS", "runs"),
    ("ASSIGNMENTS", "assignments"),
    ("DIFFS", "waiting_diffs"),
    ("OPEN", "open_pull_requests"),
    ("MERGED", "merged"),
    ("FAILED", "failed"),
    ("COST", "cost_usd"),
    ("STARTED", "started_at"),
];

/// The subcommands of `devart campaign`.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// List the campaigns, open ones first
    List(Format),
    /// Show each repository's state, and what it waits for
    Status(Selection),
    /// Print each distinct change once: the waiting diffs, or those of a dry run
    Diff(Selection),
    /// Approve the groups of equal changes that `diff` printed
    Approve(review::Approve),
    /// Reject a group of equal changes that `diff` printed
    Reject(review::Reject),
    /// Change the instructions, redo earlier work, or request changes to a group
    ///
    /// Without an option, it lets a campaign continue that has stopped after five failures.
    Revise(Box<revise::Revise>),
    /// Mark draft pull requests as ready for review
    Ready(Action),
    /// Merge the base branch into pull requests, and verify the result
    Update(Action),
    /// Merge the pull requests that are ready, now or as they become so
    Merge(merge::Merge),
    /// Cancel the campaign, pause its schedules and close its pull requests
    Close(Action),
    /// Say that an assignment's branch was merged or declined, where devart cannot find that out
    Settle {
        /// The id of an assignment in a folder, or on a host other than GitHub
        id: GivenId,
        #[arg(value_parser = ["merged", "declined"])]
        outcome: String,
    },
}

/// Runs a subcommand.
///
/// # Errors
/// When the API refuses the command, or its step in any repository.
pub async fn run(command: &Command) -> Result<()> {
    match command {
        Command::List(format) => list(*format).await,
        Command::Status(it) => status(it).await,
        Command::Diff(it) => review::diff(it).await,
        Command::Approve(it) => review::approve(it).await,
        Command::Reject(it) => review::reject(it).await,
        Command::Revise(it) => revise::run(it).await,
        Command::Ready(it) => actions::on_pull_requests(it, "ready", None).await,
        Command::Update(it) => actions::on_pull_requests(it, "update", None).await,
        Command::Merge(it) => merge::run(it).await,
        Command::Close(it) => actions::close(it).await,
        Command::Settle { id, outcome } => settle(id, outcome).await,
    }
}

async fn list(format: Format) -> Result<()> {
    let mut found = Remote::to_read().await?.get("/api/campaigns").await?;
    let campaigns = serde_json::from_value(found["items"].take());
    let advice =
        "No campaigns yet. To start one: devart assign PROMPT --repo 'OWNER/*' --name NAME";
    format.list(campaigns?, &COLUMNS, advice);
    Ok(())
}

async fn settle(id: &GivenId, outcome: &str) -> Result<()> {
    let remote = Remote::to_change().await?;
    let path = format!(
        "/api/assignments/{}/settle",
        remote.resolve(id, &["task"]).await?
    );
    remote.post(&path, &json!({"outcome": outcome})).await?;
    say!("It counts as {outcome}.");
    Ok(())
}

async fn status(it: &Selection) -> Result<()> {
    let remote = &Remote::to_read().await?;
    let Selected { whole, path, .. } = it.load(remote).await?;
    match (whole, it.format.json) {
        (Whole::Assignment(one), true) => table::print_json(&json!(one)),
        (Whole::Campaign(campaign), true) => table::print_json(&json!(campaign)),
        (Whole::Assignment(one), false) => follow::print_state(remote, &one).await?,
        (Whole::Campaign(campaign), false) => {
            say!("{}: {}", quoted(&campaign.workflow), campaign.status);
            let page = remote.page(path.trim_start_matches("/api/"));
            report::Report(*campaign).print(Some(&page), false);
        }
    }
    Ok(())
}
