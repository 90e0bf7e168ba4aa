//! What a runner is told and what it says: rows without anything there, and things without a row.

use anyhow::{Context, Result};
use serde_json::{Value, json};
use uuid::Uuid;

use super::World;
use crate::support::sandboxes::{Runner, age_unknown, request, sandbox, status};
use crate::support::{Database, run_sql, sqlstate};

#[tokio::test]
async fn one_runner_leads_until_it_stops_reporting() -> Result<()> {
    let db = Database::create().await?;
    let mut first = Runner::start(&db).await?;
    let mut second = Runner::named(&db, "kubernetes").await?;
    assert!(!second.lead(None).await?);
    assert!(first.lead(None).await?);
    sqlx::query("update devart_private.sandbox_runners set seen_at = now() - interval '16 s'")
        .execute(&db.owner)
        .await?;
    assert!(second.lead(None).await?);
    assert!(!first.lead(None).await?);
    // Who can make none leaves it to who can.
    assert!(second.lead(Some("no way to the cluster")).await?);
    assert!(!first.lead(Some("no way either")).await?);
    assert!(first.lead(None).await?);
    assert!(!second.lead(None).await?);
    // Another runner has a lead of its own.
    assert!(Runner::named(&db, "local").await?.lead(None).await?);
    Ok(())
}

#[tokio::test]
async fn replaced_leader_cannot_report() -> Result<()> {
    let mut world = World::create().await?;
    let id = world.running().await?;
    let db = &world.db;
    let silent = "update devart_private.sandbox_runners set seen_at = now() - interval '16 s'";
    let mut second = Runner::named(db, "kubernetes").await?;
    let refused = second.report(json!([{"id": id, "phase": "FAILED"}])).await;
    assert_eq!(sqlstate(&refused), "55P03", "it never acted");
    run_sql(&mut db.session().await?, silent.to_owned()).await?;
    assert!(second.lead(None).await?);

    // It saw this before it was paused, and knows of nothing since.
    let first = &mut world.runner;
    let gone = json!([{"id": id, "phase": "FAILED"}, {"id": Uuid::now_v7(), "phase": "RUNNING"}]);
    assert_eq!(sqlstate(&first.report(gone.clone()).await), "55P03");
    assert_eq!(sqlstate(&first.desired().await), "55P03");
    assert_eq!(status(&db.owner, id).await?, "RUNNING");
    let token = second.token(id).await?.context("a token")?;
    assert_eq!(sqlstate(&first.token(id).await), "55P03");
    let counts = "select count(*) from devart_private.exchange_sandbox_token($1)";
    let counts: i64 = sqlx::query_scalar(counts)
        .bind(token)
        .fetch_one(&db.owner)
        .await?;
    assert_eq!(counts, 1, "what the other one delivered is good");

    // Nor does what it said then count once it acts again, and is still on its way.
    let then = first.lease_token;
    run_sql(&mut db.session().await?, silent.to_owned()).await?;
    assert!(first.lead(None).await?);
    let now = std::mem::replace(&mut first.lease_token, then);
    assert_eq!(sqlstate(&first.report(gone).await), "55P03");
    first.lease_token = now;
    first.sees(id, "RUNNING").await?;
    Ok(())
}

