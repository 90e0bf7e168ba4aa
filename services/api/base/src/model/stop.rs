//! The stop that a heartbeat reports to an agent.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

/// The scope of a stop.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, sqlx::Type, ToSchema)]
#[serde(rename_all = "snake_case")]
#[sqlx(type_name = "text", rename_all = "snake_case")]
pub enum StopScope {
    All,
    Agent,
    Service,
    /// A workflow run, including the descendants of its tasks.
    Run,
    /// A task and its descendants.
    Task,
}

/// Tells an agent which work not to start, and to interrupt as soon as it can.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct AgentStop {
    pub scope: StopScope,
    pub reason: Option<String>,
    /// The running task that it applies to; null means all of the agent's work.
    pub task_id: Option<Uuid>,
}

impl StopScope {
    /// The value's name in the database.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::All => "all",
            Self::Agent => "agent",
            Self::Service => "service",
            Self::Run => "run",
            Self::Task => "task",
        }
    }
}
