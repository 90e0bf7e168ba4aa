//! The agent's side of a task.

use devart_api_base::model::json::GivenJson;
use devart_kit::db::AsCaller;
use sqlx::PgConnection;
use uuid::Uuid;

use super::model::{
    ClaimedTask, FailureReport, Lease, LeaseExtension, Outcome, StatusChange, TaskRefusal,
    TaskRelease, TaskStanding,
};

const CLAIM: &str = "
    select task_id, title, description, priority, payload, attempt, lease_token, lease_expires_at,
           service_id, workflow_run_id, traceparent, hold_id, trust
    from devart.claim_tasks(max_tasks => $1, claim_key => $2)";

const START: &str = "
    select task_id, title, description, priority, payload, attempt, lease_token, lease_expires_at,
           service_id, workflow_run_id, traceparent, hold_id, trust
    from devart.start_task($1, claim_key => $2)";

const COMPLETE: &str = "
    select $3::uuid as task_id, status, run_at
    from devart_private.complete_task_as($1, $2, task_id => $3, lease_token => $4, result => $5)";

const REPEATED: &str = "
    select $2::uuid as task_id, status, run_at from devart_private.repeated_completion($1, $2)";

const FAIL: &str = "
    select $3::uuid as task_id, status, run_at
    from devart_private.report_task_failure_as(
        $1, $2, task_id => $3, lease_token => $4, error => $5, retryable => $6,
        retry_after => make_interval(secs => $7::float8), cause => $8)";

const EXTEND: &str = "
    select $3::uuid as task_id, status, lease_expires_at
    from devart_private.extend_lease_as($1, $2, task_id => $3, lease_token => $4, seconds => $5)";

const RELEASE: &str = "
    select $3::uuid as task_id, status, run_at
    from devart_private.release_task_as($1, $2, task_id => $3, lease_token => $4)";

const DECLINE: &str = "
    select $1::uuid as task_id, status, run_at from devart.decline_task($1, $2, $3, $4, $5)";

/// Claims up to `max_tasks` tasks for the calling agent, or returns those already claimed under
/// this key.
pub async fn claim(
    db: &mut PgConnection,
    max_tasks: i32,
    key: Option<Uuid>,
) -> sqlx::Result<Vec<ClaimedTask>> {
    sqlx::query_as(CLAIM)
        .bind(max_tasks)
        .bind(key)
        .fetch_all(db)
        .await
}

/// Claims a specific task, if it is still available or was already claimed under this key.
pub async fn start(
    db: &mut PgConnection,
    task_id: Uuid,
    key: Option<Uuid>,
) -> sqlx::Result<Option<ClaimedTask>> {
    sqlx::query_as(START)
        .bind(task_id)
        .bind(key)
        .fetch_optional(db)
        .await
}

/// Ends a task.
pub async fn set_status(
    db: AsCaller<'_>,
    task_id: Uuid,
    change: &StatusChange,
) -> sqlx::Result<TaskStanding> {
    match change.status {
        Outcome::Done => {
            sqlx::query_as(COMPLETE)
                .bind(db.caller.role())
                .bind(db.caller.claims())
                .bind(task_id)
                .bind(change.lease_token)
                .bind(change.result.as_ref().map(GivenJson::argument))
                .fetch_one(db.connection)
                .await
        }
        Outcome::Failed => {
            let error = change
                .error
                .as_ref()
                .map_or("failed", |error| error.0.as_str());
            fail(db, task_id, change.lease_token, error, false, None, None).await
        }
    }
}

/// Returns the result of an earlier completion to the holder of a task token. Returns `None` unless
/// the task was completed under the token's lease.
pub async fn repeated_completion(
    db: AsCaller<'_>,
    task_id: Uuid,
) -> sqlx::Result<Option<TaskStanding>> {
    sqlx::query_as(REPEATED)
        .bind(db.caller.claims())
        .bind(task_id)
        .fetch_optional(db.connection)
        .await
}

/// Reports a failed attempt.
pub async fn report_failure(
    db: AsCaller<'_>,
    task_id: Uuid,
    report: &FailureReport,
) -> sqlx::Result<TaskStanding> {
    let retry_after = report.retry_after_seconds;
    fail(
        db,
        task_id,
        report.lease_token,
        &report.error.0,
        report.retryable,
        retry_after,
        report.cause.as_deref(),
    )
    .await
}

async fn fail(
    db: AsCaller<'_>,
    task_id: Uuid,
    lease_token: Uuid,
    error: &str,
    retryable: bool,
    retry_after_seconds: Option<u32>,
    cause: Option<&str>,
) -> sqlx::Result<TaskStanding> {
    sqlx::query_as(FAIL)
        .bind(db.caller.role())
        .bind(db.caller.claims())
        .bind(task_id)
        .bind(lease_token)
        .bind(error)
        .bind(retryable)
        .bind(retry_after_seconds.map(f64::from))
        .bind(cause)
        .fetch_one(db.connection)
        .await
}

/// Extends a task's lease.
pub async fn extend_lease(
    db: AsCaller<'_>,
    task_id: Uuid,
    extension: &LeaseExtension,
) -> sqlx::Result<Lease> {
    sqlx::query_as(EXTEND)
        .bind(db.caller.role())
        .bind(db.caller.claims())
        .bind(task_id)
        .bind(extension.lease_token)
        .bind(extension.seconds)
        .fetch_one(db.connection)
        .await
}

/// Releases a task, which requeues it.
pub async fn release(
    db: AsCaller<'_>,
    task_id: Uuid,
    release: &TaskRelease,
) -> sqlx::Result<TaskStanding> {
    sqlx::query_as(RELEASE)
        .bind(db.caller.role())
        .bind(db.caller.claims())
        .bind(task_id)
        .bind(release.lease_token)
        .fetch_one(db.connection)
        .await
}

/// Frees the slot that is kept for a lost lease.
pub async fn free_slot(
    db: &mut PgConnection,
    task_id: Uuid,
    lease_token: Uuid,
) -> sqlx::Result<()> {
    sqlx::query("select devart.free_slot($1, $2)")
        .bind(task_id)
        .bind(lease_token)
        .execute(db)
        .await?;
    Ok(())
}

/// Declines a task that the calling agent does not recognize or cannot run at the moment.
pub async fn decline(
    db: &mut PgConnection,
    task_id: Uuid,
    refusal: &TaskRefusal,
) -> sqlx::Result<TaskStanding> {
    sqlx::query_as(DECLINE)
        .bind(task_id)
        .bind(refusal.lease_token)
        .bind(&refusal.error.0)
        .bind(refusal.for_now)
        .bind(&refusal.cause)
        .fetch_one(db)
        .await
}
