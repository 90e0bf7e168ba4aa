//! Forks of a task's record.

use devart_api_base::model::Validate;
use serde::Deserialize;
use utoipa::ToSchema;

/// The starting point and required capabilities of a fork.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TaskFork {
    /// The `number` of the first model call that is made again.
    #[schema(minimum = 1)]
    pub from_call: i32,
    /// The fork's required capabilities; by default the original's.
    pub capabilities: Option<Vec<String>>,
}

impl Validate for TaskFork {}
