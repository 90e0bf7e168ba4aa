//! What has ended goes in its time, with all that tells of it; failures and open money stay, and
//! the ledger adds up all the same.

use std::time::Duration;

use anyhow::{Context, Result};
use serde_json::{Value, json};
use sqlx::{AssertSqlSafe, PgPool};

use crate::support::budget::audit;
use crate::support::queue::{claim, complete, create, history};
use crate::support::wait::{ends_within, eventually};
use crate::support::{Database, sqlstate};

mod claims;
mod months;

const OLD_WORK: &str = include_str!("old_work.sql");

async fn with_old_work() -> Result<Database> {
    let db = Database::create().await?;
    db.set("retention_days_charges", json!(62)).await?;
    let mut session = db.session().await?;
    sqlx::raw_sql(OLD_WORK).execute(&mut session).await?;
    audit(&db.owner).await;
    Ok(db)
}

/// Does periodic work until all has gone that may, also months. Costs are summed up first, which
/// waits for every transaction of the cluster.
async fn let_go(db: &Database) -> Result<()> {
    let gone = eventually("the old months have gone", async || {
        let gone = maintain(db).await.and(months::gone(&db.owner).await);
        gone.map(|gone| (gone == 2).then_some(())).transpose()
    });
    gone.await?;
    assert_eq!(maintain(db).await?.get("put_off"), None);
    Ok(())
}

/// Does periodic work once, as if a minute had passed.
async fn maintain(db: &Database) -> Result<Value> {
    let done = db.maintain().await?;
    assert_eq!(done.get("failed"), None, "{done}");
    sqlx::query("update devart_private.monthly_tables set looked_at = '-infinity'")
        .execute(&db.owner)
        .await?;
    Ok(done)
}

async fn count(pool: &PgPool, of: &str) -> Result<i64> {
    let query = format!("select count(*) from {of}");
    Ok(sqlx::query_scalar(AssertSqlSafe(query))
        .fetch_one(pool)
        .await?)
}

async fn titles(pool: &PgPool) -> Result<Vec<String>> {
    Ok(
        sqlx::query_scalar("select title::text from devart.tasks order by 1")
            .fetch_all(pool)
            .await?,
    )
}

/// Whether the next call of `maintain()` adds or replaces a month.
async fn changes_months(db: &Database) -> Result<bool> {
    let call = crate::support::maintenance::next_steps(&mut db.session().await?).await?;
    Ok(call.contains_key("months_changed"))
}

#[tokio::test]
async fn expired_data_is_deleted_with_its_related_rows() -> Result<()> {
    let db = with_old_work().await?;
    let stay: Vec<String> = titles(&db.owner)
        .await?
        .into_iter()
        .filter(|title| title.starts_with("stays: "))
        .collect();
    let_go(&db).await?;
    assert_eq!(titles(&db.owner).await?, stay);
    for (table, column) in [
        ("task_events", "task_id"),
        ("task_steps", "task_id"),
        ("task_logs", "task_id"),
        ("approvals", "subject_id"),
    ] {
        let theirs = format!("devart.{table} r join devart.tasks t on t.id = r.{column}");
        let all = count(&db.owner, &format!("devart.{table}")).await?;
        assert_eq!(count(&db.owner, &theirs).await?, all, "{table}");
        assert!(all >= stay.len() as i64, "{table}: those that stay keep it");
    }
    assert_eq!(count(&db.owner, "devart.workflow_runs").await?, 5);
    assert_eq!(
        count(&db.owner, "devart.audit_log where table_name = 'tasks'").await?,
        0,
        "the audit log does not keep what goes"
    );
    Ok(())
}

