//! What the tests of webhooks share.

use anyhow::Result;
use serde_json::Value;

use crate::support::wait::eventually;
use crate::support::{Database, run_sql};

/// Adds an endpoint to the default project. `events` is comma-separated.
pub async fn add(db: &Database, url: &str, events: &str) -> Result<Value> {
    let sql = "select devart.create_webhook_endpoint($1, string_to_array($2, ','))";
    let query = sqlx::query_scalar(sql).bind(url).bind(events);
    Ok(query.fetch_one(&db.owner).await?)
}

pub async fn sql(db: &Database, statements: &str) -> Result<()> {
    Ok(run_sql(&mut db.session().await?, statements.to_owned()).await?)
}

pub async fn cancel_tasks(db: &Database, count: u32) -> Result<()> {
    let cancel = "select devart.cancel_task((devart.create_task('t' || n)).id)";
    sql(db, &format!("{cancel} from generate_series(1, {count}) n")).await
}

/// An endpoint's newest message, once it has had so many deliveries.
pub async fn after_deliveries(db: &Database, endpoint: &Value, count: usize) -> Value {
    eventually("the delivery is recorded", async || {
        let sql = "select devart.webhook_messages($1::uuid, max_rows => 1)";
        let query = sqlx::query_scalar(sql).bind(text(&endpoint["id"]));
        let message: Value = query.fetch_one(&db.owner).await.expect("a message");
        let is_recorded = message["deliveries"][count - 1].is_object();
        is_recorded.then_some(message)
    })
    .await
}

pub fn text(value: &Value) -> &str {
    value.as_str().expect("a string")
}
