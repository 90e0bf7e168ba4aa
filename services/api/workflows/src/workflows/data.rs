//! Workflows: graphs of task templates.

use devart_api_base::data::page::{Limit, Listed, Order, Page, page};
use sqlx::{PgConnection, Postgres, QueryBuilder};
use uuid::Uuid;

use super::model::{NewWorkflow, Template, Workflow, WorkflowFilter, WorkflowOverwrite};

macro_rules! workflow_columns {
    () => {
        "id, name, version, description, is_active,
         devart.readable_json(variables_schema) as variables_schema, timeout_seconds,
         devart.readable_json(definition) as definition, created_by, created_at"
    };
}

const ALL: &str = concat!(
    "select ",
    workflow_columns!(),
    " from devart.workflows where true"
);
const GET: &str = concat!(
    "select ",
    workflow_columns!(),
    " from devart.workflows where id = $1"
);
const CREATE: &str = concat!(
    "select ",
    workflow_columns!(),
    " from devart.create_workflow($1, $2, $3)"
);
const ACTIVATE: &str = concat!(
    "select ",
    workflow_columns!(),
    " from devart.set_workflow_activation($1, $2)"
);
const TEMPLATES: &str = "
    select id, key, title_template, description_template,
           devart.readable_json(payload_template) as payload_template,
           priority::text as priority, required_capabilities, service_id, estimated_cost_usd,
           depends_on, condition, when_unmet, for_each, max_items, max_parallel, min_success,
           needs_approval, max_retries, timeout_seconds, when_exhausted, compensate_with, position,
           level, concurrency_key, concurrency_limit, assign - 'has_variable_prompt' as assign
    from devart.task_templates
    where workflow_id = ";

impl Listed for Workflow {
    type Place = Uuid;

    fn place(&self) -> Uuid {
        self.id
    }
}

impl Listed for Template {
    type Place = i32;
    const ORDER: Order = Order::By("position");

    fn place(&self) -> i32 {
        self.position
    }
}

/// The workflows the caller may see, newest first.
pub async fn list(
    db: &mut PgConnection,
    filter: &WorkflowFilter,
    limit: Limit,
) -> sqlx::Result<Page<Workflow>> {
    let mut query = QueryBuilder::<Postgres>::new(ALL);
    if let Some(name) = &filter.name {
        query.push(" and name = ").push_bind(name.clone());
    }
    page(db, query, filter.cursor, limit).await
}

/// One version of a workflow.
pub async fn get(db: &mut PgConnection, id: Uuid) -> sqlx::Result<Workflow> {
    sqlx::query_as(GET).bind(id).fetch_one(db).await
}

/// A workflow's task templates, in order. Empty if the caller cannot see the workflow.
pub async fn templates(
    db: &mut PgConnection,
    id: Uuid,
    cursor: Option<i32>,
    limit: Limit,
) -> sqlx::Result<Page<Template>> {
    let mut query = QueryBuilder::<Postgres>::new(TEMPLATES);
    query.push_bind(id);
    page(db, query, cursor, limit).await
}

/// Creates a workflow, or a new version of one.
pub async fn create(
    db: &mut PgConnection,
    workflow: &NewWorkflow,
    how: &WorkflowOverwrite,
) -> sqlx::Result<Workflow> {
    sqlx::query_as(CREATE)
        .bind(workflow.0.argument())
        .bind(how.overwrite.unwrap_or(true))
        .bind(how.based_on)
        .fetch_one(db)
        .await
}

/// Fails as [`create`] would, but stores nothing.
pub async fn check(
    db: &mut PgConnection,
    workflow: &NewWorkflow,
    how: &WorkflowOverwrite,
) -> sqlx::Result<()> {
    sqlx::query("savepoint dry_run").execute(&mut *db).await?;
    create(db, workflow, how).await?;
    sqlx::query("rollback to savepoint dry_run")
        .execute(db)
        .await?;
    Ok(())
}

/// Activates or deactivates a version.
pub async fn activate(db: &mut PgConnection, id: Uuid, active: bool) -> sqlx::Result<Workflow> {
    sqlx::query_as(ACTIVATE)
        .bind(id)
        .bind(active)
        .fetch_one(db)
        .await
}
