//! The overview: money, tasks, agents, what waits, and the last day.

use anyhow::{Context, Result};
use serde_json::{Value, json};

use super::{charge, each, one};
use crate::support::api::Api;
use crate::support::budget::{reserve, service, service_with};
use crate::support::looks::{count_from_zero, looks};
use crate::support::queue::{claim, complete, create, fail};
use crate::support::wait::eventually;
use crate::support::{Database, run_sql};

#[tokio::test]
async fn overview_reports_the_current_state() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let agent = db.agent(&[]).await?;
    let paid = service(&db.owner, "paid", "10").await?;
    let quiet = service(&db.owner, "quiet", "1000").await?;
    service_with(&db.owner, json!({"name": "free"})).await?;
    for title in ["works", "breaks", "stays"] {
        create(&db.owner, json!({"title": title})).await?;
    }
    create(&db.owner, json!({"title": "asks", "needs_approval": true})).await?;
    let works = claim(&db.owner, agent.id).await?.context("a task")?;
    charge(&db, &agent, paid, "2.5", &works).await?;
    complete(&db.owner, &works).await?;
    let breaks = claim(&db.owner, agent.id).await?.context("a task")?;
    fail(&db.owner, &breaks, false).await?;
    reserve(&db.owner, paid, "1.25").await?;
    let supervisor = api.client(db.person("supervisor").await?);
    let path = format!("/api/services/{quiet}/defer");
    let deferred = supervisor.post(&path, json!({"seconds": 3600})).await?;
    let until = deferred.expect(200)["deferred_until"].clone();
    assert!(until.is_string(), "{until}");

    let viewer = api.client(db.person("viewer").await?);
    let overview = viewer.get("/api/overview").await?.expect(200);
    assert_eq!(overview["stopped"], false);
    assert_eq!(overview["spent_today_usd"].as_f64(), Some(2.5));
    assert_eq!(overview["held_usd"].as_f64(), Some(1.25));
    assert_eq!(each(&overview["limits"], "service"), ["paid", "quiet"]);
    let put_off = each(&overview["limits"], "deferred_until");
    assert_eq!(put_off, [&Value::Null, &until]);
    for (status, tasks) in [
        ("TODO", 1),
        ("AWAITING_APPROVAL", 1),
        ("DONE", 1),
        ("WAITING", 0),
    ] {
        let count = one(&overview["queue"], "status", status);
        assert_eq!(count["tasks"], tasks, "{status}");
    }
    let waiting = json!([{"kind": "approval", "items": 1}, {"kind": "task", "items": 1}]);
    assert_eq!(overview["waiting"], waiting);
    let hours = overview["hours"].as_array().context("hours")?;
    assert_eq!(hours.len(), 24);
    // The hour may have ended meanwhile.
    let sum = |member: &str| -> f64 { hours.iter().filter_map(|it| it[member].as_f64()).sum() };
    assert_eq!(
        (sum("done"), sum("failed"), sum("spent_usd")),
        (1.0, 1.0, 2.5)
    );
    Ok(())
}

/// What the last hours had, done and failed.
async fn ended(db: &Database) -> sqlx::Result<(i64, i64)> {
    sqlx::query_as(
        "select sum(done)::bigint, sum(failed)::bigint from devart_private.last_hours(24)",
    )
    .fetch_one(&db.owner)
    .await
}

#[tokio::test]
async fn finished_tasks_are_counted_once_without_rereading_history() -> Result<()> {
    let db = Database::create().await?;
    run_sql(
        &mut db.session().await?,
        "insert into devart.task_events (task_id, from_status, to_status, actor, attempt, at)
         select gen_random_uuid(), 'IN_PROGRESS', case when n % 10 = 0 then 'FAILED' else 'DONE' end
             ::devart.task_status, 'a', 1, now() - n * interval '0.1 seconds'
         from generate_series(1, 20000) n;
         update devart_private.maintenance set ended_tasks_counted_to = now() - interval '40 minutes'"
            .to_owned(),
    )
    .await?;
    eventually("all but the last minute is counted", async || {
        let count = sqlx::query_scalar::<_, i32>("select devart_private.count_ended_tasks()");
        let count = count.fetch_one(&db.owner).await.ok()?;
        (count == 0).then_some(())
    })
    .await;
    assert_eq!(ended(&db).await?, (18_000, 2_000));
    let mut session = db.session().await?;
    let tables = ["task_events_first", "task_events_other"];
    run_sql(&mut session, "vacuum analyze devart.task_events".to_owned()).await?;
    let sql = "select * from devart_private.last_hours(24)";
    let looked_at = looks(&mut session, &tables, sql).await?;
    assert!(looked_at < 8_000, "{looked_at}");
    Ok(())
}

