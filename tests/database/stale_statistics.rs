//! After a vacuum that found only dead rows a table counts as empty, however much it gets until the
//! next one: what a call reads stays in proportion.

use anyhow::Result;
use sqlx::{AssertSqlSafe, Connection, PgConnection};

use crate::support::budget::service;
use crate::support::looks::count_from_zero;
use crate::support::queue::claim;
use crate::support::wait::eventually;
use crate::support::{Database, run_sql};

/// Entries of its indexes that the transaction has read of a table.
const READ: &str = "
    select sum(pg_stat_get_xact_tuples_returned(i.indexrelid))::int8
    from pg_index i where i.indrelid = $1::text::regclass";

/// How much of `table` a statement reads, which is taken back.
async fn read(session: &mut PgConnection, table: &str, sql: &str) -> Result<i64> {
    count_from_zero(session).await?;
    let mut transaction = session.begin().await?;
    run_sql(&mut transaction, sql.to_owned()).await?;
    let read = sqlx::query_scalar(READ)
        .bind(table)
        .fetch_one(&mut *transaction)
        .await?;
    transaction.rollback().await?;
    Ok(read)
}

/// Leaves statistics by which the table, which has had rows, is empty.
async fn empty(session: &mut PgConnection, table: &str) -> Result<()> {
    // The next vacuum would be the end of what is tried here.
    run_sql(
        session,
        format!("alter table {table} set (autovacuum_enabled = off)"),
    )
    .await?;
    run_sql(session, format!("delete from {table}")).await?;
    let dead = format!("select pg_stat_get_dead_tuples('{table}'::regclass)");
    // Whoever looked at the database meanwhile (autovacuum, say) keeps dead rows for a moment.
    eventually("the rows are gone from the indexes, too", async || {
        // As while somebody else reads the table: it keeps its pages.
        let vacuum = format!("vacuum (truncate false) {table}");
        run_sql(session, vacuum).await.ok()?;
        let dead = sqlx::query_scalar::<_, i64>(AssertSqlSafe(dead.clone()));
        (dead.fetch_one(&mut *session).await.ok()? == 0).then_some(())
    })
    .await;
    Ok(())
}

#[tokio::test]
async fn a_chain_of_tasks_is_cancelled_by_looking_each_of_them_up() -> Result<()> {
    let db = Database::create().await?;
    let mut session = db.session().await?;
    let chain = "do $$
         declare
             v_last uuid := (devart.create_task('chain')).id;
         begin
             for i in 2..300 loop
                 v_last := (devart.create_task('chain', depends_on => array[v_last])).id;
             end loop;
         end $$";
    run_sql(&mut session, chain.to_owned()).await?;
    empty(&mut session, "devart.task_dependencies").await?;
    run_sql(&mut session, "delete from devart.tasks".to_owned()).await?;
    run_sql(&mut session, chain.to_owned()).await?;
    let cancel =
        "select devart.cancel_task((select t.id from devart.tasks t order by t.id limit 1))";
    let read = read(&mut session, "devart.task_dependencies", cancel).await?;
    assert!(read < 3_000, "a chain of 300 reads {read} entries");
    Ok(())
}

/// A session keeps the plans that it made for an empty table, until the next vacuum.
#[tokio::test]
async fn plans_made_on_empty_tables_create_and_delete_tasks_without_full_scans() -> Result<()> {
    let db = Database::create().await?;
    let mut session = db.session().await?;
    let make = |count| {
        format!(
            "select devart.create_task('t', needs_approval => n % 2 = 0, parent_task_id => p.id)
             from devart.create_task('parent') p, generate_series(1, {count}) n"
        )
    };
    for table in [
        "devart.tasks",
        "devart.approvals",
        "devart_private.task_lines",
        "devart_private.task_titles",
    ] {
        run_sql(&mut session, format!("vacuum analyze {table}")).await?;
    }
    for _ in 0..7 {
        let few = format!("{}; delete from devart.tasks", make(2));
        run_sql(&mut session, few).await?;
    }
    count_from_zero(&mut session).await?;
    let mut transaction = session.begin().await?;
    run_sql(&mut transaction, make(1_000)).await?;
    run_sql(&mut transaction, "delete from devart.tasks".to_owned()).await?;
    let scans: Vec<(String, i64)> = sqlx::query_as(
        "select relname::text, seq_scan from pg_stat_xact_user_tables
         where schemaname in ('devart', 'devart_private') and seq_scan > 100",
    )
    .fetch_all(&mut *transaction)
    .await?;
    assert!(scans.is_empty(), "scanned as a whole, how often: {scans:?}");
    Ok(())
}

