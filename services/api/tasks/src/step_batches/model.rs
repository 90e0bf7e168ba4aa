//! Reading and saving many steps in one request.

use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::model::Validate;
use devart_api_base::model::scalar::Usd;
use devart_api_base::model::step::StepEffect;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use sqlx::FromRow;
use sqlx::types::Json;
use utoipa::ToSchema;
use uuid::Uuid;

use crate::steps::model::StepJson;

const MAX_ITEMS: usize = 100;

/// A request for a page of a task's steps.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct RecordedStepsRequest {
    pub lease_token: Uuid,
    /// `next_cursor` of the previous page.
    #[schema(max_length = 200)]
    pub cursor: Option<String>,
}

/// Up to 1,000 steps and waits, by key.
#[derive(Debug, Serialize, ToSchema)]
pub struct RecordedSteps {
    pub items: Vec<RecordedStep>,
    /// Pass it as `cursor` for the next page; null on the last one.
    pub next_cursor: Option<String>,
}

/// A step that the task has begun or finished.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct RecordedStep {
    pub key: String,
    /// True: use `result`. False: begin the step.
    pub is_replayable: bool,
    /// With the keys in the order in which they were saved.
    #[schema(value_type = Option<Value>)]
    pub result: Option<Json<Box<RawValue>>>,
    /// How many times it started.
    pub tries: i32,
    /// The step's cost, which is not charged again.
    pub cost_usd: Option<Usd>,
}

/// Steps to save, of any of the agent's tasks.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct FinishedSteps {
    #[schema(min_items = 1, max_items = 100)]
    pub items: Vec<FinishedStep>,
}

/// A step that ran without having been begun.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct FinishedStep {
    pub task_id: Uuid,
    pub lease_token: Uuid,
    #[schema(min_length = 1, max_length = 200)]
    pub key: String,
    /// `pure` or `idempotent`.
    pub effect: StepEffect,
    #[schema(value_type = Option<Value>)]
    pub result: Option<StepJson>,
    /// How long it took.
    #[serde(default)]
    #[schema(minimum = 0, maximum = 4_294_967_295_u32)]
    pub milliseconds: u32,
}

/// The outcome of each item, in the order of the request.
#[derive(Debug, Serialize, ToSchema)]
pub struct SavedSteps {
    /// False: begin and complete that step by itself.
    pub saved: Vec<bool>,
}

impl Validate for RecordedStepsRequest {}

impl Validate for FinishedSteps {
    fn validate(&self) -> ApiResult<()> {
        match self.items.len() {
            1..=MAX_ITEMS => Ok(()),
            _ => Err(ApiError::invalid("items", "items must list 1 to 100 steps")),
        }
    }
}
