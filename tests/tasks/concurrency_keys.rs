//! Concurrency keys: how many tasks of a key run, in which order, and what frees a slot.

use anyhow::Result;
use serde_json::{Value, json};
use sqlx::{Connection, PgExecutor};
use uuid::Uuid;

use crate::support::budget::{budget, service};
use crate::support::projects::Project;
use crate::support::queue::{
    Claim, claim_batch, complete, complete_batch, expire_lease, start, status,
};
use crate::support::{Agent, Database, refusal, run_sql, sqlstate};

/// Creates a task, by default with the key `k`.
async fn keyed(executor: impl PgExecutor<'_>, title: &str, more: Value) -> sqlx::Result<Uuid> {
    sqlx::query_scalar(
        "select devart.create_tasks(jsonb_build_array(
             jsonb_build_object('title', $1::text, 'concurrency_key', 'k') || $2))",
    )
    .bind(title)
    .bind(more)
    .fetch_one(executor)
    .await
}

/// Claims all that the agent can get, which must be these tasks.
async fn gets(db: &Database, agent: &Agent, titles: &[&str]) -> Result<Vec<Claim>> {
    // A new session has no cursor that could hide a task.
    let mut claims = claim_batch(&mut db.session().await?, agent.id, 100).await?;
    claims.sort_by_key(|claim| claim.title.clone());
    let claimed: Vec<&str> = claims.iter().map(|claim| claim.title.as_str()).collect();
    assert_eq!(claimed, titles);
    Ok(claims)
}

async fn sql(db: &Database, text: &str) -> sqlx::Result<()> {
    run_sql(&mut db.session().await?, text.to_owned()).await
}

async fn why(executor: impl PgExecutor<'_>, task_id: Uuid) -> sqlx::Result<Value> {
    sqlx::query_scalar("select devart.why($1)")
        .bind(task_id)
        .fetch_one(executor)
        .await
}

#[tokio::test]
async fn a_key_runs_up_to_its_limit_in_priority_order_and_blocks_no_other() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let mut ids = Vec::new();
    for (title, priority) in [
        ("a", "LOW"),
        ("b", "LOW"),
        ("c", "LOW"),
        ("d", "LOW"),
        ("e", "HIGH"),
    ] {
        let more = json!({"priority": priority, "concurrency_limit": 2});
        ids.push(keyed(&db.owner, title, more).await?);
    }
    let first = gets(&db, &agent, &["a", "e"]).await?;
    keyed(&db.owner, "other", json!({"concurrency_key": "K"})).await?;
    keyed(&db.owner, "plain", json!({"concurrency_key": null})).await?;
    gets(&db, &agent, &["other", "plain"]).await?;

    let reason = why(&db.owner, ids[1]).await?;
    assert_eq!(
        reason["why"],
        "Waiting for a slot of the concurrency key \"k\": 2 running, limit 2."
    );
    assert_eq!(reason["movers"][0]["id"], json!(ids[0]));
    assert_eq!(reason["concurrency"]["holders"][1]["name"], "e");

    sql(
        &db,
        &format!(
            r#"select devart.update_task('{}', '{{"priority": "HIGH"}}')"#,
            ids[3]
        ),
    )
    .await?;
    complete_batch(&db.owner, &first).await?;
    gets(&db, &agent, &["b", "d"]).await?;
    Ok(())
}

#[tokio::test]
async fn a_task_waits_for_its_own_limit_and_later_ones_wait_behind_it() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    for (title, limit) in [("a", 1), ("b", 2), ("c", 1), ("d", 9)] {
        keyed(&db.owner, title, json!({"concurrency_limit": limit})).await?;
    }
    let first = gets(&db, &agent, &["a", "b"]).await?;
    complete(&db.owner, &first[0]).await?;
    gets(&db, &agent, &[]).await?;
    complete(&db.owner, &first[1]).await?;
    db.maintain().await?;
    gets(&db, &agent, &["c", "d"]).await?;
    Ok(())
}

