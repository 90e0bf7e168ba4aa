//! Rate limits of the gateway.

use sqlx::PgConnection;

use super::model::{NewRateLimit, RateLimit};

pub async fn list(db: &mut PgConnection) -> sqlx::Result<Vec<RateLimit>> {
    sqlx::query_as("select * from devart.rate_limits()")
        .fetch_all(db)
        .await
}

pub async fn set(db: &mut PgConnection, limit: &NewRateLimit) -> sqlx::Result<()> {
    sqlx::query("select devart.set_rate_limit($1, $2, $3, $4, $5)")
        .bind(limit.scope)
        .bind(limit.scope_id)
        .bind(limit.requests_per_minute)
        .bind(limit.tokens_per_minute)
        .bind(limit.calls_in_flight)
        .execute(db)
        .await
        .map(drop)
}
