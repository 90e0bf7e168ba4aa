//! What agents make below the tasks of a run ends with it, and comes back with a retry.

use anyhow::{Result, ensure};
use serde_json::{Value, json};
use uuid::Uuid;

use super::{World, template};
use crate::support::functions::replace_in;
use crate::support::queue::{Claim, complete, create, fail, start, status};
use crate::support::{Database, sqlstate};

async fn child(world: &World, of: Uuid, title: &str, depends_on: &[Uuid]) -> sqlx::Result<Uuid> {
    let child = json!({"title": title, "parent_task_id": of, "depends_on": depends_on});
    create(&world.db.owner, child).await
}

async fn call(world: &World, sql: &'static str, id: Uuid) -> sqlx::Result<()> {
    let called = sqlx::query(sql).bind(id).execute(&world.db.owner).await;
    called.map(drop)
}

#[tokio::test]
async fn run_cancellation_cancels_descendants_and_retry_restores_them() -> Result<()> {
    let world = World::create().await?;
    let owner = &world.db.owner;
    let run_id = world.run(json!([template("a", json!({}))])).await?;
    let held = world.take().await?;
    let done = child(&world, held.task_id, "done", &[]).await?;
    let deep = child(&world, done, "deep", &[]).await?;
    let open = child(&world, held.task_id, "open", &[]).await?;
    let blocked = child(&world, held.task_id, "blocked", &[open]).await?;
    let other = create(owner, json!({"title": "other"})).await?;
    let first = start(owner, done, world.agent.id).await?.expect("a task");
    complete(owner, &first).await?;
    let in_hand = start(owner, deep, world.agent.id).await?.expect("a task");

    call(&world, "select devart.cancel_run($1, 'enough')", run_id).await?;
    for task_id in [deep, open, blocked] {
        assert_eq!(status(owner, task_id).await?, "CANCELLED");
    }
    assert_eq!(status(owner, done).await?, "DONE");
    assert_eq!(status(owner, other).await?, "TODO");
    let late = complete(owner, &in_hand).await;
    assert_eq!(sqlstate(&late), "55P03", "its lease is gone");

    call(&world, "select devart.retry_run($1)", run_id).await?;
    assert_eq!(status(owner, blocked).await?, "BLOCKED");
    let mut finished = world.finish_all().await?;
    finished.sort_unstable();
    assert_eq!(finished, ["a", "blocked", "deep", "open", "other"]);
    assert_eq!(world.status(run_id).await?.0, "COMPLETED");
    Ok(())
}

#[tokio::test]
async fn failed_run_cancels_descendants_in_batches_and_a_completed_run_does_not() -> Result<()> {
    let world = World::create().await?;
    let many = "select devart.create_tasks((
                    select jsonb_agg(jsonb_build_object('title', 'child', 'parent_task_id', $1::uuid))
                    from generate_series(1, 1500)))";
    for (ends_well, left) in [(false, 0), (true, 1_500)] {
        let run_id = world.run(json!([template("a", json!({}))])).await?;
        let held = world.take().await?;
        call(&world, many, held.task_id).await?;
        if ends_well {
            world.complete(&held, json!(null)).await?;
        } else {
            fail(&world.db.owner, &held, false).await?;
        }
        let open = "select count(*) from devart.tasks
                    where parent_task_id = $1 and status <> 'CANCELLED'";
        let at_once: i64 = world.value(open, held.task_id).await?;
        assert!(at_once > 0, "no statement cancels them all");
        for _ in 0..20 {
            assert_eq!(world.db.maintain().await?["failed"], Value::Null);
            if world.value::<i64>(open, held.task_id).await? == left {
                break;
            }
        }
        assert_eq!(world.value::<i64>(open, held.task_id).await?, left);
        let ended = world.status(run_id).await?.0;
        assert_eq!(ended == "COMPLETED", ends_well);
    }
    Ok(())
}

#[tokio::test]
async fn run_retry_retries_and_awaits_failed_children() -> Result<()> {
    let world = World::create().await?;
    let owner = &world.db.owner;
    let only_once = json!({"max_retries": 0});
    let run_id = world.run(json!([template("a", only_once)])).await?;
    let mut held = world.take().await?;
    child(&world, held.task_id, "part", &[]).await?;
    let wait = async |held: &Claim| {
        let wait = "select devart.await_children($1, $2) -> 'children' -> 0 ->> 'status'";
        let wait = sqlx::query_scalar::<_, Option<String>>(wait);
        let wait = wait.bind(held.task_id).bind(held.lease_token);
        wait.fetch_one(owner).await
    };
    assert_eq!(wait(&held).await?, None);
    let part = world.take().await?;
    fail(owner, &part, false).await?;
    held = world.take().await?;
    assert_eq!(wait(&held).await?.as_deref(), Some("FAILED"));
    fail(owner, &held, false).await?;
    assert_eq!(world.status(run_id).await?.0, "FAILED");

    call(&world, "select devart.retry_run($1)", run_id).await?;
    let again = start(owner, held.task_id, world.agent.id).await?;
    assert_eq!(wait(&again.expect("a task")).await?, None);
    assert_eq!(world.take().await?.task_id, part.task_id);
    Ok(())
}

