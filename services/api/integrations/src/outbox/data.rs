//! The outbox.

use devart_api_base::data::page::{Limit, Listed, Order, Page, page};
use sqlx::{PgConnection, QueryBuilder};

use super::model::{BuriedRows, OutboxFilter, OutboxRow};

impl Listed for OutboxRow {
    type Place = i64;
    const ORDER: Order = Order::OldestFirst;

    fn place(&self) -> i64 {
        self.id
    }
}

/// The messages, oldest first.
pub async fn list(
    db: &mut PgConnection,
    filter: &OutboxFilter,
    limit: Limit,
) -> sqlx::Result<Page<OutboxRow>> {
    let mut query = QueryBuilder::new("select * from devart.outbox_rows(only_topic => ");
    query
        .push_bind(filter.topic.clone())
        .push(", only_buried => ")
        .push_bind(filter.buried.unwrap_or(false))
        .push(", after => ")
        .push_bind(filter.cursor)
        .push(", max_rows => ")
        .push_bind(limit.rows() as i32)
        .push(") where true");
    page(db, query, filter.cursor, limit).await
}

/// Requeues dead-lettered messages, and returns their number.
pub async fn replay(db: &mut PgConnection, rows: &BuriedRows) -> sqlx::Result<i32> {
    sqlx::query_scalar("select devart.replay_outbox($1, $2)")
        .bind(&rows.topic)
        .bind(&rows.ids)
        .fetch_one(db)
        .await
}

/// Deletes dead-lettered messages, and returns their number.
pub async fn purge(db: &mut PgConnection, rows: &BuriedRows) -> sqlx::Result<i32> {
    sqlx::query_scalar("select devart.purge_outbox($1, $2)")
        .bind(&rows.topic)
        .bind(&rows.ids)
        .fetch_one(db)
        .await
}
