//! What operators write past devart's functions has times and JSON that everybody can read.

use anyhow::{Result, ensure};
use serde_json::json;
use sqlx::postgres::PgDatabaseError;

use crate::database::hostile_values::things::Things;
use crate::support::queue::{create, status};
use crate::support::{Database, run_sql};

/// Table, column and type of all times and JSON that operators may write, and no domain guards.
const COLUMNS: &str = "
    select c.relname::text, a.attname::text, a.atttypid::regtype::text
    from pg_attribute a
    join pg_class c on c.oid = a.attrelid
    join pg_type t on t.oid = a.atttypid
    where c.relnamespace = 'devart'::regnamespace and c.relkind in ('r', 'p') and a.attnum > 0
      and t.typtype = 'b' and t.typname ~ 'time|tstz|date|interval|json'
      and has_column_privilege('service_role', c.oid, a.attnum, 'insert, update')";

fn odd_values(column: &str, sql_type: &str) -> &'static [&'static str] {
    match (sql_type, column) {
        ("jsonb", _) => &[
            "(repeat('[', 200) || repeat(']', 200))::jsonb",
            "'1e131071'",
        ],
        ("tstzrange[]", _) => &["'{\"[2026-01-01,)\"}'", "'{\"[-infinity,2026-01-01)\"}'"],
        (_, "window_end") => &["'-infinity'", "'20000-01-01'"],
        _ => &["'infinity'", "'-infinity'", "'1969-12-30'", "'20000-01-01'"],
    }
}

/// Whether it was refused for this column: by its name, or by a constraint that has it.
fn is_refused<T>(outcome: &sqlx::Result<T>, column: &str) -> bool {
    let error = outcome.as_ref().err().and_then(|it| it.as_database_error());
    error.is_some_and(|error| {
        let error = error.downcast_ref::<PgDatabaseError>();
        error.message().starts_with(column) && error.code() == "22023"
            || error.constraint().is_some_and(|it| it.contains(column))
    })
}

#[tokio::test]
async fn no_column_accepts_an_invalid_time_or_json() -> Result<()> {
    let db = Database::create().await?;
    Things::create(&db, &db.agent(&[]).await?, 2).await?;
    let columns: Vec<(String, String, String)> =
        sqlx::query_as(COLUMNS).fetch_all(&db.owner).await?;
    ensure!(columns.len() > 70, "{columns:?}");
    let mut session = db.session().await?;
    run_sql(&mut session, "set role service_role".to_owned()).await?;
    let mut taken = Vec::new();
    for (table, column, sql_type) in &columns {
        for value in odd_values(column, sql_type) {
            let insert = format!("insert into devart.{table} ({column}) values ({value})");
            let inserted = run_sql(&mut session, insert.clone()).await;
            if !is_refused(&inserted, column) {
                taken.push(format!("{insert}: {inserted:?}"));
            }
            // Whatever refuses it, no row has it afterwards.
            let update = format!("update devart.{table} set {column} = {value}");
            let _ = run_sql(&mut session, update.clone()).await;
            let look = format!("select 1 / (count(*) = 0)::int from devart.{table}");
            let look = format!("{look} where {column} = {value}");
            taken.extend(run_sql(&mut session, look).await.err().map(|_| update));
        }
    }
    assert!(taken.is_empty(), "{taken:#?}");
    Ok(())
}

#[tokio::test]
async fn existing_invalid_value_does_not_block_updates() -> Result<()> {
    let db = Database::create().await?;
    let id = create(&db.owner, json!({"title": "t"})).await?;
    let script = "
        set session_replication_role = replica;
        update devart.tasks set created_at = '-infinity';
        set session_replication_role = default;
        update devart.tasks set title = 'edited';
        select devart.cancel_task(id) from devart.tasks";
    run_sql(&mut db.session().await?, script.to_owned()).await?;
    assert_eq!(status(&db.owner, id).await?, "CANCELLED");
    Ok(())
}
