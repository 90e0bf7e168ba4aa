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

/// Detects a restore without the roles. The user who ran it then owns all objects, even if the
/// roles are created later.
const HAS_LOST_OWNERS: &str = "
    select exists (
        select from pg_namespace d, pg_namespace a, pg_class u
        where d.nspname = 'devart' and pg_get_userbyid(d.nspowner) <> 'devart_owner'
          and a.nspname = 'auth' and u.relnamespace = a.oid and u.relname = 'users'
          and u.relowner = d.nspowner)
       and exists (select from devart_private.migrations m where m.name ^@ '0003')";

/// Refuses a migrated database whose roles are missing, or were missing when it was restored.
pub(super) async fn require(connection: &mut PgConnection) -> Result<()> {
    if !super::exists(connection, "devart_private.migrations").await? {
        return Ok(());
    }
    let missing = sqlx::query_scalar(MISSING)
        .fetch_all(&mut *connection)
        .await;
    let missing: Vec<String> = missing.context("looking for devart's roles")?;
    ensure!(
        missing.is_empty(),
        "this database was restored without its roles ({}), so it has lost its policies and \
         grants. Drop it and restore it again: with `devart restore` from a `devart backup`; or, \
         for a plain dump, first create the roles by running `devart migrate` on an empty \
         database of this server, then run pg_restore and `devart migrate`",
        missing.join(", ")
    );
    let has_lost_owners: bool = sqlx::query_scalar(HAS_LOST_OWNERS)
        .fetch_one(connection)
        .await
        .context("checking the owners of devart's objects")?;
    ensure!(
        !has_lost_owners,
        "this database was restored before its roles existed, or with --no-owner, so its objects \
         have the wrong owner. Drop it, restore it again with its owners, and run `devart migrate`"
    );
    Ok(())
}
