//! Gateway keys and members' spending allowances.

use devart_api_base::model::Validate;
use devart_api_base::model::scalar::{Timestamp, Usd, present};
use devart_api_base::model::service::BudgetPeriod;
use devart_api_base::model::service_account::AppRole;
use serde::{Deserialize, Serialize};
use sqlx::FromRow;
use utoipa::{IntoParams, ToSchema};
use uuid::Uuid;

/// Whether a key works.
#[derive(Debug, Serialize, sqlx::Type, ToSchema)]
#[serde(rename_all = "snake_case")]
#[sqlx(type_name = "text", rename_all = "snake_case")]
pub enum GatewayKeyStatus {
    Active,
    Expired,
    Revoked,
    /// Its owner is suspended, or is not a member of the project.
    Suspended,
}

/// A key that calls models and tools through the gateway.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct GatewayKey {
    pub id: Uuid,
    pub name: String,
    /// The start of its secret.
    pub prefix: String,
    /// Null for an application's key.
    pub user_id: Option<Uuid>,
    /// The owner's email address.
    pub owner: Option<String>,
    /// Whether this is one of the caller's personal keys.
    pub is_own: bool,
    pub status: GatewayKeyStatus,
    /// Null: all models of the project.
    pub models: Option<Vec<String>>,
    /// Null: all tools that the project allows.
    pub tools: Option<Vec<String>>,
    pub store_prompts: bool,
    /// A model call's customer is read from the request's standard fields.
    pub customer_from_request: bool,
    /// The key's own budget. Null: it has none.
    pub budget_usd: Option<Usd>,
    pub period: Option<BudgetPeriod>,
    /// In its budget's period, or else in this month (UTC).
    pub spent_usd: Usd,
    pub created_at: Timestamp,
    pub expires_at: Option<Timestamp>,
    /// Accurate to a minute.
    pub last_used_at: Option<Timestamp>,
}

/// A key to create.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewGatewayKey {
    #[schema(min_length = 1, max_length = 100)]
    pub name: String,
    /// The key belongs to an application instead of you. Admins only.
    #[serde(default)]
    pub application: bool,
    #[schema(minimum = 0)]
    pub budget_usd: Option<Usd>,
    /// How often the budget resets. Default: never.
    pub period: Option<BudgetPeriod>,
    /// The only models that it may call. `*` matches any text.
    pub models: Option<Vec<String>>,
    /// The only tools that it may call, as `SERVER/TOOL`. `*` matches any text.
    pub tools: Option<Vec<String>>,
    pub expires_at: Option<Timestamp>,
    /// Default: true for an application's key, false for a personal key.
    pub store_prompts: Option<bool>,
    /// Read the customer from `safety_identifier`, `user` or `metadata.user_id`. For applications.
    pub customer_from_request: Option<bool>,
}

/// Changes to a key. Omitted fields are unchanged, and null removes a limit.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct GatewayKeyChanges {
    #[serde(
        default,
        deserialize_with = "present",
        skip_serializing_if = "Option::is_none"
    )]
    #[schema(value_type = Option<f64>, minimum = 0)]
    pub budget_usd: Option<Option<Usd>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub period: Option<BudgetPeriod>,
    #[serde(
        default,
        deserialize_with = "present",
        skip_serializing_if = "Option::is_none"
    )]
    #[schema(value_type = Option<Vec<String>>)]
    pub models: Option<Option<Vec<String>>>,
    #[serde(
        default,
        deserialize_with = "present",
        skip_serializing_if = "Option::is_none"
    )]
    #[schema(value_type = Option<Vec<String>>)]
    pub tools: Option<Option<Vec<String>>>,
    #[serde(
        default,
        deserialize_with = "present",
        skip_serializing_if = "Option::is_none"
    )]
    #[schema(value_type = Option<Timestamp>)]
    pub expires_at: Option<Option<Timestamp>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub store_prompts: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub customer_from_request: Option<bool>,
}

/// A request for a new secret.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct GatewayKeyRotation {
    /// How long the previous secret keeps working.
    #[serde(default)]
    #[schema(minimum = 0, maximum = 2592000)]
    pub grace_seconds: i32,
}

/// A key with its secret, which is shown only once.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct IssuedGatewayKey {
    pub id: Uuid,
    pub name: String,
    pub prefix: String,
    pub api_key: String,
    pub expires_at: Option<Timestamp>,
    /// For an OpenAI or Anthropic client. Null: `GATEWAY_URL` is not set.
    pub base_url: Option<String>,
}

/// Which keys to list, newest first.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct GatewayKeyFilter {
    /// Only your personal keys.
    pub own: Option<bool>,
    /// Include revoked keys.
    pub revoked: Option<bool>,
    #[param(minimum = 1, maximum = 200, default = 50)]
    pub limit: Option<u32>,
    /// `next_cursor` of the previous page.
    pub cursor: Option<Uuid>,
}

/// Your budget in the project, which all your personal keys share, and the project's rules for
/// storing and reading their prompts.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct Allowance {
    /// Null: you have no budget of your own.
    pub budget_usd: Option<Usd>,
    pub period: Option<BudgetPeriod>,
    /// In the budget's period, or else in this month (UTC).
    pub spent_usd: Usd,
    pub remaining_usd: Option<Usd>,
    /// When the budget resets.
    pub window_end: Option<Timestamp>,
    /// The increase that you last asked for, in the past 30 days.
    pub requested_usd: Option<Usd>,
    /// `PENDING`, `APPROVED`, `REJECTED` or `EXPIRED`.
    pub request_status: Option<String>,
    /// The approver's comment.
    pub request_note: Option<String>,
    /// The project stores the prompts of all personal keys.
    pub stores_personal_prompts: bool,
    /// The lowest role that reads stored prompts.
    pub prompt_role: AppRole,
}

/// A request to raise your budget until it next resets.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AllowanceRequest {
    pub amount_usd: Usd,
    #[schema(min_length = 1, max_length = 500)]
    pub reason: Option<String>,
}

/// A request that waits in the inbox.
#[derive(Debug, Serialize, ToSchema)]
pub struct RequestedAllowance {
    pub approval_id: Uuid,
}

/// A project's rule for personal keys.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct GatewayKeyPolicy {
    /// Store the prompts of all personal keys, whatever their owners chose.
    pub stores_personal_prompts: bool,
}

impl Validate for NewGatewayKey {}
impl Validate for GatewayKeyChanges {}
impl Validate for GatewayKeyRotation {}
impl Validate for AllowanceRequest {}
impl Validate for GatewayKeyPolicy {}
