//! What callers ask about themselves.

use sqlx::PgConnection;

use crate::model::budget::RemainingBudget;

/// Whether the calling person is linked to somebody at Telegram.
pub async fn has_telegram_link(db: &mut PgConnection) -> sqlx::Result<bool> {
    sqlx::query_scalar("select devart.has_telegram_link()")
        .fetch_one(db)
        .await
}

/// What the calling person or service account may do.
pub async fn role(db: &mut PgConnection) -> sqlx::Result<Option<String>> {
    sqlx::query_scalar("select devart.get_my_role()::text")
        .fetch_one(db)
        .await
}

/// Whether the calling user or service account may create tasks.
pub async fn may_create_tasks(db: &mut PgConnection) -> sqlx::Result<bool> {
    sqlx::query_scalar("select devart.may_write('tasks') is true")
        .fetch_one(db)
        .await
}

/// The budgets that apply to the calling agent.
pub async fn budgets(db: &mut PgConnection) -> sqlx::Result<Vec<RemainingBudget>> {
    sqlx::query_as("select * from devart.my_budgets()")
        .fetch_all(db)
        .await
}

/// Whether the caller is an agent with a token for one task that still counts.
pub async fn has_task(db: &mut PgConnection) -> sqlx::Result<bool> {
    sqlx::query_scalar("select devart.my_task_id() is not null")
        .fetch_one(db)
        .await
}
