//! The history of a conversation.

use sqlx::PgConnection;
use sqlx::types::Json;
use uuid::Uuid;

use super::model::{ModelHistory, ModelHistoryRequest, TranscriptFilter, Transcripts, Turn, Turns};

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

pub async fn transcripts(
    db: &mut PgConnection,
    filter: &TranscriptFilter,
    before: Option<i64>,
) -> sqlx::Result<Transcripts> {
    let Json(page) = sqlx::query_scalar("select devart.conversation_transcripts($1, $2, $3)")
        .bind(&filter.conversation)
        .bind(&filter.customer)
        .bind(before)
        .fetch_one(db)
        .await?;
    Ok(page)
}

pub async fn earlier_transcripts(
    db: &mut PgConnection,
    task_id: Uuid,
    lease_token: Uuid,
    before: Option<i64>,
) -> sqlx::Result<Transcripts> {
    let Json(page) = sqlx::query_scalar("select devart.earlier_transcripts($1, $2, $3)")
        .bind(task_id)
        .bind(lease_token)
        .bind(before)
        .fetch_one(db)
        .await?;
    Ok(page)
}

pub async fn model_history(
    db: &mut PgConnection,
    task_id: Uuid,
    request: &ModelHistoryRequest,
) -> sqlx::Result<ModelHistory> {
    let Json(history) = sqlx::query_scalar("select devart.model_history($1, $2, $3, $4, $5, $6)")
        .bind(task_id)
        .bind(request.lease_token)
        .bind(request.max_turns)
        .bind(request.max_bytes)
        .bind(request.max_media_bytes)
        .bind(&request.whole_results)
        .fetch_one(db)
        .await?;
    Ok(history)
}
