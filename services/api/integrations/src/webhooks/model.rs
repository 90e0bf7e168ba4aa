//! Webhook deliveries.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

/// The outcome of a webhook delivery.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct DeliveryOutcome {
    /// `accepted`, `duplicate` or `ignored`.
    pub status: String,
    /// The task that it created, now or earlier; for a workflow, the first task.
    pub task_id: Option<Uuid>,
    /// Why no task was created, or why a task was created instead of the repository's workflow.
    pub reason: Option<String>,
}
