//! Pull requests, as the database follows them: what comes of deliveries, and what it has the bridge
//! write.

mod bridge;
mod check_names;
mod checks;
mod examples;
mod feedback;
mod files;
mod installations;
mod intake;
mod issues;
mod merge_queues;
mod missed;
mod outages;
mod rules;
mod verdicts;
mod webhooks;

use anyhow::{Context, Result};
use serde_json::{Value, json};
use uuid::Uuid;

use crate::support::github::{PAYLOAD, topics};
use crate::support::queue::{Claim, claim};
use crate::support::{Agent, Database};

/// A database whose messages to GitHub somebody wants, and an agent that reviews.
struct World {
    db: Database,
    agent: Agent,
}

/// What happens to a pull request, so many minutes after the first of January.
fn event(number: u32, action: &str, head: &str, minute: u32) -> Result<Value> {
    let mut payload: Value = serde_json::from_str(PAYLOAD).context("the payload")?;
    payload["action"] = json!(action);
    payload["pull_request"]["number"] = json!(number);
    payload["pull_request"]["head"]["sha"] = json!(head);
    payload["pull_request"]["updated_at"] = json!(format!("2026-01-01T00:{minute:02}:00Z"));
    Ok(payload)
}

impl World {
    async fn create() -> Result<Self> {
        let db = Database::create().await?;
        db.set("outbox_topics", json!(topics())).await?;
        let agent = db.generalist(&["code-review"]).await?;
        Ok(Self { db, agent })
    }

    /// Delivers an event under an id of its own; gives the answer.
    async fn deliver(&self, event: &str, payload: Value) -> sqlx::Result<Value> {
        let id = Uuid::new_v4().to_string();
        self.deliver_as(&id, event, payload).await
    }

    async fn deliver_as(&self, id: &str, event: &str, payload: Value) -> sqlx::Result<Value> {
        sqlx::query_scalar("select devart_private.receive_github_delivery($1, $2, $3)")
            .bind(id)
            .bind(event)
            .bind(payload)
            .fetch_one(&self.db.owner)
            .await
    }

    /// Status and reason of the answer to a pull request's event.
    async fn tell(&self, payload: Value) -> sqlx::Result<(String, String)> {
        let answer = self.deliver("pull_request", payload).await?;
        let text = |member: &str| answer[member].as_str().unwrap_or_default().to_owned();
        Ok((text("status"), text("reason")))
    }

    /// Opens a pull request, whose review the agent takes.
    async fn under_review(&self, number: u32, head: &str) -> Result<Claim> {
        let (status, reason) = self.tell(event(number, "opened", head, 1)?).await?;
        assert_eq!(status, "accepted", "{reason}");
        self.take().await
    }

    async fn take(&self) -> Result<Claim> {
        let taken = claim(&self.db.owner, self.agent.id).await?;
        taken.context("there is nothing to review")
    }

    /// Takes the messages of a kind that were written since it was last asked.
    async fn messages(&self, what: &str) -> sqlx::Result<Vec<Value>> {
        sqlx::query_scalar(
            "with taken as (
                 delete from devart_private.outbox where topic = 'github.' || $1
                 returning id, payload)
             select payload::jsonb from taken order by id",
        )
        .bind(what)
        .fetch_all(&self.db.owner)
        .await
    }

    /// What check runs came to say since it was last asked: a conclusion, or in_progress.
    async fn checks(&self) -> sqlx::Result<Vec<String>> {
        let messages = self.messages("check").await?;
        let outcome = |check: &Value| {
            let outcome = check["conclusion"].as_str().or(check["status"].as_str());
            outcome.expect("a conclusion or a status").to_owned()
        };
        Ok(messages.iter().map(outcome).collect())
    }
}
