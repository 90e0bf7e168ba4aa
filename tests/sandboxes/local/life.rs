//! When a sandbox ends, and that nothing is left of it.

use anyhow::{Context, Result};
use serde_json::json;
use uuid::Uuid;

use super::World;
use super::processes::processes;
use crate::support::local_runner::LocalRunner;
use crate::support::queue::{claim, create};
use crate::support::run_sql;
use crate::support::sandboxes::{DUE, sandbox, status};
use crate::support::wait::eventually;

/// Begins something that goes on by itself, and gives a word by which it is found on this machine.
async fn leave_behind(world: &World, id: Uuid) -> Result<String> {
    let seconds = format!("86400.{}", Uuid::now_v7().as_u128() % 1_000_000_000);
    let script = format!("setsid sleep {seconds} > /dev/null 2>&1 &");
    world.machine.sh(id, &script).await?;
    eventually("it has begun", async || {
        (processes(&seconds) == 1).then_some(())
    })
    .await;
    Ok(seconds)
}

async fn is_gone(word: &str) {
    eventually("nothing is left", async || {
        (processes(word) == 0).then_some(())
    })
    .await;
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn sandbox_ends_when_it_expires() -> Result<()> {
    let world = World::create().await?;
    let id = world.sandbox(json!({})).await?;
    let left = leave_behind(&world, id).await?;
    let sooner = format!(
        "update devart.agent_sandboxes
         set expires_at = now() + interval '1 second', generation = generation + 1
         where id = '{id}';
         select devart_private.wake('sandboxes')"
    );
    run_sql(&mut world.db.session().await?, sooner).await?;
    let row = world.becomes(id, "TERMINATED").await;
    assert_eq!(row["phase_reason"], "its time was up");
    is_gone(&left).await;
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn sandbox_ends_with_its_tasks_lease() -> Result<()> {
    let world = World::create().await?;
    create(&world.db.owner, json!({"title": "t"})).await?;
    let held = claim(&world.db.owner, world.agent.id).await?;
    let held = held.context("the task")?;
    let id = world.sandbox(json!({"task_id": held.task_id})).await?;
    let left = leave_behind(&world, id).await?;
    let (task, lease) = (held.task_id, held.lease_token);
    let mut operator = world.db.session().await?;
    let release = format!("select devart.release_task('{task}', '{lease}')");
    run_sql(&mut operator, release).await?;
    world.becomes(id, "TERMINATED").await;
    is_gone(&left).await;
    let answer = world.machine.ask(id, &["true"]).await?;
    assert_eq!(answer.problem(404), "not_found");
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn killed_runner_leaks_nothing_and_lost_sandboxes_are_reported() -> Result<()> {
    let mut world = World::create().await?;
    let id = world.sandbox(json!({})).await?;
    let left = leave_behind(&world, id).await?;
    world.machine.kill()?;
    is_gone(&left).await;
    // As if it had been silent for long.
    let mut operator = world.db.session().await?;
    let silent = "update devart_private.sandbox_runners set seen_at = now() - interval '1 minute'";
    run_sql(&mut operator, silent.to_owned()).await?;
    world.machine = LocalRunner::start(&world.db).await?;
    eventually("it is missed", async || {
        let missed = "update devart.agent_sandboxes set missing_since = now() - interval '1 hour'
                      where missing_since is not null";
        let missed = sqlx::query(missed).execute(&world.db.owner).await.ok()?;
        (missed.rows_affected() > 0).then_some(())
    })
    .await;
    world.becomes(id, "LOST").await;
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn stopped_runner_ends_its_sandboxes_and_reports_it() -> Result<()> {
    let mut world = World::create().await?;
    let id = world.sandbox(json!({})).await?;
    let left = leave_behind(&world, id).await?;
    assert!(world.machine.stop().await.success());
    is_gone(&left).await;
    let row = world.becomes(id, "FAILED").await;
    assert_eq!(row["phase_reason"], "its runner was stopped");
    Ok(())
}

/// Lets all work go on, and waits until a suspended sandbox does.
async fn resume(world: &World, id: Uuid) -> Result<()> {
    let mut operator = world.db.session().await?;
    run_sql(&mut operator, "select devart.resume_work()".to_owned()).await?;
    eventually("it runs again", async || {
        run_sql(&mut operator, DUE.to_owned()).await.ok()?;
        world.db.maintain().await.ok()?;
        let status = status(&world.db.owner, id).await.ok()?;
        (status == "RUNNING").then_some(())
    })
    .await;
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn suspended_sandbox_freezes_and_resumes_in_place() -> Result<()> {
    let world = World::create().await?;
    let id = world.sandbox(json!({})).await?;
    let count = "i=0; while :; do
                     i=$((i + 1)); echo $i > /work/new; mv /work/new /work/count; sleep 0.05
                 done &";
    world
        .machine
        .sh(id, &format!("({count}) > /dev/null 2>&1"))
        .await?;
    let mut operator = world.db.session().await?;
    run_sql(
        &mut operator,
        "select devart.emergency_stop('why')".to_owned(),
    )
    .await?;
    eventually("it stands still", async || {
        let reason = "select phase_reason from devart.agent_sandboxes where id = $1";
        let reason = sqlx::query_scalar(reason).bind(id);
        let reason: Option<String> = reason.fetch_one(&world.db.owner).await.ok()?;
        reason.filter(|it| it == "its processes are stopped")
    })
    .await;
    let answer = world.machine.ask(id, &["true"]).await?;
    assert_eq!(answer.problem(409), "wrong_state");
    resume(&world, id).await?;
    let counted: u32 = world.machine.sh(id, "cat /work/count").await?.parse()?;
    eventually("it counts on", async || {
        let now = world.machine.sh(id, "cat /work/count").await.ok()?;
        (now.parse::<u32>().ok()? > counted).then_some(())
    })
    .await;
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn suspension_pauses_the_sandboxs_lifetime() -> Result<()> {
    let world = World::create().await?;
    let id = world.sandbox(json!({})).await?;
    world.machine.sh(id, "echo kept > /work/it").await?;
    let mut operator = world.db.session().await?;
    let stop = "select devart.emergency_stop('why')".to_owned();
    run_sql(&mut operator, stop).await?;
    // As if it had been suspended for an hour, in which its time would have been up.
    let later = format!(
        "update devart.agent_sandboxes
         set expires_at = now() - interval '1 second', changed_at = changed_at - interval '1 hour',
             generation = generation + 1
         where id = '{id}';
         select devart_private.wake('sandboxes')"
    );
    run_sql(&mut operator, later).await?;
    eventually("the runner has heard it", async || {
        let row = sandbox(&world.db.owner, id).await.ok()?;
        (row["observed_generation"] == row["generation"]).then_some(())
    })
    .await;
    resume(&world, id).await?;
    assert_eq!(world.machine.sh(id, "cat /work/it").await?, "kept");
    Ok(())
}
