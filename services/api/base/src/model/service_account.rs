//! Roles, which users and service accounts have.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The role of a user or a service account.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, sqlx::Type, ToSchema)]
#[serde(rename_all = "snake_case")]
#[sqlx(type_name = "text", rename_all = "snake_case")]
pub enum AppRole {
    Admin,
    Supervisor,
    Viewer,
}

impl AppRole {
    /// The value's name in the database.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Admin => "admin",
            Self::Supervisor => "supervisor",
            Self::Viewer => "viewer",
        }
    }
}
