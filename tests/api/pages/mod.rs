//! What pages ask beside the lists: it adds up, stays small, and is each person's own where it says
//! so.

mod agents;
mod boards;
mod inbox;
mod ledger;
mod overview;
mod people;
mod time_ranges;
mod upkeep;

use anyhow::Result;
use serde_json::Value;
use uuid::Uuid;

use crate::support::queue::Claim;
use crate::support::{Agent, Database};

/// Charges a task that an agent works on.
async fn charge(
    db: &Database,
    agent: &Agent,
    service: Uuid,
    dollars: &str,
    claim: &Claim,
) -> Result<()> {
    let mut session = db.session_as(agent.caller()).await?;
    sqlx::query("select devart.charge_service($1, $2::text::numeric, $3)")
        .bind(service)
        .bind(dollars)
        .bind(claim.task_id)
        .execute(&mut session)
        .await?;
    Ok(())
}

/// The member of each element.
fn each<'a>(list: &'a Value, member: &str) -> Vec<&'a Value> {
    let items = list.as_array().into_iter().flatten();
    items.map(|item| &item[member]).collect()
}

/// The element whose member has this value.
fn one<'a>(list: &'a Value, member: &str, value: &str) -> &'a Value {
    let mut items = list.as_array().into_iter().flatten();
    let found = items.find(|item| item[member] == value);
    found.unwrap_or(&Value::Null)
}
