//! Questions that tasks ask their customers.

use devart_api_base::model::json::{GivenJson, SmallJson};
use sqlx::PgConnection;
use uuid::Uuid;

use super::model::NewQuestion;
use crate::steps::model::Wait;

const ASK: &str = "
    select devart.ask_question(
        $1, $2, $3, $4, now() + make_interval(secs => coalesce($5::float8, 86400)), $6)";

pub async fn ask(db: &mut PgConnection, task_id: Uuid, new: &NewQuestion) -> sqlx::Result<Wait> {
    let outcome: Option<serde_json::Value> = sqlx::query_scalar(ASK)
        .bind(task_id)
        .bind(new.lease_token)
        .bind(&new.text)
        .bind(new.schema.as_ref().map(GivenJson::argument))
        .bind(new.expires_in_seconds.map(f64::from))
        .bind(&new.step)
        .fetch_one(db)
        .await?;
    Ok(Wait {
        task_id,
        waiting: outcome.is_none(),
        outcome,
    })
}

pub async fn answer(
    db: &mut PgConnection,
    task_id: Uuid,
    question_id: Uuid,
    answer: &SmallJson,
    token: Option<&str>,
) -> sqlx::Result<()> {
    let query = sqlx::query(match token {
        Some(_) => "select devart_private.answer_by_token($1, $2, $3, $4)",
        None => "select devart.answer_question($1, $2, $3)",
    });
    query
        .bind(task_id)
        .bind(question_id)
        .bind(answer.argument())
        .bind(token)
        .execute(db)
        .await
        .map(drop)
}
