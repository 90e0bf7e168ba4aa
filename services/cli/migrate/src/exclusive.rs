//! Allows only one migration at a time on a database.
//!
//! The lock is a type that is created but never committed. A second `create type` with that name
//! waits for the first, and only owners can run it. An advisory lock could be held forever by any
//! role, and a table lock would block the migration's own statements.

use anyhow::{Context, Result};
use sqlx::{Connection, PgConnection};

/// Blocks other migrations for as long as it exists.
pub(super) struct MigrationLock(PgConnection);

impl MigrationLock {
    /// Waits for all earlier migrations, without a timeout.
    pub(super) async fn wait(mut connection: PgConnection) -> Result<Self> {
        sqlx::raw_sql(
            "begin;
             set local lock_timeout = 0;
             set local statement_timeout = 0;
             set local idle_in_transaction_session_timeout = 0;
             create type devart_private.migrate_turn as enum ()",
        )
        .execute(&mut connection)
        .await
        .context("waiting for another migration")?;
        Ok(Self(connection))
    }

    /// Releases the lock.
    pub(super) async fn end(self) -> Result<()> {
        self.0.close().await.context("closing the connection")
    }
}
