//! What time causes: the end of sandboxes, of runners that are silent, and of old rows.

use anyhow::Result;
use serde_json::{Value, json};

use super::World;
use crate::support::sandboxes::{request, sandbox, status};
use crate::support::{run_sql, sqlstate};

#[tokio::test]
async fn each_sandbox_ends_with_its_own_reason() -> Result<()> {
    for (change, reason) in [
        ("expires_at = now()", "its time was up"),
        (
            "requested_at = now() - interval '1 hour', changed_at = now() - interval '1 hour'",
            "it was idle, and its agent sent no heartbeat",
        ),
        (
            "status = 'SUSPENDED'; update devart.agent_sandboxes
             set changed_at = now() - interval '8 days', pay_at = null",
            "it was suspended for seven days",
        ),
    ] {
        let mut world = World::create().await?;
        let id = world.running_for_no_task().await?;
        let db = &world.db;
        db.maintain().await?;
        assert_eq!(status(&db.owner, id).await?, "RUNNING");
        let change = format!("update devart.agent_sandboxes set {change}");
        run_sql(&mut db.session().await?, change).await?;
        db.maintain().await?;
        let row = sandbox(&db.owner, id).await?;
        assert_eq!(
            (&row["status"], &row["reason"]),
            (&json!("TERMINATING"), &json!(reason))
        );
        assert_eq!(row["is_fenced"], false);
    }
    Ok(())
}

#[tokio::test]
async fn extension_lengthens_the_lifetime_up_to_a_limit() -> Result<()> {
    let mut world = World::create().await?;
    let id = world.running().await?;
    let mut agent = world.db.session_as(world.agent.caller()).await?;
    let before = sandbox(&mut agent, id).await?;
    run_sql(
        &mut agent,
        format!("select devart.extend_sandbox('{id}', 60)"),
    )
    .await?;
    let after = sandbox(&mut agent, id).await?;
    assert_eq!(after["generation"], json!(2));
    assert!(after["expires_at"].as_str() > before["expires_at"].as_str());
    for seconds in ["0", "-1", "2147483647", "null"] {
        let extend = format!("select devart.extend_sandbox('{id}', {seconds})");
        assert_eq!(
            sqlstate(&run_sql(&mut agent, extend).await),
            "22023",
            "{seconds}"
        );
    }
    run_sql(
        &mut agent,
        format!("select devart.terminate_sandbox('{id}')"),
    )
    .await?;
    let late = run_sql(
        &mut agent,
        format!("select devart.extend_sandbox('{id}', 60)"),
    )
    .await;
    assert_eq!(sqlstate(&late), "55000");
    Ok(())
}

#[tokio::test]
async fn silent_runner_alerts_once_and_waits_for_it_time_out() -> Result<()> {
    let mut world = World::create().await?;
    let id = world.running().await?;
    let db = &world.db;
    let mut operator = db.session().await?;
    run_sql(
        &mut operator,
        format!(
            "update devart_private.sandbox_runners set seen_at = now() - interval '6 minutes';
             select devart.terminate_sandbox('{id}');
             update devart.agent_sandboxes set changed_at = now() - interval '25 hours'"
        ),
    )
    .await?;
    db.maintain().await?;
    db.maintain().await?;
    let alerts: Vec<Value> = sqlx::query_scalar(
        "select payload from devart.alerts where kind = 'sandbox_runner_silent'",
    )
    .fetch_all(&db.owner)
    .await?;
    assert_eq!(alerts.len(), 1);
    assert_eq!(alerts[0]["runner"], "kubernetes");
    assert_eq!(status(&db.owner, id).await?, "LOST");
    // What is not known to be gone may still run.
    let lost: Vec<Value> =
        sqlx::query_scalar("select payload from devart.alerts where kind = 'sandbox_lost'")
            .fetch_all(&db.owner)
            .await?;
    assert_eq!(lost.len(), 1);
    assert_eq!(lost[0]["sandbox_id"], json!(id));
    Ok(())
}

#[tokio::test]
async fn old_sandboxes_are_deleted_with_their_usage_records() -> Result<()> {
    let mut world = World::create().await?;
    let (old, new) = (world.running().await?, world.running().await?);
    let db = &world.db;
    let mut operator = db.session().await?;
    run_sql(
        &mut operator,
        format!(
            "select devart.use_sandbox('{old}', 'logs');
             update devart.agent_sandboxes set status = 'TERMINATED';
             update devart.agent_sandboxes set ended_at = now() - interval '91 days'
             where id = '{old}';
             update devart_private.maintenance set clock_at = now(), steady_since = '-infinity'"
        ),
    )
    .await?;
    db.maintain().await?;
    let left: Vec<uuid::Uuid> = sqlx::query_scalar("select id from devart.agent_sandboxes")
        .fetch_all(&db.owner)
        .await?;
    assert_eq!(left, [new]);
    Ok(())
}

#[tokio::test]
async fn ended_sandbox_is_immutable() -> Result<()> {
    let world = World::create().await?;
    let db = &world.db;
    let id = request(&db.owner, json!({"agent_id": world.agent.id})).await?;
    let mut operator = db.session().await?;
    for (status, expected) in [
        ("LOST", "ok"),
        ("RUNNING", "55000"),
        ("TERMINATING", "55000"),
    ] {
        let change =
            format!("update devart.agent_sandboxes set status = '{status}' where id = '{id}'");
        let outcome = run_sql(&mut operator, change).await;
        assert_eq!(sqlstate(&outcome), expected, "{status}");
    }
    Ok(())
}
