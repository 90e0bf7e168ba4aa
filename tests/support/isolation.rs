//! Transactions in each isolation level.

use anyhow::Result;
use sqlx::PgConnection;

use super::run_sql;

pub const LEVELS: [&str; 3] = ["read committed", "repeatable read", "serializable"];

pub fn replace(names: &[(String, String)], sql: &str) -> String {
    let mut replaced = sql.to_owned();
    for (name, value) in names {
        replaced = replaced.replace(name, value);
    }
    replaced
}

pub async fn begin(session: &mut PgConnection, level: &str) -> Result<()> {
    run_sql(session, format!("begin isolation level {level}")).await?;
    // Sees from here on what there is now, if it sees the same all along.
    run_sql(session, "select count(*) from devart.tasks".to_owned()).await?;
    Ok(())
}
