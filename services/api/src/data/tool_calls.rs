//! Calls of function tools and of tool servers.

use sqlx::{PgConnection, Postgres, QueryBuilder};
use uuid::Uuid;

use super::page::{Limit, Listed, Page, page};
use crate::model::tool_call::{NewToolCall, ToolCall, ToolCallEnd, ToolCallFilter, ToolCallPermit};

/// A replay shows the texts of its original. A function tool cannot outlast its attempt.
macro_rules! select_calls {
    ($texts:literal) => {
        concat!(
            "select id, task_id, attempt, agent_id, server, tool, error, effect::text, replay_of,
                 replay_of is not null as replayed, approval_id, cost_usd, created_at, finished_at,
                 case when outcome = 'running' and server is null and not exists (
                     select from devart.tasks t
                     where t.id = c.task_id and t.attempt = c.attempt and t.status = 'IN_PROGRESS')
                 then 'unknown' else outcome end as outcome, key_id, ",
            $texts,
            " from devart.tool_calls c left join lateral (
                  select r.arguments, r.result from devart.tool_calls r
                  where r.id = coalesce(c.replay_of, c.id)) o on true"
        )
    };
}

const LIST: &str = select_calls!(
    "substr(o.arguments, 1, 4000) as arguments, substr(o.result, 1, 4000) as result,
     concat(substr(o.arguments, 4001, 1), substr(o.result, 4001, 1)) <> '' as truncated"
);
const GET: &str = concat!(
    select_calls!("o.arguments, o.result, false as truncated"),
    " where id = $1"
);

impl Listed for ToolCall {
    type Place = Uuid;

    fn place(&self) -> Uuid {
        self.id
    }
}

/// The calls that the caller may see, newest first.
pub async fn list(
    db: &mut PgConnection,
    filter: &ToolCallFilter,
    limit: Limit,
) -> sqlx::Result<Page<ToolCall>> {
    let mut query = QueryBuilder::<Postgres>::new(LIST);
    match filter.task_id {
        Some(task_id) => query.push(" where task_id = ").push_bind(task_id),
        None => query.push(" where true"),
    };
    // A fork's inherited calls appear when it replays them.
    query.push(" and attempt is distinct from 0");
    page(db, query, filter.cursor, limit).await
}

pub async fn get(db: &mut PgConnection, id: Uuid) -> sqlx::Result<Option<ToolCall>> {
    sqlx::query_as(GET).bind(id).fetch_optional(db).await
}

pub async fn begin(
    db: &mut PgConnection,
    task_id: Uuid,
    call: &NewToolCall,
) -> sqlx::Result<ToolCallPermit> {
    sqlx::query_as(
        "select * from devart.begin_tool_call($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11)",
    )
    .bind(task_id)
    .bind(call.lease_token)
    .bind(&call.tool)
    .bind(&call.arguments)
    .bind(call.occurrence)
    .bind(call.effect.as_str())
    .bind(call.approval)
    .bind(call.wait)
    .bind(call.replay)
    .bind(&call.within)
    .bind(&call.replayed_steps)
    .fetch_one(db)
    .await
}

pub async fn finish(
    db: &mut PgConnection,
    task_id: Uuid,
    call_id: Uuid,
    end: &ToolCallEnd,
) -> sqlx::Result<()> {
    sqlx::query("select devart.finish_tool_call($1, $2, $3, $4, $5, $6)")
        .bind(task_id)
        .bind(end.lease_token)
        .bind(call_id)
        .bind(&end.result)
        .bind(end.error.as_ref().map(|text| &text.0))
        .bind(&end.extra)
        .execute(db)
        .await
        .map(drop)
}

pub async fn yield_call(
    db: &mut PgConnection,
    task_id: Uuid,
    call_id: Uuid,
    lease_token: Uuid,
) -> sqlx::Result<()> {
    sqlx::query("select devart.yield_tool_call($1, $2, $3)")
        .bind(task_id)
        .bind(lease_token)
        .bind(call_id)
        .execute(db)
        .await
        .map(drop)
}
