//! Task tokens that last as long as their lease.

use devart_kit::db::{OneTrip, Pool};
use uuid::Uuid;

/// The secret of a token; none if the agent does not hold this lease.
pub async fn issue(
    pool: &Pool,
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
