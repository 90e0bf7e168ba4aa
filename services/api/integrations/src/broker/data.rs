//! Agents' permissions at the broker. The queries run as the login role, on behalf of the broker.

use devart_kit::db::{self, OneTrip, Pool};
use uuid::Uuid;

/// Whether the agent may connect to the broker.
pub async fn may_listen(pool: &Pool, agent_id: Uuid) -> sqlx::Result<bool> {
    db::retrying(pool, || {
        sqlx::query_scalar("select devart_private.agent_may_listen($1)")
            .bind(agent_id)
            .fetch_one(OneTrip::Alone(pool))
    })
    .await
}

/// Whether the agent may consume from the queue.
pub async fn may_take_from(pool: &Pool, agent_id: Uuid, queue: &str) -> sqlx::Result<bool> {
    db::retrying(pool, || {
        sqlx::query_scalar("select devart_private.agent_may_take_from($1, $2)")
            .bind(agent_id)
            .bind(queue)
            .fetch_one(OneTrip::Alone(pool))
    })
    .await
}
