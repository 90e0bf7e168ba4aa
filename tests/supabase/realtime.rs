//! What pages can follow as it changes: docs/design/api.md.

use anyhow::Result;
use devart_migrate::migrate;
use sqlx::PgPool;

use crate::support::Database;

/// Published tables, each with whether changes come with the whole old row.
async fn published(pool: &PgPool) -> Result<Vec<(String, bool)>> {
    Ok(sqlx::query_as(
        "select t.schemaname || '.' || t.tablename, c.relreplident = 'f'
         from pg_publication_tables t
         join pg_class c on c.oid = format('%I.%I', t.schemaname, t.tablename)::regclass
         where t.pubname = 'supabase_realtime' order by 1",
    )
    .fetch_all(pool)
    .await?)
}

fn with_old_rows(tasks: bool) -> Vec<(String, bool)> {
    let tables = [
        ("devart.agent_sandboxes", true),
        ("devart.agents", true),
        ("devart.approvals", true),
        ("devart.budgets", true),
        ("devart.service_registry", true),
        ("devart.stops", true),
        ("devart.system_settings", true),
        ("devart.tasks", tasks),
        ("devart.user_roles", true),
        ("devart.workflow_runs", true),
    ];
    tables.map(|(name, old)| (name.to_owned(), old)).into()
}

#[tokio::test]
async fn tables_are_published_with_full_old_rows_except_tasks() -> Result<()> {
    let db = Database::create().await?;
    assert_eq!(published(&db.owner).await?, with_old_rows(false));
    Ok(())
}

#[tokio::test]
async fn migrate_keeps_a_custom_replica_identity_of_tasks() -> Result<()> {
    let db = Database::create().await?;
    sqlx::raw_sql("alter table devart.tasks replica identity full")
        .execute(&db.owner)
        .await?;
    migrate(&db.url()).await?;
    assert_eq!(published(&db.owner).await?, with_old_rows(true));
    Ok(())
}

#[tokio::test]
async fn migrate_restores_removed_publication_tables_and_keeps_added_ones() -> Result<()> {
    let db = Database::create().await?;
    sqlx::raw_sql(
        "alter publication supabase_realtime drop table devart.agents;
         alter publication supabase_realtime add table devart.audit_log",
    )
    .execute(&db.owner)
    .await?;
    migrate(&db.url()).await?;
    let mut expected = with_old_rows(false);
    expected.push(("devart.audit_log".to_owned(), false));
    expected.sort();
    assert_eq!(published(&db.owner).await?, expected);
    Ok(())
}
