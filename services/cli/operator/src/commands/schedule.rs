//! `devart schedule`: cron schedules that start workflows.

use anyhow::{Context, Result};
use clap::{Args, Subcommand, ValueEnum};
use devart_common::output;
use rust_decimal::Decimal;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;
use uuid::Uuid;

use super::workflow;
use crate::remote::{Remote, without_nulls};
use crate::table::{self, Column, Format};
use crate::{names, variables};

const SCHEDULES: &str = "/api/schedules";
const COLUMNS: &[Column] = &[
    ("NAME", "name"),
    ("WORKFLOW", "workflow"),
    ("CRON", "cron"),
    ("TIME ZONE", "time_zone"),
    ("ACTIVE", "is_active"),
    ("NEXT", "next_at"),
    ("REASON", "reason"),
];

/// The subcommands of `devart schedule`.
#[derive(Debug, Subcommand)]
pub enum Schedule {
    /// Start a workflow on a cron schedule
    Add(Add),
    /// Show the schedules
    List(Format),
    /// Show the next starts
    Next(Next),
    /// Show recent starts, and why any were skipped
    Starts(Starts),
    /// Pause a schedule
    Pause(Named),
    /// Resume a schedule from its next start
    Resume(Named),
    /// Delete a schedule; the runs that it started stay
    Remove(Named),
}

/// What to do if the previous run has not finished.
#[derive(Debug, Clone, Copy, ValueEnum)]
pub enum Overlap {
    Skip,
    Allow,
    CancelPrevious,
}

impl Overlap {
    fn as_str(self) -> &'static str {
        match self {
            Self::Skip => "skip",
            Self::Allow => "allow",
            Self::CancelPrevious => "cancel_previous",
        }
    }
}

/// A new schedule.
#[derive(Debug, Args)]
pub struct Add {
    #[arg(value_parser = names::name)]
    name: String,
    /// The workflow's name
    #[arg(long)]
    workflow: String,
    /// Cron expression (minute, hour, day of month, month, weekday), or an alias such as @daily
    #[arg(long)]
    cron: String,
    /// Time zone of the cron expression
    #[arg(long, default_value = "UTC")]
    time_zone: String,
    /// What to do if the previous run has not finished [default: skip; allow for a campaign]
    #[arg(long)]
    overlap: Option<Overlap>,
    /// How late a missed start may still happen [default: 3600]
    #[arg(long, value_name = "SECONDS", allow_negative_numbers = true)]
    catch_up_seconds: Option<i32>,
    /// The most that each run may spend [default: the workflow's budget_usd]
    #[arg(long, value_name = "USD", allow_negative_numbers = true)]
    budget: Option<Decimal>,
    /// A variable as NAME=VALUE; may be given several times
    #[arg(long = "var", value_name = "NAME=VALUE")]
    variables: Vec<String>,
}

/// A schedule by its name.
#[derive(Debug, Args)]
pub struct Named {
    name: String,
}

/// The arguments of `devart schedule next`.
#[derive(Debug, Args)]
pub struct Next {
    name: String,
    #[arg(short, default_value_t = 5, value_parser = clap::value_parser!(i32).range(1..=100))]
    n: i32,
    #[command(flatten)]
    format: Format,
}

/// A schedule's history.
#[derive(Debug, Args)]
pub struct Starts {
    name: String,
    #[command(flatten)]
    format: Format,
}

#[derive(Serialize, Deserialize)]
struct Start {
    #[serde(with = "time::serde::rfc3339")]
    planned_at: OffsetDateTime,
    run_id: Option<Uuid>,
    reason: Option<String>,
}

/// Runs the command.
pub async fn run(command: Schedule) -> Result<()> {
    let is_read_only = matches!(
        command,
        Schedule::List(_) | Schedule::Next(_) | Schedule::Starts(_)
    );
    let remote = &Remote::to_operate(is_read_only).await?;
    match command {
        Schedule::Add(it) => add(remote, &it).await?,
        Schedule::Next(it) => {
            let path = path(remote, &it.name).await?;
            let next = remote.get(&format!("{path}/next?n={}", it.n)).await?;
            print_next(&Vec::deserialize(&next["items"])?, it.format);
        }
        Schedule::Starts(it) => {
            let path = path(remote, &it.name).await?;
            let starts = remote.get(&format!("{path}/starts")).await?;
            print_starts(Vec::deserialize(&starts["items"])?, it.format)?;
        }
        Schedule::Pause(it) => {
            activate(remote, &it.name, false).await?;
            say!("{} is paused", it.name);
        }
        Schedule::Resume(it) => {
            let schedule = activate(remote, &it.name, true).await?;
            say!("{} resumes at {}", it.name, next_at(&schedule));
        }
        Schedule::Remove(it) => {
            remote.delete(&path(remote, &it.name).await?).await?;
            say!("{} was removed", it.name);
        }
        Schedule::List(format) => {
            let advice = "No schedules. Add one: devart schedule add NAME";
            format.list(remote.all(SCHEDULES).await?, COLUMNS, advice);
        }
    }
    Ok(())
}

async fn add(remote: &Remote, it: &Add) -> Result<()> {
    let workflow = workflow::find(remote, &it.workflow, None).await?;
    let schema = &workflow["definition"]["variables_schema"];
    let body = json!({
        "name": it.name,
        "workflow": it.workflow,
        "cron": it.cron,
        "time_zone": it.time_zone,
        "overlap": it.overlap.map(Overlap::as_str),
        "catch_up_seconds": it.catch_up_seconds,
        "budget_usd": it.budget.map(table::number),
        "variables": variables::parse(&it.variables, schema)?,
    });
    let schedule = remote.post(SCHEDULES, &without_nulls(body)).await?;
    say!(
        "{} starts {} next at {}",
        it.name,
        it.workflow,
        next_at(&schedule)
    );
    Ok(())
}

async fn activate(remote: &Remote, name: &str, is_active: bool) -> Result<Value> {
    let body = json!({"is_active": is_active});
    remote.put(&path(remote, name).await?, &body).await
}

fn next_at(schedule: &Value) -> &str {
    schedule["next_at"].as_str().unwrap_or("no time")
}

async fn path(remote: &Remote, name: &str) -> Result<String> {
    let path = remote.path_of(SCHEDULES, name).await?;
    path.with_context(|| format!("there is no such schedule: {name}"))
}

fn print_next(starts: &[String], format: Format) {
    match format.json {
        true => table::print_json(&json!(starts)),
        false => starts.iter().for_each(|at| say!("{at}")),
    }
}

fn print_starts(starts: Vec<Start>, format: Format) -> Result<()> {
    crate::coverage::note_limit(starts.len(), 50);
    if format.json {
        table::print_json(&serde_json::to_value(starts)?);
        return Ok(());
    }
    for Start {
        planned_at,
        run_id,
        reason,
    } in starts
    {
        let outcome = run_id
            .map(|id| format!("run {id}"))
            .or(reason)
            .unwrap_or_default();
        say!(
            "{}  {}",
            planned_at.format(&Rfc3339)?,
            output::one_line(&outcome)
        );
    }
    Ok(())
}
