//! What a test must not leave behind: tasks that nothing moves on, and money that does not add up.
//! Asked when its database goes.

use sqlx::{Connection, PgConnection};

use super::maintenance::maintain;

/// A service that outlives the database's value would reconnect, and could deadlock with the audit.
const REFUSE_SERVICES: &str = "
    do $$ begin
        execute format('alter database %I connection limit 0', current_database());
    end $$";

/// Whoever is still there would go with the database, and may have a lock.
const SHUT_OUT: &str = "
    select pg_terminate_backend(pid) from pg_stat_activity
    where datname = current_database() and pid <> pg_backend_pid()";

const STUCK: &str = "
    select format('nothing moves on %s, %s: %s', title, status, problem)
    from devart.stuck limit 10";

/// Where there is money: without any this takes no time.
const WRONG_MONEY: &str = "
    select format('money does not add up: %s', to_jsonb(a))
    from devart_private.audit_budgets() a
    where exists (select from devart.charges) or exists (select from devart.holds)
    limit 10";

/// What is left in a database that is about to go. Nobody else uses it any more. `audits_money`: not
/// where the test wrote the ledger by hand.
pub async fn left_in(url: &str, audits_money: bool) -> sqlx::Result<Vec<String>> {
    let mut session = PgConnection::connect(url).await?;
    let is_devart: bool = sqlx::query_scalar("select to_regclass('devart.stuck') is not null")
        .fetch_one(&mut session)
        .await?;
    if !is_devart {
        return Ok(Vec::new());
    }
    sqlx::query(REFUSE_SERVICES).execute(&mut session).await?;
    sqlx::query(SHUT_OUT).execute(&mut session).await?;
    let mut left = stuck_tasks(&mut session).await?;
    if audits_money {
        let found: Vec<String> = sqlx::query_scalar(WRONG_MONEY)
            .fetch_all(&mut session)
            .await?;
        left.extend(found);
    }
    Ok(left)
}

/// What `devart.stuck` has an hour from now, after periodic work.
async fn stuck_tasks(session: &mut PgConnection) -> sqlx::Result<Vec<String>> {
    sqlx::raw_sql(include_str!("an_hour_later.sql"))
        .execute(&mut *session)
        .await?;
    let stuck = look(session).await?;
    if stuck.is_empty() {
        return Ok(stuck);
    }
    // Most tests end before it.
    maintain(session).await?;
    look(session).await
}

async fn look(session: &mut PgConnection) -> sqlx::Result<Vec<String>> {
    sqlx::query_scalar(STUCK).fetch_all(session).await
}
