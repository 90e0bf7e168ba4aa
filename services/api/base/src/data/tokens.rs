//! Queries that check task tokens and access tokens.

use std::time::Duration;

use devart_kit::db::{self, OneTrip, Pool};
use sqlx::FromRow;
use uuid::Uuid;

/// Checks a task's access token, and returns its remaining lifetime.
pub async fn check_token(pool: &Pool, task_id: Uuid, token: &str) -> sqlx::Result<Duration> {
    let seconds = db::retrying(pool, || {
        sqlx::query_scalar("select devart_private.check_access_token($1, $2)")
            .bind(task_id)
            .bind(token)
            .fetch_one(OneTrip::Alone(pool))
    });
    seconds.await.map(Duration::from_secs_f64)
}

/// The lease that a token belongs to.
#[derive(FromRow)]
pub struct Lease {
    pub agent_id: Uuid,
    pub attempt: i32,
    pub lease_token: Uuid,
}

/// Returns a task token's lease, or `None` if the secret is wrong or the lease has ended.
pub async fn authenticate(
    pool: &Pool,
    task_id: Uuid,
    key_id: &str,
    secret: &[u8],
) -> sqlx::Result<Option<Lease>> {
    db::retrying(pool, || {
        sqlx::query_as("select * from devart_private.authenticate_task_token($1, $2, $3)")
            .bind(task_id)
            .bind(key_id)
            .bind(secret)
            .fetch_optional(OneTrip::Alone(pool))
    })
    .await
}
