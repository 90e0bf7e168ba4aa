//! Deliveries from outside. Taken as the login role: nobody is calling.

use devart_kit::db::{OneTrip, Pool};
use serde_json::Value;
use sqlx::types::Json;

use super::model::DeliveryOutcome;

/// Records a delivery whose signature was checked, and makes its task in the same transaction.
/// `problem`: why the payload cannot be read, which is then the beginning of the text that came.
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
