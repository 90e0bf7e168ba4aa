//! Tasks as users see and manage them.

use devart_api_base::data::page::{Limit, Listed, Order, Page, page};
use devart_api_base::data::text_search::Searched;
use devart_api_base::model::task::{TaskPriority, TaskStatus, Trust};
use devart_kit::db::AsCaller;
use sqlx::types::Json;
use sqlx::{PgConnection, Postgres, QueryBuilder};
use uuid::Uuid;

use super::history::{Charge, TaskEvent};
use super::model::{NewTask, OutsideAct, Task, TaskCancellation, TaskChanges, TaskFilter};

/// The columns are listed explicitly, because only the agent that holds a task may see its lease
/// token. An unreadable payload is replaced with the reason, so that it cannot fail a whole list.
macro_rules! task_columns {
    () => {
        task_columns!(
            "devart.readable_json(payload)",
            "devart.readable_json(result)",
            "devart.waits_for(id)",
            "devart.is_replaced(id)"
        )
    };
    ($payload:literal, $result:literal, $waits_for:literal, $is_replaced:literal) => {
        concat!(
            "id, title, description, priority::text as priority, status::text as status,
             parent_task_id, workflow_run_id, template_id, service_id, agent_id,
             required_capabilities, ",
            $payload,
            " as payload, ",
            $result,
            " as result, attempt, retry_count, max_retries, last_error, run_at, wake,
             lease_expires_at, timeout_seconds, estimated_cost_usd, is_flagged, traceparent,
             created_by, created_at, claimed_at, finished_at, trust::text as trust, repository,
             replay_of, concurrency_key, concurrency_limit, customer, conversation,
             kind::text as kind, case when status in ('AWAITING_APPROVAL', 'WAITING') then ",
            $waits_for,
            " end as waits_for, case when conversation is not null then ",
            $is_replaced,
            " end as is_replaced"
        )
    };
}

// Omits `devart.readable_json`: the login role may not call functions in `devart`, and the payload
// has just been validated.
pub const CREATE: &str = concat!(
    "select ",
    task_columns!("payload", "result", "'people'", "false"),
    " from devart_private.create_task_as(
        $1, $2, title => $3, description => $4, priority => $5, payload => $6,
        parent_task_id => $7, service_id => $8, required_capabilities => $9, run_at => $10,
        max_retries => $11, estimated_cost_usd => $12, depends_on => $13, needs_approval => $14,
        traceparent => $15, idempotency_key => $16, timeout_seconds => $17,
        concurrency_key => $18, concurrency_limit => $19, customer => $20, conversation => $21,
        budget_usd => $22, files => $23, replaces => $24, on_question => $25,
        lease_seconds => $26, untrusted => $27, last_turn => $28)"
);

pub const UPDATE: &str = concat!(
    "select ",
    task_columns!(),
    " from devart.update_task($1, $2)"
);

pub const CANCEL: &str = concat!(
    "select ",
    task_columns!(),
    " from devart.cancel_task($1, $2, $3)"
);

pub const RETRY: &str = concat!("select ", task_columns!(), " from devart.retry_task($1)");

pub const TRUST: &str = concat!(
    "select ",
    task_columns!(),
    " from devart.trust_task($1, $2)"
);

/// Used by boards/data.rs.
pub const REPLAY: &str = concat!(
    "select ",
    task_columns!(),
    " from devart.replay_task($1, $2, $3)"
);

pub const FORK: &str = concat!(
    "select ",
    task_columns!(),
    " from devart.fork_task($1, $2, $3)"
);

pub const UNFLAG: &str = concat!(
    "select ",
    task_columns!(),
    " from devart.unflag_task($1, $2)"
);

pub const GET: &str = concat!(
    "select ",
    task_columns!(),
    " from devart.tasks where id = $1"
);

pub const ALL: &str = concat!("select ", task_columns!(), " from devart.tasks where true");

const EVENTS: &str = "
    select id, task_id, from_status::text as from_status, to_status::text as to_status, actor, at,
           attempt, devart.readable_json(detail) as detail
    from devart.task_events
    where task_id = ";

const CHARGES: &str = "
    select id, service_id, task_id, agent_id, attempt, amount_usd,
           devart.readable_json(usage) as usage, kind::text as kind, delegated_from, created_at,
           case when kind = 'settle' and reason = 'presumed' then (
               select h.presumed from devart.holds h where h.id = hold_id) end is true as presumed
    from devart.charges
    where task_id = $1
    order by id desc
    limit 200";

/// Creates a task as the caller.
pub async fn create(db: AsCaller<'_>, task: &NewTask) -> sqlx::Result<Task> {
    sqlx::query_as(CREATE)
        .bind(db.caller.role())
        .bind(db.caller.claims())
        .bind(&task.title)
        .bind(&task.description)
        .bind(task.priority.map(|priority| priority.as_str()))
        .bind(task.payload.argument())
        .bind(task.parent_task_id)
        .bind(task.service_id)
        .bind(&task.required_capabilities)
        .bind(task.run_at)
        .bind(task.max_retries)
        .bind(task.estimated_cost_usd)
        .bind(&task.depends_on)
        .bind(task.needs_approval)
        .bind(&task.traceparent)
        .bind(&task.idempotency_key)
        .bind(task.timeout_seconds)
        .bind(&task.concurrency_key)
        .bind(task.concurrency_limit)
        .bind(&task.customer)
        .bind(&task.conversation)
        .bind(task.budget_usd)
        .bind(&task.files)
        .bind(task.replaces)
        .bind(&task.on_question)
        .bind(task.lease_seconds)
        .bind(task.untrusted.unwrap_or(false))
        .bind(task.last_turn)
        .fetch_one(db.connection)
        .await
}

impl Listed for Task {
    type Place = Uuid;

