//! Gateway keys and members' spending allowances.

use devart_api_base::data::page::{Limit, Listed, Page, page};
use devart_api_base::model::service::BudgetPeriod;
use sqlx::types::Json;
use sqlx::{PgConnection, Postgres, QueryBuilder};
use uuid::Uuid;

use super::model::{
    Allowance, AllowanceRequest, GatewayKey, GatewayKeyChanges, GatewayKeyFilter, IssuedGatewayKey,
    NewGatewayKey,
};

const CREATE: &str = "select devart.create_gateway_key(
    name => $1, application => $2, budget_usd => $3, period => $4::text::devart.budget_period,
    models => $5, tools => $6, expires_at => $7, store_prompts => $8,
    customer_from_request => $9)";

impl Listed for GatewayKey {
    type Place = Uuid;

    fn place(&self) -> Uuid {
        self.id
    }
}

/// The keys that the caller may see, newest first.
pub async fn list(
    db: &mut PgConnection,
    filter: &GatewayKeyFilter,
    limit: Limit,
) -> sqlx::Result<Page<GatewayKey>> {
    let mut query = QueryBuilder::<Postgres>::new("select * from devart.list_gateway_keys(");
    query.push("own => ").push_bind(filter.own);
    query.push(", revoked => ").push_bind(filter.revoked);
    query.push(", before => ").push_bind(filter.cursor);
    query.push(", max_rows => ").push_bind(limit.rows());
    query.push("::int) where true");
    page(db, query, filter.cursor, limit).await
}

pub async fn create(db: &mut PgConnection, key: &NewGatewayKey) -> sqlx::Result<IssuedGatewayKey> {
    let Json(issued) = sqlx::query_scalar(CREATE)
        .bind(&key.name)
        .bind(key.application)
        .bind(key.budget_usd)
        .bind(key.period.map(BudgetPeriod::as_str))
        .bind(&key.models)
        .bind(&key.tools)
        .bind(key.expires_at)
        .bind(key.store_prompts)
        .bind(key.customer_from_request)
        .fetch_one(db)
        .await?;
    Ok(issued)
}

pub async fn update(
    db: &mut PgConnection,
    id: Uuid,
    changes: &GatewayKeyChanges,
) -> sqlx::Result<()> {
    let update = sqlx::query("select devart.update_gateway_key($1, $2)");
    update
        .bind(id)
        .bind(Json(changes))
        .execute(db)
        .await
        .map(drop)
}

pub async fn rotate(
    db: &mut PgConnection,
    id: Uuid,
    grace_seconds: i32,
) -> sqlx::Result<IssuedGatewayKey> {
    let Json(issued) = sqlx::query_scalar("select devart.rotate_gateway_key($1, $2)")
        .bind(id)
        .bind(grace_seconds)
        .fetch_one(db)
        .await?;
    Ok(issued)
}

pub async fn revoke(db: &mut PgConnection, id: Uuid) -> sqlx::Result<()> {
    let revoke = sqlx::query("select devart.revoke_gateway_key($1)");
    revoke.bind(id).execute(db).await.map(drop)
}

pub async fn allowance(db: &mut PgConnection) -> sqlx::Result<Allowance> {
    sqlx::query_as("select * from devart.my_allowance()")
        .fetch_one(db)
        .await
}

/// Returns the id of the approval.
pub async fn request_allowance(
    db: &mut PgConnection,
    request: &AllowanceRequest,
) -> sqlx::Result<Uuid> {
    sqlx::query_scalar("select devart.request_allowance($1, $2)")
        .bind(request.amount_usd)
        .bind(&request.reason)
        .fetch_one(db)
        .await
}

pub async fn store_personal_prompts(db: &mut PgConnection, enabled: bool) -> sqlx::Result<()> {
    let set = sqlx::query("select devart.store_personal_prompts($1)");
    set.bind(enabled).execute(db).await.map(drop)
}
