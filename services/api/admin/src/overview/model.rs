//! The system overview and the health of each component.

use devart_api_base::model::agent::AgentStatus;
use devart_api_base::model::scalar::{Timestamp, Usd};
use devart_api_base::model::service::ServiceState;
use devart_api_base::model::task::TaskCount;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sqlx::FromRow;
use utoipa::ToSchema;
use uuid::Uuid;

/// The system overview.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Overview {
    /// Whether everything is stopped.
    pub stopped: bool,
    /// Since 0:00 UTC, over all services.
    pub spent_today_usd: Usd,
    /// Currently reserved, across all services.
    pub held_usd: Usd,
    /// The ten services that are nearest to their limits, suspended ones first.
    pub limits: Vec<NearLimit>,
    /// One entry per task status.
    pub queue: Vec<TaskCount>,
    /// One entry per agent status.
    pub agents: Vec<AgentCount>,
    /// Counts of your items in `GET /api/inbox`.
    pub waiting: Vec<WaitingCount>,
    /// The last 24 hours, including the current hour, oldest first.
    pub hours: Vec<WorkHour>,
}

/// A service and its limit, in the current window.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct NearLimit {
    pub service_id: Uuid,
    pub service: String,
    pub status: ServiceState,
    pub budget_usd: Usd,
    pub spent_usd: Usd,
    pub held_usd: Usd,
    /// When the budget resets; null if it never resets.
    pub window_end: Option<Timestamp>,
    /// When its deferral ends; null if it is not deferred.
    pub deferred_until: Option<Timestamp>,
}

/// How many agents have a status.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct AgentCount {
    pub status: AgentStatus,
    pub agents: i64,
    /// Their running tasks, as of their last heartbeats.
    pub active_tasks: i64,
}

/// The number of inbox items of one kind.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct WaitingCount {
    /// As in the inbox.
    pub kind: String,
    /// Capped at 1000.
    pub items: i64,
}

/// Task outcomes and spending in one hour.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct WorkHour {
    /// The start of the hour.
    pub hour: Timestamp,
    /// How many tasks were done.
    pub done: i64,
    /// How many failed permanently.
    pub failed: i64,
    pub spent_usd: Usd,
}

/// The health of each component.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct SystemHealth {
    pub maintenance: PeriodicWork,
    /// The gateways that have reported in the last 30 seconds.
    pub gateways: Vec<GatewayHealth>,
    /// Whether any model or tool server is enabled.
    pub needs_gateway: bool,
    pub bridges: Vec<BridgeHealth>,
    /// Each sandbox runner that has ever connected.
    pub sandbox_runners: Vec<RunnerHealth>,
    /// Each topic that has messages.
    pub outbox: Vec<OutboxTopic>,
}

/// A running gateway.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct GatewayHealth {
    pub id: Uuid,
    /// Its host name and port.
    pub name: Option<String>,
    pub version: Option<String>,
    pub online_since: Timestamp,
    pub providers: Vec<String>,
    /// The number of its tool servers.
    pub tool_servers: Option<i32>,
}

/// A sandbox runner. All runners share the database login of the `kubernetes` bridge.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct RunnerHealth {
    /// `kubernetes` or `local`.
    pub name: String,
    /// Whether it has reported in the last minute.
    pub is_alive: bool,
    /// Why it cannot start sandboxes. Null if it can.
    pub problem: Option<String>,
}

/// Maintenance: retries, leases, schedules and rollups.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct PeriodicWork {
    /// Time since the last complete run.
    pub seconds_since_success: f64,
    /// The number of items that failed and will be retried.
    pub put_off: i64,
}

/// A service that connects devart to an external system. It is down if it has topics but no
/// connections.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct BridgeHealth {
    #[schema(example = "telegram")]
    pub name: String,
    /// The outbox topics that it delivers.
    pub topics: Vec<String>,
    /// The number of its database connections.
    pub connections: i64,
}

/// Undelivered messages.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct OutboxTopic {
    pub topic: String,
    pub waiting: i64,
    pub leased: i64,
    /// Dead letters, which wait for an admin.
    pub buried: i64,
    /// When the oldest message was created, excluding dead letters.
    pub oldest_at: Option<Timestamp>,
    /// The error of the latest failure. Only for admins.
    pub last_error: Option<String>,
}

/// An alert.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct Alert {
    pub id: Uuid,
    #[schema(example = "budget_threshold")]
    pub kind: String,
    /// Alerts with the same key have the same subject.
    pub key: Option<String>,
    /// The alert's data, which depends on its kind.
    pub payload: Value,
    pub created_at: Timestamp,
}

/// An incoming webhook delivery.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct WebhookDelivery {
    pub id: Uuid,
    #[schema(example = "github")]
    pub source: String,
    /// The sender's ID for the delivery.
    pub delivery_id: String,
    #[schema(example = "pull_request")]
    pub event: String,
    /// The event's subject, if a task can be created from it.
    pub subject: Option<String>,
    /// `accepted` or `ignored`.
    pub status: String,
    /// The task that was created from it.
    pub task_id: Option<Uuid>,
    pub received_at: Timestamp,
    /// Why it was ignored, or not handled according to its repository's rule.
    pub reason: Option<String>,
    #[schema(example = "octocat/hello-world")]
    pub repository: Option<String>,
    pub pull_number: Option<i32>,
    /// The action that the event reports.
    #[schema(example = "opened")]
    pub action: Option<String>,
    /// When its sender was asked to deliver it again.
    pub redelivery_asked_at: Option<Timestamp>,
}
