//! Follows a task of the example agent `support`.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use devart_operator::api::{Api, text};
use serde_json::{Value, json};

use super::agent::ExampleAgent;
use super::steps::Steps;

/// The example's folder, and its capability.
pub const EXAMPLE: &str = "support";
const TIMEOUT: Duration = Duration::from_secs(90);

/// Waits for the task's approval request.
pub async fn pending_approval(api: &Api, task_id: &str, agent: &mut ExampleAgent) -> Result<Value> {
    wait_for(agent, async || {
        let pending = items(api, "/api/approvals?status=PENDING&limit=200").await?;
        Ok(pending.into_iter().find(|it| it["subject_id"] == task_id))
    })
    .await
}

/// Approves a request, and prints its action.
pub async fn approve(api: &Api, approval: &Value, steps: &Steps) -> Result<()> {
    let path = format!("/api/approvals/{}/decision", text(approval, "id")?);
    api.post(&path, &json!({"decision": "approve"})).await?;
    let action = text(approval, "action")?;
    steps.say(&format!("a supervisor approves {action}"));
    Ok(())
}

/// Waits until the task is DONE, and returns it.
pub async fn done(api: &Api, task_id: &str, agent: &mut ExampleAgent) -> Result<Value> {
    let path = format!("/api/tasks/{task_id}");
    wait_for(agent, async || {
        let task = api.get(&path).await?;
        Ok((task["status"] == "DONE").then_some(task))
    })
    .await
}

/// The first page of a list.
pub async fn items(api: &Api, path: &str) -> Result<Vec<Value>> {
    let page = api.get(path).await?;
    let items = page["items"].as_array().cloned();
    items.with_context(|| format!("{path} returned no items"))
}

/// Polls `ready` while the agent runs.
pub async fn wait_for<T>(
    agent: &mut ExampleAgent,
    ready: impl AsyncFn() -> Result<Option<T>>,
) -> Result<T> {
    let started = Instant::now();
    loop {
        if let Some(found) = ready().await? {
            return Ok(found);
        }
        agent.must_live()?;
        ensure!(
            started.elapsed() < TIMEOUT,
            "the task made no progress in {TIMEOUT:?}\n{}",
            agent.said()
        );
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}