/// Both rounds wait for the sums of costs, and those may come just between the two.
#[tokio::test]
async fn run_cleanup_waits_for_task_cleanup() -> Result<()> {
    const TASKS_HAD_THEIRS: &str = "
        update devart_private.retention_rounds
        set ended_before = devart_private.retention_begin('retention_days_tasks') - $1::interval
        where table_name = 'tasks'";
    const HOLDS_HAD_THEIRS: &str =
        "devart_private.retention_rounds where table_name = 'holds' and isfinite(gone_before)";
    let db = with_old_work().await?;
    let tasks_had_theirs = |ago| sqlx::query(TASKS_HAD_THEIRS).bind(ago).execute(&db.owner);
    tasks_had_theirs("1 minute").await?;
    let others_could = eventually("the sums let other rounds begin", async || {
        let had = maintain(&db)
            .await
            .and(count(&db.owner, HOLDS_HAD_THEIRS).await);
        had.map(|had| (had == 1).then_some(())).transpose()
    });
    others_could.await?;
    maintain(&db).await?;
    tasks_had_theirs("2 hours").await?;
    let_go(&db).await?;
    assert_eq!(count(&db.owner, "devart.workflow_runs").await?, 5);
    Ok(())
}

#[tokio::test]
async fn daily_ledger_totals_survive_row_deletion() -> Result<()> {
    const SPENT: &str = "
        select jsonb_agg(jsonb_build_array(d.day, d.usd) order by d.day)
        from (select date_trunc('day', c.created_at, 'UTC') as day, sum(c.amount_usd) as usd
              from devart.charges c where c.kind in ('settle', 'overage', 'adjustment')
              group by 1) d";
    let db = with_old_work().await?;
    let before: Value = sqlx::query_scalar(SPENT).fetch_one(&db.owner).await?;
    let_go(&db).await?;
    let after: Value = sqlx::query_scalar(SPENT).fetch_one(&db.owner).await?;
    assert_eq!(after, before);
    audit(&db.owner).await;
    let sums = "devart.charges where task_id is null and reason = 'sum of 9 rows'";
    assert_eq!(count(&db.owner, sums).await?, 1, "nine tasks have gone");
    assert_eq!(
        count(&db.owner, "devart.charges where kind = 'hold'").await?,
        14,
        "those of tasks that stay, and the open one"
    );
    Ok(())
}

#[tokio::test]
async fn longer_retention_keeps_rows_that_a_shorter_one_deletes() -> Result<()> {
    let db = with_old_work().await?;
    let before = titles(&db.owner).await?;
    db.set("retention_days_tasks", json!(300)).await?;
    for _ in 0..4 {
        db.maintain().await?;
    }
    assert_eq!(titles(&db.owner).await?, before);
    db.set("retention_days_tasks", json!(5)).await?;
    let_go(&db).await?;
    let left = titles(&db.owner).await?;
    assert!(!left.contains(&"stays: ended a week ago".to_owned()));
    assert!(left.contains(&"stays: failed".to_owned()));
    Ok(())
}

#[tokio::test]
async fn raising_retention_ends_a_cleanup_round_in_progress() -> Result<()> {
    let db = with_old_work().await?;
    let before = titles(&db.owner).await?;
    sqlx::query(
        "update devart_private.retention_rounds
         set ended_before = now() - interval '5 days', place = devart_private.first_id_at(now())",
    )
    .execute(&db.owner)
    .await?;
    db.set("retention_days_tasks", json!(300)).await?;
    for _ in 0..4 {
        db.maintain().await?;
    }
    assert_eq!(titles(&db.owner).await?, before);
    Ok(())
}

#[tokio::test]
async fn a_clock_that_jumps_ahead_deletes_nothing_for_a_day() -> Result<()> {
    let db = with_old_work().await?;
    let before = titles(&db.owner).await?;
    sqlx::query("update devart_private.maintenance set clock_at = now() - interval '2 years'")
        .execute(&db.owner)
        .await?;
    for _ in 0..4 {
        db.maintain().await?;
    }
    assert_eq!(titles(&db.owner).await?, before);
    let summed_up = "devart_private.ledger_progress where next_to is not null";
    assert_eq!(
        count(&db.owner, summed_up).await?,
        0,
        "nor are costs added up"
    );
    sqlx::query("update devart_private.maintenance set steady_since = now() - interval '1 day'")
        .execute(&db.owner)
        .await?;
    let_go(&db).await
}

