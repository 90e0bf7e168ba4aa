//! Reading and saving many steps in one statement.

use devart_api_base::model::json::GivenJson;
use devart_kit::db::AsCaller;
use uuid::Uuid;

use super::model::{FinishedStep, RecordedStep, RecordedSteps, RecordedStepsRequest, SavedSteps};

const PAGE_STEPS: u16 = 1000;

const READ: &str = "select * from devart_private.read_steps_as($1, $2, $3, $4, $5, $6)";

const SAVE: &str = "select devart_private.save_steps_as($1, $2, $3, $4, $5, $6, $7, $8)";

pub async fn read(
    db: AsCaller<'_>,
    task_id: Uuid,
    request: &RecordedStepsRequest,
) -> sqlx::Result<RecordedSteps> {
    let items: Vec<RecordedStep> = sqlx::query_as(READ)
        .bind(db.caller.role())
        .bind(db.caller.claims())
        .bind(task_id)
        .bind(request.lease_token)
        .bind(&request.cursor)
        .bind(i32::from(PAGE_STEPS))
        .fetch_all(db.connection)
        .await?;
    let last = items.get(usize::from(PAGE_STEPS) - 1);
    let next_cursor = last.map(|it| it.key.clone());
    Ok(RecordedSteps { items, next_cursor })
}

pub async fn save(db: AsCaller<'_>, steps: &[FinishedStep]) -> sqlx::Result<SavedSteps> {
    let results = steps
        .iter()
        .map(|it| it.result.as_ref().map(GivenJson::text));
    let seconds = steps.iter().map(|it| f64::from(it.milliseconds) / 1000.0);
    let saved = sqlx::query_scalar(SAVE)
        .bind(db.caller.role())
        .bind(db.caller.claims())
        .bind(Vec::from_iter(steps.iter().map(|it| it.task_id)))
        .bind(Vec::from_iter(steps.iter().map(|it| it.lease_token)))
        .bind(Vec::from_iter(steps.iter().map(|it| it.key.as_str())))
        .bind(Vec::from_iter(steps.iter().map(|it| it.effect.as_str())))
        .bind(Vec::from_iter(results))
        .bind(Vec::from_iter(seconds))
        .fetch_one(db.connection)
        .await?;
    Ok(SavedSteps { saved })
}
