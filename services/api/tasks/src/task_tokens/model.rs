//! Task tokens that last as long as their lease.

use devart_api_base::model::Validate;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

/// The lease to get a token for.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TaskTokenRequest {
    pub lease_token: Uuid,
}

impl Validate for TaskTokenRequest {}

/// A token for one attempt at a task.
#[derive(Serialize, ToSchema)]
pub struct TaskToken {
    /// Send it as `Authorization: Bearer`, to the API or to `/mcp`.
    pub token: String,
}
