//! Sandboxes as the database keeps them: who may have one, what ends it, what it costs. What makes
//! them here is made up (`support/sandboxes.rs`).

mod agent_run;
mod door;
mod egress;
mod fencing;
pub mod local;
mod money;
mod races;
mod requests;
mod runners;
mod stops;
mod tokens;
mod upkeep;
mod uses;
mod woken;

use anyhow::{Context, Result};
use serde_json::json;
use uuid::Uuid;

use crate::support::queue::{Claim, claim, create};
use crate::support::sandboxes::{Runner, request};
use crate::support::{Agent, Database};

/// An agent with a task in hand, and a runner.
struct World {
    db: Database,
    agent: Agent,
    held: Claim,
    runner: Runner,
}

impl World {
    async fn create() -> Result<Self> {
        let db = Database::create().await?;
        let runner = Runner::start(&db).await?;
        let agent = db.agent(&[]).await?;
        create(&db.owner, json!({"title": "t"})).await?;
        let held = claim(&db.owner, agent.id).await?.context("the task")?;
        Ok(Self {
            db,
            agent,
            held,
            runner,
        })
    }

    /// A sandbox that the agent has asked for, for its task, and that runs.
    async fn running(&mut self) -> Result<Uuid> {
        let mut session = self.db.session_as(self.agent.caller()).await?;
        let id = request(&mut session, json!({"task_id": self.held.task_id})).await?;
        self.runner.sees(id, "RUNNING").await?;
        Ok(id)
    }

    /// One that is for no task, and runs.
    async fn running_for_no_task(&mut self) -> Result<Uuid> {
        let mut session = self.db.session_as(self.agent.caller()).await?;
        let id = request(&mut session, json!({})).await?;
        self.runner.sees(id, "RUNNING").await?;
        Ok(id)
    }
}
