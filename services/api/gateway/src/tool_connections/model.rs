//! Accounts at tool servers that use OAuth.

use devart_api_base::model::Validate;
use devart_api_base::model::scalar::Timestamp;
use serde::{Deserialize, Serialize};
use sqlx::FromRow;
use utoipa::{IntoParams, ToSchema};
use uuid::Uuid;

/// An account at a tool server.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct ToolConnection {
    pub id: Uuid,
    #[sqlx(rename = "server_name")]
    pub server: String,
    /// `shared`, `user` or `customer`.
    pub account: String,
    /// The user's email address, or the customer.
    pub owner: Option<String>,
    pub user_id: Option<Uuid>,
    /// `connected`, `requested` before the first consent, `expired` if it needs a new one, or
    /// `failing` after three requests in a row got no token that the server accepts.
    pub status: String,
    pub connected_at: Option<Timestamp>,
    pub waiting_tasks: i64,
}

/// Which connections to list, newest first.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct ToolConnectionFilter {
    pub server: Option<String>,
    pub customer: Option<String>,
    /// Only yours and the shared ones.
    pub own: Option<bool>,
    #[param(minimum = 1, maximum = 200, default = 50)]
    pub limit: Option<u32>,
    /// `next_cursor` of the previous page.
    pub cursor: Option<Uuid>,
}

/// The account to connect.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewToolAuthorization {
    #[schema(max_length = 64)]
    pub server: String,
    /// The customer, for a server that uses customers' accounts. Take it from your application's
    /// own sign-in.
    #[schema(max_length = 200)]
    pub customer: Option<String>,
    /// With `customer`: your page to which the browser returns, with the parameter `tool_consent`.
    /// Never take it from the customer's request.
    #[schema(max_length = 2000)]
    pub return_url: Option<String>,
    /// The request is refused unless you are this user.
    pub user_id: Option<Uuid>,
}

impl Validate for NewToolAuthorization {}

/// The authorization server's consent page. It can be used once.
#[derive(Debug, Serialize, ToSchema)]
pub struct ToolConsentPage {
    pub url: String,
    pub expires_at: Timestamp,
}

/// The consent that the browser returned with, and the customer who is using the browser.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ToolConsent {
    /// The parameter of that name in the URL to which the browser returned.
    pub tool_consent: String,
    /// The customer, as identified by your application's own sign-in.
    #[schema(max_length = 200)]
    pub customer: Option<String>,
}

impl Validate for ToolConsent {}

/// A server at which an account was connected.
#[derive(Debug, Serialize, ToSchema)]
pub struct ConnectedTool {
    pub server: String,
}

/// The response of an authorization server, which may add other parameters.
#[derive(Serialize, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct AuthorizationResponse {
    pub state: String,
    pub code: Option<String>,
    pub iss: Option<String>,
    pub error: Option<String>,
}

/// The progress of an authorization that a gateway is handling.
#[derive(FromRow)]
pub struct Authorization {
    pub stage: String,
    pub url: Option<String>,
    pub expires_at: Timestamp,
    pub error: Option<String>,
    pub server: String,
}
