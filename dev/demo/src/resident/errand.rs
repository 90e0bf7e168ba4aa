//! What the demo's agent does with a task. The demo's own tasks name it in their payload (`demo`);
//! any other it only answers.

use std::time::Duration;

use anyhow::{Context, Result};
use devart_common::hash;
use devart_operator::api::{Api, text};
use serde_json::{Value, json};

/// So long that people see it at work.
const MOMENT: Duration = Duration::from_secs(3);

const WATCH: Duration = Duration::from_secs(15 * 60);

/// How long the morning's numbers are waited for, in seconds: until shortly before the next ones.
const NUMBERS_TIMEOUT: u32 = 20 * 3600;

/// What it says a task costs that names no cost.
const USUAL_COST_USD: f64 = 0.01;

/// A task in hand.
pub struct Errand {
    pub api: Api,
    /// As it was started.
    pub task: Value,
}

impl Errand {
    /// Does it. Where that fails, its lease ends, and it is tried again.
    pub async fn run(&self) {
        if let Err(error) = self.try_run().await {
            warn!("{}: {error:#}", self.task["title"]);
        }
    }

    async fn try_run(&self) -> Result<()> {
        let result = match self.task["payload"]["demo"].as_str() {
            Some("comment") => self.comment().await?,
            Some("numbers") => self.numbers().await?,
            Some("prices") => self.prices().await?,
            Some("watch") => {
                tokio::time::sleep(WATCH).await;
                Some(json!({"summary": "The shop was open all the time."}))
            }
            _ => {
                tokio::time::sleep(MOMENT).await;
                Some(json!({
                    "summary": "Simulated by the demo agent. Register your own agent for real work."
                }))
            }
        };
        match result {
            Some(result) => self.finish(&result).await,
            // It has left: it failed, or waits for people or an event.
            None => Ok(()),
        }
    }

    /// Publishes exactly what people have approved.
    async fn comment(&self) -> Result<Option<Value>> {
        let comment = text(&self.task["payload"], "comment")?;
        let question = json!({
            "task_id": self.task["task_id"], "lease_token": self.task["lease_token"],
            "subject": "publish", "summary": "Publish this comment on the pull request", "action": comment,
        });
        let answer = self.api.post("/api/approvals", &question).await?;
        match answer["status"].as_str() {
            Some("PENDING") => return Ok(None),
            Some("APPROVED") => {}
            _ => return Ok(Some(json!({"published": false, "why": answer["note"]}))),
        }
        if answer["consumed_at"].is_null() {
            let path = format!("/api/approvals/{}/use", text(&answer, "id")?);
            let digest = json!({"digest": hash::text_sha256(&comment)});
            self.api.post(&path, &digest).await?;
        }
        // The pull request is made up, so this log stands in for GitHub.
        say!("{}:\n{comment}", text(&self.task, "title")?);
        Ok(Some(json!({
            "published": true, "where": "the log of the demo's agent: devart logs demo-agent",
            "comment": comment,
        })))
    }

    /// Waits for an event.
    async fn numbers(&self) -> Result<Option<Value>> {
        let wait = json!({
            "lease_token": self.task["lease_token"], "step": "numbers", "event": "sales-numbers",
            "expires_in_seconds": NUMBERS_TIMEOUT,
        });
        let wait = self.api.post(&self.path("wait")?, &wait).await?;
        if wait["waiting"] == true {
            return Ok(None);
        }
        let outcome = &wait["outcome"];
        Ok(Some(match outcome["reason"].as_str() {
            Some("event") => json!({"numbers": outcome["payload"]}),
            _ => json!({"numbers": null, "why": "none came in time"}),
        }))
    }

    /// Fails until somebody tries it again.
    async fn prices(&self) -> Result<Option<Value>> {
        if self.task["attempt"].as_i64() > Some(1) {
            return Ok(Some(json!({"summary": "The shop has the new prices."})));
        }
        let failed = json!({
            "status": "FAILED", "lease_token": self.task["lease_token"],
            "error": "The shop did not answer within 30 seconds. It may do so now: try again.",
        });
        self.api.put(&self.path("status")?, &failed).await?;
        Ok(None)
    }

    /// Pays from what is held for it, and reports the result.
    async fn finish(&self, result: &Value) -> Result<()> {
        if let Some(hold) = self.task["hold_id"].as_str() {
            let cost = self.task["payload"]["cost_usd"].as_f64();
            let cost = json!({"amount_usd": cost.unwrap_or(USUAL_COST_USD)});
            let path = format!("/api/charges/{hold}/settle");
            self.api.post(&path, &cost).await.context("paying")?;
        }
        let done = json!({
            "status": "DONE", "lease_token": self.task["lease_token"], "result": result,
        });
        self.api.put(&self.path("status")?, &done).await?;
        Ok(())
    }

    fn path(&self, end: &str) -> Result<String> {
        Ok(format!("/api/tasks/{}/{end}", text(&self.task, "task_id")?))
    }
}
