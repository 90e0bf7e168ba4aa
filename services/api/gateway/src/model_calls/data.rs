//! The record of calls through the gateway.

use devart_api_base::data::page::{Limit, Listed, Page, page};
use devart_api_base::data::text_search::Searched;
use sqlx::{PgConnection, Postgres, QueryBuilder};
use uuid::Uuid;

use super::model::{ModelCall, ModelCallDetail, ModelCallFilter};

macro_rules! call_columns {
    () => {
        "id, task_id, (select t.title from devart.tasks t where t.id = c.task_id) as task_title,
         attempt, agent_id, (select a.name from devart.agents a where a.id = c.agent_id) as agent,
         route, model_asked, model_used, service_id, streamed, outcome::text as outcome, replayed,
         replay_of, usage, reasoning_tokens, cost_usd, estimated, partly_priced, output_cap,
         cut_by_cap, status_code, error, first_byte_ms, duration_ms, created_at, key_id, user_id,
         (select k.name from devart.gateway_keys k where k.id = c.key_id) as key,
         devart.gateway_key_owner(key_id) as owner,
         nullif(tags - 'devart:customer', '{}') as tags, customer, finish_reason,
         deployment_id, provider, request_changes, dropped_thinking, erased_at, number,
         case when c.outcome = 'lost' then (
             select h.presumed from devart.holds h where h.id = c.id) end is true as presumed"
    };
}

const GET: &str = concat!(
    "select ",
    call_columns!(),
    ", b.request, b.response, coalesce(b.known_messages, 0) as known_messages,
         case when c.outcome = 'lost' then (
             select e.id from devart.charges e where e.hold_id = c.id and e.kind = 'settle')
         end as charge_id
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
    let mut query = filter.rows();
    query.push(" and id = any (");
    filter.push_ids(&mut query, filter.cursor, limit.rows() as i32);
    query.push(")");
    page(db, query, None, limit).await
}

impl Searched for ModelCallFilter {
    const SEARCH: &'static str = "devart.search_model_calls";

    fn rows(&self) -> QueryBuilder<Postgres> {
        let mut query = QueryBuilder::<Postgres>::new(concat!(
            "select ",
            call_columns!(),
            " from devart.model_calls c "
        ));
        match self.task_id {
            Some(task_id) => query
                .push("left join devart.call_numbers(")
                .push_bind(task_id)
                .push(") n on n.call_id = c.id"),
            None => query.push("cross join (select null::int as number) n"),
        };
        query.push(" where true");
        query
    }

    fn push_ids(&self, query: &mut QueryBuilder<Postgres>, before: Option<Uuid>, rows: i32) {
        query
            .push("array(select devart.find_model_calls(task_id => ")
            .push_bind(self.task_id)
            .push(", agent_id => ")
            .push_bind(self.agent_id)
            .push(", key_id => ")
            .push_bind(self.key_id)
            .push(", owner => ")
            .push_bind(self.owner.clone())
            .push(", service_id => ")
            .push_bind(self.service_id)
            .push(", customer => ")
            .push_bind(self.customer.clone())
            .push(", tag => ")
            .push_bind(self.tag.clone())
            .push(", since => ")
            .push_bind(self.since)
            .push(", until => ")
            .push_bind(self.until)
            .push(", outcome => ")
            .push_bind(self.outcome)
            .push("::text::devart.model_call_outcome, before => ")
            .push_bind(before)
            .push(", max_rows => ")
            .push_bind(rows)
            .push("))");
    }
}

/// A call with its request and response, if the caller may see it.
pub async fn get(db: &mut PgConnection, id: Uuid) -> sqlx::Result<Option<ModelCallDetail>> {
    sqlx::query_as(GET).bind(id).fetch_optional(db).await
}
