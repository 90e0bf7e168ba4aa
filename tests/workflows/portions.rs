//! Whatever a run is like, it costs nobody else much: what takes long is done in portions.

use anyhow::Result;
use serde_json::{Value, json};
use sqlx::PgConnection;
use uuid::Uuid;

use super::{World, template};
use crate::support::maintenance::maintain;
use crate::support::queue::{claim, complete, create, start, status};
use crate::support::sqlstate;
use crate::support::statements::sql;
use crate::support::wait::eventually;

/// Making a task whose title begins so takes a while.
const SLOW: &str = "
    create function public.slow() returns trigger language plpgsql as $$
        begin perform pg_sleep(split_part(new.title, ' ', 2)::float8); return new; end $$;
    create trigger slow before insert on devart.tasks
        for each row when (new.title like 'slow %') execute function public.slow()";

/// The most steps of 40 ms that can begin within a second. A slow machine begins fewer.
const MOST_IN_A_SECOND: i64 = 26;

fn slow(key: &str, seconds: f64, more: Value) -> Value {
    let mut slow = template(key, more);
    slow["title_template"] = json!(format!("slow {seconds}"));
    slow
}

/// A session whose statements may take so long.
async fn patient(world: &World, timeout: &str) -> Result<PgConnection> {
    let mut session = world.db.session().await?;
    sqlx::query("select set_config('statement_timeout', $1, false)")
        .bind(timeout)
        .execute(&mut session)
        .await?;
    Ok(session)
}

/// Sets how long a statement works before it leaves the rest to maintenance.
async fn leave_off_after(world: &World, interval: &str) -> Result<()> {
    let replace = format!(
        "create or replace function devart_private.leaves_off_at() returns timestamptz
         language sql stable as $$ select statement_timestamp() + interval '{interval}' $$"
    );
    sql(&world.db, &replace).await
}

/// `None` if the statement timed out, which on a slow machine can happen anywhere in it.
fn unless_timed_out<T>(outcome: sqlx::Result<T>) -> Option<sqlx::Result<T>> {
    (sqlstate(&outcome) != "57014").then_some(outcome)
}

#[tokio::test]
async fn statement_yields_after_half_its_timeout_or_seven_seconds() -> Result<()> {
    let world = World::create().await?;
    let allowed = "select (devart_private.leaves_off_at() - statement_timestamp())::text";
    for (timeout, expected) in [("10s", "00:00:05"), ("1h", "00:00:07"), ("0", "00:00:07")] {
        let mut session = patient(&world, timeout).await?;
        let found: String = eventually("the statement ends", async || {
            unless_timed_out(sqlx::query_scalar(allowed).fetch_one(&mut session).await)
        })
        .await?;
        assert_eq!(found, expected, "{timeout}");
    }
    Ok(())
}

#[tokio::test]
async fn task_completes_in_time_regardless_of_its_successors() -> Result<()> {
    let world = World::create().await?;
    sqlx::raw_sql(SLOW).execute(&world.db.owner).await?;
    let after = |n| slow(&format!("t{n}"), 0.04, json!({"depends_on": ["a"]}));
    let mut templates = vec![template("a", json!({}))];
    templates.extend((0..100).map(after));
    let run_id = world.run(json!(templates)).await?;
    let held = world.take().await?;
    leave_off_after(&world, "1 second").await?;
    assert_eq!(complete(&world.db.owner, &held).await?, "DONE");
    leave_off_after(&world, "1 hour").await?;

    let made = "select count(*) from devart.tasks where workflow_run_id = $1";
    let at_once = world.value::<i64>(made, run_id).await? - 1;
    assert!(at_once <= MOST_IN_A_SECOND, "{at_once} tasks were made");
    while world.value::<i64>(made, run_id).await? < 101 {
        assert_eq!(world.db.maintain().await?["failed"], Value::Null);
    }
    assert_eq!(world.finish_all().await?.len(), 100);
    assert_eq!(world.status(run_id).await?.0, "COMPLETED");
    Ok(())
}

