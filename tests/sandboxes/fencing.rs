//! What runs for a task ends with the lease that the task had, and with it all that it may do.

use anyhow::{Context, Result};
use serde_json::json;

use super::World;
use crate::support::queue::{
    claim_batch, complete, complete_batch, create_many, expire_lease, fail,
};
use crate::support::sandboxes::{sandbox, status};
use crate::support::{run_sql, sqlstate};

#[tokio::test]
async fn the_end_of_a_lease_ends_its_sandbox_in_the_same_transaction() -> Result<()> {
    for (end, reason) in [
        ("complete", "its task has ended"),
        ("fail", "the lease of its task has ended"),
        ("release", "the lease of its task has ended"),
        ("cancel", "its task has ended"),
        ("deactivate", "the lease of its task has ended"),
        ("wait", "the lease of its task has ended"),
    ] {
        let mut world = World::create().await?;
        let id = world.running().await?;
        let other = world.running_for_no_task().await?;
        let (held, agent) = (&world.held, world.agent.id);
        let mut transaction = world.db.owner.begin().await?;
        match end {
            "complete" => drop(complete(&mut *transaction, held).await?),
            "fail" => drop(fail(&mut *transaction, held, true).await?),
            _ => {
                let (task, lease) = (held.task_id, held.lease_token);
                let sql = match end {
                    "release" => format!("select devart.release_task('{task}', '{lease}')"),
                    "cancel" => format!("select devart.cancel_task('{task}')"),
                    "deactivate" => {
                        format!("select devart.set_agent_activation('{agent}', false)")
                    }
                    _ => format!("select devart.await_event('{task}', '{lease}', 'never')"),
                };
                run_sql(&mut transaction, sql).await?;
            }
        }
        let row = sandbox(&mut *transaction, id).await?;
        assert_eq!(row["status"], "TERMINATING", "{end}");
        assert_eq!(
            (&row["reason"], &row["is_fenced"]),
            (&json!(reason), &json!(true))
        );
        // The other one is the agent's, as long as that is in service.
        let expected = if end == "deactivate" {
            "TERMINATING"
        } else {
            "RUNNING"
        };
        assert_eq!(status(&mut *transaction, other).await?, expected, "{end}");
        transaction.rollback().await?;
        assert_eq!(status(&world.db.owner, id).await?, "RUNNING");
    }
    Ok(())
}

#[tokio::test]
async fn a_task_that_is_completed_in_a_batch_ends_its_sandbox_and_no_other() -> Result<()> {
    let mut world = World::create().await?;
    create_many(&world.db.owner, 4).await?;
    let mut batch = claim_batch(&world.db.owner, world.agent.id, 4).await?;
    let mut sandboxes = Vec::new();
    for claim in &batch[1..3] {
        world.held = claim.clone();
        sandboxes.push(world.running().await?);
    }
    batch.remove(1);
    complete_batch(&world.db.owner, &batch).await?;
    assert_eq!(status(&world.db.owner, sandboxes[0]).await?, "RUNNING");
    assert_eq!(status(&world.db.owner, sandboxes[1]).await?, "TERMINATING");
    Ok(())
}

#[tokio::test]
async fn expired_lease_fences_the_agent_out_before_maintenance() -> Result<()> {
    let mut world = World::create().await?;
    let id = world.running().await?;
    let db = &world.db;
    let mut agent = db.session_as(world.agent.caller()).await?;
    let exec = format!("select devart.use_sandbox('{id}', 'exec', '{{\"command\": [\"ls\"]}}')");
    run_sql(&mut agent, exec.clone()).await?;
    expire_lease(&db.owner, world.held.task_id).await?;
    let late = run_sql(&mut agent, exec.clone()).await;
    assert_eq!(sqlstate(&late), "55P03");
    db.maintain().await?;
    assert_eq!(status(&db.owner, id).await?, "TERMINATING");
    let ended = run_sql(&mut agent, exec).await;
    assert_eq!(sqlstate(&ended), "55000");
    let wanted = world.runner.desired().await?;
    let wanted = wanted.first().context("it is to be removed")?;
    assert_eq!(
        (&wanted["status"], &wanted["grace_seconds"]),
        (&json!("TERMINATING"), &json!(0))
    );
    Ok(())
}

#[tokio::test]
async fn a_lease_that_ended_unseen_is_noticed_by_maintenance() -> Result<()> {
    let mut world = World::create().await?;
    let id = world.running().await?;
    let mut session = world.db.session().await?;
    // As by a restore, in which no trigger fires.
    run_sql(
        &mut session,
        format!(
            "set session_replication_role = replica;
             update devart.tasks set status = 'TODO', lease_token = null, lease_expires_at = null
             where id = '{}'",
            world.held.task_id
        ),
    )
    .await?;
    assert_eq!(status(&world.db.owner, id).await?, "RUNNING");
    world.db.maintain().await?;
    assert_eq!(status(&world.db.owner, id).await?, "TERMINATING");
    Ok(())
}
