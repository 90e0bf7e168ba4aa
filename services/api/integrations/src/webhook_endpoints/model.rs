//! The endpoints of outgoing webhooks, and their messages.

use devart_api_base::model::Validate;
use devart_api_base::model::scalar::Timestamp;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sqlx::FromRow;
use utoipa::{IntoParams, ToSchema};
use uuid::Uuid;

/// The request body that an endpoint receives.
#[derive(Debug, Clone, Copy, Serialize, Deserialize, sqlx::Type, ToSchema)]
#[serde(rename_all = "snake_case")]
#[sqlx(type_name = "text", rename_all = "snake_case")]
pub enum WebhookFormat {
    Json,
    /// A message for a Slack incoming webhook.
    Slack,
}

/// An endpoint is failing from a failed delivery until the next successful one.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum WebhookEndpointStatus {
    Active,
    Failing,
    Disabled,
}

/// A URL that receives a project's events.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct WebhookEndpoint {
    pub id: Uuid,
    /// The path of a Slack URL is hidden.
    pub url: String,
    pub events: Vec<String>,
    pub format: WebhookFormat,
    pub status: WebhookEndpointStatus,
    pub disabled_reason: Option<String>,
    pub failing_since: Option<Timestamp>,
    pub created_at: Timestamp,
    /// The signing secret. Null except in the response that creates or rotates it.
    pub secret: Option<String>,
    /// Only in the response that creates it: another endpoint of the project with the same URL.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub duplicate_of: Option<Uuid>,
}

/// All endpoints of a project.
#[derive(Debug, Serialize, ToSchema)]
pub struct WebhookEndpoints {
    pub items: Vec<WebhookEndpoint>,
}

/// An endpoint to add.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewWebhookEndpoint {
    #[schema(max_length = 2000, example = "https://example.org/hook")]
    pub url: String,
    /// Event types such as `task.done`, `approval.*` or `*`. The default is `*`, or `alert.*` for
    /// the format `slack`.
    pub events: Option<Vec<String>>,
    pub format: Option<WebhookFormat>,
}

impl Validate for NewWebhookEndpoint {}

/// Changes to an endpoint. An omitted field keeps its value.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct WebhookEndpointChanges {
    #[schema(max_length = 2000)]
    pub url: Option<String>,
    pub events: Option<Vec<String>>,
    pub enabled: Option<bool>,
}

impl Validate for WebhookEndpointChanges {}

/// A message has failed when it has no retries left.
#[derive(Debug, Serialize, sqlx::Type, ToSchema)]
#[serde(rename_all = "snake_case")]
#[sqlx(type_name = "text", rename_all = "snake_case")]
pub enum WebhookMessageStatus {
    Pending,
    Delivered,
    Failed,
}

/// One event for one endpoint.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct WebhookMessage {
    /// The header `webhook-id`.
    pub id: Uuid,
    pub r#type: String,
    /// The event's data, without the project, link and alert sentence that are added when sending.
    pub data: Value,
    pub status: WebhookMessageStatus,
    pub created_at: Timestamp,
    pub next_attempt_at: Option<Timestamp>,
    /// The latest 20, newest first.
    #[sqlx(json)]
    pub deliveries: Vec<OutgoingDelivery>,
}

/// One attempt to send a message.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct OutgoingDelivery {
    pub at: Timestamp,
    pub duration_ms: u32,
    /// The HTTP status, if the endpoint responded.
    pub status: Option<u16>,
    /// The first kilobyte of the response body.
    pub response: Option<String>,
    /// Why there was no response.
    pub error: Option<String>,
}

/// Which messages to list.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct WebhookMessageQuery {
    /// Only pending and failed messages.
    pub undelivered: Option<bool>,
    #[param(minimum = 1, maximum = 200, default = 50)]
    pub limit: Option<u32>,
    /// `next_cursor` of the previous page.
    pub cursor: Option<Uuid>,
}