#[tokio::test]
async fn successors_are_created_at_completion_even_if_it_takes_seconds() -> Result<()> {
    let world = World::create().await?;
    leave_off_after(&world, "1 hour").await?;
    sqlx::raw_sql(SLOW).execute(&world.db.owner).await?;
    let after = |n| slow(&format!("t{n}"), 0.04, json!({"depends_on": ["a"]}));
    let mut templates = vec![template("a", json!({}))];
    templates.extend((0..75).map(after));
    let run_id = world.run(json!(templates)).await?;
    world.finish("a", json!(null)).await?;
    let made = "select count(*) from devart.tasks where workflow_run_id = $1";
    assert_eq!(world.value::<i64>(made, run_id).await?, 76);
    Ok(())
}

#[tokio::test]
async fn template_that_keeps_exceeding_the_time_limit_fails_its_run() -> Result<()> {
    let world = World::create().await?;
    sqlx::raw_sql(SLOW).execute(&world.db.owner).await?;
    let run_id = world
        .run(json!([
            template("a", json!({})),
            slow("b", 3.0, json!({"depends_on": ["a"]})),
        ]))
        .await?;
    let held = world.take().await?;
    let mut session = patient(&world, "1s").await?;
    let ended = eventually("the task ends", async || {
        unless_timed_out(complete(&mut session, &held).await)
    })
    .await?;
    assert_eq!(ended, "DONE");
    while world.status(run_id).await?.0 == "RUNNING" {
        unless_timed_out(maintain(&mut session).await).transpose()?;
        // A timeout outside the template defers the run for a minute.
        sqlx::query("update devart_private.put_off_rows set retry_at = now()")
            .execute(&world.db.owner)
            .await?;
    }
    let reason = "b failed: creating its tasks took longer than 1s, 3 times";
    assert_eq!(world.status(run_id).await?.1.as_deref(), Some(reason));
    Ok(())
}

#[tokio::test]
async fn large_run_ends_at_once_and_its_tasks_in_batches() -> Result<()> {
    let world = World::create().await?;
    leave_off_after(&world, "1 hour").await?;
    let each = json!({"for_each": "variables.items", "max_items": 10_000});
    let workflow_id = world.workflow(json!([template("each", each)])).await?;
    let items: Vec<usize> = (0..2_500).collect();
    let run_id = world.trigger(workflow_id, json!({"items": items})).await?;
    sqlx::query("select devart.cancel_run($1)")
        .bind(run_id)
        .execute(&world.db.owner)
        .await?;
    let open = "select count(*) from devart.tasks where workflow_run_id = $1 and status = 'TODO'";
    assert_eq!(world.value::<i64>(open, run_id).await?, 1_500);

    let other = create(&world.db.owner, json!({"title": "other"})).await?;
    assert_eq!(world.take().await?.task_id, other, "it is over for agents");
    let left = "select id from devart.tasks
                where workflow_run_id = $1 and status = 'TODO' limit 1";
    let left: Uuid = world.value(left, run_id).await?;
    let started = start(&world.db.owner, left, world.agent.id).await?;
    assert!(started.is_none(), "also by a message");
    while world.value::<i64>(open, run_id).await? > 0 {
        assert_eq!(world.db.maintain().await?["failed"], Value::Null);
    }
    Ok(())
}

