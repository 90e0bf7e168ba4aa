//! The question of a task, which approvals also show.

use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use utoipa::ToSchema;
use uuid::Uuid;

use super::scalar::Timestamp;

/// An open question.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Question {
    pub id: Uuid,
    pub task_id: Uuid,
    /// `question`, `approval` to confirm a tool call with true or false, or `connection`, which is
    /// answered by connecting an account and declined with false.
    pub kind: String,
    pub text: String,
    /// The JSON Schema of the answer. Without one, the answer is a string.
    #[schema(value_type = Option<Value>)]
    pub schema: Option<Box<RawValue>>,
    /// The tool of an approval.
    pub tool: Option<String>,
    /// The tool's exact arguments.
    #[schema(value_type = Option<Value>)]
    pub arguments: Option<Box<RawValue>>,
    pub expires_at: Timestamp,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub connection: Option<AskedConnection>,
}

/// The account that a task waits for.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct AskedConnection {
    pub server: String,
    /// `shared`, `user` or `customer`.
    pub account: String,
    pub user_id: Option<Uuid>,
}
