//! Stops and pauses.

use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::model::Validate;
use devart_api_base::model::scalar::Timestamp;
use devart_api_base::model::stop::StopScope;
use serde::{Deserialize, Serialize};
use sqlx::FromRow;
use utoipa::ToSchema;
use uuid::Uuid;

const REASON_MAX_CHARS: usize = 1000;

/// A stop or pause in force.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct Stop {
    pub id: Uuid,
    pub scope: StopScope,
    /// The id of the agent, service, run or task; null if everything is stopped.
    pub scope_id: Option<Uuid>,
    /// The project that it applies to; null for all projects.
    pub project_id: Option<Uuid>,
    pub reason: Option<String>,
    /// `user:<id>`, `service:<id>` or `role:<name>`.
    pub stopped_by: String,
    pub stopped_at: Timestamp,
}

/// The stops and pauses in force.
#[derive(Debug, Serialize, ToSchema)]
pub struct Stops {
    /// Whether everything in the current project is stopped.
    pub stopped: bool,
    /// All stops and pauses, the latest first.
    pub stops: Vec<Stop>,
}

/// A request to stop all work.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewStop {
    /// Shown to users and agents, and included in each refusal.
    #[schema(min_length = 1, max_length = 1000)]
    pub reason: String,
}

/// A pause.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewPause {
    /// Shown to users and agents, and included in each refusal.
    #[schema(min_length = 1, max_length = 1000)]
    pub reason: Option<String>,
}

/// The result of ending a stop or pause.
#[derive(Debug, Serialize, ToSchema)]
pub struct Resumption {
    /// False if there was no stop or pause to end.
    pub resumed: bool,
}

impl Validate for NewStop {
    fn validate(&self) -> ApiResult<()> {
        check_reason(&self.reason)
    }
}

impl Validate for NewPause {
    fn validate(&self) -> ApiResult<()> {
        self.reason.as_deref().map_or(Ok(()), check_reason)
    }
}

fn check_reason(reason: &str) -> ApiResult<()> {
    match reason.chars().take(REASON_MAX_CHARS + 1).count() {
        1..=REASON_MAX_CHARS => Ok(()),
        _ => Err(ApiError::invalid(
            "reason",
            "reason must be 1 to 1000 characters long",
        )),
    }
}
