//! The installation's configuration as one document.

use devart_api_base::model::Validate;
use devart_api_base::model::json::GivenJson;
use devart_core::json::MAX_READABLE_BYTES;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;

type Document = GivenJson<MAX_READABLE_BYTES>;

/// A configuration to apply.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewConfig {
    /// A document that matches `/api/config/schema`.
    #[schema(value_type = Value, example = json!({"version": 1}))]
    pub config: Document,
    /// Remove or reset everything that the document omits.
    #[serde(default)]
    pub prune: bool,
    /// Check the document and list the changes without making them.
    #[serde(default)]
    pub dry_run: bool,
}

/// The result of applying a configuration.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct AppliedConfig {
    pub changes: Vec<ConfigChange>,
    pub warnings: Vec<ConfigWarning>,
}

/// One changed entry. Secrets are masked.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct ConfigChange {
    #[schema(example = "projects.support.budget.usd")]
    pub path: String,
    /// Null if the entry is added.
    pub before: Value,
    /// Null if the entry is removed.
    pub after: Value,
}

/// An entry that was skipped or needs attention.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct ConfigWarning {
    pub path: String,
    pub message: String,
}

impl Validate for NewConfig {}
