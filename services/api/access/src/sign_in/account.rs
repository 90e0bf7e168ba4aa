//! An account as its owner sees it, in the shape of Supabase Auth.

use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;
use uuid::Uuid;

/// A user's account.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct User {
    pub id: Uuid,
    #[schema(example = "authenticated")]
    pub aud: String,
    /// The same for all users. See `GET /api/me` for the user's role.
    #[schema(example = "authenticated")]
    pub role: String,
    pub email: String,
    /// Always empty.
    pub phone: String,
    pub is_anonymous: bool,
    #[schema(format = DateTime)]
    pub email_confirmed_at: Option<String>,
    #[schema(format = DateTime)]
    pub last_sign_in_at: Option<String>,
    #[schema(format = DateTime)]
    pub created_at: String,
    #[schema(format = DateTime)]
    pub updated_at: Option<String>,
    /// `provider` and `providers`: how the user signs in.
    #[schema(value_type = Object)]
    pub app_metadata: Value,
    /// User-defined metadata. Never used for authorization.
    #[schema(value_type = Object)]
    pub user_metadata: Value,
    #[schema(value_type = Vec<Object>)]
    pub identities: Value,
    /// An address that is still to be confirmed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub new_email: Option<String>,
}

/// A user as GitHub describes them.
pub struct Visitor {
    /// GitHub's user id, which stays the same when the name or email address changes.
    pub id: String,
    /// The primary email address, if it is verified.
    pub email: Option<String>,
    pub profile: serde_json::Value,
}

/// A user as the identity provider describes them.
pub struct OidcUser {
    pub issuer: String,
    pub subject: String,
    /// The email address, if it is verified or trusted.
    pub email: Option<String>,
    /// The user's groups, or `None` if the provider omitted them.
    pub groups: Option<Vec<String>>,
}
