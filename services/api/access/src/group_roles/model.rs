//! Roles that the identity provider's groups grant.

use devart_api_base::model::Validate;
use devart_api_base::model::service_account::AppRole;
use serde::{Deserialize, Serialize};
use sqlx::FromRow;
use utoipa::ToSchema;

/// The role of a group's users in a project.
#[derive(Debug, Serialize, Deserialize, FromRow, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct GroupRole {
    /// Exactly as the identity provider sends it.
    #[schema(example = "support-team")]
    pub group_name: String,
    #[schema(example = "default")]
    pub project: String,
    /// Null removes the mapping.
    #[serde(deserialize_with = "Option::deserialize")]
    #[schema(required = true)]
    pub role: Option<AppRole>,
}

/// All group mappings.
#[derive(Debug, Serialize, ToSchema)]
pub struct GroupRoles {
    pub items: Vec<GroupRole>,
}

impl Validate for GroupRole {}