#[tokio::test]
async fn every_end_of_an_attempt_frees_the_slot() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    for end in [
        "select devart.report_task_failure(TASK, LEASE, 'broken', true, '1 hour')",
        "select devart.report_task_failure(TASK, LEASE, 'broken', false)",
        "select devart.sleep_until(TASK, LEASE, now() + '1 hour')",
        "select devart.request_approval(TASK, LEASE, 'ls')",
        "select devart.release_task(TASK, LEASE)",
        "select devart.cancel_task(TASK); select devart.free_slot(TASK, LEASE)",
        "delete from devart.tasks where id = TASK",
    ] {
        for title in ["a", "b", "c"] {
            keyed(&db.owner, title, json!({"concurrency_key": end})).await?;
        }
        let held = gets(&db, &agent, &["a"]).await?.remove(0);
        let end = end.replace("TASK", &format!("'{}'", held.task_id));
        sql(
            &db,
            &end.replace("LEASE", &format!("'{}'", held.lease_token)),
        )
        .await?;
        gets(&db, &agent, &["b"]).await?;
    }
    Ok(())
}

async fn free_slot(db: &Database, agent: &Agent, task_id: Uuid, token: Uuid) -> Result<bool> {
    let freed = sqlx::query_scalar("select devart.free_slot($1, $2)");
    let mut session = db.session_as(agent.caller()).await?;
    Ok(freed
        .bind(task_id)
        .bind(token)
        .fetch_one(&mut session)
        .await?)
}

#[tokio::test]
async fn an_attempt_that_others_end_keeps_its_slot_until_its_agent_has_stopped() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    for end in [
        "select devart.cancel_task(TASK)",
        "select devart.cancel_task(TASK); select devart.retry_task(TASK)",
        "select devart.cancel_task(TASK); select devart.delete_task(TASK)",
        "update devart.tasks set claimed_at = now() - interval '2 hours' where id = TASK",
        "update devart.tasks set status = 'FAILED', finished_at = now() where id = TASK",
        "select devart_private.take_tasks_back(array[TASK::uuid])",
    ] {
        let terms = json!({"concurrency_key": end, "timeout_seconds": 3600, "max_retries": 0});
        keyed(&db.owner, "a", terms.clone()).await?;
        let next = keyed(&db.owner, "b", terms).await?;
        let held = gets(&db, &agent, &["a"]).await?.remove(0);
        let (id, token) = (held.task_id, held.lease_token);
        assert!(!free_slot(&db, &agent, id, token).await?, "it still runs");
        sql(&db, &end.replace("TASK", &format!("'{id}'"))).await?;
        db.maintain().await?;
        gets(&db, &agent, &[]).await?;
        let reason = why(&db.owner, next).await?["why"].to_string();
        assert!(reason.contains("for an agent to stop"), "{end}: {reason}");

        assert!(free_slot(&db, &agent, id, Uuid::now_v7()).await.is_err());
        gets(&db, &agent, &[]).await?;
        assert!(free_slot(&db, &agent, id, token).await?, "{end}");
        gets(&db, &agent, &["b"]).await?;
    }
    Ok(())
}

#[tokio::test]
async fn the_slot_of_an_agent_that_never_reports_is_kept_until_its_lease_expires() -> Result<()> {
    let db = Database::create().await?;
    db.set("lease_seconds", json!(3600)).await?;
    let agent = db.agent(&[]).await?;
    let id = keyed(&db.owner, "a", json!({})).await?;
    let next = keyed(&db.owner, "b", json!({})).await?;
    gets(&db, &agent, &["a"]).await?;
    let lease = "select to_jsonb(lease_expires_at) from devart.tasks where id = $1";
    let lease: Value = sqlx::query_scalar(lease)
        .bind(id)
        .fetch_one(&db.owner)
        .await?;
    sql(&db, &format!("select devart.cancel_task('{id}')")).await?;
    let reason = why(&db.owner, next).await?;
    assert_eq!(reason["until"], lease);
    assert_eq!(reason["concurrency"]["holders"][0]["status"], "CANCELLED");

    let later = "update devart_private.key_queue set kept_until = kept_until - interval '2 hours'";
    sql(&db, later).await?;
    db.maintain().await?;
    gets(&db, &agent, &["b"]).await?;
    Ok(())
}

