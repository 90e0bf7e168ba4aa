//! Slack links and channels.

use devart_api_base::model::Validate;
use serde::{Deserialize, Serialize};
use sqlx::FromRow;
use utoipa::ToSchema;

/// The Slack configuration of the caller and the current project.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct SlackStatus {
    /// Whether the installation has a Slack app.
    pub is_enabled: bool,
    /// The ID of the project's channel.
    pub channel: Option<String>,
    /// Whether the caller's account is linked to a Slack user.
    pub is_linked: bool,
}

/// The channel for a project's alerts and approval requests.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SlackChannel {
    /// The channel's ID.
    #[schema(max_length = 31, example = "C0123456789")]
    pub channel: String,
}

impl Validate for SlackChannel {}
