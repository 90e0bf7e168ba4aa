//! Users' saved views of lists.

use devart_api_base::model::Validate;
use devart_api_base::model::scalar::Timestamp;
use serde::{Deserialize, Serialize};
use sqlx::FromRow;
use utoipa::ToSchema;
use uuid::Uuid;

/// A view of a list.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct SavedView {
    pub id: Uuid,
    #[schema(example = "tasks")]
    pub page: String,
    pub name: String,
    /// The query string of the page's URL.
    #[schema(example = "status=FAILED&flagged=true")]
    pub query: String,
    pub updated_at: Timestamp,
}

/// All saved views of a user.
#[derive(Debug, Serialize, ToSchema)]
pub struct SavedViews {
    /// By page and name; at most 100.
    pub items: Vec<SavedView>,
}

/// A view to save. Replaces one with the same page and name.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewView {
    #[schema(min_length = 1, max_length = 50)]
    pub page: String,
    #[schema(min_length = 1, max_length = 100)]
    pub name: String,
    #[schema(max_length = 2000)]
    pub query: String,
}

impl Validate for NewView {}