#[tokio::test]
async fn clock_that_jumps_back_does_not_block_cleanup() -> Result<()> {
    let db = with_old_work().await?;
    sqlx::raw_sql(
        "update devart_private.retention_rounds
         set ended_before = now() + interval '1 year', gone_before = now() + interval '1 year';
         update devart_private.monthly_tables set looked_at = now() + interval '1 year'",
    )
    .execute(&db.owner)
    .await?;
    assert!(changes_months(&db).await?);
    let_go(&db).await?;
    let left = titles(&db.owner).await?;
    assert!(
        left.iter().all(|title| title.starts_with("stays: ")),
        "{left:?}"
    );
    Ok(())
}

/// Whoever goes on from it would read nothing.
#[tokio::test]
async fn a_run_whose_results_may_have_gone_is_not_forked() -> Result<()> {
    let db = with_old_work().await?;
    sqlx::query(
        "update devart_private.retention_rounds set ended_before = now() - interval '90 days'",
    )
    .execute(&db.owner)
    .await?;
    for (run, expected) in [("901", "55000"), ("906", "22023")] {
        let fork = format!(
            "select devart.fork_run(
                 (select r.id from devart.workflow_runs r where r.id::text like '%{run}'), 'none')"
        );
        let forked = sqlx::query(AssertSqlSafe(fork)).execute(&db.owner).await;
        assert_eq!(sqlstate(&forked), expected, "{run}");
    }
    Ok(())
}

#[tokio::test]
async fn undeletable_task_does_not_block_others() -> Result<()> {
    let db = with_old_work().await?;
    sqlx::raw_sql(
        "create function public.refuse() returns trigger language plpgsql as $$
         begin
             raise exception 'no';
         end
         $$;
         create trigger refuse before delete on devart.tasks for each row
             when (old.title = 'goes: done') execute function public.refuse();
         grant usage on schema public to public;
         grant execute on function public.refuse() to public",
    )
    .execute(&db.owner)
    .await?;
    let only_it_is_left = eventually("all others have gone", async || {
        let left = maintain(&db).await.and(titles(&db.owner).await);
        let goes = |left: &Vec<String>| left.iter().filter(|it| it.starts_with("goes: ")).count();
        left.map(|left| (goes(&left) == 1).then_some(left))
            .transpose()
    });
    assert!(only_it_is_left.await?.contains(&"goes: done".to_owned()));
    Ok(())
}

#[tokio::test]
async fn manual_deletion_is_still_audited() -> Result<()> {
    let db = Database::create().await?;
    let task_id = create(&db.owner, json!({"title": "deleted by hand"})).await?;
    sqlx::query("select devart.delete_task($1)")
        .bind(task_id)
        .execute(&db.owner)
        .await?;
    let entry: String =
        sqlx::query_scalar("select before::text from devart.audit_log where table_name = 'tasks'")
            .fetch_one(&db.owner)
            .await?;
    assert!(entry.contains(&task_id.to_string()), "{entry}");
    assert!(!entry.contains("deleted by hand"), "{entry}");
    Ok(())
}

#[tokio::test]
async fn cleanup_does_not_make_a_schedules_failures_consecutive() -> Result<()> {
    let db = with_old_work().await?;
    sqlx::raw_sql(
        r#"select devart.create_workflow(
               '{"name": "yearly", "templates": [{"key": "a", "title_template": "a"}]}');
           select devart.create_schedule('s', 'yearly', '@yearly');
           insert into devart.workflow_runs
               (id, workflow_id, schedule_id, status, variables, started_at, finished_at)
           select devart_private.first_id_at(r.at), w.id, s.id, r.status, '{}', r.at, r.at
           from devart.workflows w join devart.schedules s on s.workflow = w.name, (
               select status, now() - (200 - place) * interval '1 day' as at
               from unnest('{COMPLETED,FAILED,COMPLETED,COMPLETED,FAILED}'::devart.run_status[])
                   with ordinality u (status, place)) r"#,
    )
    .execute(&db.owner)
    .await?;
    let_go(&db).await?;
    let left: Vec<String> = sqlx::query_scalar(
        "select status::text from devart.workflow_runs where schedule_id is not null order by id",
    )
    .fetch_all(&db.owner)
    .await?;
    assert_eq!(left, ["FAILED", "COMPLETED", "FAILED"]);
    Ok(())
}
