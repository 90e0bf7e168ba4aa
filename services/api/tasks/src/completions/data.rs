//! Completing several tasks in one transaction.

use devart_api_base::data::error::from_caught;
use devart_kit::db::AsCaller;

use super::model::{CompletionOutcome, CompletionOutcomes, TaskCompletion};

const COMPLETE: &str = "
    select item, code, message, detail
    from devart_private.complete_tasks_as($1, $2, $3, $4, $5)";

/// Completes the tasks that can be completed, and gives each of the others its error.
pub async fn complete(
    db: AsCaller<'_>,
    items: &[TaskCompletion],
) -> sqlx::Result<CompletionOutcomes> {
    let (mut task_ids, mut lease_tokens, mut results) = (Vec::new(), Vec::new(), Vec::new());
    // `sent` has the position in `items` of each item that the database gets.
    let (mut outcomes, mut sent) = (Vec::new(), Vec::new());
    for (position, item) in items.iter().enumerate() {
        let checked = item.result();
        if let Ok(result) = &checked {
            sent.push(position);
            task_ids.push(item.task_id);
            lease_tokens.push(item.lease_token);
            results.push(result.map(str::to_owned));
        }
        outcomes.push(CompletionOutcome::new(item.task_id, checked.err()));
    }
    let failures: Vec<(i32, String, String, String)> = sqlx::query_as(COMPLETE)
        .bind(db.caller.role())
        .bind(db.caller.claims())
        .bind(task_ids)
        .bind(lease_tokens)
        .bind(results)
        .fetch_all(db.connection)
        .await?;
    for (item, code, message, detail) in failures {
        let position: usize = sent[item as usize - 1];
        let error = from_caught(&code, &message, &detail);
        outcomes[position] = CompletionOutcome::new(items[position].task_id, Some(error));
    }
    Ok(CompletionOutcomes { items: outcomes })
}
