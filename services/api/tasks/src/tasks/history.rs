//! A task's events and charges.

use devart_api_base::model::scalar::{Timestamp, Usd};
use devart_api_base::model::task::TaskStatus;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use serde_json::value::RawValue;
use sqlx::FromRow;
use utoipa::{IntoParams, ToSchema};
use uuid::Uuid;

/// One change of a task's status.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct TaskEvent {
    pub id: i64,
    pub task_id: Uuid,
    pub from_status: Option<TaskStatus>,
    pub to_status: TaskStatus,
    /// `agent:<id>`, `user:<id>`, `service:<id>` or `role:<name>`.
    pub actor: String,
    pub at: Timestamp,
    pub attempt: i32,
    pub detail: Option<Value>,
}

/// A charge to a task.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct Charge {
    pub id: Uuid,
    pub service_id: Uuid,
    pub task_id: Option<Uuid>,
    pub agent_id: Option<Uuid>,
    pub attempt: Option<i32>,
    pub amount_usd: Usd,
    pub usage: Option<Value>,
    pub kind: String,
    /// The requested service, if its fallback was charged.
    pub delegated_from: Option<Uuid>,
    pub created_at: Timestamp,
    /// Its hold expired and was charged in full, and the real cost is still unknown.
    pub presumed: bool,
}

/// A task's history, oldest first, and its charges.
#[derive(Debug, Serialize, ToSchema)]
pub struct TaskHistory {
    #[schema(value_type = Vec<TaskEvent>)]
    pub items: Vec<Box<RawValue>>,
    pub next_cursor: Option<String>,
    /// The task's latest charges, at most 200.
    pub charges: Vec<Charge>,
}

/// A page of a task's history.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct HistoryQuery {
    #[param(minimum = 1, maximum = 200, default = 50)]
    pub limit: Option<u32>,
    /// `next_cursor` of the previous page.
    pub cursor: Option<i64>,
}
