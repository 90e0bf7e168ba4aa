//! The agents that get no tasks because they are running `max_tasks_in_hand` of them.

use anyhow::{Context, Result};
use devart_common::{database, output};
use serde_json::{Value, json};
use sqlx::Connection;

use crate::remote::Remote;
use crate::table::plain;

const AT_LIMIT: &str = r#"
    select id::text, name, tasks::bigint as running, max_tasks::bigint as "limit"
    from devart_private.agents_at_limit()"#;

#[derive(sqlx::FromRow)]
pub(super) struct AtLimit {
    id: String,
    name: String,
    running: i64,
    limit: i64,
}

impl AtLimit {
    /// An item of `why --json`.
    pub(super) fn json(&self) -> Value {
        json!({
            "kind": "agent_at_limit",
            "id": self.id,
            "title": self.name,
            "why": format!("{} running, limit {}", self.running, self.limit),
            "running": self.running,
            "limit": self.limit,
        })
    }
}

/// The agents, ordered by name.
pub(super) async fn find() -> Result<Vec<AtLimit>> {
    let mut agents = match Remote::instead_of_database(true)? {
        Some(remote) => through_api(&remote).await?,
        None => in_database().await?,
    };
    agents.sort_by(|a, b| a.name.cmp(&b.name));
    Ok(agents)
}

async fn in_database() -> Result<Vec<AtLimit>> {
    let mut connection = crate::commands::connect().await?;
    let agents = sqlx::query_as(AT_LIMIT)
        .fetch_all(&mut connection)
        .await
        .map_err(database::explain)
        .context("looking for agents at their task limit")?;
    connection.close().await?;
    Ok(agents)
}

async fn through_api(remote: &Remote) -> Result<Vec<AtLimit>> {
    let setting = remote.get("/api/settings/max_tasks_in_hand").await?;
    // Read as a float, because `2.0` is a valid value too.
    let Some(limit) = setting["value"].as_f64().map(|limit| limit as i64) else {
        return Ok(Vec::new());
    };
    let agents = remote.all("/api/agents/activity").await?;
    let at_limit = agents.iter().filter_map(|agent| {
        let running = agent["active_task_count"].as_i64()?;
        (running >= limit).then(|| AtLimit {
            id: plain(&agent["id"]),
            name: plain(&agent["name"]),
            running,
            limit,
        })
    });
    Ok(at_limit.collect())
}

pub(super) fn print(agents: Vec<AtLimit>) {
    if agents.is_empty() {
        return;
    }
    say!("\nThese agents get no tasks, because they are at the limit of running tasks:");
    for AtLimit {
        name,
        running,
        limit,
        ..
    } in agents
    {
        say!(
            "  {}: {running} running, limit {limit}",
            output::one_line(&name)
        );
    }
    say!("An admin can raise the limit in the console's Settings, or with:");
    say!("  devart settings set max_tasks_in_hand NUMBER");
}
