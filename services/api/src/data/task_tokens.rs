//! Task tokens that last as long as their lease.

use devart_kit::db::{self, OneTrip};
use sqlx::{FromRow, PgPool};
use uuid::Uuid;

/// The lease that a token belongs to.
#[derive(FromRow)]
pub struct Lease {
    pub agent_id: Uuid,
    pub attempt: i32,
    pub lease_token: Uuid,
}

/// The secret of a token; none if the agent does not hold this lease.
pub async fn issue(
    pool: &PgPool,
    agent_id: Uuid,
    key_id: &str,
    task_id: Uuid,
    lease_token: Uuid,
) -> sqlx::Result<Option<Vec<u8>>> {
    sqlx::query_scalar("select * from devart_private.issue_task_token($1, $2, $3, $4)")
        .bind(agent_id)
        .bind(key_id)
        .bind(task_id)
        .bind(lease_token)
        .fetch_optional(OneTrip::Alone(pool))
        .await
}

/// None if the secret is wrong or the lease has ended.
pub async fn authenticate(
    pool: &PgPool,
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
