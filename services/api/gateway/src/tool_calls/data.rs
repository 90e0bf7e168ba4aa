//! Calls of function tools and of tool servers.

use devart_api_base::data::page::{Limit, Listed, Page, page};
use devart_kit::db::AsCaller;
use sqlx::types::Json;
use sqlx::{PgConnection, Postgres, QueryBuilder};
use uuid::Uuid;

use super::model::{NewToolCall, ToolCall, ToolCallEnd, ToolCallFilter, ToolCallPermit};

/// Selects tool calls. A replay shows the arguments and result of its original. A function tool
/// that is still running after its attempt has ended is reported as `unknown`.
macro_rules! select_calls {
    ($texts:literal) => {
        concat!(
            "select id, task_id, attempt, agent_id, server, tool, error, effect::text, replay_of,
                 replay_of is not null as replayed, approval_id, cost_usd, created_at, finished_at,
                 case when outcome = 'running' and server is null and not exists (
                     select from devart.tasks t
                     where t.id = c.task_id and t.attempt = c.attempt and t.status = 'IN_PROGRESS')
                 then 'unknown' else outcome end as outcome, key_id,
                 denied is true as denied, policies, ",
            $texts,
            " from devart.tool_calls c left join lateral (
                  select coalesce(r.arguments, c.arguments) as arguments,
                      r.full_arguments,
                      coalesce(c.result, r.result) as result
                  from (select) n
                  left join devart.tool_calls r on r.id = coalesce(c.replay_of, c.id)) o on true"
        )
    };
}

const LIST: &str = select_calls!(
    "substr(o.arguments, 1, 4000) as arguments, substr(o.result, 1, 4000) as result,
     substr(o.full_arguments, 1, 4000) as full_arguments,
     concat(substr(o.arguments, 4001, 1), substr(o.full_arguments, 4001, 1),
         substr(o.result, 4001, 1)) <> '' as truncated"
);
const GET: &str = select_calls!("o.arguments, o.full_arguments, o.result, false as truncated");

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
    let mut query = with_approvers(db, LIST).await?;
    match filter.task_id {
        Some(task_id) => query.push(" where task_id = ").push_bind(task_id),
        None => query.push(" where true"),
    };
    // A fork's inherited calls appear when it replays them.
    query.push(" and attempt is distinct from 0");
    page(db, query, filter.cursor, limit).await
}

pub async fn get(db: &mut PgConnection, id: Uuid) -> sqlx::Result<Option<ToolCall>> {
    let mut query = with_approvers(db, GET).await?;
    query.push(" where id = ").push_bind(id);
    query.build_query_as().fetch_optional(db).await
}

/// Adds each call's approver to the query, unless the caller may not read approvals, as is the case
/// for agents.
async fn with_approvers(
    db: &mut PgConnection,
    calls: &str,
) -> sqlx::Result<QueryBuilder<Postgres>> {
    let may_read = sqlx::query_scalar("select has_table_privilege('devart.approvals', 'select')");
    Ok(QueryBuilder::new(match may_read.fetch_one(db).await? {
        false => calls.to_owned(),
        true => format!(
            "select * from ({calls}) k left join lateral (
                 select detail ->> 'approver' as approver, detail ->> 'decided_by' as decided_by
                 from devart.approvals a where a.id = k.approval_id limit 1) d on true"
        ),
    }))
}

pub async fn begin(
    db: AsCaller<'_>,
    task_id: Uuid,
    call: &NewToolCall,
) -> sqlx::Result<ToolCallPermit> {
    sqlx::query_as(
        "select * from devart_private.begin_tool_call_as(
             $1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14, $15, $16, $17, $18, $19,
             $20)",
    )
    .bind(db.caller.role())
    .bind(db.caller.claims())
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
    .bind(&call.approver)
    .bind(call.context.as_ref().map(Json))
    .bind(call.untrusted.unwrap_or(false))
    .bind(&call.question)
    .bind(&call.full_arguments)
    .bind(call.files.as_ref().map(Json))
    .bind(&call.identified_by)
    .fetch_one(db.connection)
    .await
}

pub async fn finish(
    db: AsCaller<'_>,
    task_id: Uuid,
    call_id: Uuid,
    end: &ToolCallEnd,
) -> sqlx::Result<()> {
    sqlx::query(
        "select devart_private.finish_tool_call_as($1, $2, $3, $4, $5, $6, $7, $8, $9, $10)",
    )
    .bind(db.caller.role())
    .bind(db.caller.claims())
    .bind(task_id)
    .bind(end.lease_token)
    .bind(call_id)
    .bind(&end.result)
    .bind(end.error.as_ref().map(|text| &text.0))
    .bind(&end.extra)
    .bind(end.context.as_ref().map(Json))
    .bind(end.had_no_effect)
    .execute(db.connection)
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
