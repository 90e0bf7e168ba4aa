//! Outbox messages, as admins see them.

use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::model::Validate;
use devart_api_base::model::scalar::Timestamp;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sqlx::FromRow;
use utoipa::{IntoParams, ToSchema};

/// A message for a bridge.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct OutboxRow {
    pub id: i64,
    #[schema(example = "telegram.alert")]
    pub topic: String,
    /// Messages of one topic and key are delivered in order.
    pub key: Option<String>,
    /// `waiting`, `leased` or `buried`.
    pub state: String,
    /// The number of delivery attempts.
    pub attempt: i32,
    pub created_at: Timestamp,
    /// The time of the next attempt; null while it waits for another message with the same key.
    pub due_at: Option<Timestamp>,
    pub last_error: Option<String>,
    pub payload: Option<Value>,
}

/// Which messages to list, oldest first.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct OutboxFilter {
    pub topic: Option<String>,
    /// Only dead letters.
    #[param(default = false)]
    pub buried: Option<bool>,
    #[param(minimum = 1, maximum = 200, default = 50)]
    pub limit: Option<u32>,
    /// `next_cursor` of the previous page.
    pub cursor: Option<i64>,
}

/// Selects dead letters by either `ids` or `topic`.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct BuriedRows {
    #[schema(max_items = 1000)]
    pub ids: Option<Vec<i64>>,
    /// The oldest 1,000 of this topic.
    pub topic: Option<String>,
}

/// The number of messages affected.
#[derive(Debug, Serialize, ToSchema)]
pub struct HandledRows {
    /// With a topic: repeat the request until it is 0.
    pub count: i32,
}

impl Validate for BuriedRows {
    fn validate(&self) -> ApiResult<()> {
        if self.ids.is_some() == self.topic.is_some() {
            let detail = "Specify exactly one of ids and topic.";
            return Err(ApiError::invalid("ids", detail));
        }
        Ok(())
    }
}
