//! The history of a conversation.

use devart_api_base::model::Validate;
use devart_api_base::model::file::TaskFile;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sqlx::FromRow;
use utoipa::ToSchema;
use uuid::Uuid;

/// Which earlier turns to read.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TurnsRequest {
    pub lease_token: Uuid,
    /// `next_cursor` of the previous page.
    pub cursor: Option<String>,
}

impl Validate for TurnsRequest {}

/// An earlier turn of a conversation.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct Turn {
    #[serde(skip)]
    pub turn: i64,
    #[sqlx(rename = "id")]
    pub task_id: Uuid,
    pub title: String,
    pub description: Option<String>,
    pub payload: Value,
    pub result: Option<Value>,
    #[sqlx(json)]
    pub files: Vec<TaskFile>,
}

/// A page of turns, newest first.
#[derive(Debug, Serialize, ToSchema)]
pub struct Turns {
    pub items: Vec<Turn>,
    pub next_cursor: Option<String>,
}
