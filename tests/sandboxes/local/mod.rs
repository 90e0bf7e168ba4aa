//! Sandboxes on this machine, by the real `devart-sandbox` and bubblewrap: what is in one reaches
//! nobody, changes nothing, harms nobody, and ends when it must.
//!
//! Where nobody may make namespaces (most containers), these tests say so and pass.

mod contract;
pub mod egress;
mod files;
mod life;
mod limits;
pub mod processes;
mod unable;
mod uses;
mod walls;

use anyhow::Result;
use serde_json::{Value, json};
use uuid::Uuid;

use crate::support::hosts::Hosts;
use crate::support::local_runner::LocalRunner;
use crate::support::sandboxes::{request, sandbox};
use crate::support::wait::eventually;
use crate::support::{Agent, Database};

/// A runner on this machine, and an agent.
struct World {
    db: Database,
    agent: Agent,
    machine: LocalRunner,
}

impl World {
    async fn create() -> Result<Self> {
        let db = Database::create().await?;
        let machine = LocalRunner::start(&db).await?;
        Self::on(machine, db).await
    }

    /// The same where names lead as this hosts file says at the moment.
    async fn with_hosts(hosts: &Hosts) -> Result<Self> {
        let db = Database::create().await?;
        let machine = LocalRunner::start_with_hosts(&db, hosts).await?;
        Self::on(machine, db).await
    }

    async fn on(machine: LocalRunner, db: Database) -> Result<Self> {
        let agent = db.agent(&[]).await?;
        Ok(Self { db, agent, machine })
    }

    /// A sandbox that runs, of this machine's own programs.
    async fn sandbox(&self, wishes: Value) -> Result<Uuid> {
        let mut all = json!({
            "agent_id": self.agent.id,
            "image": "host",
            "resources": {"cpu": 1, "memory_mib": 256, "disk_mib": 16},
        });
        let wishes = wishes.as_object().cloned().unwrap_or_default();
        all.as_object_mut().expect("an object").extend(wishes);
        let id = request(&self.db.owner, all).await?;
        self.becomes(id, "RUNNING").await;
        Ok(id)
    }

    /// Waits until a sandbox is as it should be, and gives its row.
    async fn becomes(&self, id: Uuid, expected: &str) -> Value {
        eventually(&format!("the sandbox is {expected}"), async || {
            let row = sandbox(&self.db.owner, id).await.ok()?;
            let is_as_expected = row["status"] == expected;
            let is_over = row["ended_at"].is_string();
            assert!(is_as_expected || !is_over, "not {expected}: {row}");
            is_as_expected.then_some(row)
        })
        .await
    }
}
