//! Sandboxes: isolated environments in which agents run untrusted code.

use std::time::Duration;

use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::model::Validate;
use devart_api_base::model::label::Label;
use devart_api_base::model::scalar::{Timestamp, Usd};
use devart_core::status;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sqlx::FromRow;
use utoipa::{IntoParams, ToSchema};
use uuid::Uuid;

/// The longest time that a request may wait for a sandbox to start.
const LONGEST_WAIT_SECONDS: u32 = 30;

/// The status of a sandbox.
pub type SandboxStatus = Label<status::SandboxStatus>;

/// A sandbox.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct Sandbox {
    pub id: Uuid,
    pub agent_id: Uuid,
    /// Its agent's name.
    pub agent: Option<String>,
    /// The task that it belongs to. The sandbox ends with the task's lease.
    pub task_id: Option<Uuid>,
    pub status: SandboxStatus,
    pub image: String,
    /// The digest that `image` resolved to at the start, on a cluster. It does not change.
    pub image_digest: Option<String>,
    #[schema(value_type = SandboxResources)]
    pub resources: Value,
    /// Allowed network destinations, as `host:port` or CIDR; empty means none.
    pub egress: Vec<String>,
    pub runtime_class: Option<String>,
    pub ttl_seconds: i32,
    /// When it expires.
    pub expires_at: Option<Timestamp>,
    /// The runner: `kubernetes`, or `local`, which isolates less.
    pub runner: Option<String>,
    /// A description of its isolation, including any restrictions that are not enforced.
    pub enforced: Option<String>,
    pub namespace: Option<String>,
    pub pod_name: Option<String>,
    pub node: Option<String>,
    /// A readable explanation of its status.
    pub phase_reason: Option<String>,
    /// Why devart or a user suspended or ended it.
    pub reason: Option<String>,
    /// The exit code of its main process, once that has ended.
    pub exit_code: Option<i32>,
    pub cost_usd: Usd,
    pub requested_at: Timestamp,
    pub started_at: Option<Timestamp>,
    pub ended_at: Option<Timestamp>,
}

/// A sandbox's resource limits.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SandboxResources {
    /// Cores.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cpu: Option<f64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub memory_mib: Option<i32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub disk_mib: Option<i32>,
}

/// A sandbox to create.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewSandbox {
    /// The image; default: the setting `sandbox_image`.
    pub image: Option<String>,
    /// The task that it belongs to, which the agent must be running.
    pub task_id: Option<Uuid>,
    /// With `task_id`: the task's current lease. The sandbox ends when the lease does.
    pub lease_token: Option<Uuid>,
    /// Omitted limits default to the settings.
    pub resources: Option<SandboxResources>,
    /// Allowed network destinations, as `host:port` or CIDR. All others are blocked.
    #[serde(default)]
    pub egress: Vec<String>,
    /// How long it lasts, unless it is extended. No longer than the setting `sandbox_max_seconds`.
    #[schema(default = 3600, minimum = 1, maximum = 2_592_000)]
    pub ttl_seconds: Option<i32>,
    /// The runtime class of Kubernetes, such as `gvisor`.
    pub runtime_class: Option<String>,
}

/// A request to extend a sandbox's lifetime.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SandboxExtension {
    /// Added to its current expiry, up to the setting `sandbox_max_seconds` from now.
    #[schema(minimum = 1, maximum = 2_592_000)]
    pub seconds: i32,
}

/// A request to end a sandbox.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SandboxEnd {
    /// Shown to users.
    #[schema(min_length = 1, max_length = 1000)]
    pub reason: Option<String>,
}

/// The result of a command.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct CommandOutcome {
    /// Null if it timed out. 128 or more means that a signal ended it.
    pub exit_code: Option<i32>,
    pub stdout: String,
    pub stderr: String,
    /// Whether the output was truncated, at 1 MiB per stream.
    pub is_truncated: bool,
}

/// The token that the program in a sandbox received when it started.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SandboxTokenRequest {
    /// Valid for one exchange. A retry with the same `Idempotency-Key` returns the same response
    /// for one minute.
    pub token: String,
}

/// A token for the program in a sandbox, limited to the sandbox's task.
#[derive(Debug, Serialize, ToSchema)]
pub struct SandboxToken {
    /// Valid while the sandbox runs and its task's lease lasts.
    pub access_token: String,
    #[schema(example = "bearer")]
    pub token_type: &'static str,
    /// Seconds.
    pub expires_in: i64,
    pub task_id: Uuid,
    /// The single-use token for the next exchange.
    pub next_token: String,
}

/// The database's result of a token exchange.
#[derive(Debug, FromRow)]
pub struct SandboxExchange {
    pub sandbox_id: Uuid,
    pub agent_id: Uuid,
    pub key_id: Option<String>,
    pub task_id: Uuid,
    pub attempt: i32,
    pub lease_token: Uuid,
    pub next_token: String,
    /// The time since the token was first exchanged.
    pub seconds_ago: i32,
}

/// Which sandboxes to list, newest first.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct SandboxFilter {
    pub status: Option<SandboxStatus>,
    pub agent_id: Option<Uuid>,
    pub task_id: Option<Uuid>,
    /// Filter by whether a sandbox has not ended yet.
    pub live: Option<bool>,
    #[param(minimum = 1, maximum = 200, default = 50)]
    pub limit: Option<u32>,
    /// `next_cursor` of the previous page.
    pub cursor: Option<Uuid>,
}

/// How long to wait for a sandbox to start.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct SandboxWait {
    /// Wait up to this long for it to run or end. 0 returns immediately.
    #[param(minimum = 0, maximum = 30, default = 0)]
    pub wait_seconds: Option<u32>,
}

/// A `tar` archive, streamed as bytes.
#[derive(ToSchema)]
#[schema(value_type = String, format = Binary)]
pub struct Archive(());

/// The location of the written files.
#[derive(Debug, Serialize, ToSchema)]
pub struct WrittenFiles {
    pub path: String,
}

impl SandboxFilter {
    /// Whether any filter is set.
    pub fn is_narrower(&self) -> bool {
        let narrowing = [self.agent_id, self.task_id];
        self.status.is_some() || self.live.is_some() || narrowing.iter().any(Option::is_some)
    }
}

impl Sandbox {
    /// Whether the sandbox is still starting.
    pub fn is_beginning(&self) -> bool {
        use status::SandboxStatus::{Provisioning, Requested};
        matches!(self.status.0, Requested | Provisioning)
    }
}

impl SandboxWait {
    /// How long to wait for the sandbox to start.
    ///
    /// # Errors
    /// 400 naming `wait_seconds` when it is more than 30.
    pub fn timeout(&self) -> ApiResult<Duration> {
        match self.wait_seconds.unwrap_or(0) {
            seconds @ 0..=LONGEST_WAIT_SECONDS => Ok(Duration::from_secs(seconds.into())),
            _ => {
                let detail = "wait_seconds must be 0 to 30";
                Err(ApiError::malformed(detail).with_field("wait_seconds"))
            }
        }
    }
}

impl Validate for NewSandbox {}
impl Validate for SandboxExtension {}
impl Validate for SandboxEnd {}
impl Validate for SandboxTokenRequest {}
