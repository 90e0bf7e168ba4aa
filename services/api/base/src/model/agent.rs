//! Agent types that several areas use.

use devart_core::status;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::label::Label;
use super::stop::AgentStop;
use crate::error::{ApiError, ApiResult};

const NAME_MAX_CHARS: usize = 200;

/// The status of an agent.
pub type AgentStatus = Label<status::AgentStatus>;

/// The response to a heartbeat.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct HeartbeatAnswer {
    pub status: AgentStatus,
    pub leases_extended: i64,
    pub active_task_count: i64,
    /// The agent is deactivated: it should finish its running tasks and exit.
    pub stop: bool,
    /// Stops and pauses that affect this agent. It receives no tasks that they cover.
    #[serde(default)]
    pub stops: Vec<AgentStop>,
    /// RabbitMQ queues that announce tasks the agent can run.
    pub queues: Vec<String>,
}

/// Checks the length of an agent's or a service's name.
///
/// # Errors
/// 422 naming `name`.
pub fn check_name(name: &str) -> ApiResult<()> {
    match name.chars().take(NAME_MAX_CHARS + 1).count() {
        1..=NAME_MAX_CHARS => Ok(()),
        _ => Err(ApiError::invalid(
            "name",
            "name must be 1 to 200 characters long",
        )),
    }
}
