//! Changes tables while the database serves traffic.
//!
//! A statement that needs an exclusive lock waits behind all readers, and blocks all later queries
//! while it waits. It therefore uses a short lock timeout. On a timeout or a deadlock, the
//! transaction rolls back, pauses to let other queries run, and retries.

use std::time::{Duration, Instant};

use anyhow::{Context, Error, Result};
use sqlx::{Connection, PgConnection};

/// Limits how long other queries can queue behind the migration.
const WAIT: &str = "set local lock_timeout = '250ms'";

/// The pause between attempts.
const PAUSE: Duration = Duration::from_millis(750);

/// The timeout for all attempts together.
const TIMEOUT: Duration = Duration::from_secs(600);

/// Runs `work` in a transaction, and retries until it gets its locks.
pub(super) async fn in_transaction<T>(
    connection: &mut PgConnection,
    what: &str,
    work: impl AsyncFn(&mut PgConnection) -> Result<T>,
) -> Result<T> {
    let started = Instant::now();
    let mut is_first = true;
    loop {
        let error = match attempt(connection, &work).await {
            Ok(value) => return Ok(value),
            Err(error) if !is_in_the_way(&error) => return Err(error),
            Err(error) => error,
        };
        if started.elapsed() > TIMEOUT {
            let holder = oldest_holder(connection).await.unwrap_or_default();
            let minutes = TIMEOUT.as_secs() / 60;
            return Err(error.context(format!(
                "{what}: blocked by other sessions for {minutes} minutes{holder}"
            )));
        }
        if std::mem::take(&mut is_first) {
            say!("  {what}: waiting for locks held by other sessions; requests are still served");
        }
        tokio::time::sleep(PAUSE).await;
    }
}

async fn attempt<T>(
    connection: &mut PgConnection,
    work: &impl AsyncFn(&mut PgConnection) -> Result<T>,
) -> Result<T> {
    let mut transaction = connection.begin().await.context("starting a transaction")?;
    sqlx::raw_sql(WAIT)
        .execute(&mut *transaction)
        .await
        .context("setting lock_timeout")?;
    match work(&mut *transaction).await {
        Ok(value) => {
            transaction.commit().await.context("committing")?;
            Ok(value)
        }
        Err(error) => {
            // A rollback fails only if the connection is lost, which `error` already reports.
            let _ = transaction.rollback().await;
            Err(error)
        }
    }
}

/// Whether the error is a lock timeout or a deadlock.
fn is_in_the_way(error: &Error) -> bool {
    let code = error.chain().find_map(|cause| {
        cause
            .downcast_ref::<sqlx::Error>()?
            .as_database_error()?
            .code()
    });
    matches!(code.as_deref(), Some("55P03" | "40P01"))
}

/// Describes the session that has held a lock on a devart table the longest, as a message suffix.
async fn oldest_holder(connection: &mut PgConnection) -> Result<String> {
    let holder: Option<String> = sqlx::query_scalar(include_str!("oldest_holder.sql"))
        .fetch_optional(connection)
        .await
        .context("looking for blocking sessions")?;
    Ok(holder.unwrap_or_default())
}
