//! Writes to the output streams of tasks.

use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::model::Validate;
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::value::RawValue;
use sqlx::FromRow;
use utoipa::ToSchema;
use uuid::Uuid;

/// New output of up to 1,000 tasks.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct StreamWrites {
    pub writes: Vec<StreamWrite>,
}

/// New output of one task.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct StreamWrite {
    pub task_id: Uuid,
    pub lease_token: Uuid,
    /// How many items this attempt has sent before. It makes repeating a request safe.
    pub offset: u32,
    pub items: Vec<StreamItem>,
}

/// Either `chunk` or `replay`.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct StreamItem {
    /// Any JSON, at most 256 KiB.
    #[serde(
        default,
        deserialize_with = "json_text",
        skip_serializing_if = "Option::is_none"
    )]
    #[schema(value_type = Option<Value>)]
    pub chunk: Option<String>,
    /// The key of a step or the id of a tool call that was replayed with `streamed`. It stands for
    /// the chunks of the original.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replay: Option<String>,
    /// The keys of the enclosing steps, and the ids of the enclosing tool calls.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub within: Option<Vec<String>>,
}

/// The outcome of each write, in the order of the request.
#[derive(Debug, Serialize, ToSchema)]
pub struct StreamResults {
    pub results: Vec<StreamResult>,
}

/// The outcome of one write. A refused write stores nothing.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct StreamResult {
    pub task_id: Uuid,
    /// `ok`, `lease_lost`, `too_large` or `invalid_argument`.
    pub code: String,
    pub detail: Option<String>,
}

/// A server-sent event of a task's stream.
#[derive(Debug, Serialize, ToSchema)]
pub struct StreamEvent {
    /// `chunk`, `reset`, `status`, `question` or `end`.
    pub event: String,
    /// JSON text.
    pub data: String,
    /// With `chunk` and `reset`: the value for `Last-Event-ID`.
    pub id: Option<String>,
}

/// As text, a chunk keeps its key order and can contain characters that jsonb refuses.
fn json_text<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<String>, D::Error> {
    let text: Box<str> = Box::<RawValue>::deserialize(deserializer)?.into();
    Ok(Some(text.into()))
}

impl Validate for StreamWrites {
    const BODY_MEBIBYTES: usize = 4;

    fn validate(&self) -> ApiResult<()> {
        let mut items = self.writes.iter().flat_map(|write| &write.items);
        if items.any(|item| item.chunk.is_some() == item.replay.is_some()) {
            return Err(ApiError::invalid(
                "writes",
                "each item must have either chunk or replay",
            ));
        }
        Ok(())
    }
}
