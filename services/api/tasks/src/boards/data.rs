//! Counts, timelines and bulk changes, for the console's boards and task page.

use devart_api_base::model::json::GivenJson;
use devart_api_base::model::task::{TaskCount, TaskPriority, Trust};
use sqlx::PgConnection;
use uuid::Uuid;

use super::model::{
    BulkChange, BulkOutcome, ChildSpan, CountFilter, Phase, Replay, StepSpan, TaskMessage, Timeline,
};
use crate::tasks::model::Task;

/// One extra row is fetched to detect whether there are more.
const MOST_PHASES: usize = 500;
const MOST_CHILDREN: usize = 200;

const COUNTS: &str = "
    select status::text as status, tasks, is_more
    from devart.task_counts(
        priority => $1::text::devart.task_priority, agent_id => $2, workflow_run_id => $3,
        flagged => $4, trust => $5::text::devart.task_trust)";
const PHASES: &str = "
    select id, status::text as status, since, until, attempt, agent_id, agent, spent_usd, held_usd,
           detail
    from devart.task_phases($1, $2)";
const STEPS: &str = "
    select * from (
        select s.key, s.effect::text as effect, s.status::text as status, s.attempt, s.tries,
               s.error, s.cost_usd, h.amount_usd as held_usd, s.started_at, s.finished_at
        from devart.task_steps s
        left join devart.holds h on h.id = s.hold_id
        where s.task_id = $1 order by s.started_at desc, s.key limit 500
    ) latest order by started_at, key";
const CHILDREN: &str = "
    select id, title, status::text as status, agent_id, created_at, claimed_at, finished_at,
           spent_usd, held_usd
    from devart.task_children($1, $2)";
const MESSAGES: &str = "select * from devart.task_messages($1)";
const CHANGE: &str = "
    select task_id, status::text as status, problem from devart.change_tasks($1, $2, $3)";

/// How many of these tasks there are in each status.
pub async fn counts(db: &mut PgConnection, filter: &CountFilter) -> sqlx::Result<Vec<TaskCount>> {
    sqlx::query_as(COUNTS)
        .bind(filter.priority.map(TaskPriority::as_str))
        .bind(filter.agent_id)
        .bind(filter.workflow_run_id)
        .bind(filter.flagged)
        .bind(filter.trust.map(Trust::as_str))
        .fetch_all(db)
        .await
}

/// A task's timeline. It has no phases if the task never existed or the caller may not see it.
pub async fn timeline(db: &mut PgConnection, id: Uuid) -> sqlx::Result<Timeline> {
    let mut phases: Vec<Phase> = sqlx::query_as(PHASES)
        .bind(id)
        .bind(MOST_PHASES as i32 + 1)
        .fetch_all(&mut *db)
        .await?;
    let steps: Vec<StepSpan> = sqlx::query_as(STEPS).bind(id).fetch_all(&mut *db).await?;
    let mut children: Vec<ChildSpan> = sqlx::query_as(CHILDREN)
        .bind(id)
        .bind(MOST_CHILDREN as i32 + 1)
        .fetch_all(db)
        .await?;
    let has_earlier = phases.len() > MOST_PHASES;
    if has_earlier {
        phases.remove(0);
    }
    let has_more_children = children.len() > MOST_CHILDREN;
    children.truncate(MOST_CHILDREN);
    Ok(Timeline {
        phases,
        has_earlier,
        steps,
        children,
        has_more_children,
    })
}

/// Notifications that devart sent about a task.
pub async fn messages(db: &mut PgConnection, id: Uuid) -> sqlx::Result<Vec<TaskMessage>> {
    sqlx::query_as(MESSAGES).bind(id).fetch_all(db).await
}

/// Runs a task again, as a new task.
pub async fn replay(
    db: &mut PgConnection,
    id: Uuid,
    replay: &Replay,
    key: Option<&str>,
) -> sqlx::Result<Task> {
    sqlx::query_as(crate::tasks::data::REPLAY)
        .bind(id)
        .bind(replay.payload.as_ref().map(GivenJson::argument))
        .bind(key)
        .fetch_one(db)
        .await
}

/// Applies one action to many tasks, each of which succeeds or fails independently.
pub async fn change(db: &mut PgConnection, change: &BulkChange) -> sqlx::Result<Vec<BulkOutcome>> {
    sqlx::query_as(CHANGE)
        .bind(&change.task_ids)
        .bind(change.action.as_str())
        .bind(&change.reason)
        .fetch_all(db)
        .await
}
