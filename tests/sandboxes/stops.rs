//! What people stop or pause is suspended with it, and comes back with it.

use anyhow::Result;
use serde_json::json;

use super::World;
use crate::support::sandboxes::{DUE, request, sandbox, status};
use crate::support::{run_sql, sqlstate};

#[tokio::test]
async fn stop_suspends_running_sandboxes_and_its_release_resumes_them() -> Result<()> {
    let mut world = World::create().await?;
    let id = world.running().await?;
    let (agent, task) = (world.agent.id, world.held.task_id);
    for (stop, resume) in [
        (
            "emergency_stop('why')".to_owned(),
            "resume_work()".to_owned(),
        ),
        (
            format!("pause('agent', '{agent}')"),
            format!("resume('agent', '{agent}')"),
        ),
        (
            format!("pause('task', '{task}')"),
            format!("resume('task', '{task}')"),
        ),
    ] {
        let mut operator = world.db.session().await?;
        run_sql(&mut operator, format!("select devart.{stop}")).await?;
        let row = sandbox(&world.db.owner, id).await?;
        assert_eq!(row["status"], "SUSPENDED", "{stop}");
        let mut session = world.db.session_as(world.agent.caller()).await?;
        let another = request(&mut session, json!({"task_id": task})).await;
        assert_eq!(sqlstate(&another), "55000", "{stop}");
        world.db.maintain().await?;
        assert_eq!(status(&world.db.owner, id).await?, "SUSPENDED", "{stop}");

        run_sql(&mut operator, format!("select devart.{resume}")).await?;
        run_sql(&mut operator, DUE.to_owned()).await?;
        world.db.maintain().await?;
        let back = sandbox(&world.db.owner, id).await?;
        assert_eq!(back["status"], "PROVISIONING", "{resume}");
        assert!(back["generation"].as_i64() > row["generation"].as_i64());
        // What is seen of the one before does not count for this one.
        let before = json!([{"id": id, "phase": "RUNNING", "generation": row["generation"]}]);
        world.runner.report(before).await?;
        assert_eq!(status(&world.db.owner, id).await?, "PROVISIONING");
        let killed = json!([{"id": id, "phase": "FAILED", "generation": 1}]);
        world.runner.report(killed).await?;
        let now = json!([{"id": id, "phase": "RUNNING", "generation": back["generation"]}]);
        world.runner.report(now).await?;
        assert_eq!(status(&world.db.owner, id).await?, "RUNNING");
    }
    Ok(())
}

#[tokio::test]
async fn the_time_of_a_suspension_is_added_to_the_end() -> Result<()> {
    let mut world = World::create().await?;
    let id = world.running().await?;
    let mut operator = world.db.session().await?;
    run_sql(
        &mut operator,
        "select devart.emergency_stop('why')".to_owned(),
    )
    .await?;
    run_sql(
        &mut operator,
        "update devart.agent_sandboxes
         set changed_at = changed_at - interval '1 day', expires_at = now() - interval '1 hour';
         select devart.resume_work()"
            .to_owned(),
    )
    .await?;
    run_sql(&mut operator, DUE.to_owned()).await?;
    world.db.maintain().await?;
    let is_alive: bool = sqlx::query_scalar(
        "select expires_at > now() + interval '22 hours' from devart.agent_sandboxes
         where id = $1 and status = 'PROVISIONING'",
    )
    .bind(id)
    .fetch_one(&world.db.owner)
    .await?;
    assert!(is_alive);
    Ok(())
}
