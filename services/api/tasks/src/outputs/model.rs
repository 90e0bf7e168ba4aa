//! The customer-facing output of tasks, and access tokens.

use devart_api_base::model::Validate;
use devart_api_base::model::scalar::Timestamp;
use serde::{Deserialize, Serialize};
use sqlx::FromRow;
use utoipa::ToSchema;
use uuid::Uuid;

/// How long an access token lasts.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewAccessToken {
    /// 900 when left out.
    #[schema(minimum = 1, maximum = 86400)]
    pub expires_in_seconds: Option<i32>,
}

impl Validate for NewAccessToken {}

/// A token for a customer's browser.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct TaskAccessToken {
    pub token: String,
    pub task_id: Uuid,
    pub expires_at: Timestamp,
}