#[tokio::test]
async fn sandbox_status_follows_its_runners_reports() -> Result<()> {
    let mut world = World::create().await?;
    let (db, runner) = (&world.db, &mut world.runner);
    let id = request(&db.owner, json!({"agent_id": world.agent.id})).await?;
    let wanted = runner.desired().await?;
    assert_eq!(
        (&wanted[0]["id"], &wanted[0]["status"]),
        (&json!(id), &json!("REQUESTED"))
    );
    let mut local = Runner::named(db, "local").await?;
    assert!(local.lead(None).await?);
    assert!(local.desired().await?.is_empty());
    let pulling = json!([{
        "id": id, "phase": "PROVISIONING", "reason": "pulls the image", "generation": 1,
        "namespace": "sandboxes", "pod_name": "a", "node": "n"}]);
    runner.report(pulling).await?;
    let row = sandbox(&db.owner, id).await?;
    assert_eq!(row["status"], "PROVISIONING");
    assert_eq!(
        (&row["phase_reason"], &row["pod_name"]),
        (&json!("pulls the image"), &json!("a"))
    );
    assert_eq!(row["observed_generation"], 1);
    runner.sees(id, "RUNNING").await?;
    let row = sandbox(&db.owner, id).await?;
    assert_eq!(
        (&row["status"], &row["phase_reason"]),
        (&json!("RUNNING"), &Value::Null)
    );
    assert_eq!(row["pod_name"], "a");
    let killed = json!([{
        "id": id, "phase": "FAILED", "reason": "took more memory than it may", "exit_code": 137}]);
    // It is over, so nobody wants what is left of it.
    assert_eq!(runner.report(killed.clone()).await?, [id]);
    let row = sandbox(&db.owner, id).await?;
    assert_eq!(
        (&row["status"], &row["exit_code"]),
        (&json!("FAILED"), &json!(137))
    );
    assert_eq!(runner.report(killed).await?, [id]);
    assert!(runner.desired().await?.is_empty());
    Ok(())
}

#[tokio::test]
async fn orphan_is_marked_for_removal_after_a_grace_period() -> Result<()> {
    let mut world = World::create().await?;
    let id = world.running().await?;
    let (stranger, late) = (Uuid::now_v7(), Uuid::now_v7());
    let seen = |ids: &[Uuid]| -> Value {
        let seen = ids.iter().map(|id| json!({"id": id, "phase": "RUNNING"}));
        seen.collect()
    };
    let first = world.runner.report(seen(&[id, stranger])).await?;
    assert!(first.is_empty(), "its row may still be on its way");
    assert!(age_unknown(&world.db.owner).await?);
    let then = world.runner.report(seen(&[id, stranger, late])).await?;
    assert_eq!(then, [stranger]);
    // Another runner's are not ours.
    let mut local = Runner::named(&world.db, "local").await?;
    assert!(local.lead(None).await?);
    assert_eq!(local.report(seen(&[id, stranger])).await?, [id]);
    assert_eq!(status(&world.db.owner, id).await?, "RUNNING");
    Ok(())
}

#[tokio::test]
async fn restored_row_resets_the_orphan_grace_period() -> Result<()> {
    let mut world = World::create().await?;
    let id = world.running_for_no_task().await?;
    let row = sandbox(&world.db.owner, id).await?;
    let seen = json!([{"id": id, "phase": "RUNNING"}]);
    for time in ["first", "second"] {
        // As while a backup is restored.
        let goes = sqlx::query("delete from devart.agent_sandboxes where id = $1");
        goes.bind(id).execute(&world.db.owner).await?;
        let orphans = world.runner.report(seen.clone()).await?;
        assert!(orphans.is_empty(), "the {time} time");
        assert!(age_unknown(&world.db.owner).await?);
        let comes_back = "insert into devart.agent_sandboxes
            select * from jsonb_populate_record(null::devart.agent_sandboxes, $1)";
        let comes_back = sqlx::query(comes_back).bind(&row);
        comes_back.execute(&world.db.owner).await?;
        world.runner.desired().await?;
    }
    Ok(())
}

#[tokio::test]
async fn next_leader_knows_that_a_sandbox_is_missing() -> Result<()> {
    let mut world = World::create().await?;
    let id = world.running().await?;
    assert_eq!(world.runner.desired().await?[0]["is_missed"], false);
    world.runner.sees(id, "MISSING").await?;
    assert_eq!(world.runner.desired().await?[0]["is_missed"], true);
    world.runner.sees(id, "RUNNING").await?;
    assert_eq!(world.runner.desired().await?[0]["is_missed"], false);
    Ok(())
}

