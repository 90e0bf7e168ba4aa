//! Service accounts and their keys.

use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::model::Validate;
use devart_api_base::model::agent::check_name;
use devart_api_base::model::scalar::Timestamp;
use devart_api_base::model::service_account::AppRole;
use serde::{Deserialize, Serialize};
use sqlx::FromRow;
use sqlx::types::Json;
use utoipa::{IntoParams, ToSchema};
use uuid::Uuid;

/// An area in which a service account may make changes, within its role. No scope covers votes,
/// trust or user accounts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Scope {
    Tasks,
    /// Registering agents and creating their keys also requires `tasks` and `money`, which an
    /// agent's key grants.
    Agents,
    /// Services, prices, budgets and charges.
    Money,
    Settings,
    /// Stop and pause.
    Stops,
    /// Documents in the knowledge base.
    Knowledge,
    /// Export and apply the configuration of all projects. Needs the role admin in `default`.
    Config,
}

/// A service account.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct ServiceAccount {
    pub id: Uuid,
    pub name: String,
    /// The role, which limits what it can read and change.
    pub role: AppRole,
    #[schema(value_type = Vec<Scope>)]
    pub scopes: Vec<String>,
    /// Active keys.
    #[schema(value_type = Vec<AccountKey>)]
    pub keys: Json<Vec<AccountKey>>,
    /// Why the account or one of its keys does not work; null if all is well.
    pub problem: Option<String>,
    pub created_by: Option<Uuid>,
    pub created_at: Timestamp,
}

/// A key's metadata.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct AccountKey {
    /// The id with which to revoke the key.
    pub key_id: String,
    pub created_at: Timestamp,
    pub expires_at: Option<Timestamp>,
}

/// A service account to create.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewServiceAccount {
    #[schema(min_length = 1, max_length = 200)]
    pub name: String,
    /// The account's role, which cannot be higher than your own.
    pub role: AppRole,
    /// The account's scopes. A viewer cannot have any.
    #[serde(default)]
    pub scopes: Vec<Scope>,
    /// When its first key expires.
    pub expires_at: Option<Timestamp>,
}

/// A new account and its key, which is shown only once.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct CreatedServiceAccount {
    pub id: Uuid,
    pub name: String,
    pub role: AppRole,
    pub scopes: Vec<Scope>,
    pub created_by: Option<Uuid>,
    pub created_at: Timestamp,
    /// The id with which to revoke the key.
    pub key_id: String,
    /// For the header X-Service-Key, or as a bearer token. Only its hash is kept.
    pub api_key: String,
    /// When the key expires.
    pub expires_at: Option<Timestamp>,
}

/// Which accounts to list, newest first.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct ServiceAccountFilter {
    #[param(minimum = 1, maximum = 200, default = 50)]
    pub limit: Option<u32>,
    /// `next_cursor` of the previous page.
    pub cursor: Option<Uuid>,
}

impl Scope {
    /// The value's name in the database.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Tasks => "tasks",
            Self::Agents => "agents",
            Self::Money => "money",
            Self::Settings => "settings",
            Self::Stops => "stops",
            Self::Knowledge => "knowledge",
            Self::Config => "config",
        }
    }
}

impl Validate for NewServiceAccount {
    fn validate(&self) -> ApiResult<()> {
        check_name(&self.name)?;
        if self.role == AppRole::Viewer && !self.scopes.is_empty() {
            let detail = "scopes must be empty for a viewer, which is a read-only role";
            return Err(ApiError::invalid("scopes", detail));
        }
        Ok(())
    }
}
