//! What an agent did, as read from its model calls.

use devart_api_base::model::scalar::Timestamp;
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};
use uuid::Uuid;

/// Where to continue reading.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct TaskActivityQuery {
    /// The `call_id` of the last item that you have.
    pub after: Option<Uuid>,
}

/// The next model calls of a task.
#[derive(Debug, Serialize, ToSchema)]
pub struct TaskActivity {
    pub items: Vec<CallActivity>,
}

/// What one model call added to the conversation.
#[derive(Debug, Serialize, ToSchema)]
pub struct CallActivity {
    pub call_id: Uuid,
    pub attempt: Option<i32>,
    pub created_at: Timestamp,
    /// Why the call did not succeed.
    pub error: Option<String>,
    /// False if `record_model_bodies` was off, its bodies were deleted, or it was never sent.
    pub is_recorded: bool,
    /// The request's new prompts and results, and then the response's messages and commands.
    pub entries: Vec<ActivityEntry>,
}

/// A `prompt` is a text for the model, and a `message` is one from it. A `command` is any tool call
/// that it asked for.
#[derive(Debug, Clone, Copy, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ActivityKind {
    Prompt,
    Message,
    Command,
    Result,
}

/// A prompt, a message, a command or a result.
#[derive(Debug, Serialize, ToSchema)]
pub struct ActivityEntry {
    pub kind: ActivityKind,
    /// A command and its result have the same key. Commands with equal keys are answered in order.
    pub key: Option<String>,
    /// A command's tool.
    pub tool: Option<String>,
    /// For a command: its command line, or else its arguments.
    pub text: String,
    /// The middle of `text` is left out. The model call has all of it.
    pub truncated: bool,
}
