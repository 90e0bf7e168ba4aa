//! Rate limits of the gateway.

use devart_api_base::model::Validate;
use serde::{Deserialize, Serialize};
use sqlx::FromRow;
use utoipa::ToSchema;
use uuid::Uuid;

/// The kind of thing that a rate limit applies to.
#[derive(Debug, Clone, Copy, Serialize, Deserialize, sqlx::Type, ToSchema)]
#[serde(rename_all = "snake_case")]
#[sqlx(type_name = "text", rename_all = "snake_case")]
pub enum RateLimitScope {
    Agent,
    Key,
    Project,
    Deployment,
    ToolServer,
}

/// Limits and their usage. A null limit is unlimited. Usage is null without a limit, or if it
/// includes projects whose costs the caller may not read.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct RateLimit {
    pub scope: RateLimitScope,
    pub scope_id: Uuid,
    /// For a deployment, `MODEL@PROVIDER`.
    pub name: String,
    pub requests_per_minute: Option<i64>,
    pub tokens_per_minute: Option<i64>,
    pub calls_in_flight: Option<i64>,
    /// In the last minute.
    pub requests_used: Option<i64>,
    /// In the last minute, with estimates for running calls.
    pub tokens_used: Option<i64>,
    pub calls_running: Option<i64>,
}

/// All rate limits that the caller may see.
#[derive(Debug, Serialize, ToSchema)]
pub struct RateLimits {
    pub items: Vec<RateLimit>,
}

/// The limits to set. One that is null or omitted is removed.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewRateLimit {
    pub scope: RateLimitScope,
    /// For a project, the default is the current one.
    pub scope_id: Option<Uuid>,
    #[schema(minimum = 1)]
    pub requests_per_minute: Option<i64>,
    /// Not for a tool server.
    #[schema(minimum = 1)]
    pub tokens_per_minute: Option<i64>,
    #[schema(minimum = 1)]
    pub calls_in_flight: Option<i64>,
}

impl Validate for NewRateLimit {}
