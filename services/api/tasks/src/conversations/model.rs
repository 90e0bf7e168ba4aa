//! The history of a conversation.

use std::collections::BTreeMap;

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

/// The limits of a history for a prompt.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ModelHistoryRequest {
    pub lease_token: Uuid,
    /// Exactly this many turns, if they fit. By default up to 50, dropped in blocks.
    pub max_turns: Option<i32>,
    /// For all text, from 10,000 to 16 MiB. The default is 256 KiB.
    pub max_bytes: Option<i32>,
    /// For images and PDFs, including the task's own. The default is 16 MiB.
    pub max_media_bytes: Option<i32>,
    /// The tools whose shortened results are also returned whole.
    pub whole_results: Option<Vec<String>>,
}

impl Validate for ModelHistoryRequest {}

/// The earlier turns of a conversation, for a prompt.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct ModelHistory {
    /// Always false. Released SDKs require this member.
    pub use_transcripts: bool,
    /// Lists the `once` calls and steps of dropped turns.
    pub note: Option<String>,
    /// Oldest first.
    pub turns: Vec<ShortTurn>,
}

/// An earlier turn, shortened.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct ShortTurn {
    pub task_id: Uuid,
    pub message: String,
    pub files: Vec<ShortTurnFile>,
    /// Its answer.
    pub parts: Vec<TurnPart>,
    /// Says how it ended, what is left out, and what its child tasks did.
    pub note: Option<String>,
    /// Whether its model responded with `reasoning_content` or `reasoning_text`.
    pub has_plain_reasoning: bool,
    /// The length to which its results were cut.
    pub max_result_bytes: i32,
    /// JSON texts by the `number` of their part, for the tools in the request's `whole_results`.
    pub whole_results: Option<BTreeMap<String, Option<String>>>,
}

/// An input file of an earlier turn.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct ShortTurnFile {
    #[serde(flatten)]
    pub file: TaskFile,
    /// Whether the prompt has room for its content.
    pub is_shown: bool,
}

/// A text, reasoning or tool call of an earlier turn.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct TurnPart {
    /// `text`, `reasoning` or `call`.
    pub r#type: String,
    pub text: Option<String>,
    pub tool: Option<String>,
    /// JSON text.
    pub arguments: Option<String>,
    /// `succeeded`, `failed`, `unknown` or `not_run`.
    pub outcome: Option<String>,
    /// JSON text, with notes in place of base64 images and files.
    pub result: Option<String>,
    pub error: Option<String>,
    /// Set if `result` was cut to a string: the call's number in its turn.
    pub number: Option<i64>,
}
