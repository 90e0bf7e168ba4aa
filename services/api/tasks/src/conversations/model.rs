//! The history of a conversation.

use devart_api_base::model::Validate;
use devart_api_base::model::file::TaskFile;
use devart_api_base::model::output::TaskOutput;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use serde_json::value::RawValue;
use sqlx::FromRow;
use utoipa::{IntoParams, ToSchema};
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

/// Which turns of a conversation to read.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct TranscriptFilter {
    pub conversation: String,
    /// If set, no turns are returned for a conversation that belongs to another customer.
    pub customer: Option<String>,
    /// `next_cursor` of the previous page.
    pub cursor: Option<String>,
}

/// A turn as its customer saw it.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Transcript {
    pub task_id: Uuid,
    /// The description, or else the title.
    pub message: String,
    /// Its input files.
    pub files: Vec<TaskFile>,
    /// The chunks of its stream, with each run of text or of deltas joined into one.
    #[schema(value_type = Vec<Value>)]
    pub chunks: Vec<Box<RawValue>>,
    pub output: TaskOutput,
    /// Only for an agent: the recorded tool calls, oldest first.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tool_calls: Option<Vec<TranscriptCall>>,
    /// Only for an agent: tells a model that the turn did not finish, and which files it sent.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub note: Option<String>,
}

/// A tool call of an earlier turn.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct TranscriptCall {
    /// The `toolCallId` under which the turn streamed the call, if it did.
    pub call_id: Option<String>,
    pub tool: String,
    /// JSON text.
    pub arguments: String,
    /// `succeeded`, `failed`, `unknown` or `not_run`.
    pub outcome: String,
    /// JSON text.
    pub result: Option<String>,
    pub error: Option<String>,
}

/// A page of transcripts, newest first.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Transcripts {
    pub items: Vec<Transcript>,
    pub next_cursor: Option<String>,
}
