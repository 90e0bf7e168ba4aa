//! The endpoints of outgoing webhooks, and their messages.

use devart_api_base::data::page::{Limit, Listed, Page, page};
use sqlx::postgres::PgArguments;
use sqlx::query::QueryScalar;
use sqlx::types::Json;
use sqlx::{PgConnection, Postgres, QueryBuilder};
use uuid::Uuid;

use super::model::{
    NewWebhookEndpoint, WebhookEndpoint, WebhookEndpointChanges, WebhookEndpoints, WebhookMessage,
    WebhookMessageQuery,
};

/// The SQL to append to a function call that returns messages as JSON. It converts them to rows.
const AS_ROWS: &str = ") j, jsonb_to_record(j) m (
    id uuid, type text, data jsonb, status text, created_at timestamptz,
    next_attempt_at timestamptz, deliveries jsonb) where true";

fn endpoint<'q>(
    sql: &'static str,
) -> QueryScalar<'q, Postgres, Json<WebhookEndpoint>, PgArguments> {
    sqlx::query_scalar(sql)
}

pub async fn list(db: &mut PgConnection) -> sqlx::Result<WebhookEndpoints> {
    let rows = endpoint("select devart.webhook_endpoints()")
        .fetch_all(db)
        .await?;
    let items = rows.into_iter().map(|row| row.0).collect();
    Ok(WebhookEndpoints { items })
}

pub async fn get(db: &mut PgConnection, id: Uuid) -> sqlx::Result<WebhookEndpoint> {
    let query = endpoint("select devart.webhook_endpoints($1)").bind(id);
    Ok(query.fetch_one(db).await?.0)
}

pub async fn create(
    db: &mut PgConnection,
    new: &NewWebhookEndpoint,
) -> sqlx::Result<WebhookEndpoint> {
    let query = endpoint("select devart.create_webhook_endpoint($1, $2, $3)")
        .bind(&new.url)
        .bind(&new.events)
        .bind(new.format);
    Ok(query.fetch_one(db).await?.0)
}

pub async fn update(
    db: &mut PgConnection,
    id: Uuid,
    changes: &WebhookEndpointChanges,
) -> sqlx::Result<WebhookEndpoint> {
    let query = endpoint("select devart.update_webhook_endpoint($1, $2, $3, $4)")
        .bind(id)
        .bind(&changes.url)
        .bind(&changes.events)
        .bind(changes.enabled);
    Ok(query.fetch_one(db).await?.0)
}

pub async fn rotate(db: &mut PgConnection, id: Uuid) -> sqlx::Result<WebhookEndpoint> {
    let query = endpoint("select devart.rotate_webhook_secret($1)").bind(id);
    Ok(query.fetch_one(db).await?.0)
}

pub async fn delete(db: &mut PgConnection, id: Uuid) -> sqlx::Result<()> {
    let query = sqlx::query("select devart.delete_webhook_endpoint($1)").bind(id);
    query.execute(db).await.map(drop)
}

impl Listed for WebhookMessage {
    type Place = Uuid;

    fn place(&self) -> Uuid {
        self.id
    }
}

pub async fn messages(
    db: &mut PgConnection,
    id: Uuid,
    filter: &WebhookMessageQuery,
    limit: Limit,
) -> sqlx::Result<Page<WebhookMessage>> {
    let mut query = QueryBuilder::<Postgres>::new("select m.* from devart.webhook_messages(");
    query
        .separated(", ")
        .push_bind(id)
        .push_bind(filter.undelivered)
        .push_bind(filter.cursor)
        .push_bind(limit.rows() as i32);
    query.push(AS_ROWS);
    page(db, query, filter.cursor, limit).await
}

pub async fn send_test(db: &mut PgConnection, id: Uuid) -> sqlx::Result<WebhookMessage> {
    message(db, "select m.* from devart.test_webhook_endpoint(", id).await
}

pub async fn resend(db: &mut PgConnection, id: Uuid) -> sqlx::Result<WebhookMessage> {
    message(db, "select m.* from devart.resend_webhook(", id).await
}

async fn message(
    db: &mut PgConnection,
    call: &'static str,
    id: Uuid,
) -> sqlx::Result<WebhookMessage> {
    let mut query = QueryBuilder::<Postgres>::new(call);
    query.push_bind(id).push(AS_ROWS);
    query.build_query_as::<WebhookMessage>().fetch_one(db).await
}
