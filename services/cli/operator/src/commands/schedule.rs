//! `devart schedule`: cron schedules that start workflows.

mod through_api;

use anyhow::{Context, Error, Result, anyhow};
use clap::{Args, Subcommand, ValueEnum};
use devart_common::{database, output};
use rust_decimal::Decimal;
use serde::{Deserialize, Serialize};
use serde_json::json;
use sqlx::types::Json;
use sqlx::{Connection, PgConnection, QueryBuilder};
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;
use uuid::Uuid;

use crate::lists;
use crate::remote::Remote;
use crate::table::{self, Format};
use crate::{names, variables};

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

#[derive(Serialize, Deserialize, sqlx::FromRow)]
struct Start {
    #[serde(with = "time::serde::rfc3339")]
    planned_at: OffsetDateTime,
    run_id: Option<Uuid>,
    reason: Option<String>,
}

/// Runs the command on the database, or through the API.
pub async fn run(command: Schedule) -> Result<()> {
    if let Schedule::List(format) = &command
        && lists::SCHEDULES.print(*format, &json!({})).await?
    {
        return Ok(());
    }
    let is_read_only = matches!(
        command,
        Schedule::List(_) | Schedule::Next(_) | Schedule::Starts(_)
    );
    if let Some(remote) = Remote::instead_of_database(is_read_only)? {
        return through_api::run(&remote, command).await;
    }
    let mut connection = super::connect_for(is_read_only).await?;
    let db = &mut connection;
    match command {
        Schedule::Add(it) => add(db, &it).await?,
        Schedule::List(_) => list(db).await?,
        Schedule::Next(it) => next(db, &it).await?,
        Schedule::Starts(it) => starts(db, &it).await?,
        Schedule::Pause(it) => activate(db, &it.name, false).await?,
        Schedule::Resume(it) => activate(db, &it.name, true).await?,
        Schedule::Remove(it) => remove(db, &it.name).await?,
    }
    connection.close().await.context("closing the connection")
}

fn refusal(error: sqlx::Error) -> Error {
    match error.as_database_error() {
        Some(it) if it.code().as_deref() == Some("22023") => anyhow!("{}", it.message()),
        _ => database::explain(error),
    }
}

async fn add(db: &mut PgConnection, it: &Add) -> Result<()> {
    let definition: Option<serde_json::Value> = sqlx::query_scalar(
        "select definition from devart.workflows where name = $1
           and project_id = (select devart.current_project())
         order by is_active desc, version desc limit 1",
    )
    .bind(&it.workflow)
    .fetch_optional(&mut *db)
    .await?;
    let schema = &definition.unwrap_or_default()["variables_schema"];
    let mut call = QueryBuilder::new("select next_at from devart.create_schedule(");
    for text in [&it.name, &it.workflow, &it.cron, &it.time_zone] {
        call.push_bind(text).push(", ");
    }
    call.push_bind(Json(variables::parse(&it.variables, schema)?));
    if let Some(overlap) = it.overlap {
        call.push(", overlap => ").push_bind(overlap.as_str());
    }
    if let Some(seconds) = it.catch_up_seconds {
        call.push(", catch_up_seconds => ").push_bind(seconds);
    }
    if let Some(budget) = it.budget {
        call.push(", budget_usd => ").push_bind(budget);
    }
    let created = call.push(")").build_query_scalar().fetch_one(db);
    let next_at: Option<OffsetDateTime> = created.await.map_err(refusal)?;
    say!(
        "{} starts {} next at {}",
        it.name,
        it.workflow,
        shown(next_at)
    );
    Ok(())
}

fn shown(at: Option<OffsetDateTime>) -> String {
    at.and_then(|at| at.format(&Rfc3339).ok())
        .unwrap_or_else(|| "no time".to_owned())
}

async fn list(db: &mut PgConnection) -> Result<()> {
    type Row = (
        String,
        String,
        String,
        String,
        bool,
        Option<String>,
        Option<OffsetDateTime>,
    );
    let schedules: Vec<Row> = sqlx::query_as(
        "select name, workflow, cron, time_zone, is_active, reason, next_at
         from devart.schedules where project_id = (select devart.current_project()) order by name",
    )
    .fetch_all(db)
    .await?;
    for (name, workflow, cron, time_zone, is_active, reason, next_at) in schedules {
        let state = match (is_active, reason) {
            (true, _) => format!("next at {}", shown(next_at)),
            (false, Some(reason)) => format!("paused: {reason}"),
            (false, None) => "paused".to_owned(),
        };
        let line = format!("{name}  {workflow}  {cron}  {time_zone}  {state}");
        say!("{}", output::one_line(&line));
    }
    Ok(())
}

async fn find(db: &mut PgConnection, name: &str) -> Result<Uuid> {
    let id = sqlx::query_scalar(
        "select id from devart.schedules
         where name = $1 and project_id = (select devart.current_project())",
    )
    .bind(name)
    .fetch_optional(db)
    .await?;
    id.with_context(|| format!("there is no such schedule: {name}"))
}

async fn next(db: &mut PgConnection, it: &Next) -> Result<()> {
    let id = find(db, &it.name).await?;
    let starts: Vec<OffsetDateTime> = sqlx::query_scalar("select devart.next_starts($1, $2)")
        .bind(id)
        .bind(it.n)
        .fetch_all(db)
        .await?;
    let starts: Vec<String> = starts.into_iter().map(Some).map(shown).collect();
    print_next(&starts, it.format);
    Ok(())
}

fn print_next(starts: &[String], format: Format) {
    match format.json {
        true => table::print_json(&json!(starts)),
        false => starts.iter().for_each(|at| say!("{at}")),
    }
}

async fn starts(db: &mut PgConnection, it: &Starts) -> Result<()> {
    let id = find(db, &it.name).await?;
    let starts = sqlx::query_as(
        "select planned_at, run_id, reason from devart.schedule_starts
         where schedule_id = $1 order by planned_at desc limit 50",
    )
    .bind(id)
    .fetch_all(db)
    .await?;
    print_starts(starts, it.format)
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
            shown(Some(planned_at)),
            output::one_line(&outcome)
        );
    }
    Ok(())
}

async fn activate(db: &mut PgConnection, name: &str, active: bool) -> Result<()> {
    let id = find(db, name).await?;
    let next_at: Option<OffsetDateTime> =
        sqlx::query_scalar("select next_at from devart.update_schedule($1, $2)")
            .bind(id)
            .bind(Json(json!({"is_active": active})))
            .fetch_one(db)
            .await
            .map_err(refusal)?;
    match active {
        true => say!("{name} resumes at {}", shown(next_at)),
        false => say!("{name} is paused"),
    }
    Ok(())
}

async fn remove(db: &mut PgConnection, name: &str) -> Result<()> {
    let id = find(db, name).await?;
    sqlx::query("select devart.delete_schedule($1)")
        .bind(id)
        .execute(db)
        .await?;
    say!("{name} was removed");
    Ok(())
}
