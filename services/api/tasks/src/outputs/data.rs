//! The customer-facing output of tasks, and access tokens.

use devart_api_base::model::output::TaskOutput;
use sqlx::PgConnection;
use sqlx::types::Json;
use uuid::Uuid;

use super::model::TaskAccessToken;

pub async fn create_token(
    db: &mut PgConnection,
    task_id: Uuid,
    seconds: Option<i32>,
) -> sqlx::Result<TaskAccessToken> {
    sqlx::query_as("select $1 as task_id, * from devart.create_access_token($1, coalesce($2, 900))")
        .bind(task_id)
        .bind(seconds)
        .fetch_one(db)
        .await
}

pub async fn get(
    db: &mut PgConnection,
    task_id: Uuid,
    token: Option<&str>,
) -> sqlx::Result<TaskOutput> {
    let query = sqlx::query_scalar(match token {
        Some(_) => "select devart_private.output_by_token($1, $2)",
        None => "select devart.task_output($1)",
    });
    let Json(output) = query.bind(task_id).bind(token).fetch_one(db).await?;
    Ok(output)
}

/// Refuses a caller who may not read the task's stream.
pub async fn check_content(
    db: &mut PgConnection,
    task_id: Uuid,
    token: Option<&str>,
) -> sqlx::Result<()> {
    if token.is_some() {
        return get(db, task_id, token).await.map(drop);
    }
    let query = sqlx::query("select devart.check_content_access($1)");
    query.bind(task_id).execute(db).await.map(drop)
}

pub async fn cancel(db: &mut PgConnection, task_id: Uuid, token: &str) -> sqlx::Result<()> {
    let query = sqlx::query("select devart_private.cancel_by_token($1, $2)");
    query.bind(task_id).bind(token).execute(db).await.map(drop)
}
