//! Short ids: the last 8 characters of an id.

use serde::Serialize;
use sqlx::FromRow;
use utoipa::ToSchema;
use uuid::Uuid;

/// Everything that has a short id; usually one item or none.
#[derive(Debug, Serialize, ToSchema)]
pub struct ShortIdMatches {
    pub items: Vec<ShortIdMatch>,
}

/// A resource that matches a short id.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct ShortIdMatch {
    /// task, run, approval, agent, service, sandbox or document.
    pub kind: String,
    pub id: Uuid,
}
