//! The system overview, health, alerts and webhook deliveries.

use devart_api_base::data::page::{Limit, Listed, Page, page};
use devart_api_base::model::page_query::PageQuery;
use sqlx::types::Json;
use sqlx::{PgConnection, QueryBuilder};
use uuid::Uuid;

use super::model::{Alert, Overview, SystemHealth, WebhookDelivery};

const ALERTS: &str = "
    select id, kind, key, devart.readable_json(payload) as payload, created_at
    from devart.alerts where true";

/// The system overview.
pub async fn overview(db: &mut PgConnection) -> sqlx::Result<Overview> {
    let Json(overview) = sqlx::query_scalar("select devart.overview()")
        .fetch_one(db)
        .await?;
    Ok(overview)
}

/// The health of each component.
pub async fn health(db: &mut PgConnection) -> sqlx::Result<SystemHealth> {
    let Json(health) = sqlx::query_scalar("select devart.health()")
        .fetch_one(db)
        .await?;
    Ok(health)
}

impl Listed for Alert {
    type Place = Uuid;

    fn place(&self) -> Uuid {
        self.id
    }
}

/// The alerts, newest first.
pub async fn alerts(
    db: &mut PgConnection,
    query: &PageQuery,
    limit: Limit,
) -> sqlx::Result<Page<Alert>> {
    page(db, QueryBuilder::new(ALERTS), query.cursor, limit).await
}

impl Listed for WebhookDelivery {
    type Place = Uuid;

    fn place(&self) -> Uuid {
        self.id
    }
}

/// The incoming webhook deliveries, newest first.
pub async fn deliveries(
    db: &mut PgConnection,
    filter: &PageQuery,
    limit: Limit,
) -> sqlx::Result<Page<WebhookDelivery>> {
    let mut query = QueryBuilder::new("select * from devart.webhook_deliveries(before => ");
    query
        .push_bind(filter.cursor)
        .push(", max_rows => ")
        .push_bind(limit.rows() as i32)
        .push(") where true");
    page(db, query, filter.cursor, limit).await
}
