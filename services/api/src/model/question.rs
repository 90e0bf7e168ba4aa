//! Questions that tasks ask their customers.

use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use utoipa::ToSchema;
use uuid::Uuid;

use super::Validate;
use super::json::SmallJson;
use super::scalar::Timestamp;
use crate::error::{ApiError, ApiResult};

/// An open question.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Question {
    pub id: Uuid,
    pub task_id: Uuid,
    /// `question`, or `approval` to confirm a tool call with true or false.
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
}

/// A question to ask.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewQuestion {
    pub lease_token: Uuid,
    /// The question's name among the task's steps, under which the answer is kept.
    #[schema(min_length = 1, max_length = 200)]
    pub step: String,
    #[schema(min_length = 1, max_length = 10000)]
    pub text: String,
    /// The JSON Schema of the answer, at most 32 KiB.
    #[schema(value_type = Option<Object>)]
    pub schema: Option<SmallJson>,
    /// A day when left out.
    #[schema(minimum = 0, maximum = 4_294_967_295_u32)]
    pub expires_in_seconds: Option<u32>,
}

/// The answer to a question.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct QuestionAnswer {
    /// At most 64 KiB.
    #[schema(value_type = Value)]
    pub answer: SmallJson,
}

impl Validate for NewQuestion {
    // The database calls this argument `question`.
    fn validate(&self) -> ApiResult<()> {
        match self.text.chars().count() {
            1..=10_000 => Ok(()),
            _ => Err(ApiError::invalid(
                "text",
                "text must be 1 to 10000 characters long",
            )),
        }
    }
}

impl Validate for QuestionAnswer {}