#[tokio::test]
async fn sandbox_keeps_its_first_resolved_image() -> Result<()> {
    let mut world = World::create().await?;
    let id = world.running().await?;
    let digests = ["0a", "0b"].map(|it| format!("sha256:{}", it.repeat(32)));
    let [first, second] = digests.each_ref().map(String::as_str);
    // What is no digest is none.
    for (digest, expected) in [
        ("sha256:1", None),
        (first, Some(first)),
        (second, Some(first)),
    ] {
        let seen = json!([{"id": id, "phase": "RUNNING", "image_digest": digest}]);
        world.runner.report(seen).await?;
        let wanted = world.runner.desired().await?;
        let name = "python:3.14";
        let expected = expected.map_or(name.to_owned(), |it| format!("{name}@{it}"));
        assert_eq!(wanted[0]["image"], json!(expected));
    }
    let row = sandbox(&world.db.owner, id).await?;
    assert_eq!(row["image"], "python:3.14", "as it was asked for");
    Ok(())
}

#[tokio::test]
async fn missing_sandbox_is_lost_after_a_grace_period_and_alerts() -> Result<()> {
    let mut world = World::create().await?;
    let id = world.running().await?;
    let db = &world.db;
    world.runner.sees(id, "MISSING").await?;
    assert_eq!(status(&db.owner, id).await?, "RUNNING");
    // It was only slow to be shown.
    world.runner.sees(id, "RUNNING").await?;
    let missing = sandbox(&db.owner, id).await?["missing_since"].clone();
    assert_eq!(missing, Value::Null);
    world.runner.sees(id, "MISSING").await?;
    let later = "update devart.agent_sandboxes set missing_since = now() - interval '31 s'";
    run_sql(&mut db.session().await?, later.to_owned()).await?;
    world
        .runner
        .report(json!([{"id": id, "phase": "MISSING"}]))
        .await?;
    assert_eq!(status(&db.owner, id).await?, "LOST");
    let alert: Value =
        sqlx::query_scalar("select payload from devart.alerts where kind = 'sandbox_lost'")
            .fetch_one(&db.owner)
            .await?;
    assert_eq!(alert["sandbox_id"], json!(id));
    // It was there after all: it is not wanted any more.
    let back = json!([{"id": id, "phase": "RUNNING"}]);
    assert_eq!(world.runner.report(back).await?, [id]);
    Ok(())
}

#[tokio::test]
async fn terminating_sandbox_ends_when_it_is_gone() -> Result<()> {
    let mut world = World::create().await?;
    let id = world.running().await?;
    let db = &world.db;
    let mut agent = db.session_as(world.agent.caller()).await?;
    let end = format!("select devart.terminate_sandbox('{id}', 'not needed')");
    run_sql(&mut agent, end.clone()).await?;
    let wanted = world.runner.desired().await?;
    let wanted = wanted.first().context("it is to be removed")?;
    assert_eq!(
        (&wanted["status"], &wanted["grace_seconds"]),
        (&json!("TERMINATING"), &json!(10))
    );
    for phase in ["RUNNING", "FAILED", "TERMINATING"] {
        world.runner.sees(id, phase).await?;
        assert_eq!(status(&db.owner, id).await?, "TERMINATING", "{phase}");
    }
    world.runner.sees(id, "TERMINATED").await?;
    run_sql(&mut agent, end).await?;
    let row = sandbox(&db.owner, id).await?;
    assert_eq!(
        (&row["status"], &row["reason"]),
        (&json!("TERMINATED"), &json!("not needed"))
    );
    assert_ne!(row["ended_at"], Value::Null);
    Ok(())
}

#[tokio::test]
async fn report_skips_locked_rows() -> Result<()> {
    let mut world = World::create().await?;
    let (locked, free) = (world.running().await?, world.running().await?);
    let mut somebody = world.db.owner.begin().await?;
    sqlx::query("select from devart.agent_sandboxes where id = $1 for update")
        .bind(locked)
        .execute(&mut *somebody)
        .await?;
    let seen = json!([
        {"id": locked, "phase": "RUNNING", "reason": "slow"},
        {"id": free, "phase": "RUNNING", "reason": "slow"}]);
    assert!(world.runner.report(seen).await?.is_empty());
    somebody.rollback().await?;
    let reasons: Vec<Option<String>> =
        sqlx::query_scalar("select phase_reason from devart.agent_sandboxes order by id")
            .fetch_all(&world.db.owner)
            .await?;
    assert_eq!(reasons, [None, Some("slow".to_owned())]);
    Ok(())
}
