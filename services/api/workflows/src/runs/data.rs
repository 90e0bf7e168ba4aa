//! Runs of workflows.

use devart_api_base::data::page::{Limit, Listed, Page, page};
use sqlx::{PgConnection, Postgres, QueryBuilder};
use uuid::Uuid;

use super::model::{Fork, NewRun, Run, RunDetail, RunFilter, RunStatus, RunTemplate};

macro_rules! run_columns {
    () => {
        "id, workflow_id,
         (select w.name from devart.workflows w where w.id = workflow_id) as workflow,
         (select w.version from devart.workflows w where w.id = workflow_id) as version,
         status::text as status, devart.readable_json(variables) as variables, reason,
         started_by, started_at, finished_at, devart.run_cost(id) as cost_usd,
         trust::text as trust, forked_from, schedule_id,
         (select count(*) from devart.run_nodes n
          where n.run_id = id and n.template_id is not null) as templates_total,
         (select count(*) from devart.run_nodes n
          where n.run_id = id and n.template_id is not null and n.status in ('DONE', 'SKIPPED'))
             as templates_done"
    };
}

const ALL: &str = concat!(
    "select ",
    run_columns!(),
    " from devart.workflow_runs where true"
);
const GET: &str = concat!(
    "select ",
    run_columns!(),
    " from devart.workflow_runs where id = $1"
);
const TEMPLATES: &str = "
    select key, position, level, depends_on, status::text as status, reason, items, done, failed,
           task_id, started_at, finished_at, cost_usd
    from devart.run_templates($1)";
const CANCEL: &str = concat!("select ", run_columns!(), " from devart.cancel_run($1, $2)");
const RETRY: &str = concat!("select ", run_columns!(), " from devart.retry_run($1)");

impl Listed for Run {
    type Place = Uuid;

    fn place(&self) -> Uuid {
        self.id
    }
}

/// The runs the caller may see, newest first.
pub async fn list(
    db: &mut PgConnection,
    filter: &RunFilter,
    limit: Limit,
) -> sqlx::Result<Page<Run>> {
    let mut query = QueryBuilder::<Postgres>::new(ALL);
    if filter.status.is_some() || filter.workflow_id.is_some() {
        // Row-level security stops the filter from using its index, so a function finds the ids
        // (sql/idempotent/tasks/task_lists.sql).
        query
            .push(" and id = any (array(select f.id from devart.find_runs(status => ")
            .push_bind(filter.status.map(RunStatus::as_str))
            .push("::text::devart.run_status, workflow_id => ")
            .push_bind(filter.workflow_id)
            .push(", before => ")
            .push_bind(filter.cursor)
            .push(", max_rows => ")
            .push_bind(limit.rows() as i32)
            .push(") as f (id)))");
    }
    page(db, query, filter.cursor, limit).await
}

/// One run.
pub async fn get(db: &mut PgConnection, id: Uuid) -> sqlx::Result<Run> {
    sqlx::query_as(GET).bind(id).fetch_one(db).await
}

/// One run, with the progress of each task template.
pub async fn detail(db: &mut PgConnection, id: Uuid) -> sqlx::Result<RunDetail> {
    let run = get(db, id).await?;
    let templates: Vec<RunTemplate> = sqlx::query_as(TEMPLATES).bind(id).fetch_all(db).await?;
    Ok(RunDetail { run, templates })
}

/// Starts a run of a workflow.
pub async fn trigger(
    db: &mut PgConnection,
    workflow_id: Uuid,
    run: &NewRun,
    key: Option<&str>,
) -> sqlx::Result<Run> {
    let id = sqlx::query_scalar("select devart.trigger_workflow($1, $2, $3, $4, $5)")
        .bind(workflow_id)
        .bind(run.variables.argument())
        .bind(key)
        .bind(&run.customer)
        .bind(run.budget_usd)
        .fetch_one(&mut *db)
        .await?;
    get(db, id).await
}

/// Cancels a run and its unfinished tasks.
pub async fn cancel(db: &mut PgConnection, id: Uuid, reason: Option<&str>) -> sqlx::Result<Run> {
    sqlx::query_as(CANCEL)
        .bind(id)
        .bind(reason)
        .fetch_one(db)
        .await
}

/// Retries a failed run.
pub async fn retry(db: &mut PgConnection, id: Uuid) -> sqlx::Result<Run> {
    sqlx::query_as(RETRY).bind(id).fetch_one(db).await
}

/// Starts a run with the results of an earlier one.
pub async fn fork(
    db: &mut PgConnection,
    id: Uuid,
    fork: &Fork,
    key: Option<&str>,
) -> sqlx::Result<Run> {
    let id = sqlx::query_scalar("select devart.fork_run($1, $2, $3, $4, $5)")
        .bind(id)
        .bind(&fork.from_key)
        .bind(fork.variables.argument())
        .bind(key)
        .bind(&fork.without)
        .fetch_one(&mut *db)
        .await?;
    get(db, id).await
}
