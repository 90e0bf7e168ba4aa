//! The history of a conversation.

use sqlx::PgConnection;
use uuid::Uuid;

use super::model::{Turn, Turns};

const PAGE: usize = 50;

pub async fn history(
    db: &mut PgConnection,
    task_id: Uuid,
    lease_token: Uuid,
    before: Option<i64>,
) -> sqlx::Result<Turns> {
    let items: Vec<Turn> =
        sqlx::query_as("select * from devart.conversation_history($1, $2, $3, $4)")
            .bind(task_id)
            .bind(lease_token)
            .bind(before)
            .bind(PAGE as i32)
            .fetch_all(db)
            .await?;
    let next_cursor = items.get(PAGE - 1).map(|last| last.turn.to_string());
    Ok(Turns { items, next_cursor })
}
