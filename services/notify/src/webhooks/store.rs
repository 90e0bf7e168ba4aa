//! The calls to the database (sql/idempotent/webhooks/webhook_sending.sql).

use devart_kit::db::{OneTrip, Pool};
use sqlx::FromRow;
use sqlx::types::Json;
use uuid::Uuid;

use super::message::Message;
use super::sender::Delivery;

/// A leased endpoint and its due messages.
#[derive(FromRow)]
pub struct Batch {
    lease_token: Uuid,
    pub project: String,
    pub url: String,
    pub format: String,
    pub secrets: Vec<Vec<u8>>,
    pub messages: Json<Vec<Message>>,
}

pub struct Store(pub Pool);

impl Store {
    pub async fn due(&self) -> sqlx::Result<Vec<Uuid>> {
        sqlx::query_scalar("select devart_private.due_webhook_endpoints()")
            .fetch_all(OneTrip::Alone(&self.0))
            .await
    }

    pub async fn claim(&self, endpoint: Uuid) -> sqlx::Result<Option<Batch>> {
        sqlx::query_as("select * from devart_private.claim_webhooks($1)")
            .bind(endpoint)
            .fetch_optional(OneTrip::Alone(&self.0))
            .await
    }

    pub async fn record(
        &self,
        endpoint: Uuid,
        batch: &Batch,
        deliveries: &[Delivery],
    ) -> sqlx::Result<()> {
        sqlx::query("select devart_private.record_webhooks($1, $2, $3)")
            .bind(endpoint)
            .bind(batch.lease_token)
            .bind(Json(deliveries))
            .execute(OneTrip::Alone(&self.0))
            .await
            .map(drop)
    }
}
