//! Operators may set any status: what they set is what somebody can get on with.

use anyhow::Result;
use serde_json::json;
use uuid::Uuid;

use crate::support::queue::{claim, create, status};
use crate::support::{Database, refusal, run_sql, sqlstate};

async fn set(db: &Database, task_id: Uuid, change: &str) -> sqlx::Result<()> {
    let sql = format!("update devart.tasks set {change} where id = '{task_id}'");
    run_sql(&mut db.session().await?, sql).await
}

/// How many people are asked about it now.
async fn questions(db: &Database, task_id: Uuid) -> sqlx::Result<i64> {
    sqlx::query_scalar(
        "select count(*) from devart.approvals where subject_id = $1 and status = 'PENDING'",
    )
    .bind(task_id)
    .fetch_one(&db.owner)
    .await
}

async fn approve(db: &Database, task_id: Uuid) -> Result<()> {
    let mut session = db.session_as(db.person("supervisor").await?).await?;
    let sql = format!(
        "select devart.decide_approval(id, 'approve') from devart.approvals
         where subject_id = '{task_id}' and status = 'PENDING'"
    );
    Ok(run_sql(&mut session, sql).await?)
}

#[tokio::test]
async fn setting_awaiting_approval_creates_a_request() -> Result<()> {
    let db = Database::create().await?;
    for from in ["TODO", "SCHEDULED", "FAILED", "DONE", "CANCELLED"] {
        let id = create(&db.owner, json!({"title": from})).await?;
        set(&db, id, &format!("status = '{from}'")).await?;
        for time in ["first", "second"] {
            set(&db, id, "status = 'AWAITING_APPROVAL'").await?;
            assert_eq!(questions(&db, id).await?, 1, "{from}, {time}");
            approve(&db, id).await?;
            assert_eq!(status(&db.owner, id).await?, "TODO", "{from}, {time}");
        }
    }
    Ok(())
}

#[tokio::test]
async fn no_task_is_in_progress_without_a_lease_that_ends() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let id = create(&db.owner, json!({"title": "t"})).await?;
    let token = "lease_token = gen_random_uuid()";
    for change in [
        "status = 'IN_PROGRESS'".to_owned(),
        format!("status = 'IN_PROGRESS', {token}"),
        "status = 'IN_PROGRESS', lease_expires_at = now()".to_owned(),
    ] {
        let refused = set(&db, id, &change).await;
        assert_eq!(sqlstate(&refused), "55000", "{change}");
        assert!(refusal(refused).contains("A task cannot be set to IN_PROGRESS directly"));
    }
    let insert = "insert into devart.tasks (title, status) values ('t', 'IN_PROGRESS')";
    let refused = run_sql(&mut db.session().await?, insert.to_owned()).await;
    assert_eq!(sqlstate(&refused), "55000");

    claim(&db.owner, agent.id).await?;
    for change in [
        "lease_token = null",
        "lease_expires_at = null",
        "lease_expires_at = 'infinity'",
    ] {
        assert_eq!(sqlstate(&set(&db, id, change).await), "23514", "{change}");
    }
    Ok(())
}

/// They run after those of devart that choose a state.
#[tokio::test]
async fn user_trigger_cannot_leave_a_task_stuck() -> Result<()> {
    let db = Database::create().await?;
    let id = create(&db.owner, json!({"title": "t"})).await?;
    for (change, rule) in [
        (
            "status := 'SCHEDULED'",
            "A SCHEDULED task must have run_at.",
        ),
        (
            "status := 'IN_PROGRESS'",
            "An IN_PROGRESS task must have lease_token and lease_expires_at.",
        ),
        (
            "status := 'WAITING'",
            "A WAITING task must have a row in task_waits.",
        ),
    ] {
        let trigger = format!(
            "create or replace function public.change() returns trigger language plpgsql as $$
             begin
                 new.{change};
                 return new;
             end
             $$;
             create or replace trigger zz_change before insert or update on devart.tasks
                 for each row execute function public.change()"
        );
        run_sql(&mut db.session().await?, trigger).await?;
        let update = set(&db, id, "claimed_at = now()").await;
        let insert = "insert into devart.tasks (title) values ('u')".to_owned();
        let insert = run_sql(&mut db.session().await?, insert).await;
        for refused in [update, insert] {
            assert_eq!(sqlstate(&refused), "23514", "{change}");
            assert_eq!(refusal(refused), rule);
        }
    }
    Ok(())
}

#[tokio::test]
async fn wait_or_approval_cannot_be_deleted_without_its_task() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    create(&db.owner, json!({"title": "sleeps"})).await?;
    let held = claim(&db.owner, agent.id).await?.expect("a task");
    sqlx::query("select devart.sleep_until($1, $2, now() + interval '1 day')")
        .bind(held.task_id)
        .bind(held.lease_token)
        .execute(&db.owner)
        .await?;
    let asking = create(&db.owner, json!({"title": "asks", "needs_approval": true})).await?;
    for (table, task_id) in [("task_waits", held.task_id), ("approvals", asking)] {
        let delete = format!("delete from devart.{table}");
        let refused = run_sql(&mut db.session().await?, delete.clone()).await;
        assert_eq!(sqlstate(&refused), "23514", "{table}");
        assert_eq!(
            refusal(refused),
            format!("task {task_id} would wait for nothing")
        );
        let end = format!("select devart.cancel_task('{task_id}'); {delete}");
        run_sql(&mut db.session().await?, end).await?;
    }
    let constraints: Vec<String> = sqlx::query_scalar(
        "select conname::text from pg_constraint
         where contype = 't' and conrelid in (
             'devart.tasks'::regclass, 'devart.task_waits'::regclass, 'devart.approvals'::regclass,
             'devart_private.budget_waits'::regclass)
         order by conname",
    )
    .fetch_all(&db.owner)
    .await?;
    assert_eq!(
        constraints,
        [
            "approvals_next_mover",
            "budget_waits_next_mover",
            "task_waits_next_mover",
            "tasks_after_update",
        ]
    );
    Ok(())
}

#[tokio::test]
async fn a_null_status_is_a_not_null_violation() -> Result<()> {
    let db = Database::create().await?;
    let task_id = sqlx::query_scalar("select id from devart.create_task('t')")
        .fetch_one(&db.owner)
        .await?;
    for change in ["status = null", "status = null, title = 'edited'"] {
        let refused = set(&db, task_id, change).await;
        assert_eq!(sqlstate(&refused), "23502", "{change}");
        assert!(refusal(refused).contains("\"status\""), "{change}");
    }
    assert_eq!(status(&db.owner, task_id).await?, "TODO");
    Ok(())
}
