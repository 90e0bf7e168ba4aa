//! Completing several tasks in one request.

use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::model::Validate;
use devart_api_base::model::label::Label;
use devart_api_base::model::task::TaskStatus;
use devart_api_base::openapi::Problem;
use devart_core::{json, status};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use serde_json::value::RawValue;
use utoipa::ToSchema;
use uuid::Uuid;

const MAX_ITEMS: usize = 100;

/// Tasks to mark DONE.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TaskCompletions {
    #[schema(min_items = 1, max_items = 100)]
    pub items: Vec<TaskCompletion>,
}

/// A task to mark DONE.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TaskCompletion {
    pub task_id: Uuid,
    pub lease_token: Uuid,
    /// At most 256 KiB, with the same JSON restrictions as a task's payload.
    #[schema(value_type = Option<Value>)]
    result: Option<Box<RawValue>>,
}

/// The outcome of each completion, in the order of the request.
#[derive(Debug, Serialize, ToSchema)]
pub struct CompletionOutcomes {
    pub items: Vec<CompletionOutcome>,
}

/// The status DONE, or the problem that kept the task from being completed.
#[derive(Debug, Serialize, ToSchema)]
pub struct CompletionOutcome {
    pub task_id: Uuid,
    pub status: Option<TaskStatus>,
    #[schema(value_type = Option<Problem>)]
    pub problem: Option<Value>,
}

impl TaskCompletion {
    /// The result as text. It is checked here, not with the body, so that it fails only its item.
    ///
    /// # Errors
    /// 422 for a result that cannot be stored.
    pub fn result(&self) -> ApiResult<Option<&str>> {
        let Some(result) = &self.result else {
            return Ok(None);
        };
        json::check_text(result.get(), json::MAX_TASK_BYTES)
            .map_err(|reason| ApiError::invalid("result", format!("result: {reason}")))?;
        Ok(Some(result.get()))
    }
}

impl CompletionOutcome {
    pub fn new(task_id: Uuid, error: Option<ApiError>) -> Self {
        Self {
            task_id,
            status: error.is_none().then_some(Label(status::TaskStatus::Done)),
            problem: error.map(|error| error.document()),
        }
    }
}

impl Validate for TaskCompletions {
    fn validate(&self) -> ApiResult<()> {
        match self.items.len() {
            1..=MAX_ITEMS => Ok(()),
            _ => Err(ApiError::invalid("items", "items must list 1 to 100 tasks")),
        }
    }
}
