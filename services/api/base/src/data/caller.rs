//! Queries about the caller: its role, project and task.

use sqlx::PgConnection;

/// The name of the request's project, if the caller has access to it.
pub async fn project(db: &mut PgConnection) -> sqlx::Result<Option<String>> {
    sqlx::query_scalar(
        "select name::text from devart.my_projects() where id = devart.current_project()",
    )
    .fetch_optional(db)
    .await
}

/// The role of the calling user or service account.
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

/// Whether the caller has a task token that is still valid.
pub async fn has_task(db: &mut PgConnection) -> sqlx::Result<bool> {
    sqlx::query_scalar("select devart.my_task_id() is not null")
        .fetch_one(db)
        .await
}

/// Fails unless the caller may work in the project that it names.
pub async fn require_current(db: &mut PgConnection) -> sqlx::Result<()> {
    let check = sqlx::query("select devart.current_project()");
    check.execute(db).await.map(drop)
}
