//! A task's record: forks and exports.

use sqlx::PgConnection;
use uuid::Uuid;

use super::model::TaskFork;
use crate::tasks::model::Task;

pub async fn fork(db: &mut PgConnection, id: Uuid, fork: &TaskFork) -> sqlx::Result<Task> {
    sqlx::query_as(crate::tasks::data::FORK)
        .bind(id)
        .bind(fork.from_call)
        .bind(&fork.capabilities)
        .fetch_one(db)
        .await
}

/// Returns a task's record as JSON text, with requests and responses exactly as they were sent.
pub async fn export(db: &mut PgConnection, id: Uuid) -> sqlx::Result<String> {
    sqlx::query_scalar("select devart.export_task($1)::text")
        .bind(id)
        .fetch_one(db)
        .await
}
