//! Detecting a database that was restored on a server without devart's roles. Its policies, grants
//! and owners are lost, and the migrations that made them do not run again.

use anyhow::{Context, Result, ensure};
use sqlx::PgConnection;

const MISSING: &str = "
    select r.name
    from (values
        ('devart_owner', '0001'), ('devart_agent', '0001'), ('anon', '0001'),
        ('authenticated', '0001'), ('service_role', '0001'), ('authenticator', '0001'),
        ('devart_operator', '0035')
    ) r (name, migration)
    where to_regrole(r.name) is null
      and exists (select from devart_private.migrations m where m.name ^@ r.migration)";

/// Refuses a migrated database whose roles do not exist.
pub(super) async fn require(connection: &mut PgConnection) -> Result<()> {
    if !super::exists(connection, "devart_private.migrations").await? {
        return Ok(());
    }
    let missing = sqlx::query_scalar(MISSING).fetch_all(connection).await;
    let missing: Vec<String> = missing.context("looking for devart's roles")?;
    ensure!(
        missing.is_empty(),
        "this database was restored without its roles ({}), so it has lost its policies and \
         grants. Drop it and restore it again: with `devart restore` from a `devart backup`; or, \
         for a plain dump, first create the roles by running `devart migrate` on an empty \
         database of this server, then run pg_restore and `devart migrate`",
        missing.join(", ")
    );
    Ok(())
}