#[tokio::test]
async fn a_task_that_lost_its_lease_or_is_retried_or_replayed_queues_again() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let id = keyed(&db.owner, "a", json!({})).await?;
    keyed(&db.owner, "b", json!({})).await?;
    gets(&db, &agent, &["a"]).await?;
    expire_lease(&db.owner, id).await?;
    db.maintain().await?;
    let mut held = gets(&db, &agent, &["b"]).await?;
    for action in ["cancel", "retry", "replay"] {
        sql(&db, &format!("select devart.{action}_task('{id}')")).await?;
    }
    for _ in 0..2 {
        gets(&db, &agent, &[]).await?;
        complete_batch(&db.owner, &held).await?;
        held = gets(&db, &agent, &["a"]).await?;
    }
    Ok(())
}

#[tokio::test]
async fn a_bulk_cancellation_passes_all_its_slots_on() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    sql(
        &db,
        "insert into devart.tasks (title, concurrency_key, concurrency_limit)
         select case when n <= 50 then 'cancelled' else 'kept' end, 'k', 20
         from generate_series(1, 80) n;
         select devart_private.cancel_locked(
             array(select id from devart.tasks where title = 'cancelled'), 'not needed')",
    )
    .await?;
    gets(&db, &agent, &["kept"; 20]).await?;
    Ok(())
}

#[tokio::test]
async fn a_parent_that_awaits_its_child_leaves_it_the_slot() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let id = keyed(&db.owner, "parent", json!({})).await?;
    let lease = gets(&db, &agent, &["parent"]).await?[0].lease_token;
    let mut session = db.session_as(agent.caller()).await?;
    keyed(&mut session, "child", json!({"parent_task_id": id})).await?;
    gets(&db, &agent, &[]).await?;
    sql(
        &db,
        &format!("select devart.await_children('{id}', '{lease}')"),
    )
    .await?;
    complete_batch(&db.owner, &gets(&db, &agent, &["child"]).await?).await?;
    db.maintain().await?;
    gets(&db, &agent, &["parent"]).await?;
    Ok(())
}

#[tokio::test]
async fn tasks_that_cannot_start_do_not_block_their_key() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let poor = service(&db.owner, "poor", "1").await?;
    let rich = service(&db.owner, "rich", "100").await?;
    budget(&db.owner, "agent", agent.id, "5").await?;
    let costs = |id: Uuid, usd: i32| json!({"service_id": id, "estimated_cost_usd": usd});
    keyed(
        &db.owner,
        "later",
        json!({"run_at": "2999-01-01T00:00:00Z"}),
    )
    .await?;
    let gpu = keyed(&db.owner, "gpu", json!({"required_capabilities": ["gpu"]})).await?;
    let unpaid = keyed(&db.owner, "unpaid", costs(poor, 2)).await?;
    keyed(&db.owner, "for a richer agent", costs(rich, 10)).await?;
    keyed(&db.owner, "free", json!({})).await?;
    let held = gets(&db, &agent, &["free"]).await?;
    assert_eq!(status(&db.owner, unpaid).await?, "AWAITING_APPROVAL");

    let other = db.generalist(&["gpu"]).await?;
    assert!(start(&db.owner, gpu, other.id).await?.is_none());
    gets(&db, &other, &[]).await?;
    sql(&db, &format!("select devart.cancel_task('{gpu}')")).await?;
    complete_batch(&db.owner, &held).await?;
    gets(&db, &other, &["for a richer agent"]).await?;
    Ok(())
}

