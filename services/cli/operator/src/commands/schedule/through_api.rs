//! `devart schedule` through the API.

use anyhow::{Context, Result};
use serde::Deserialize;
use serde_json::{Value, json};

use super::{Add, Overlap, Schedule, print_next, print_starts};
use crate::commands::workflow;
use crate::remote::{Remote, without_nulls};
use crate::{table, variables};

const SCHEDULES: &str = "/api/schedules";

pub(super) async fn run(remote: &Remote, command: Schedule) -> Result<()> {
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
        Schedule::List(_) => unreachable!("the caller prints lists"),
    }
    Ok(())
}

async fn add(remote: &Remote, it: &Add) -> Result<()> {
    let workflow = workflow::through_api::find(remote, &it.workflow, None).await?;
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
