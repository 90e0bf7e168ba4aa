//! The log lines of tasks.

use sqlx::PgConnection;
use uuid::Uuid;

use super::model::{AppendedLogLines, NewLogLines, TaskLog};

const APPEND: &str = "select accepted, truncated from devart.append_task_logs($1, $2, $3, $4)";

const READ: &str = "
    select seq, attempt, logged_at, level, message from devart.task_logs
    where task_id = $1 and seq > $2 order by seq limit $3";

const IS_TRUNCATED: &str = "
    select (select l.truncated from devart.task_logs l
            where l.task_id = t.id order by l.seq desc limit 1) is true
    from devart.tasks t where t.id = $1";

/// Appends lines under the caller's lease.
pub async fn append(
    db: &mut PgConnection,
    task_id: Uuid,
    new: &NewLogLines,
) -> sqlx::Result<AppendedLogLines> {
    let lines = new.lines.iter();
    let (messages, levels): (Vec<&str>, Vec<&str>) = lines
        .map(|line| (line.message.0.as_str(), line.level.as_str()))
        .unzip();
    sqlx::query_as(APPEND)
        .bind(task_id)
        .bind(new.lease_token)
        .bind(messages)
        .bind(levels)
        .fetch_one(db)
        .await
}

/// Whether the task is an issue's turn whose log this member may not read.
pub async fn is_withheld(db: &mut PgConnection, task_id: Uuid) -> sqlx::Result<bool> {
    let query = sqlx::query_scalar("select devart.is_withheld($1)");
    query.bind(task_id).fetch_one(db).await
}

/// The lines after `after`; none if the caller cannot see the task.
pub async fn read(
    db: &mut PgConnection,
    task_id: Uuid,
    after: u32,
    limit: u16,
) -> sqlx::Result<Option<TaskLog>> {
    let truncated = sqlx::query_scalar(IS_TRUNCATED).bind(task_id);
    let Some(truncated) = truncated.fetch_optional(&mut *db).await? else {
        return Ok(None);
    };
    let items = sqlx::query_as(READ)
        .bind(task_id)
        .bind(i64::from(after))
        .bind(i64::from(limit))
        .fetch_all(db)
        .await?;
    Ok(Some(TaskLog { items, truncated }))
}
