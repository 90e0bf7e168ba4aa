//! Long chains of dependencies: the work for them grows no faster than they do.

use anyhow::Result;
use devart_tests::in_two_sizes;
use serde_json::json;
use uuid::Uuid;

use crate::support::looks::looks;
use crate::support::queue::{create, create_many};
use crate::support::{Database, run_sql, sqlstate};

in_two_sizes!(a_long_chain_is_made_and_cancelled, 2_000, 10_000);
async fn a_long_chain_is_made_and_cancelled(length: i64) -> Result<()> {
    let db = Database::create().await?;
    let chain = format!(
        "do $$
         declare
             v_last uuid;
         begin
             for i in 1..{length} loop
                 v_last := (devart.create_task(
                     'link', depends_on => array_remove(array[v_last], null))).id;
             end loop;
         end $$;
         select devart.cancel_task((select id from devart.tasks order by id limit 1));"
    );
    run_sql(&mut db.session().await?, chain).await?;
    let cancelled: i64 =
        sqlx::query_scalar("select count(*) from devart.tasks where status = 'CANCELLED'")
            .fetch_one(&db.owner)
            .await?;
    assert_eq!(cancelled, length);
    Ok(())
}

#[tokio::test]
async fn linking_tasks_does_not_walk_the_chain_for_each() -> Result<()> {
    for level in ["read committed", "repeatable read", "serializable"] {
        let db = Database::create().await?;
        create_many(&db.owner, 500).await?;
        let mut session = db.session().await?;
        let link = format!(
            "begin isolation level {level};
             insert into devart.task_dependencies (task_id, depends_on)
             select * from (select id, lag(id) over (order by id) from devart.tasks) l
             where l.lag is not null order by l.id"
        );
        run_sql(&mut session, link).await?;
        let work: i64 = sqlx::query_scalar(
            "select sum(idx_scan + n_tup_upd)::bigint from pg_stat_xact_user_tables
             where relname in ('task_dependencies', 'dependency_order')",
        )
        .fetch_one(&mut session)
        .await?;
        assert!(work < 500 * 10, "{level}: {work}");
    }
    Ok(())
}

#[tokio::test]
async fn linking_tasks_with_dependents_is_cheap_and_finds_a_long_cycle() -> Result<()> {
    for order in ["asc", "desc"] {
        let db = Database::create().await?;
        create_many(&db.owner, 500).await?;
        let chain: Vec<Uuid> = sqlx::query_scalar("select id from devart.tasks order by id")
            .fetch_all(&db.owner)
            .await?;
        let last = create(&db.owner, json!({"title": "last", "depends_on": chain})).await?;
        let mut session = db.session().await?;
        let link = format!(
            "insert into devart.task_dependencies (task_id, depends_on)
             select * from (select id, lag(id) over (order by id) from devart.tasks) l
             where l.lag is not null and l.id <> '{last}' order by l.id {order}"
        );
        let indexes = ["task_dependencies_pkey", "task_dependencies_depends_on_idx"];
        let work = looks(&mut session, &indexes, &link).await?;
        assert!(work < 500 * 50, "{order}: {work}");

        run_sql(&mut session, link).await?;
        let circle = sqlx::query("insert into devart.task_dependencies values ($1, $2)")
            .bind(chain.first())
            .bind(chain.last());
        assert_eq!(sqlstate(&circle.execute(&mut session).await), "22023");
    }
    Ok(())
}
