//! Tool servers, their tools, and the rules for them.

use devart_api_base::model::Validate;
use devart_api_base::model::scalar::Timestamp;
use devart_api_base::model::step::StepEffect;
use serde::{Deserialize, Serialize};
use sqlx::FromRow;
use utoipa::ToSchema;
use uuid::Uuid;

/// The gateway's action when a tool is called.
#[derive(Debug, Clone, Copy, Serialize, Deserialize, sqlx::Type, ToSchema)]
#[serde(rename_all = "snake_case")]
#[sqlx(type_name = "text", rename_all = "snake_case")]
pub enum ToolAction {
    Allow,
    /// Each call needs approval.
    Ask,
    Deny,
}

/// An MCP server behind the gateway.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct ToolServer {
    /// Also the id of its service, which has its price, budget and pause.
    pub id: Uuid,
    pub name: String,
    /// Its results are untrusted input.
    pub untrusted: bool,
    /// Whether a later attempt gets stored results.
    pub replay: bool,
    /// The kind of account that its calls need: `shared`, `user` or `customer`. Null if they need
    /// none.
    pub account: Option<String>,
    /// Whether a running gateway has it in its configuration.
    pub is_online: bool,
    /// Why the latest connection failed, if it did.
    pub last_error: Option<String>,
    /// When a gateway last tried to connect.
    pub reported_at: Timestamp,
}

/// A tool of a tool server.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct Tool {
    pub server: String,
    pub name: String,
    pub description: Option<String>,
    /// From the tool's annotations; `pure` means read-only.
    #[schema(value_type = StepEffect)]
    pub effect: String,
    pub action: ToolAction,
    /// The pattern of the rule that applies. Without one, only read-only tools are allowed.
    pub rule: Option<String>,
}

/// A rule for the tools that match a pattern.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct ToolRule {
    pub id: Uuid,
    pub pattern: String,
    pub action: ToolAction,
    pub created_at: Timestamp,
}

/// All tool servers, tools and rules.
#[derive(Debug, Serialize, ToSchema)]
pub struct ToolCatalog {
    pub servers: Vec<ToolServer>,
    pub tools: Vec<Tool>,
    pub rules: Vec<ToolRule>,
}

/// A rule to add or change.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewToolRule {
    /// `SERVER/TOOL`, in which `*` matches any text.
    #[schema(max_length = 200, example = "github/create_*")]
    pub pattern: String,
    pub action: ToolAction,
}

impl Validate for NewToolRule {}
