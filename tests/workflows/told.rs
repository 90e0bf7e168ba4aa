//! What people hear about workflows, and what waits for them.

use anyhow::{Context, Result};
use serde_json::{Value, json};
use uuid::Uuid;

use super::{World, template};
use crate::support::queue::{claim, create, fail};

async fn alerts(world: &World) -> Result<Vec<Value>> {
    let sql =
        "select payload from devart_private.outbox where topic = 'telegram.alert' order by id";
    Ok(sqlx::query_scalar(sql).fetch_all(&world.db.owner).await?)
}

#[tokio::test]
async fn failed_run_alerts_without_repeating_for_similar_failures() -> Result<()> {
    let world = World::create().await?;
    world
        .db
        .set("outbox_topics", json!(["telegram.alert"]))
        .await?;
    let workflow = world.workflow(json!([template("a", json!({}))])).await?;
    let mut first = None;
    for _ in 0..3 {
        let run = world.trigger(workflow, json!({})).await?;
        world.lose("a").await?;
        first.get_or_insert(run);
    }
    let other = world.run(json!([template("b", json!({}))])).await?;
    world.lose("b").await?;
    let told = alerts(&world).await?;
    let runs: Vec<&Value> = told.iter().map(|alert| &alert["run_id"]).collect();
    assert_eq!(runs, [&json!(first), &json!(other)]);
    assert_eq!(told[0]["kind"], "run_failed");
    assert_eq!(told[0]["reason"], "a failed: it broke");
    Ok(())
}

#[tokio::test]
async fn inbox_lists_failed_and_stalled_work() -> Result<()> {
    let world = World::create().await?;
    let owner = &world.db.owner;
    let failed = create(owner, json!({"title": "alone", "max_retries": 0})).await?;
    let held = world.take().await?;
    fail(owner, &held, false).await?;
    let run = world.run(json!([template("a", json!({}))])).await?;
    world.lose("a").await?;
    let asked = create(owner, json!({"title": "risky", "needs_approval": true})).await?;
    sqlx::query("select devart.pause('task', $1, 'not now')")
        .bind(asked)
        .execute(owner)
        .await?;
    let odd = json!({"title": "odd", "required_capabilities": ["magic"]});
    let starved = create(owner, odd).await?;
    sqlx::raw_sql(
        "update devart.tasks set ready_at = now() - interval '1 hour' where title = 'odd';
         update devart_private.lanes set used_at = now() - interval '1 hour'",
    )
    .execute(owner)
    .await?;
    world.db.maintain().await?;
    let mut people = world
        .db
        .session_as(world.db.person("viewer").await?)
        .await?;
    let waiting: Vec<(Uuid, String, Option<String>)> =
        sqlx::query_as("select id, kind, title from devart.inbox()")
            .fetch_all(&mut people)
            .await?;
    let kinds: Vec<&str> = waiting.iter().map(|(_, kind, _)| kind.as_str()).collect();
    assert_eq!(kinds, ["task", "run", "approval", "stop", "starved"]);
    let ids = [0, 1, 4].map(|place: usize| waiting[place].0);
    assert_eq!(ids, [failed, run, starved]);
    assert_eq!(waiting[2].2.as_deref(), Some("risky"));
    let mut paged = Vec::new();
    let mut after = None;
    while let Some((id, kind)) =
        sqlx::query_as::<_, (Uuid, String)>("select id, kind from devart.inbox($1, 1)")
            .bind(after)
            .fetch_optional(&mut people)
            .await?
    {
        after = Some(id);
        paged.push(kind);
    }
    assert_eq!(paged, kinds, "page by page");
    Ok(())
}

#[tokio::test]
async fn task_waiting_for_a_slot_says_so_and_is_not_stuck() -> Result<()> {
    let world = World::create().await?;
    let owner = &world.db.owner;
    let each = json!({"for_each": "[1, 2, 3]", "max_parallel": 1});
    let run = world.run(json!([template("each", each)])).await?;
    sqlx::raw_sql("update devart.tasks set ready_at = now() - interval '1 hour'")
        .execute(owner)
        .await?;
    let last = "select devart.why(id) from devart.tasks where workflow_run_id = $1
                order by id desc limit 1";
    let why: Value = world.value(last, run).await?;
    assert_eq!(
        why["why"],
        "Waiting for its turn: of the 3 tasks of each, at most 1 can run at once."
    );
    let movers = why["movers"].as_array().context("movers")?;
    assert_eq!((movers.len(), &movers[0]["kind"]), (1, &json!("task")));
    let stuck = "select count(*) from devart.stuck where $1 is not null";
    assert_eq!(world.value::<i64>(stuck, run).await?, 0);
    // Nobody has a turn any more, as no function leaves it: that is told.
    sqlx::raw_sql(
        "set session_replication_role = replica;
         update devart.tasks set open_dependencies = 1, status = 'BLOCKED';
         reset session_replication_role",
    )
    .execute(owner)
    .await?;
    assert_eq!(world.value::<i64>(stuck, run).await?, 3);
    assert!(claim(owner, world.agent.id).await?.is_none());
    let end = "select (devart.cancel_run($1)).status::text";
    assert_eq!(world.value::<String>(end, run).await?, "CANCELLED");
    assert_eq!(world.value::<i64>(stuck, run).await?, 0);
    Ok(())
}
