//! History and ledger are kept by month: where rows go, and that nobody waits while months change.

use super::*;

/// Of how many tables an old month has been replaced.
pub async fn gone(pool: &PgPool) -> Result<i64> {
    count(
        pool,
        "devart_private.monthly_tables where thinned_to > '-infinity'",
    )
    .await
}

/// The first parts end here, and no other is there yet.
async fn end_first_parts(db: &Database, until: &str) -> Result<()> {
    for table in ["charges", "task_events"] {
        let sql = format!(
            "do $$
             begin
                 alter table devart.{table} detach partition devart_private.{table}_first;
                 execute format(
                     'alter table devart.{table} attach partition devart_private.{table}_first
                          for values from (minvalue) to (%L)', {until});
             end
             $$;
             update devart_private.monthly_tables set looked_at = '-infinity'"
        );
        let mut session = db.session().await?;
        crate::support::run_sql(&mut session, sql).await?;
    }
    Ok(())
}

const LAST_MONTH: &str = "date_trunc('month', now() - interval '1 month', 'UTC')";

/// The part that each event is in, oldest first.
async fn parts(pool: &PgPool) -> Result<Vec<String>> {
    Ok(
        sqlx::query_scalar("select tableoid::regclass::text from devart.task_events order by id")
            .fetch_all(pool)
            .await?,
    )
}

async fn this_month(pool: &PgPool) -> Result<String> {
    let name =
        "select 'devart_private.task_events' || to_char(now() at time zone 'UTC', '_YYYY_MM')";
    Ok(sqlx::query_scalar(name).fetch_one(pool).await?)
}

#[tokio::test]
async fn events_go_to_their_monthly_partition_or_the_default_one() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let mut session = db.session().await?;
    create(&mut session, json!({"title": "first"})).await?;
    assert_eq!(
        parts(&db.owner).await?,
        ["devart_private.task_events_first"]
    );
    sqlx::query("delete from devart.task_events where true")
        .execute(&db.owner)
        .await?;

    end_first_parts(&db, LAST_MONTH).await?;
    let held = claim(&mut session, agent.id).await?.context("a task")?;
    assert_eq!(
        parts(&db.owner).await?,
        ["devart_private.task_events_other"]
    );

    // One call for each table.
    assert!(changes_months(&db).await?);
    assert!(changes_months(&db).await?);
    complete(&mut session, &held).await?;
    let month = this_month(&db.owner).await?;
    assert_eq!(parts(&db.owner).await?, [month.clone(), month]);
    let told = history(&db.owner, held.task_id).await?;
    assert_eq!(told, ["IN_PROGRESS", "DONE"]);
    assert!(!changes_months(&db).await?);
    Ok(())
}

#[tokio::test]
async fn long_history_read_blocks_neither_claims_nor_maintenance() -> Result<()> {
    let db = with_old_work().await?;
    let agent = db.agent(&[]).await?;
    let mut reader = db.session().await?;
    sqlx::raw_sql("begin; select from devart.task_events; select from devart.charges")
        .execute(&mut reader)
        .await?;
    let work = async {
        for number in 0..10 {
            create(&db.owner, json!({"title": format!("{number}")})).await?;
            let held = claim(&db.owner, agent.id).await?.context("a task")?;
            complete(&db.owner, &held).await?;
            let done = db.maintain().await?;
            assert_eq!(done.get("failed"), None, "{done}");
            sqlx::query("update devart_private.monthly_tables set looked_at = '-infinity'")
                .execute(&db.owner)
                .await?;
        }
        anyhow::Ok(())
    };
    ends_within(Duration::from_secs(60), "work goes on", work).await?;
    assert_eq!(gone(&db.owner).await?, 0, "the reader still sees it");
    sqlx::raw_sql("commit").execute(&mut reader).await?;
    let_go(&db).await
}

#[tokio::test]
async fn partition_without_live_rows_is_dropped() -> Result<()> {
    let db = with_old_work().await?;
    sqlx::raw_sql(
        "set session_replication_role = replica;
         delete from devart.tasks where true; delete from devart.holds where true;
         delete from devart.charges where true",
    )
    .execute(&mut db.session().await?)
    .await?;
    let_go(&db).await?;
    for table in ["charges", "task_events"] {
        let first = format!("pg_class where relname = '{table}_first'");
        assert_eq!(count(&db.owner, &first).await?, 0, "{table}");
    }
    let late = "insert into devart.task_events (task_id, to_status, actor, attempt, at)
                values (gen_random_uuid(), 'DONE', 'role:test', 1, now() - interval '1 year')";
    let written = sqlx::query(late).execute(&db.owner).await;
    assert_eq!(sqlstate(&written), "ok");
    Ok(())
}