#[tokio::test]
async fn the_order_holds_across_capabilities_that_online_agents_have() -> Result<()> {
    let db = Database::create().await?;
    let (plain, gpu) = (db.agent(&[]).await?, db.agent(&["gpu"]).await?);
    sql(&db, "select devart.agent_heartbeat(id) from devart.agents").await?;
    keyed(&db.owner, "a", json!({})).await?;
    let urgent = json!({"required_capabilities": ["gpu"], "priority": "HIGH"});
    keyed(&db.owner, "b", urgent).await?;
    gets(&db, &plain, &[]).await?;
    complete_batch(&db.owner, &gets(&db, &gpu, &["b"]).await?).await?;
    gets(&db, &plain, &["a"]).await?;
    Ok(())
}

#[tokio::test]
async fn paused_and_declined_tasks_are_skipped() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    db.agent(&[]).await?;
    let id = service(&db.owner, "paused", "1").await?;
    for title in ["a", "b"] {
        keyed(
            &db.owner,
            title,
            json!({"service_id": id, "priority": "HIGH"}),
        )
        .await?;
    }
    keyed(&db.owner, "c", json!({})).await?;
    keyed(&db.owner, "d", json!({})).await?;
    sql(&db, &format!("select devart.pause('service', '{id}')")).await?;
    db.maintain().await?;
    let held = gets(&db, &agent, &["c"]).await?;
    sql(&db, &format!("select devart.resume('service', '{id}')")).await?;
    db.maintain().await?;
    complete_batch(&db.owner, &held).await?;
    complete_batch(&db.owner, &gets(&db, &agent, &["a"]).await?).await?;

    let held = gets(&db, &agent, &["b"]).await?.remove(0);
    let decline = format!(
        "select devart.decline_task('{}', '{}', 'no', true);
         update devart_private.declined_tasks set until = now() + '1 hour'",
        held.task_id, held.lease_token
    );
    sql(&db, &decline).await?;
    db.maintain().await?;
    gets(&db, &agent, &["d"]).await?;
    Ok(())
}

#[tokio::test]
async fn a_task_is_announced_and_can_be_started_only_when_its_key_has_a_slot() -> Result<()> {
    let db = Database::create().await?;
    db.set("outbox_topics", json!(["rabbitmq.task"])).await?;
    let agent = db.agent(&[]).await?;
    let announced = "select payload ->> 'title' from devart_private.outbox order by id";
    let first = keyed(&db.owner, "a", json!({})).await?;
    let second = keyed(&db.owner, "b", json!({})).await?;
    assert!(start(&db.owner, second, agent.id).await?.is_none());
    let held = start(&db.owner, first, agent.id).await?.expect("a slot");
    assert!(start(&db.owner, first, agent.id).await?.is_none());
    db.maintain().await?;
    let titles: Vec<String> = sqlx::query_scalar(announced).fetch_all(&db.owner).await?;
    assert_eq!(titles, ["a"]);
    complete(&db.owner, &held).await?;
    let titles: Vec<String> = sqlx::query_scalar(announced).fetch_all(&db.owner).await?;
    assert_eq!(titles, ["a", "b"]);
    assert!(start(&db.owner, second, agent.id).await?.is_some());
    Ok(())
}

#[tokio::test]
async fn open_transactions_neither_exceed_the_limit_nor_strand_a_task() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let mut session = db.session().await?;
    keyed(&db.owner, "a", json!({})).await?;
    let mut claiming = session.begin().await?;
    let held = claim_batch(&mut *claiming, agent.id, 1).await?;
    keyed(&db.owner, "b", json!({"priority": "HIGH"})).await?;
    gets(&db, &agent, &[]).await?;
    claiming.commit().await?;
    complete_batch(&db.owner, &held).await?;

    let held = gets(&db, &agent, &["b"]).await?;
    let mut completing = session.begin().await?;
    complete_batch(&mut *completing, &held).await?;
    keyed(&db.owner, "c", json!({})).await?;
    completing.commit().await?;
    db.maintain().await?;
    gets(&db, &agent, &["c"]).await?;
    Ok(())
}

