//! The agents that get no tasks because they are running `max_tasks_in_hand` of them.

use anyhow::{Context, Result};
use devart_common::{database, output};
use sqlx::PgConnection;

use crate::remote::Remote;
use crate::table::plain;

const AT_LIMIT: &str =
    "select name, tasks::bigint, max_tasks::bigint from devart_private.agents_at_limit()";

/// An agent's name, its running tasks, and the limit.
type AtLimit = (String, i64, i64);

pub(super) async fn list(connection: &mut PgConnection) -> Result<()> {
    let agents = sqlx::query_as(AT_LIMIT)
        .fetch_all(connection)
        .await
        .map_err(database::explain)
        .context("looking for agents at their task limit")?;
    print(agents);
    Ok(())
}

pub(super) async fn list_through_api(remote: &Remote) -> Result<()> {
    let setting = remote.get("/api/settings/max_tasks_in_hand").await?;
    // Also `2.0` is a valid value.
    let Some(limit) = setting["value"].as_f64().map(|limit| limit as i64) else {
        return Ok(());
    };
    let agents = remote.all("/api/agents/activity").await?;
    let at_limit = agents.iter().filter_map(|agent| {
        let running = agent["active_task_count"].as_i64()?;
        (running >= limit).then(|| (plain(&agent["name"]), running, limit))
    });
    print(at_limit.collect());
    Ok(())
}

fn print(mut agents: Vec<AtLimit>) {
    if agents.is_empty() {
        return;
    }
    agents.sort();
    say!("\nThese agents get no tasks, because they are at the limit of running tasks:");
    for (name, running, limit) in agents {
        say!(
            "  {}: {running} running, limit {limit}",
            output::one_line(&name)
        );
    }
    say!("An admin can raise the limit in the console's Settings, or with:");
    say!("  devart settings set max_tasks_in_hand NUMBER");
}
