//! The ledger.

use devart_api_base::data::page::{Limit, Listed, Order, Page, page};
use sqlx::{PgConnection, Postgres, QueryBuilder};
use uuid::Uuid;

use super::model::{LedgerEntry, LedgerFilter};

const LIST: &str = "
    select id, created_at, kind::text as kind, amount_usd, service_id,
           (select s.name from devart.service_status s where s.id = service_id) as service,
           task_id, agent_id, attempt, devart.readable_json(usage) as usage, delegated_from,
           corrects, reason,
           case when kind = 'settle' and reason = 'presumed' then (
               select h.presumed from devart.holds h where h.id = hold_id) end is true as presumed
    from devart.charges where true";

impl Listed for LedgerEntry {
    type Place = Uuid;
    const ORDER: Order = Order::LatestFirst("devart.charges");

    fn place(&self) -> Uuid {
        self.id
    }
}

/// Finds the ids with a function, because Postgres might otherwise scan all charges
/// (sql/idempotent/money/charge_lists.sql).
fn through_index(
    query: &mut QueryBuilder<Postgres>,
    service_id: Uuid,
    filter: &LedgerFilter,
    limit: Limit,
) {
    query
        .push(" and id = any (array(select f.id from devart.find_charges(")
        .push_bind(service_id)
        .push(", since => ")
        .push_bind(filter.since)
        .push("::timestamp at time zone 'UTC', until => (")
        .push_bind(filter.until)
        .push(" + 1)::timestamp at time zone 'UTC', before => ")
        .push_bind(filter.cursor)
        .push(", max_rows => ")
        .push_bind(limit.rows() as i32)
        .push(") as f (id)))");
}

/// Rows of the ledger, newest first.
pub async fn list(
    db: &mut PgConnection,
    filter: &LedgerFilter,
    limit: Limit,
) -> sqlx::Result<Page<LedgerEntry>> {
    let mut query = QueryBuilder::new(LIST);
    if let Some(id) = filter.service_id {
        query.push(" and service_id = ").push_bind(id);
        // An export reads all rows anyway, and its pages exceed the function's row limit.
        if filter.task_id.is_none() && filter.corrects.is_none() && limit != Limit::OF_FILE {
            through_index(&mut query, id, filter, limit);
        }
    }
    if let Some(id) = filter.task_id {
        query.push(" and task_id = ").push_bind(id);
    }
    if let Some(id) = filter.corrects {
        query.push(" and corrects = ").push_bind(id);
    }
    if let Some(day) = filter.since {
        query
            .push(" and created_at >= ")
            .push_bind(day)
            .push("::timestamp at time zone 'UTC'");
    }
    if let Some(day) = filter.until {
        query
            .push(" and created_at < (")
            .push_bind(day)
            .push(" + 1)::timestamp at time zone 'UTC'");
    }
    page(db, query, filter.cursor, limit).await
}
