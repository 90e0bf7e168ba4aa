//! The audit log.

use devart_api_base::model::day::Day;
use devart_api_base::model::scalar::Timestamp;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sqlx::FromRow;
use utoipa::{IntoParams, ToSchema};

/// A change that was made.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct AuditEntry {
    pub id: i64,
    pub at: Timestamp,
    pub project: Option<String>,
    #[schema(example = "ada@example.org")]
    pub actor_name: String,
    #[schema(example = "Changed member grace@example.org")]
    pub summary: String,
    /// The name of the resource.
    pub name: String,
    #[schema(example = "role viewer → admin")]
    pub changes: Option<String>,
    /// The names of the ids in `before` and `after`.
    #[schema(value_type = std::collections::HashMap<String, String>)]
    pub names: Value,
    /// `agent:<id>`, `user:<id>`, `service:<id>` or `role:<name>`.
    pub actor: String,
    /// `insert`, `update` or `delete`.
    pub action: String,
    #[schema(example = "service_registry")]
    pub table_name: String,
    /// The row's id, or another key that identifies it.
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
    /// An `actor` or `actor_name`, or the name of an agent or service account.
    pub actor: Option<String>,
    /// The first day, in UTC; from 1970-01-01 to 2999-12-31.
    #[param(inline)]
    pub since: Option<Day>,
    /// The last day, in UTC; from 1970-01-01 to 2999-12-31.
    #[param(inline)]
    pub until: Option<Day>,
    /// For admins of the installation. By default, only the current project is listed.
    pub all_projects: Option<bool>,
    #[param(minimum = 1, maximum = 200, default = 50)]
    pub limit: Option<u32>,
    /// `next_cursor` of the previous page.
    pub cursor: Option<i64>,
}