#[tokio::test]
async fn large_run_is_retried_in_batches() -> Result<()> {
    let world = World::create().await?;
    leave_off_after(&world, "1 hour").await?;
    sqlx::raw_sql(
        "create function public.slow() returns trigger language plpgsql as $$
            begin perform pg_sleep(0.04); return new; end $$;
         create trigger slow before update on devart.tasks
            for each row when (old.status = 'CANCELLED') execute function public.slow()",
    )
    .execute(&world.db.owner)
    .await?;
    let templates: Vec<Value> = (0..100)
        .map(|n| template(&format!("t{n}"), json!({})))
        .collect();
    let run_id = world.run(json!(templates)).await?;
    sqlx::query("select devart.cancel_run($1)")
        .bind(run_id)
        .execute(&world.db.owner)
        .await?;
    leave_off_after(&world, "1 second").await?;
    sqlx::query("select devart.retry_run($1)")
        .bind(run_id)
        .execute(&world.db.owner)
        .await?;
    leave_off_after(&world, "1 hour").await?;
    let ended = "select count(*) from devart.tasks
                 where workflow_run_id = $1 and status = 'CANCELLED'";
    let at_once = 100 - world.value::<i64>(ended, run_id).await?;
    assert!(at_once <= MOST_IN_A_SECOND, "{at_once} tasks were retried");
    assert_eq!(world.status(run_id).await?.0, "RUNNING");
    while world.value::<i64>(ended, run_id).await? > 0 {
        assert_eq!(world.db.maintain().await?["failed"], Value::Null);
    }
    assert_eq!(world.finish_all().await?.len(), 100);
    assert_eq!(world.status(run_id).await?.0, "COMPLETED");
    Ok(())
}

#[tokio::test]
async fn a_schedule_that_catches_up_holds_up_nobody() -> Result<()> {
    let world = World::create().await?;
    leave_off_after(&world, "1 hour").await?;
    let owner = &world.db.owner;
    sqlx::raw_sql(SLOW).execute(owner).await?;
    let templates: Vec<Value> = (0..10)
        .map(|n| slow(&format!("t{n}"), 0.1, json!({})))
        .collect();
    world
        .apply(json!({"name": "w", "templates": templates}))
        .await?;
    sqlx::raw_sql(
        "select devart.create_schedule('s', 'w', '* * * * *', overlap => 'allow');
         update devart.schedules set next_at = next_at - interval '40 minutes',
             due_at = due_at - interval '40 minutes'",
    )
    .execute(owner)
    .await?;
    let soon = json!({"title": "soon", "run_at": "2999-01-01T00:00:00Z"});
    let soon = create(owner, soon).await?;
    sqlx::query("update devart.tasks set run_at = now() + interval '1 millisecond' where id = $1")
        .bind(soon)
        .execute(owner)
        .await?;
    assert_eq!(world.db.maintain().await?["failed"], Value::Null);
    assert_eq!(status(owner, soon).await?, "TODO");
    // A start takes at least a second, and each of at most two rounds spends two seconds on starts.
    let started: i64 = sqlx::query_scalar("select count(*) from devart.workflow_runs")
        .fetch_one(owner)
        .await?;
    assert!(started <= 4, "{started} runs were started");
    Ok(())
}

#[tokio::test]
async fn tasks_of_ended_runs_are_cancelled_despite_a_long_transaction() -> Result<()> {
    let world = World::create().await?;
    let workflow_id = world.workflow(json!([template("a", json!({}))])).await?;
    let mut writer = world.db.session().await?;
    sqlx::raw_sql("begin; select pg_current_xact_id()")
        .execute(&mut writer)
        .await?;
    sqlx::query(
        "select devart.cancel_run(devart.trigger_workflow($1)) from generate_series(1, 120)",
    )
    .bind(workflow_id)
    .execute(&world.db.owner)
    .await?;
    let run_id = world.trigger(workflow_id, json!({})).await?;
    let mut holder = world.db.session().await?;
    sqlx::raw_sql("begin; select from devart.tasks where status = 'TODO' for update")
        .execute(&mut holder)
        .await?;
    sqlx::query("select devart.cancel_run($1)")
        .bind(run_id)
        .execute(&world.db.owner)
        .await?;
    sqlx::raw_sql("rollback").execute(&mut holder).await?;
    assert!(claim(&world.db.owner, world.agent.id).await?.is_none());
    let have_ended = "select not exists (select from devart.tasks where status = 'TODO')";
    world.maintain_until(have_ended).await;
    let task = "select status::text from devart.tasks where workflow_run_id = $1";
    assert_eq!(world.value::<String>(task, run_id).await?, "CANCELLED");
    Ok(())
}