#[tokio::test]
async fn each_project_has_its_own_keys_also_for_plain_inserts() -> Result<()> {
    let db = Database::create().await?;
    keyed(&db.owner, "ours", json!({})).await?;
    gets(&db, &db.agent(&[]).await?, &["ours"]).await?;
    let project = Project::create(&db, "other").await?;
    let mut session = db.session_as(project.member(&db, "admin").await?).await?;
    let ids: Vec<Uuid> = sqlx::query_scalar(
        "insert into devart.tasks (title, concurrency_key) values ('a', 'k'), ('b', 'k')
         returning id",
    )
    .fetch_all(&mut session)
    .await?;
    gets(&db, &project.agent(&db, "worker", &[]).await?, &["a"]).await?;
    let holders = json!([{"id": ids[0], "name": "a", "status": "IN_PROGRESS"}]);
    assert_eq!(
        why(&mut session, ids[1]).await?["concurrency"],
        json!({"key": "k", "limit": 1, "running": 1, "waiting": true, "holders": holders})
    );
    Ok(())
}

#[tokio::test]
async fn a_workflow_renders_the_key_of_each_task() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let run = |key: &str, limit: i32, repos: Value| {
        let definition = json!({
            "name": "sync",
            "variables_schema": {"type": "object", "properties": {"repos": {"type": "array"}}},
            "templates": [{
                "key": "sync", "for_each": "variables.repos", "title_template": "{{ index }}",
                "concurrency_key": key, "concurrency_limit": limit,
            }],
        });
        sqlx::query("select devart.trigger_workflow(w.id, $2) from devart.create_workflow($1) w")
            .bind(definition)
            .bind(json!({"repos": repos}))
            .execute(&db.owner)
    };
    run("repo:{{ item }}", 2, json!(["x", "x", "x", "y"])).await?;
    gets(&db, &agent, &["0", "1", "3"]).await?;
    for (key, limit, field) in [
        ("{{ nothing }}", 1, "key"),
        ("", 1, "key"),
        ("k", 0, "limit"),
    ] {
        let message = refusal(run(key, limit, json!([])).await);
        assert!(
            message.starts_with(&format!("templates.sync.concurrency_{field}")),
            "{message}"
        );
    }
    run("repo:{{ item }}", 2, json!(["x".repeat(200)])).await?;
    let failed = "select last_error from devart.tasks where status = 'FAILED'";
    let error: String = sqlx::query_scalar(failed).fetch_one(&db.owner).await?;
    assert_eq!(error, "concurrency_key must be 1 to 200 characters long");
    Ok(())
}

#[tokio::test]
async fn bad_keys_and_limits_are_refused_with_the_cause() -> Result<()> {
    let db = Database::create().await?;
    let length = "concurrency_key must be 1 to 200 characters long";
    let range = "concurrency_limit must be from 1 to 10000";
    for (more, message) in [
        (json!({"concurrency_key": ""}), length),
        (json!({"concurrency_key": "k".repeat(201)}), length),
        (json!({"concurrency_limit": 0}), range),
        (json!({"concurrency_limit": 10_001}), range),
        (
            json!({"concurrency_key": null, "concurrency_limit": 1}),
            "concurrency_limit requires a concurrency_key",
        ),
    ] {
        assert_eq!(refusal(keyed(&db.owner, "a", more).await), message);
    }
    keyed(&db.owner, "a", json!({"concurrency_key": "é".repeat(200)})).await?;
    assert_eq!(
        refusal(sql(&db, "update devart.tasks set concurrency_limit = 0").await),
        range
    );
    let changed = sql(&db, "update devart.tasks set concurrency_key = 'x'").await;
    assert_eq!(refusal(changed), "concurrency_key cannot be changed");

    let first = keyed(&db.owner, "a", json!({"idempotency_key": "i"})).await?;
    let same = json!({"idempotency_key": "i", "concurrency_limit": 1});
    assert_eq!(keyed(&db.owner, "a", same).await?, first);
    for other in [
        json!({"idempotency_key": "i", "concurrency_limit": 2}),
        json!({"idempotency_key": "i", "concurrency_key": null}),
    ] {
        assert_eq!(sqlstate(&keyed(&db.owner, "a", other).await), "23505");
    }
    Ok(())
}