#[tokio::test]
async fn run_retry_restores_any_number_of_dependents() -> Result<()> {
    let world = World::create().await?;
    let run_id = world.run(json!([template("a", json!({}))])).await?;
    let held = world.take().await?;
    let first = child(&world, held.task_id, "first", &[]).await?;
    sqlx::query(
        "select devart.create_task('later', parent_task_id => $1, depends_on => array[$2])
         from generate_series(1, 1100)",
    )
    .bind(held.task_id)
    .bind(first)
    .execute(&world.db.owner)
    .await?;
    let open = "select count(*) from devart.tasks
                     where parent_task_id = $1 and status in ('BLOCKED', 'TODO')";
    call(&world, "select devart.cancel_run($1)", run_id).await?;
    while world.value::<i64>(open, held.task_id).await? > 0 {
        assert_eq!(world.db.maintain().await?["failed"], Value::Null);
    }
    call(&world, "select devart.retry_run($1)", run_id).await?;
    for _ in 0..20 {
        if world.value::<i64>(open, held.task_id).await? == 1_101 {
            return Ok(());
        }
        world.db.maintain().await?;
    }
    anyhow::bail!("some stayed cancelled")
}

#[tokio::test]
async fn run_retry_restores_dependents_of_its_own_tasks() -> Result<()> {
    let world = World::create().await?;
    let owner = &world.db.owner;
    let run_id = world
        .run(json!([template("a", json!({})), template("b", json!({}))]))
        .await?;
    let (one, other) = (world.take().await?.task_id, world.take().await?.task_id);
    let next = child(&world, one, "next", &[other]).await?;
    let last = child(&world, one, "last", &[next]).await?;
    let unwanted = child(&world, one, "unwanted", &[other]).await?;
    call(&world, "select devart.cancel_task($1)", unwanted).await?;
    // At once, and when periodic work has to do it.
    for leaves_off_at in ["statement_timestamp() + ", "statement_timestamp() - "] {
        call(&world, "select devart.cancel_run($1)", run_id).await?;
        assert_eq!(status(owner, next).await?, "CANCELLED");
        let function = "devart_private.leaves_off_at";
        replace_in(owner, function, "statement_timestamp() + ", leaves_off_at).await?;
        call(&world, "select devart.retry_run($1)", run_id).await?;
        world.db.maintain().await?;
        for (task_id, expected) in [
            (one, "TODO"),
            (other, "TODO"),
            (next, "BLOCKED"),
            (last, "BLOCKED"),
            (unwanted, "CANCELLED"),
        ] {
            assert_eq!(status(owner, task_id).await?, expected, "{leaves_off_at}");
        }
    }
    let mut finished = world.finish_all().await?;
    finished.sort_unstable();
    assert_eq!(finished, ["a", "b", "last", "next"]);
    Ok(())
}

#[tokio::test]
async fn locked_dependent_of_a_child_does_not_block() -> Result<()> {
    cancelled_beside_a_locked_dependent(Database::create().await?).await
}

pub async fn cancelled_beside_a_locked_dependent(db: Database) -> Result<()> {
    let world = World::of(db).await?;
    let run_id = world.run(json!([template("a", json!({}))])).await?;
    let held = world.take().await?;
    let open = child(&world, held.task_id, "open", &[]).await?;
    let blocked = child(&world, held.task_id, "blocked", &[open]).await?;
    let mut holder = world.db.session().await?;
    sqlx::raw_sql("begin; select from devart.tasks where title = 'blocked' for update")
        .execute(&mut holder)
        .await?;
    let mut person = world.db.session().await?;
    sqlx::raw_sql("set lock_timeout = '2s'")
        .execute(&mut person)
        .await?;
    sqlx::query("select devart.cancel_run($1)")
        .bind(run_id)
        .execute(&mut person)
        .await?;
    let left = status(&world.db.owner, open).await?;
    ensure!(left == "TODO", "what it depends on is {left}");
    sqlx::raw_sql("rollback").execute(&mut holder).await?;
    world.db.maintain().await?;
    for task_id in [open, blocked] {
        let ended = status(&world.db.owner, task_id).await?;
        ensure!(ended == "CANCELLED", "afterwards one is {ended}");
    }
    Ok(())
}
