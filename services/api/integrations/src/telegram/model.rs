//! Links between accounts and Telegram users.

use devart_api_base::model::scalar::Timestamp;
use serde::Serialize;
use sqlx::FromRow;
use utoipa::ToSchema;

/// A single-use code.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct LinkCode {
    /// Shown only once. The Telegram or Slack user who sends this code acts for the account.
    #[schema(example = "7K2M-QX4T-9RAB")]
    pub code: String,
    pub expires_at: Timestamp,
}
