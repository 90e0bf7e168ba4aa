//! Transactions that never return a connection to the pool with leftover state.

use std::ops::{Deref, DerefMut};

use sqlx::{AssertSqlSafe, Executor, PgConnection};

use super::caller::Caller;
use super::pool::{Borrowed, Pool};
use super::retrying;
use super::timeouts::{Timeouts, silence};

/// After a failed statement, a bare COMMIT would roll back silently. The empty SELECT raises an
/// error instead.
const COMMIT: &str = "select; commit";

/// An open transaction. If dropped without [`commit`](Self::commit), it is rolled back before the
/// connection's next use.
///
/// sqlx's own transaction (0.9.0) loses track of a BEGIN whose response was not awaited, so the
/// connection's next user would run in another caller's transaction and role. Here a connection is
/// closed unless its transaction is known to have ended.
pub struct Transaction {
    /// None once the transaction has ended.
    connection: Option<Borrowed>,
    timeouts: Timeouts,
}

impl Transaction {
    /// Commits the transaction. On an error nothing is committed, unless the connection broke
    /// during the commit.
    ///
    /// # Errors
    /// When a deferred constraint fails, or the database is unavailable.
    pub async fn commit(mut self) -> Result<(), sqlx::Error> {
        let mut connection = self.connection.take().ok_or(sqlx::Error::PoolClosed)?;
        let committed = tokio::time::timeout(
            self.timeouts.limit(),
            connection.execute(sqlx::raw_sql(COMMIT)),
        );
        committed.await.map_err(|_| silence())??;
        connection.give_back();
        Ok(())
    }
}

impl Deref for Transaction {
    type Target = PgConnection;

    fn deref(&self) -> &PgConnection {
        self.connection.as_ref().expect(OPEN)
    }
}

impl DerefMut for Transaction {
    fn deref_mut(&mut self) -> &mut PgConnection {
        self.connection.as_mut().expect(OPEN)
    }
}

const OPEN: &str = "only commit and drop end a transaction, and both consume it";

impl Drop for Transaction {
    fn drop(&mut self) {
        if let Some(connection) = self.connection.take() {
            tokio::spawn(roll_back(connection, self.timeouts));
        }
    }
}

/// Waits for any running statement, then rolls back. Closes the connection if that statement fails,
/// or if the server is a demoted primary, which may be why the transaction failed.
async fn roll_back(mut connection: Borrowed, timeouts: Timeouts) {
    let rollback = "rollback; select where pg_catalog.pg_is_in_recovery()";
    let rolled_back = connection.fetch_all(sqlx::raw_sql(rollback));
    let done = tokio::time::timeout(timeouts.limit(), rolled_back).await;
    if matches!(done, Ok(Ok(standby)) if standby.is_empty()) {
        connection.give_back();
    }
}

/// Opens a transaction as the login role of this process.
///
/// # Errors
/// When no transaction can be opened.
pub async fn begin(pool: &Pool) -> Result<Transaction, sqlx::Error> {
    let timeouts = pool.timeouts;
    retrying(pool, || open(pool, timeouts, timeouts.begin())).await
}

/// Opens a transaction with the caller's role and claims, in one round trip.
///
/// # Errors
/// When no transaction can be opened; 28000 when the caller's session has ended.
pub async fn begin_as(pool: &Pool, caller: &Caller) -> Result<Transaction, sqlx::Error> {
    let timeouts = pool.timeouts;
    retrying(pool, || open(pool, timeouts, opening(timeouts, caller))).await
}

/// A multi-statement query cannot take parameters, so the claims are hex-encoded, which needs no
/// escaping under any server setting. The session is checked here because policies are not
/// evaluated on an empty table: an ended session would get an empty list instead of an error.
fn opening(timeouts: Timeouts, caller: &Caller) -> String {
    let (role, claims) = (caller.role(), hex::encode(caller.claims()));
    let begin = timeouts.begin();
    let check = match caller.has_session() {
        true => "; select devart.my_user_id()",
        false => "",
    };
    format!(
        "{begin}; select pg_catalog.set_config('role', '{role}', true), \
         pg_catalog.set_config('request.jwt.claims', \
         pg_catalog.convert_from(pg_catalog.decode('{claims}', 'hex'), 'UTF8'), true){check}"
    )
}

async fn open(
    pool: &Pool,
    timeouts: Timeouts,
    statements: String,
) -> Result<Transaction, sqlx::Error> {
    let mut connection = pool.acquire().await?;
    let opening = connection.execute(sqlx::raw_sql(AssertSqlSafe(statements)));
    // A timeout is not retried: the caller has waited long enough.
    let opened = tokio::time::timeout(timeouts.limit(), opening).await;
    let opened = opened.map_err(|_| sqlx::Error::PoolTimedOut)?;
    if let Err(refusal @ sqlx::Error::Database(_)) = opened {
        // Keep the connection, so that requests with stale tokens cannot drain the pool.
        tokio::spawn(roll_back(connection, timeouts));
        return Err(refusal);
    }
    opened?;
    Ok(Transaction {
        connection: Some(connection),
        timeouts,
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::super::caller::Role;
    use super::*;

    #[test]
    fn claims_cannot_inject_sql() {
        let claims = json!({"email": "'; drop table devart.tasks; --\\\u{1F600}\u{0}"});
        let opening = |claims: &serde_json::Value| {
            let caller = Caller::new(Role::Authenticated, claims);
            opening(Timeouts::DIRECT, &caller)
        };
        let (statements, plain) = (opening(&claims), opening(&json!({})));
        let hexadecimal = hex::encode(claims.to_string());
        assert_eq!(statements, plain.replace(&hex::encode("{}"), &hexadecimal));
    }
}
