//! The record of calls through the gateway.

use sqlx::{PgConnection, Postgres, QueryBuilder};
use uuid::Uuid;

use super::page::{Limit, Listed, Page, page};
use crate::model::model_call::{ModelCall, ModelCallDetail, ModelCallFilter};

macro_rules! call_columns {
    () => {
        "id, task_id, (select t.title from devart.tasks t where t.id = c.task_id) as task_title,
         attempt, agent_id, (select a.name from devart.agents a where a.id = c.agent_id) as agent,
         route, model_asked, model_used, service_id, streamed, outcome::text as outcome, replayed,
         replay_of, usage, reasoning_tokens, cost_usd, estimated, partly_priced, output_cap,
         cut_by_cap, status_code, error, first_byte_ms, duration_ms, created_at, key_id, user_id,
         (select k.name from devart.gateway_keys k where k.id = c.key_id) as key,
         nullif(tags - 'devart:customer', '{}') as tags, customer,
         deployment_id, provider, request_changes, number"
    };
}

const GET: &str = concat!(
    "select ",
    call_columns!(),
    ", b.request, b.response, coalesce(b.known_messages, 0) as known_messages
     from devart.model_calls c left join lateral devart.model_call_bodies(c.id) b on true
     left join lateral devart.call_numbers(c.task_id) n on n.call_id = c.id
     where c.id = $1"
);

impl Listed for ModelCall {
    type Place = Uuid;

    fn place(&self) -> Uuid {
        self.id
    }
}

/// The calls that the caller may see, newest first.
pub async fn list(
    db: &mut PgConnection,
    filter: &ModelCallFilter,
    limit: Limit,
) -> sqlx::Result<Page<ModelCall>> {
    let mut query = QueryBuilder::<Postgres>::new(concat!(
        "select ",
        call_columns!(),
        " from devart.model_calls c "
    ));
    match filter.task_id {
        Some(task_id) => query
            .push("left join devart.call_numbers(")
            .push_bind(task_id)
            .push(") n on n.call_id = c.id"),
        None => query.push("cross join (select null::int as number) n"),
    };
    // A fork's inherited calls appear when it replays them.
    query.push(" where attempt is distinct from 0");
    for (condition, id) in [
        (" and task_id = ", filter.task_id),
        (" and agent_id = ", filter.agent_id),
        (" and key_id = ", filter.key_id),
        (" and service_id = ", filter.service_id),
    ] {
        if let Some(id) = id {
            query.push(condition).push_bind(id);
        }
    }
    for (condition, at) in [
        (" and created_at >= ", filter.since),
        (" and created_at < ", filter.until),
    ] {
        if let Some(at) = at {
            query.push(condition).push_bind(at);
        }
    }
    if let Some(customer) = &filter.customer {
        query.push(" and customer = ").push_bind(customer);
    }
    if let Some(outcome) = filter.outcome {
        query.push(" and outcome::text = ").push_bind(outcome);
    }
    page(db, query, filter.cursor, limit).await
}

/// A call with its request and response, if the caller may see it.
pub async fn get(db: &mut PgConnection, id: Uuid) -> sqlx::Result<Option<ModelCallDetail>> {
    sqlx::query_as(GET).bind(id).fetch_optional(db).await
}
