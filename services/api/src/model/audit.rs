//! Who did what.

use serde::{Deserialize, Serialize};
use serde_json::Value;
use sqlx::FromRow;
use utoipa::{IntoParams, ToSchema};

use super::scalar::Timestamp;

/// A change that was made.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct AuditEntry {
    pub id: i64,
    pub at: Timestamp,
    /// `agent:<id>`, `user:<id>`, `service:<id>` or `role:<name>`.
    pub actor: String,
    /// `insert`, `update` or `delete`.
    pub action: String,
    #[schema(example = "service_registry")]
    pub table_name: String,
    /// Of the row: its id, or what else names it.
    pub row_id: String,
    pub before: Option<Value>,
    pub after: Option<Value>,
}

/// Which changes to list, newest first.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct AuditFilter {
    pub table_name: Option<String>,
    pub row_id: Option<String>,
    pub actor: Option<String>,
    #[param(minimum = 1, maximum = 200, default = 50)]
    pub limit: Option<u32>,
    /// `next_cursor` of the previous page.
    pub cursor: Option<i64>,
}
