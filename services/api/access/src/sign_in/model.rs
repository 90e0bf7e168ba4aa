//! Sign-in requests and responses in the format of Supabase Auth. Its clients send additional
//! members, so unknown ones are ignored.

use devart_api_base::model::Validate;
use devart_api_base::model::json::GivenJson;
use secrecy::SecretString;
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use super::account::User;

/// User-defined data of an account. It is included in each access token.
pub type UserMetadata = GivenJson<4096>;

/// The grant type of a session request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum GrantType {
    Password,
    RefreshToken,
    Pkce,
    DeviceCode,
}

/// Selects the grant type.
#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct TokenQuery {
    #[param(inline)]
    pub grant_type: GrantType,
}

/// The credentials: `email` and `password`, or `refresh_token`, or `auth_code` and `code_verifier`,
/// or `device_code`.
#[derive(Debug, Deserialize, ToSchema)]
pub struct SignIn {
    pub email: Option<String>,
    #[schema(value_type = Option<String>, format = Password)]
    pub password: Option<SecretString>,
    #[schema(value_type = Option<String>)]
    pub refresh_token: Option<SecretString>,
    #[schema(value_type = Option<String>)]
    pub auth_code: Option<SecretString>,
    #[schema(value_type = Option<String>)]
    pub code_verifier: Option<SecretString>,
    #[schema(value_type = Option<String>)]
    pub device_code: Option<SecretString>,
}

/// A login from a terminal that waits for confirmation.
#[derive(Debug, Serialize, ToSchema)]
pub struct DeviceLogin {
    /// The secret for the grant `device_code`.
    pub device_code: String,
    /// The code to show to the user.
    #[schema(example = "WDJB-MJHT")]
    pub user_code: String,
}

/// Confirms a login from a terminal.
#[derive(Debug, Deserialize, ToSchema)]
pub struct DeviceConfirmation {
    pub user_code: String,
    /// The user did not type the code. The login must then come from the caller's IP address.
    #[serde(default)]
    pub is_from_link: bool,
}

/// A session.
#[derive(Debug, Serialize, ToSchema)]
pub struct SessionAnswer {
    pub access_token: String,
    #[schema(example = "bearer")]
    pub token_type: &'static str,
    /// Seconds.
    pub expires_in: i64,
    /// Seconds since 1970.
    pub expires_at: i64,
    /// Single-use token for the next session.
    pub refresh_token: String,
    pub user: User,
}

/// The redirect target after an email link or a GitHub sign-in.
#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct RedirectQuery {
    /// An allowed redirect URL, or a path below one; otherwise the site URL is used.
    pub redirect_to: Option<String>,
}

/// A new account.
#[derive(Debug, Deserialize, ToSchema)]
pub struct SignUpRequest {
    #[schema(example = "ada@example.org")]
    pub email: String,
    /// 8 to 1,000 characters.
    #[schema(value_type = String, format = Password)]
    pub password: SecretString,
    /// User-defined metadata, at most 4 KiB.
    #[schema(value_type = Option<Object>)]
    pub data: Option<UserMetadata>,
    /// The PKCE challenge. The email link then returns a code that only this browser can use.
    pub code_challenge: Option<String>,
}

/// A password reset request.
#[derive(Debug, Deserialize, ToSchema)]
pub struct RecoveryRequest {
    #[schema(example = "ada@example.org")]
    pub email: String,
    /// The PKCE challenge. The email link then returns a code that only this browser can use.
    pub code_challenge: Option<String>,
}

/// Changes to one's own account; omitted fields are unchanged.
#[derive(Debug, Deserialize, ToSchema)]
pub struct UserChanges {
    /// 8 to 1,000 characters.
    #[schema(value_type = Option<String>, format = Password)]
    pub password: Option<SecretString>,
    /// Required to change the password, unless the session began within the last 15 minutes. If it
    /// is given, a new email address need not be confirmed from the old address.
    #[schema(value_type = Option<String>, format = Password)]
    pub current_password: Option<SecretString>,
    pub email: Option<String>,
    /// Members to add or replace; null removes one. At most 4 KiB in all.
    #[schema(value_type = Option<Object>)]
    pub data: Option<UserMetadata>,
}

/// The purpose of an email link.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum LinkType {
    Recovery,
    Invite,
    #[serde(alias = "email")]
    Signup,
    EmailChange,
}

/// The token of an email link: `token_hash`, or `token` and `email`.
#[derive(Debug, Deserialize, ToSchema)]
pub struct LinkRequest {
    #[schema(inline)]
    pub r#type: LinkType,
    #[schema(value_type = Option<String>)]
    pub token_hash: Option<SecretString>,
    #[schema(value_type = Option<String>)]
    pub token: Option<SecretString>,
    pub email: Option<String>,
}

/// The sessions to end.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum SignOutScope {
    /// All of the user's sessions.
    #[default]
    Global,
    /// The current session.
    Local,
    /// All sessions except the current one.
    Others,
}

/// Selects the sessions to end.
#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct SignOutQuery {
    #[param(inline)]
    #[serde(default)]
    pub scope: SignOutScope,
}

/// The available sign-in methods.
#[derive(Debug, Serialize, ToSchema)]
pub struct SignInSettings {
    pub external: Providers,
    /// The name of the OpenID Connect provider, if there is one.
    pub oidc_name: Option<String>,
    /// Whether accounts are made by invitation only.
    pub disable_signup: bool,
    /// Always false: an address is confirmed by an email link.
    pub mailer_autoconfirm: bool,
}

/// The sign-in providers.
#[derive(Debug, Serialize, ToSchema)]
pub struct Providers {
    pub email: bool,
    pub github: bool,
    pub oidc: bool,
}

impl SignOutScope {
    /// The value's name in the database.
    pub fn name(self) -> &'static str {
        match self {
            Self::Global => "global",
            Self::Local => "local",
            Self::Others => "others",
        }
    }
}

impl LinkType {
    /// The value's name in the database.
    pub fn name(self) -> &'static str {
        match self {
            Self::Recovery => "recovery",
            Self::Invite => "invite",
            Self::Signup => "signup",
            Self::EmailChange => "email_change",
        }
    }
}

impl Validate for SignIn {}
impl Validate for DeviceConfirmation {}
impl Validate for SignUpRequest {}
impl Validate for RecoveryRequest {}
impl Validate for UserChanges {}
impl Validate for LinkRequest {}
