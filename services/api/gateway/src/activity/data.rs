//! What an agent did, as read from its model calls.

use devart_api_base::model::scalar::Timestamp;
use sqlx::{FromRow, PgConnection};
use uuid::Uuid;

use super::entries;
use super::model::{CallActivity, TaskActivity};

#[derive(FromRow)]
struct Call {
    call_id: Uuid,
    attempt: Option<i32>,
    created_at: Timestamp,
    error: Option<String>,
    messages: Option<Vec<String>>,
    response: Option<String>,
}

pub async fn read(
    db: &mut PgConnection,
    task_id: Uuid,
    after: Option<Uuid>,
) -> sqlx::Result<TaskActivity> {
    let query = sqlx::query_as("select * from devart.task_activity($1, $2)");
    let calls: Vec<Call> = query.bind(task_id).bind(after).fetch_all(db).await?;
    let items = calls.into_iter().map(|call| CallActivity {
        call_id: call.call_id,
        attempt: call.attempt,
        created_at: call.created_at,
        error: call.error,
        is_recorded: call.messages.is_some(),
        entries: entries::of_call(&call.messages.unwrap_or_default(), call.response.as_deref()),
    });
    Ok(TaskActivity {
        items: items.collect(),
    })
}
