//! The agents that get no tasks because they are running `max_tasks_in_hand` of them.

use anyhow::Result;
use devart_common::output;
use serde_json::{Value, json};

use crate::remote::Remote;
use crate::table::plain;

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
pub(super) async fn find(remote: &Remote) -> Result<Vec<AtLimit>> {
    let setting = remote.get("/api/settings/max_tasks_in_hand").await?;
    // Read as a float, because `2.0` is a valid value too.
    let Some(limit) = setting["value"].as_f64().map(|limit| limit as i64) else {
        return Ok(Vec::new());
    };
    let mut agents = remote.all("/api/agents/activity").await?;
    agents.sort_by_key(|it| plain(&it["name"]));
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