    fn place(&self) -> Uuid {
        self.id
    }
}

/// The tasks the caller may see, newest first. `is_bounded` is true if policies limit the caller to
/// a few tasks, as they do for an agent.
pub async fn list(
    db: &mut PgConnection,
    filter: &TaskFilter,
    is_bounded: bool,
    limit: Limit,
) -> sqlx::Result<Page<Task>> {
    let mut query = filter.rows();
    if is_bounded || filter.asks_for_some() {
        query.push(" and id = any (");
        filter.push_ids(&mut query, filter.cursor, limit.rows() as i32);
        query.push(")");
    }
    page(db, query, filter.cursor, limit).await
}

impl Searched for TaskFilter {
    const SEARCH: &'static str = "devart.search_tasks";

    fn rows(&self) -> QueryBuilder<Postgres> {
        QueryBuilder::new(ALL)
    }

    /// Row-level security stops filters from using their indexes, so a function finds the ids
    /// (sql/idempotent/tasks/task_lists.sql).
    fn push_ids(&self, query: &mut QueryBuilder<Postgres>, before: Option<Uuid>, rows: i32) {
        query
            .push("array(select f.id from devart.find_tasks(q => ")
            .push_bind(self.words().map(str::to_owned))
            .push(", status => ")
            .push_bind(self.status.map(TaskStatus::as_str))
            .push("::text::devart.task_status, priority => ")
            .push_bind(self.priority.map(TaskPriority::as_str))
            .push("::text::devart.task_priority, agent_id => ")
            .push_bind(self.agent_id)
            .push(", workflow_run_id => ")
            .push_bind(self.workflow_run_id)
            .push(", flagged => ")
            .push_bind(self.flagged)
            .push(", trust => ")
            .push_bind(self.trust.map(Trust::as_str))
            .push("::text::devart.task_trust, since => ")
            .push_bind(self.since)
            .push(", until => ")
            .push_bind(self.until)
            .push(", event => ")
            .push_bind(self.event.clone())
            .push(", customer => ")
            .push_bind(self.customer.clone())
            .push(", conversation => ")
            .push_bind(self.conversation.clone())
            .push(", before => ")
            .push_bind(before)
            .push(", max_rows => ")
            .push_bind(rows)
            .push(") as f (id))");
    }
}

/// A task's children that the caller may see, newest first.
pub async fn children(
    db: &mut PgConnection,
    parent_id: Uuid,
    cursor: Option<Uuid>,
    limit: Limit,
) -> sqlx::Result<Page<Task>> {
    let mut query = QueryBuilder::new(ALL);
    query.push(" and parent_task_id = ").push_bind(parent_id);
    page(db, query, cursor, limit).await
}

/// One task, if the caller may see it.
pub async fn get(db: &mut PgConnection, id: Uuid) -> sqlx::Result<Task> {
    sqlx::query_as(GET).bind(id).fetch_one(db).await
}

impl Listed for TaskEvent {
    type Place = i64;
    const ORDER: Order = Order::OldestFirst;

    fn place(&self) -> i64 {
        self.id
    }
}

/// A task's history, oldest first. Outlives the task.
pub async fn events(
    db: &mut PgConnection,
    task_id: Uuid,
    cursor: Option<i64>,
    limit: Limit,
) -> sqlx::Result<Page<TaskEvent>> {
    let mut query = QueryBuilder::new(EVENTS);
    query.push_bind(task_id);
    page(db, query, cursor, limit).await
}

/// A task's charges, latest first.
pub async fn charges(db: &mut PgConnection, task_id: Uuid) -> sqlx::Result<Vec<Charge>> {
    sqlx::query_as(CHARGES).bind(task_id).fetch_all(db).await
}

/// Changes a task that is not running.
pub async fn update(db: &mut PgConnection, id: Uuid, changes: &TaskChanges) -> sqlx::Result<Task> {
    sqlx::query_as(UPDATE)
        .bind(id)
        .bind(Json(changes))
        .fetch_one(db)
        .await
}

/// Deletes a task that is not running.
pub async fn delete(db: &mut PgConnection, id: Uuid) -> sqlx::Result<()> {
    sqlx::query("select devart.delete_task($1)")
        .bind(id)
        .execute(db)
        .await?;
    Ok(())
}

/// Cancels a task that is not finished.
pub async fn cancel(db: &mut PgConnection, id: Uuid, it: &TaskCancellation) -> sqlx::Result<Task> {
    sqlx::query_as(CANCEL)
        .bind(id)
        .bind(&it.reason)
        .bind(it.descendants.unwrap_or(true))
        .fetch_one(db)
        .await
}

/// Retries a failed or cancelled task.
pub async fn retry(db: &mut PgConnection, id: Uuid) -> sqlx::Result<Task> {
    sqlx::query_as(RETRY).bind(id).fetch_one(db).await
}

/// Marks a task with untrusted input as trusted.
pub async fn trust(db: &mut PgConnection, id: Uuid, reason: &str) -> sqlx::Result<Task> {
    sqlx::query_as(TRUST)
        .bind(id)
        .bind(reason)
        .fetch_one(db)
        .await
}

/// Removes a task's cost flag.
pub async fn unflag(db: &mut PgConnection, id: Uuid, reason: &str) -> sqlx::Result<Task> {
    sqlx::query_as(UNFLAG)
        .bind(id)
        .bind(reason)
        .fetch_one(db)
        .await
}

/// The external actions for which the task needs approval.
pub async fn acts_to_approve(db: &mut PgConnection, id: Uuid) -> sqlx::Result<Vec<OutsideAct>> {
    let Json(acts) = sqlx::query_scalar("select to_jsonb(devart.acts_to_approve($1))")
        .bind(id)
        .fetch_one(db)
        .await?;
    Ok(acts)
}