#[tokio::test]
async fn a_task_ends_without_comparing_all_holds_with_each_other() -> Result<()> {
    let db = Database::create().await?;
    db.writes_money();
    service(&db.owner, "model", "100000").await?;
    let mut session = db.session().await?;
    let holds = "
        set session_replication_role = replica;
        insert into devart.holds (
            service_id, window_id, amount_usd, status, task_id, agent_id, attempt, follows_lease,
            expires_at
        )
        select s.id, s.window_id, 0.01, 'HELD', devart.uuid_v7(), devart.uuid_v7(), 1, true,
               now() + interval '1 hour'
        from devart.service_registry s, generate_series(1, 1000);
        reset session_replication_role";
    run_sql(&mut session, holds.to_owned()).await?;
    run_sql(
        &mut session,
        "set session_replication_role = replica".to_owned(),
    )
    .await?;
    empty(&mut session, "devart.holds").await?;
    run_sql(&mut session, holds.to_owned()).await?;
    let cancel = "select devart.cancel_task(t.id) from devart.create_task('t') t";
    let read = read(&mut session, "devart.holds", cancel).await?;
    assert!(read < 10_000, "beside 1,000 holds {read} entries are read");
    Ok(())
}

#[tokio::test]
async fn a_task_that_depends_on_another_is_made_without_reading_all() -> Result<()> {
    let db = Database::create().await?;
    let mut session = db.session().await?;
    let tasks = "select devart.create_task('t') from generate_series(1, 1000)";
    run_sql(&mut session, tasks.to_owned()).await?;
    empty(&mut session, "devart.tasks").await?;
    run_sql(&mut session, tasks.to_owned()).await?;
    let create = "select devart.create_task('last', depends_on => array[t.id])
                  from devart.create_task('first') t";
    let read = read(&mut session, "devart.tasks", create).await?;
    assert!(read < 100, "beside 1,000 tasks {read} entries are read");
    Ok(())
}

#[tokio::test]
async fn next_fan_out_task_starts_without_scanning_the_others() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let mut session = db.session().await?;
    let tasks = "select devart.create_task('t') from generate_series(1, 1000)";
    run_sql(&mut session, tasks.to_owned()).await?;
    empty(&mut session, "devart.tasks").await?;
    let list = r#"
        select devart.trigger_workflow(w.id, jsonb_build_object(
            'items', (select jsonb_agg(i) from generate_series(1, 300) i)))
        from devart.create_workflow('{
            "name": "list", "variables_schema": {"properties": {"items": {"type": "array"}}},
            "templates": [{"key": "each", "title_template": "each",
                           "for_each": "variables.items", "max_parallel": 1}]}') w"#;
    run_sql(&mut session, list.to_owned()).await?;
    let held = claim(&mut session, agent.id).await?.expect("the first");
    let (id, token) = (held.task_id, held.lease_token);
    for end in [
        format!("select devart.complete_task('{id}', '{token}')"),
        format!("select devart.sleep_until('{id}', '{token}', now() + interval '1 day')"),
    ] {
        let read = read(&mut db.session().await?, "devart.tasks", &end).await?;
        assert!(read < 100, "of 300 tasks {read} entries are read by {end}");
    }
    Ok(())
}
