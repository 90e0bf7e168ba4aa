//! The permission to fetch a task's repository or one of its submodules.

use sqlx::PgConnection;
use uuid::Uuid;

/// Returns a ticket by which a bridge finds the repository.
pub async fn ticket(
    db: &mut PgConnection,
    task_id: Uuid,
    submodule: Option<i32>,
) -> sqlx::Result<String> {
    sqlx::query_scalar("select devart.git_ticket($1, $2)")
        .bind(task_id)
        .bind(submodule)
        .fetch_one(db)
        .await
}
