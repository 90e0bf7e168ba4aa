//! `devart agent`: register, list, deactivate and activate agents.

use anyhow::{Context, Result, anyhow};
use clap::{Args, Subcommand};
use serde_json::json;

use crate::api;
use crate::ids::GivenId;
use crate::question::confirm;
use crate::remote::{Refusal, Remote};
use crate::table::{Column, Format, counted};

const COLUMNS: &[Column] = &[
    ("ID", "id"),
    ("NAME", "name"),
    ("STATUS", "status"),
    ("TASKS", "active_task_count"),
    ("LAST HEARTBEAT", "last_heartbeat_at"),
    ("CAPABILITIES", "capabilities"),
];

/// The subcommands of `devart agent` that manage registered agents.
#[derive(Debug, Subcommand)]
pub enum Manage {
    /// List agents, newest first
    List(Format),
    /// Deactivate an agent, so that it can no longer work, and delete its sandboxes
    Deactivate(Deactivate),
    /// Activate a deactivated agent
    Activate(Named),
}

/// A registered agent.
#[derive(Debug, Args)]
pub struct Named {
    /// The agent's name or id
    #[arg(value_parser = GivenId::or_name)]
    agent: GivenId,
}

/// The arguments of `devart agent deactivate`.
#[derive(Debug, Args)]
pub struct Deactivate {
    /// The agent's name or id
    #[arg(value_parser = GivenId::or_name)]
    agent: GivenId,
    /// Do not ask before deleting its sandboxes
    #[arg(short, long)]
    yes: bool,
}

/// Runs the command through the API.
pub async fn manage(command: Manage) -> Result<()> {
    match command {
        Manage::List(format) => {
            let agents = Remote::to_read().await?.all("/api/agents").await?;
            let advice = "No agents. Register one: devart agent register NAME";
            format.list(agents, COLUMNS, advice);
            Ok(())
        }
        Manage::Deactivate(it) => deactivate(&it.agent, it.yes).await,
        Manage::Activate(it) => activate(&it.agent).await,
    }
}

async fn deactivate(given: &GivenId, is_agreed: bool) -> Result<()> {
    let remote = Remote::to_change().await?;
    let id = remote.resolve(given, &["agent"]).await?;
    if !is_agreed {
        let filter = json!({"agent_id": id, "live": true});
        let count = remote.list("/api/sandboxes", &filter).await?.len();
        if count > 0 {
            let sandboxes = counted(count, "sandbox and its", "sandboxes and their");
            let question = format!("Deactivating {given} deletes {sandboxes} files.");
            confirm(&question, "the agent was not deactivated")?;
        }
    }
    let path = format!("/api/agents/{id}/activation");
    remote.put(&path, &json!({"active": false})).await?;
    say!("Deactivated {given}. To activate it again: devart agent activate {id}");
    Ok(())
}

async fn activate(given: &GivenId) -> Result<()> {
    let remote = Remote::to_change().await?;
    let id = remote.resolve(given, &["agent"]).await?;
    let path = format!("/api/agents/{id}/activation");
    remote.put(&path, &json!({"active": true})).await?;
    say!("Activated {given}.");
    Ok(())
}

/// Registers an agent and returns its API key, which cannot be retrieved later.
pub async fn register(name: &str, capabilities: &[String]) -> Result<String> {
    let remote = Remote::to_operate(false).await?;
    let body = json!({"name": name, "capabilities": capabilities});
    let agent = match remote.post("/api/agents/register", &body).await {
        Err(error) if Refusal::has_code(&error, "duplicate") => Err(anyhow!(
            "it already exists. Choose another name, or create a new key for it in the console \
             (Agents, Create key) or with POST /api/agents/ID/keys"
        )),
        agent => agent,
    };
    let agent = agent.with_context(|| format!("registering the agent {name}"))?;
    api::text(&agent, "api_key")
}