/// It is asked every few seconds, by every page of the console.
#[tokio::test]
async fn overview_reads_do_not_grow_with_finished_tasks() -> Result<()> {
    let db = Database::create().await?;
    let mut session = db.session().await?;
    run_sql(
        &mut session,
        "set session_replication_role = replica;
         insert into devart.tasks (title, status, priority, finished_at)
         select 'ended', 'DONE', 'MEDIUM', now() from generate_series(1, 20000);
         reset session_replication_role"
            .to_owned(),
    )
    .await?;
    run_sql(&mut session, "vacuum analyze devart.tasks".to_owned()).await?;
    let read = looks(
        &mut session,
        &["tasks", "tasks_list_idx"],
        "select devart.overview()",
    )
    .await?;
    // Twice as many where vacuum has left rows to be looked at, since somebody might see more.
    assert!((1_000..3_000).contains(&read), "{read}");
    Ok(())
}

#[tokio::test]
async fn unhealthy_components_are_reported() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    db.set("outbox_topics", json!(["telegram.alert"])).await?;
    run_sql(
        &mut db.session().await?,
        "insert into devart_private.outbox (topic, payload, buried_at, last_error)
         values ('telegram.alert', '{}', now(), 'a reason')"
            .to_owned(),
    )
    .await?;
    for (role, reason) in [("viewer", Value::Null), ("admin", json!("a reason"))] {
        let client = api.client(db.person(role).await?);
        let health = client.get("/api/health").await?.expect(200);
        let bridge = one(&health["bridges"], "name", "telegram");
        assert_eq!(bridge["topics"], json!(["telegram.alert"]));
        assert_eq!(bridge["connections"], 0);
        let topic = one(&health["outbox"], "topic", "telegram.alert");
        assert_eq!(
            (&topic["buried"], &topic["last_error"]),
            (&json!(1), &reason)
        );
    }
    Ok(())
}

/// A bridge that is away leaves many messages, and then people look.
#[tokio::test]
async fn health_calls_no_function_for_each_message() -> Result<()> {
    let db = Database::create().await?;
    let mut session = db.session().await?;
    run_sql(&mut session, "set track_functions = 'all'".to_owned()).await?;
    let mut calls = Vec::new();
    for _ in 0..2 {
        let more = "insert into devart_private.outbox (topic, payload)
                    select 'telegram.alert', '{}' from generate_series(1, 50)";
        run_sql(&mut session, more.to_owned()).await?;
        count_from_zero(&mut session).await?;
        run_sql(&mut session, "begin; select devart.health()".to_owned()).await?;
        let count = "select sum(calls)::bigint from pg_stat_xact_user_functions";
        let count = sqlx::query_scalar::<_, i64>(count);
        calls.push(count.fetch_one(&mut session).await?);
        run_sql(&mut session, "commit".to_owned()).await?;
    }
    assert!(calls[1] <= calls[0], "{calls:?}");
    Ok(())
}

#[tokio::test]
async fn health_names_the_sandbox_runner_and_its_problem() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let lead = "select devart_private.lead_sandboxes('local', gen_random_uuid(), 'no bwrap', null)";
    run_sql(&mut db.session().await?, lead.to_owned()).await?;
    let client = api.client(db.person("viewer").await?);
    let health = client.get("/api/health").await?.expect(200);
    let expected = json!([{"name": "local", "is_alive": true, "problem": "no bwrap"}]);
    assert_eq!(health["sandbox_runners"], expected);
    Ok(())
}
