//! Runs a query with a caller's role and claims, in one round trip.

use devart_kit::db::{self, Caller, OneTrip, Pool};
use sqlx::AssertSqlSafe;
use sqlx::postgres::{PgDatabaseError, PgRow};

/// Returns the query's first row. The statements of one message form one transaction, which scopes
/// the role and claims. Embedded values are hex-encoded, so they need no escaping.
///
/// # Errors
/// When the query fails or the database is unavailable.
pub async fn ask(pool: &Pool, caller: &Caller, question: &str) -> sqlx::Result<PgRow> {
    let (role, claims) = (caller.role(), literal(caller.claims()));
    let statements = format!(
        "select set_config('role', '{role}', true), \
         set_config('request.jwt.claims', {claims}, true); {question}"
    );
    let rows = db::retrying(pool, || {
        sqlx::raw_sql(AssertSqlSafe(statements.clone())).fetch_all(OneTrip::Alone(pool))
    })
    .await?;
    // The first row is the result of set_config.
    rows.into_iter().nth(1).ok_or(sqlx::Error::RowNotFound)
}

/// Whether the caller's session has ended.
pub fn is_end_of_session(error: &sqlx::Error) -> bool {
    let refusal = error.as_database_error();
    refusal.is_some_and(|refusal| refusal.code().as_deref() == Some("28000"))
}

/// Returns the error's message if the caller named an unknown project or is not a member of it.
pub fn project_refusal(error: &sqlx::Error) -> Option<&str> {
    let refusal: &PgDatabaseError = error.as_database_error()?.try_downcast_ref()?;
    let detail: serde_json::Value = serde_json::from_str(refusal.detail()?).ok()?;
    (refusal.code() == "42501" && detail["field"] == "project").then(|| refusal.message())
}

/// Encodes a text as an SQL expression.
pub fn literal(text: &str) -> String {
    let digits = hex::encode(text);
    format!("convert_from(decode('{digits}', 'hex'), 'UTF8')")
}

/// Quotes an SQL identifier.
pub fn quoted(name: &str) -> String {
    format!("\"{}\"", name.replace('"', "\"\""))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn caller_input_cannot_inject_sql() {
        assert_eq!(literal("a'"), "convert_from(decode('6127', 'hex'), 'UTF8')");
        assert_eq!(quoted("a\"b"), "\"a\"\"b\"");
    }
}
