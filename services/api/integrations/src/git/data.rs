//! The permission to fetch a task's repository.

use sqlx::PgConnection;
use uuid::Uuid;

/// Returns a ticket by which the GitHub bridge finds the repository.
pub async fn ticket(db: &mut PgConnection, task_id: Uuid) -> sqlx::Result<String> {
    sqlx::query_scalar("select devart.git_ticket($1)")
        .bind(task_id)
        .fetch_one(db)
        .await
}
