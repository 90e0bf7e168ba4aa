//! Agents and their keys.

use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::model::Validate;
use devart_api_base::model::agent::{AgentStatus, check_name};
use devart_api_base::model::json::TaskJson;
use devart_api_base::model::scalar::{Timestamp, Usd};
use devart_api_base::model::task::TaskStatus;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sqlx::FromRow;
use sqlx::types::Json;
use utoipa::{IntoParams, ToSchema};
use uuid::Uuid;

use crate::service_accounts::model::AccountKey;

/// A program that claims and runs tasks.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct Agent {
    pub id: Uuid,
    pub name: String,
    pub capabilities: Vec<String>,
    pub status: AgentStatus,
    pub version: Option<String>,
    pub last_heartbeat_at: Option<Timestamp>,
    /// As of the last heartbeat.
    pub active_task_count: i32,
    /// The status that the agent last reported.
    pub detail: Option<Value>,
    pub created_by: Option<Uuid>,
    pub created_at: Timestamp,
}

/// An agent with the metadata of its keys.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct AgentDetail {
    #[serde(flatten)]
    #[sqlx(flatten)]
    pub agent: Agent,
    /// Active keys.
    #[schema(value_type = Vec<AccountKey>)]
    pub keys: Json<Vec<AccountKey>>,
}

/// An agent's recent activity.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct AgentActivity {
    pub id: Uuid,
    pub name: String,
    pub status: AgentStatus,
    pub last_heartbeat_at: Option<Timestamp>,
    /// How many tasks it is running now.
    pub active_task_count: i32,
    /// Whether this agent is paused individually.
    pub is_paused: bool,
    /// Since 0:00 UTC.
    pub spent_today_usd: Usd,
    /// How many of the agent's last 100 tasks are done.
    pub done: i32,
    /// How many of them failed permanently.
    pub failed: i32,
    /// The latest 50 attempts at those tasks in the requested period, in order.
    #[schema(value_type = Vec<AgentAttempt>)]
    pub attempts: Json<Vec<AgentAttempt>>,
}

/// One attempt of an agent at a task.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct AgentAttempt {
    pub task_id: Uuid,
    pub title: String,
    pub attempt: i32,
    pub began_at: Timestamp,
    /// Null while still in progress.
    pub ended_at: Option<Timestamp>,
    /// The task's status afterwards.
    pub outcome: Option<TaskStatus>,
}

/// Which agents' activity to list, newest agent first, and for what period.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct ActivityFilter {
    pub status: Option<AgentStatus>,
    /// Only this agent, whatever its status.
    pub agent_id: Option<Uuid>,
    /// How many hours of attempts to include.
    #[param(minimum = 1, maximum = 24, default = 1)]
    pub hours: Option<i32>,
    #[param(minimum = 1, maximum = 200, default = 50)]
    pub limit: Option<u32>,
    /// `next_cursor` of the previous page.
    pub cursor: Option<Uuid>,
}

/// An agent to register.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewAgent {
    #[schema(min_length = 1, max_length = 200)]
    pub name: String,
    /// The agent receives tasks whose required capabilities are all in this list.
    #[serde(default)]
    pub capabilities: Vec<String>,
    pub version: Option<String>,
}

/// A registered agent and its key, which is shown only once.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct RegisteredAgent {
    pub id: Uuid,
    pub name: String,
    pub capabilities: Vec<String>,
    pub status: AgentStatus,
    pub version: Option<String>,
    pub last_heartbeat_at: Option<Timestamp>,
    pub active_task_count: i32,
    pub detail: Option<Value>,
    pub created_by: Option<Uuid>,
    pub created_at: Timestamp,
    /// The id with which to revoke the key.
    pub key_id: String,
    /// For the header X-Agent-Key. Only its hash is kept.
    pub api_key: String,
}

/// Which agents to list, newest first.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct AgentFilter {
    pub status: Option<AgentStatus>,
    #[param(minimum = 1, maximum = 200, default = 50)]
    pub limit: Option<u32>,
    /// `next_cursor` of the previous page.
    pub cursor: Option<Uuid>,
}

/// An agent's status report.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Heartbeat {
    /// An object with anything worth showing, such as load or progress; at most 16 KiB besides its
    /// `lease_tokens`.
    #[schema(value_type = Option<Object>)]
    pub detail: Option<TaskJson>,
}

/// Whether an agent may work.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Activation {
    /// False releases the agent's tasks and refuses its claims.
    pub active: bool,
}

/// A key to create. The agent's other keys stay valid until revoked.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewKey {
    pub expires_at: Option<Timestamp>,
}

/// A key, which is shown only once.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct IssuedKey {
    pub key_id: String,
    pub api_key: String,
    pub expires_at: Option<Timestamp>,
}

/// The scope of a token: the whole agent, or one task that it is running.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TokenRequest {
    /// Limits the token to this task: its lease, holds, children and completion.
    pub task_id: Option<Uuid>,
    /// With `task_id`: the task's current lease. The token expires when the lease ends.
    pub lease_token: Option<Uuid>,
}

/// A short-lived token for an agent.
#[derive(Debug, Serialize, ToSchema)]
pub struct AgentToken {
    pub access_token: String,
    #[schema(example = "bearer")]
    pub token_type: &'static str,
    /// Seconds.
    pub expires_in: i64,
    /// The task that the token is limited to, if any.
    pub task_id: Option<Uuid>,
}

impl ActivityFilter {
    /// The length of the reporting period, in hours.
    ///
    /// # Errors
    /// 400 naming `hours` when it is not 1 to 24.
    pub fn hours(&self) -> ApiResult<i32> {
        match self.hours.unwrap_or(1) {
            hours @ 1..=24 => Ok(hours),
            _ => Err(ApiError::malformed("hours must be 1 to 24").with_field("hours")),
        }
    }
}

impl Validate for NewAgent {
    fn validate(&self) -> ApiResult<()> {
        check_name(&self.name)
    }
}

impl Validate for Heartbeat {}
impl Validate for Activation {}
impl Validate for NewKey {}

impl Validate for TokenRequest {
    fn validate(&self) -> ApiResult<()> {
        match (self.task_id, self.lease_token) {
            (Some(_), None) => Err(ApiError::invalid(
                "lease_token",
                "lease_token must be given with task_id",
            )),
            (None, Some(_)) => Err(ApiError::invalid(
                "task_id",
                "task_id must be given with lease_token",
            )),
            _ => Ok(()),
        }
    }
}
