//! Whatever a run is like, it costs nobody else much: what takes long is done in portions.

use anyhow::Result;
use serde_json::{Value, json};
use sqlx::PgConnection;
use uuid::Uuid;

use super::{World, template};
use crate::support::maintenance::maintain;
use crate::support::queue::{claim, complete, create, start, status};

/// Making a task whose title begins so takes a while.
const SLOW: &str = "
    create function public.slow() returns trigger language plpgsql as $$
        begin perform pg_sleep(split_part(new.title, ' ', 2)::float8); return new; end $$;
    create trigger slow before insert on devart.tasks
        for each row when (new.title like 'slow %') execute function public.slow()";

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

#[tokio::test]
async fn a_task_ends_in_time_whatever_comes_after_it() -> Result<()> {
    let world = World::create().await?;
    sqlx::raw_sql(SLOW).execute(&world.db.owner).await?;
    let after = |n| slow(&format!("t{n}"), 0.04, json!({"depends_on": ["a"]}));
    let mut templates = vec![template("a", json!({}))];
    templates.extend((0..100).map(after));
    let run_id = world.run(json!(templates)).await?;
    let held = world.take().await?;
    let mut agent = patient(&world, "2s").await?;
    assert_eq!(complete(&mut agent, &held).await?, "DONE");

    let made = "select count(*) from devart.tasks where workflow_run_id = $1";
    assert!(world.value::<i64>(made, run_id).await? < 101);
    while world.value::<i64>(made, run_id).await? < 101 {
        assert_eq!(world.db.maintain().await?["failed"], Value::Null);
    }
    assert_eq!(world.finish_all().await?.len(), 100);
    assert_eq!(world.status(run_id).await?.0, "COMPLETED");
    Ok(())
}

#[tokio::test]
async fn what_comes_after_a_task_is_made_with_its_end_though_that_takes_seconds() -> Result<()> {
    let world = World::create().await?;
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
async fn a_template_that_takes_too_long_by_itself_fails_by_itself() -> Result<()> {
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
    assert_eq!(complete(&mut session, &held).await?, "DONE");
    while world.status(run_id).await?.0 == "RUNNING" {
        maintain(&mut session).await?;
    }
    let reason = "b failed: creating its tasks took longer than 1s, 3 times";
    assert_eq!(world.status(run_id).await?.1.as_deref(), Some(reason));
    Ok(())
}

#[tokio::test]
async fn a_large_run_ends_at_once_and_its_tasks_in_portions() -> Result<()> {
    let world = World::create().await?;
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
async fn a_large_run_is_retried_in_portions() -> Result<()> {
    let world = World::create().await?;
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
    let mut person = patient(&world, "2s").await?;
    sqlx::query("select devart.retry_run($1)")
        .bind(run_id)
        .execute(&mut person)
        .await?;
    let ended = "select count(*) from devart.tasks
                 where workflow_run_id = $1 and status = 'CANCELLED'";
    assert!(world.value::<i64>(ended, run_id).await? > 0);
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
    let mut session = patient(&world, "5s").await?;
    assert_eq!(maintain(&mut session).await?["failed"], Value::Null);
    assert_eq!(status(owner, soon).await?, "TODO");
    Ok(())
}

#[tokio::test]
async fn what_is_left_of_many_ended_runs_is_cancelled_beside_who_writes_for_long() -> Result<()> {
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
    for _ in 0..3 {
        world.db.maintain().await?;
    }
    let task = "select status::text from devart.tasks where workflow_run_id = $1";
    assert_eq!(world.value::<String>(task, run_id).await?, "CANCELLED");
    Ok(())
}
