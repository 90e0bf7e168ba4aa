//! What work costs: answers are the ledger added by hand, whatever the sums have of it by then.

mod api;
mod exact;
mod forecast;
mod history;
mod outliers;

use anyhow::Result;
use rust_decimal::Decimal;
use sqlx::PgPool;
use uuid::Uuid;

pub use crate::support::budget::add_up;
use crate::support::queue::Claim;
use crate::support::{Agent, Database};

/// Charges a task that an agent works on.
async fn charge(
    db: &Database,
    agent: &Agent,
    service_id: Uuid,
    dollars: &str,
    claim: &Claim,
) -> Result<()> {
    let mut session = db.session_as(agent.caller()).await?;
    sqlx::query("select devart.charge_service($1, $2::text::numeric, $3)")
        .bind(service_id)
        .bind(dollars)
        .bind(claim.task_id)
        .execute(&mut session)
        .await?;
    Ok(())
}

/// Closes what tasks have cost that have ended. Gives how many.
async fn close(db: &PgPool) -> sqlx::Result<i32> {
    sqlx::query_scalar("select devart_private.close_totals(100000, interval '0')")
        .fetch_one(db)
        .await
}

/// What all kinds of tasks cost together, failed and rescued attempts of that, and how many tasks.
async fn of_tasks(db: &PgPool) -> sqlx::Result<(Decimal, Decimal, i64)> {
    sqlx::query_as(
        "select coalesce(sum(total_usd), 0), coalesce(sum(wasted_usd), 0),
                coalesce(sum(tasks), 0)::bigint
         from devart.task_cost_summary",
    )
    .fetch_one(db)
    .await
}
