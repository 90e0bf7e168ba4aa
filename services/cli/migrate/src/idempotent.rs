//! Applies the idempotent files. A file is skipped if neither it nor the objects that these files
//! create have changed, because creating policies and triggers locks whole tables.

use std::collections::BTreeMap;

use anyhow::{Context, Result};
use sqlx::PgConnection;

use super::files::SqlFile;
use super::order::Order;
use super::{explain_missing_function, locks, reset_role};

/// The name of the row that records the catalog's fingerprint.
const CATALOG: &str = "catalog";

/// Runs the necessary files in one transaction, so that no session sees a partial set of functions
/// or policies. Returns their number. With `all`, which is set after incremental files, every file
/// runs. The pending `drops` run first.
pub(super) async fn apply(
    connection: &mut PgConnection,
    order: &Order,
    drops: &[&SqlFile],
    all: bool,
) -> Result<usize> {
    locks::in_transaction(connection, "applying sql/idempotent", async |connection| {
        let needed = needed(connection, order, all).await?;
        if needed.iter().any(|file| wants_tables(file)) {
            lock_tables(connection).await?;
        }
        for file in drops {
            super::apply(connection, file).await?;
        }
        for file in &needed {
            run(connection, file).await?;
        }
        if !needed.is_empty() {
            record(connection, order.files()).await?;
        }
        Ok(needed.len())
    })
    .await
}

async fn needed<'a>(
    connection: &mut PgConnection,
    order: &'a Order,
    all: bool,
) -> Result<Vec<&'a SqlFile>> {
    let recorded = recorded(connection).await?;
    let all = all || recorded.get(CATALOG) != Some(&catalog(connection).await?);
    Ok(order.to_run(|file| all || recorded.get(file.name) != Some(&file.sha256())))
}

/// How many files are missing from the database or have changed.
pub(super) fn outstanding(files: &[SqlFile], recorded: &BTreeMap<String, String>) -> usize {
    let is_stale = |file: &&SqlFile| recorded.get(file.name) != Some(&file.sha256());
    files.iter().filter(is_stale).count()
}

/// The SHA-256 of each applied file, by path.
pub(super) async fn recorded(connection: &mut PgConnection) -> Result<BTreeMap<String, String>> {
    let rows: Vec<(String, String)> =
        sqlx::query_as("select name, sha256 from devart_private.idempotent_files")
            .fetch_all(connection)
            .await
            .context("reading devart_private.idempotent_files")?;
    Ok(rows.into_iter().collect())
}

/// Whether the file creates triggers or policies, which lock whole tables.
fn wants_tables(file: &SqlFile) -> bool {
    ["create or replace trigger", "create policy"]
        .iter()
        .any(|statement| file.text.contains(statement))
}

async fn lock_tables(connection: &mut PgConnection) -> Result<()> {
    sqlx::raw_sql(include_str!("lock_tables.sql"))
        .execute(connection)
        .await
        .context("locking the tables that get triggers and policies")?;
    Ok(())
}

async fn run(connection: &mut PgConnection, file: &SqlFile) -> Result<()> {
    sqlx::raw_sql(file.text)
        .execute(&mut *connection)
        .await
        .map_err(explain_missing_function)
        .with_context(|| format!("applying sql/idempotent/{}", file.name))?;
    reset_role(connection).await
}

async fn record(connection: &mut PgConnection, files: &[SqlFile]) -> Result<()> {
    let catalog = catalog(connection).await?;
    let (mut names, mut hashes): (Vec<_>, Vec<_>) = files
        .iter()
        .map(|file| (file.name.to_owned(), file.sha256()))
        .unzip();
    names.push(CATALOG.to_owned());
    hashes.push(catalog);
    sqlx::query(include_str!("record_files.sql"))
        .bind(names)
        .bind(hashes)
        .execute(connection)
        .await
        .context("recording the idempotent files")?;
    Ok(())
}

async fn catalog(connection: &mut PgConnection) -> Result<String> {
    // The printed names of types and functions depend on the search path.
    sqlx::raw_sql("set local search_path = pg_catalog, pg_temp")
        .execute(&mut *connection)
        .await
        .context("pinning the search path")?;
    let fingerprint = sqlx::query_scalar(include_str!("catalog.sql"))
        .fetch_one(&mut *connection)
        .await
        .context("reading the catalog")?;
    sqlx::raw_sql("set local search_path to default")
        .execute(connection)
        .await
        .context("restoring the search path")?;
    Ok(fingerprint)
}
