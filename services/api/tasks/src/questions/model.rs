//! Questions that tasks ask their customers.

use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::model::Validate;
use devart_api_base::model::json::SmallJson;
use serde::Deserialize;
use utoipa::ToSchema;
use uuid::Uuid;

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
