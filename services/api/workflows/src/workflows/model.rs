//! Workflows: graphs of task templates.

use devart_api_base::model::json::GivenJson;
use devart_api_base::model::scalar::{Timestamp, Usd};
use devart_api_base::model::task::TaskPriority;
use devart_api_base::model::{Validate, published_schema};
use devart_core::json::MAX_READABLE_BYTES;
use devart_core::workflow::JSON_SCHEMA;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sqlx::FromRow;
use utoipa::openapi::{RefOr, Schema};
use utoipa::{IntoParams, PartialSchema, ToSchema};
use uuid::Uuid;

/// A version of a workflow.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct Workflow {
    pub id: Uuid,
    pub name: String,
    pub version: i32,
    pub description: Option<String>,
    /// Whether it can be started.
    pub is_active: bool,
    /// The JSON Schema of a run's variables.
    pub variables_schema: Value,
    /// Timeout of a run, excluding time spent waiting for approval.
    pub timeout_seconds: Option<i32>,
    /// The original definition.
    pub definition: Value,
    pub created_by: Option<Uuid>,
    pub created_at: Timestamp,
}

/// A workflow to create. The database validates it, and reports the path of any error.
#[derive(Debug, Deserialize)]
#[serde(transparent)]
pub struct NewWorkflow(pub GivenJson<MAX_READABLE_BYTES>);

impl PartialSchema for NewWorkflow {
    fn schema() -> RefOr<Schema> {
        let schema = serde_json::from_str(JSON_SCHEMA);
        published_schema::of(&schema.expect("the published schema is JSON"))
    }
}

impl ToSchema for NewWorkflow {}

/// A task template.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct Template {
    pub id: Uuid,
    pub key: String,
    pub title_template: String,
    pub description_template: Option<String>,
    pub payload_template: Value,
    pub priority: Option<TaskPriority>,
    pub required_capabilities: Vec<String>,
    pub service_id: Option<Uuid>,
    pub estimated_cost_usd: Option<Usd>,
    pub depends_on: Vec<String>,
    pub condition: Option<String>,
    /// The action to take when the condition is not met: skip, skip_cascade or fail.
    pub when_unmet: String,
    /// An expression that returns a list. One task is created for each element.
    pub for_each: Option<String>,
    pub max_items: Option<i32>,
    pub max_parallel: Option<i32>,
    pub min_success: Option<i32>,
    pub needs_approval: bool,
    pub max_retries: i32,
    pub timeout_seconds: Option<i32>,
    /// The concurrency key of its tasks, which may contain placeholders.
    pub concurrency_key: Option<String>,
    pub concurrency_limit: Option<i32>,
    /// The action to take when its task fails permanently: fail_run, skip, skip_cascade or
    /// compensate.
    pub when_exhausted: String,
    pub compensate_with: Option<String>,
    /// What its assignments ask for, as in the definition. Null for ordinary tasks.
    pub assign: Option<Value>,
    /// Position in dependency order, from 0.
    pub position: i32,
    /// Depth in the dependency graph.
    pub level: i32,
}

/// Which part of a workflow's templates to list, in their order.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct TemplateQuery {
    #[param(minimum = 1, maximum = 200, default = 50)]
    pub limit: Option<u32>,
    /// `next_cursor` of the previous page.
    pub cursor: Option<i32>,
}

/// Which workflows to list, newest first.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct WorkflowFilter {
    /// Only versions of the workflow with this name.
    pub name: Option<String>,
    #[param(minimum = 1, maximum = 200, default = 50)]
    pub limit: Option<u32>,
    /// `next_cursor` of the previous page.
    pub cursor: Option<Uuid>,
}

/// What a new version may take the place of.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct WorkflowOverwrite {
    /// If false, a name that is taken is refused with 409, unless `based_on` is its newest version.
    /// Default: true.
    pub overwrite: Option<bool>,
    /// The id of the version that was edited.
    pub based_on: Option<Uuid>,
    /// Only validate the definition: nothing is stored, and the status is 204.
    pub dry_run: Option<bool>,
}

/// Whether a version can be started.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct WorkflowActivation {
    pub active: bool,
}

impl Validate for NewWorkflow {}
impl Validate for WorkflowActivation {}
