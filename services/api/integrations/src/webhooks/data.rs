//! Incoming webhook deliveries. They are stored as the login role, because they have no caller.

use devart_kit::db::{OneTrip, Pool};
use serde_json::Value;
use sqlx::types::Json;

use super::model::DeliveryOutcome;

/// Records a delivery with a valid signature, and creates its task in the same transaction. If the
/// body could not be used, `problem` is the reason and `payload` is the beginning of its text.
pub async fn receive_github(
    pool: &Pool,
    delivery_id: &str,
    event: &str,
    payload: &Value,
    problem: Option<&str>,
) -> sqlx::Result<DeliveryOutcome> {
    let Json(outcome) =
        sqlx::query_scalar("select devart_private.receive_github_delivery($1, $2, $3, $4)")
            .bind(delivery_id)
            .bind(event)
            .bind(payload)
            .bind(problem)
            .fetch_one(OneTrip::Alone(pool))
            .await?;
    Ok(outcome)
}
