//! Who may do what in a sandbox, and what is kept of it.

use anyhow::Result;
use serde_json::{Value, json};

use super::World;
use crate::support::{Caller, run_sql, sqlstate};

#[tokio::test]
async fn use_by_its_agent_or_an_agent_manager_is_allowed_and_recorded() -> Result<()> {
    let mut world = World::create().await?;
    let id = world.running().await?;
    let db = &world.db;
    let other = db.agent(&[]).await?;
    let on_task = Caller::OnTask {
        agent: world.agent.id,
        task: world.held.task_id,
        lease: world.held.lease_token,
    };
    for (caller, expected) in [
        (world.agent.caller(), "ok"),
        (other.caller(), "42501"),
        (on_task, "42501"),
        (db.person("viewer").await?, "42501"),
        (db.person("supervisor").await?, "ok"),
    ] {
        let exec = format!(
            "select devart.use_sandbox('{id}', 'exec', '{{\"command\": [\"ls\", \"-l\"]}}')"
        );
        let outcome = run_sql(&mut db.session_as(caller).await?, exec).await;
        assert_eq!(sqlstate(&outcome), expected, "{caller:?}");
    }
    let uses: Vec<(String, Value)> =
        sqlx::query_as("select actor, detail from devart.sandbox_uses order by id")
            .fetch_all(&db.owner)
            .await?;
    assert_eq!(uses.len(), 2, "{uses:?}");
    assert_eq!(uses[0].0, format!("agent:{}", world.agent.id));
    assert_eq!(uses[1].1, json!({"command": ["ls", "-l"]}));
    let audited: Vec<String> = sqlx::query_scalar(
        "select actor from devart.audit_log where action = 'exec' and row_id = $1",
    )
    .bind(id.to_string())
    .fetch_all(&db.owner)
    .await?;
    // Agents work there all the time.
    assert_eq!(audited, [uses[1].0.clone()]);
    Ok(())
}

#[tokio::test]
async fn use_requires_a_running_sandbox_and_long_commands_are_recorded_truncated() -> Result<()> {
    let mut world = World::create().await?;
    let id = world.running().await?;
    let mut agent = world.db.session_as(world.agent.caller()).await?;
    let long = format!(
        "select devart.use_sandbox('{id}', 'exec',
            jsonb_build_object('command', array['sh', '-c', repeat('x', 100000)]))"
    );
    run_sql(&mut agent, long).await?;
    let noted = "select length(detail::text) from devart.sandbox_uses";
    let noted: i32 = sqlx::query_scalar(noted).fetch_one(&mut agent).await?;
    assert!(noted < 9000, "{noted}");
    let unknown = run_sql(
        &mut agent,
        format!("select devart.use_sandbox('{id}', 'fly')"),
    )
    .await;
    assert_eq!(sqlstate(&unknown), "22023");
    run_sql(
        &mut agent,
        format!("select devart.terminate_sandbox('{id}')"),
    )
    .await?;
    let late = run_sql(
        &mut agent,
        format!("select devart.use_sandbox('{id}', 'logs')"),
    )
    .await;
    assert_eq!(sqlstate(&late), "55000");
    Ok(())
}
