//! `devart stop`, `devart pause` and `devart resume`. A stop and its end also work with the
//! database alone, because the API may be down in an emergency.

use anyhow::{Context, Result};
use clap::{Args, ValueEnum};
use devart_common::database;
use serde_json::json;
use sqlx::Connection;
use uuid::Uuid;

use crate::ids::GivenId;
use crate::names;
use crate::remote::Remote;
use crate::table::plain;

/// The kinds of things that can be paused individually.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Kind {
    /// Agent: it cannot claim tasks or spend money
    Agent,
    /// Service: its tasks cannot be claimed and it cannot be charged
    Service,
    /// Workflow run: its tasks and their descendants
    Run,
    /// Task: the task and its descendants
    Task,
}

/// The reason for stopping everything.
#[derive(Debug, Args)]
pub struct Stop {
    /// Reason shown to users and agents
    #[arg(value_parser = reason)]
    reason: String,
}

/// The arguments of `devart pause`.
#[derive(Debug, Args)]
pub struct Pause {
    kind: Kind,
    /// Its id, the last 8 characters of that, or the name of an agent or service
    #[arg(value_parser = GivenId::or_name)]
    id: GivenId,
    /// Reason shown to users and agents
    #[arg(long, value_parser = reason)]
    reason: Option<String>,
}

/// The arguments of `devart resume`. Without any, it lifts the global stop.
#[derive(Debug, Args)]
pub struct Resume {
    #[arg(requires = "id")]
    kind: Option<Kind>,
    /// Its id, the last 8 characters of that, or the name of an agent or service
    #[arg(value_parser = GivenId::or_name)]
    id: Option<GivenId>,
}

/// Validates a reason as the database does: one printable line of at most 1000 characters.
fn reason(text: &str) -> Result<String, String> {
    names::line(text, 1000)
}

impl Kind {
    fn as_str(self) -> &'static str {
        match self {
            Self::Agent => "agent",
            Self::Service => "service",
            Self::Run => "run",
            Self::Task => "task",
        }
    }

    fn collection(self) -> &'static str {
        match self {
            Self::Agent => "/api/agents",
            Self::Service => "/api/services",
            Self::Run => "/api/workflow-runs",
            Self::Task => "/api/tasks",
        }
    }
}

/// Stops everything.
pub async fn stop(it: &Stop) -> Result<()> {
    match Remote::instead_of_database(false)? {
        Some(remote) => {
            let body = json!({"reason": it.reason});
            remote.post("/api/stop", &body).await?;
        }
        None => stop_in_database(it).await?,
    }
    say!("Stopped. Running tasks can finish and settle; nothing new starts.");
    say!("To resume: devart resume");
    Ok(())
}

async fn stop_in_database(it: &Stop) -> Result<()> {
    let mut connection = super::connect_to_change().await?;
    sqlx::query("select devart.emergency_stop($1)")
        .bind(&it.reason)
        .execute(&mut connection)
        .await
        .map_err(database::explain)
        .context("stopping")?;
    close(connection).await
}

/// Pauses an agent, a service, a run or a task.
pub async fn pause(it: &Pause) -> Result<()> {
    let remote = Remote::to_operate(false).await?;
    let id = remote.resolve(&it.id, &[it.kind.as_str()]).await?;
    let path = format!("{}/{id}/pause", it.kind.collection());
    remote.post(&path, &json!({"reason": it.reason})).await?;
    say!("Paused. To resume: devart resume {} {id}", it.kind.as_str());
    Ok(())
}

/// Lifts a pause, or the global stop.
pub async fn resume(it: &Resume) -> Result<()> {
    let (remote, path) = if let Some((kind, given)) = it.kind.zip(it.id.as_ref()) {
        let remote = Remote::to_operate(false).await?;
        let id = remote.resolve(given, &[kind.as_str()]).await?;
        (remote, format!("{}/{id}/resume", kind.collection()))
    } else if let Some(remote) = Remote::instead_of_database(false)? {
        (remote, "/api/stop/release".to_owned())
    } else {
        return resume_in_database().await;
    };
    print_resumed(remote.post_empty(&path).await?["resumed"] == true);
    let remaining = remote.get("/api/stop").await?;
    for stop in remaining["stops"].as_array().into_iter().flatten() {
        print_stop(
            &plain(&stop["scope"]),
            plain(&stop["scope_id"]).parse().ok(),
        );
    }
    Ok(())
}

async fn resume_in_database() -> Result<()> {
    let mut connection = super::connect_to_change().await?;
    let was_stopped: bool = sqlx::query_scalar("select devart.resume_work()")
        .fetch_one(&mut connection)
        .await
        .map_err(database::explain)
        .context("resuming")?;
    print_resumed(was_stopped);
    still_stopped(&mut connection).await?;
    close(connection).await
}

fn print_resumed(was_stopped: bool) {
    match was_stopped {
        true => say!("Resumed."),
        false => say!("Nothing to resume."),
    }
}

/// Prints the stops and pauses that are still in force, to explain why work is not starting.
///
/// # Errors
/// When the query fails.
pub async fn still_stopped(connection: &mut sqlx::PgConnection) -> Result<()> {
    let stops: Vec<(String, Option<Uuid>)> = sqlx::query_as(
        "select scope::text, scope_id from devart.stops
         where project_id is null or project_id = (select devart.current_project())
         order by id",
    )
    .fetch_all(connection)
    .await
    .context("listing stops and pauses")?;
    for (scope, id) in stops {
        print_stop(&scope, id);
    }
    Ok(())
}

fn print_stop(scope: &str, id: Option<Uuid>) {
    match id {
        Some(id) => say!("Still paused: {scope} {id}"),
        None => say!("Still stopped: everything (devart resume)"),
    }
}

async fn close(connection: sqlx::PgConnection) -> Result<()> {
    connection.close().await.context("closing the connection")
}

#[cfg(test)]
mod tests {
    use clap::{Parser, Subcommand};

    use super::*;

    #[derive(Parser)]
    struct Program {
        #[command(subcommand)]
        command: Command,
    }

    #[derive(Subcommand)]
    enum Command {
        Stop(Stop),
        Pause(Pause),
        Resume(Resume),
    }

    fn is_accepted(arguments: &[&str]) -> bool {
        Program::try_parse_from([&["devart"], arguments].concat()).is_ok()
    }

    const ID: &str = "01890000-0000-7000-8000-000000000000";

    #[test]
    fn a_stop_has_a_reason() {
        assert!(is_accepted(&["stop", "spends too much"]));
        for arguments in [&["stop"][..], &["stop", " "], &["stop", "a\u{1b}[31m"]] {
            assert!(!is_accepted(arguments), "{arguments:?}");
        }
        assert!(!is_accepted(&["stop", &"x".repeat(1001)]));
    }

    #[test]
    fn pause_requires_a_target() {
        for kind in ["agent", "service", "run", "task"] {
            assert!(is_accepted(&["pause", kind, ID]));
            assert!(is_accepted(&["pause", kind, ID, "--reason", "why"]));
            assert!(is_accepted(&["resume", kind, ID]));
            assert!(!is_accepted(&["pause", kind]));
            assert!(!is_accepted(&["resume", kind]));
        }
        assert!(!is_accepted(&["pause", "all", ID]));
        assert!(is_accepted(&["pause", "service", "gpt-4o"]));
        assert!(!is_accepted(&["pause", "task", ""]));
        assert!(is_accepted(&["resume"]));
    }
}
