//! Steps, waits and events.

use devart_api_base::data::page::{Limit, Listed, Order, Page, page};
use devart_api_base::model::hold::Settlement;
use devart_api_base::model::json::GivenJson;
use devart_api_base::model::scalar::Timestamp;
use devart_kit::db::AsCaller;
use sqlx::types::Json;
use sqlx::{FromRow, PgConnection, QueryBuilder};
use uuid::Uuid;

use super::model::{
    EmittedEvent, NewEvent, NewWait, SavedStep, Step, StepBegin, StepCompletion, StepFailure,
    StepJson, StepNames, StepNaming, StepPermit, Wait, Why,
};

macro_rules! step_columns {
    () => {
        "key, effect::text as effect, status::text as status, attempt, tries,
         devart.readable_json(result) as result, error, hold_id, cost_usd, started_at, finished_at"
    };
}

const BEGIN: &str = "
    select $3::uuid as task_id, $5::text as key, status, result, tries, cost_usd, approval_id,
        status = 'DONE' and devart_private.has_streamed($3, $5) as streamed
    from devart_private.begin_step_json_as(
        $1, $2, task_id => $3, lease_token => $4, key => $5, effect => $6)";

const COMPLETE: &str = "
    select status, lease_expires_at, settlement
    from devart_private.complete_step_json_as(
        $1, $2, task_id => $3, lease_token => $4, key => $5, result => $6::text::json,
        hold_id => $7, usage => $8, amount_usd => $9)";

const FAIL: &str = "select devart.fail_step($1, $2, $3, $4)";

const CONFIRM: &str = concat!(
    "select ",
    step_columns!(),
    " from devart.confirm_step($1, $2, $3)"
);

const LIST: &str = concat!(
    "select ",
    step_columns!(),
    " from devart.task_steps where task_id = "
);

const AWAIT_EVENT: &str = "
    select devart.await_event(
        $1, $2, $3, coalesce($4, now() + make_interval(secs => coalesce($8::float8, 604800))),
        coalesce($5, ''), $6, $7)";

const SLEEP_UNTIL: &str = "select devart.sleep_until($1, $2, $3, $4)";

const AWAIT_CHILDREN: &str = "
    select devart.await_children(
        $1, $2, coalesce($3, now() + make_interval(secs => coalesce($5::float8, 604800))), $4)";

const EMIT: &str = "select devart.emit_event($1, $2, $3, $4)";

impl Listed for Step {
    type Place = String;
    const ORDER: Order = Order::By("key");

    fn place(&self) -> String {
        self.key.clone()
    }
}

/// Begins a step, and returns whether the calling agent should run it.
pub async fn begin(
    db: AsCaller<'_>,
    task_id: Uuid,
    key: &str,
    step: &StepBegin,
) -> sqlx::Result<StepPermit> {
    sqlx::query_as(BEGIN)
        .bind(db.caller.role())
        .bind(db.caller.claims())
        .bind(task_id)
        .bind(step.lease_token)
        .bind(key)
        .bind(step.effect.as_str())
        .fetch_one(db.connection)
        .await
}

#[derive(FromRow)]
struct Saved {
    status: String,
    lease_expires_at: Timestamp,
    settlement: Option<Json<Settlement>>,
}

/// Stores a step's result, and settles its hold.
pub async fn complete(
    db: AsCaller<'_>,
    task_id: Uuid,
    key: &str,
    step: &StepCompletion,
) -> sqlx::Result<SavedStep> {
    let saved: Saved = sqlx::query_as(COMPLETE)
        .bind(db.caller.role())
        .bind(db.caller.claims())
        .bind(task_id)
        .bind(step.lease_token)
        .bind(key)
        .bind(step.result.as_ref().map(GivenJson::text))
        .bind(step.hold_id)
        .bind(step.usage.as_ref().map(GivenJson::argument))
        .bind(step.amount_usd)
        .fetch_one(db.connection)
        .await?;
    Ok(SavedStep {
        task_id,
        key: key.to_owned(),
        status: saved.status,
        lease_expires_at: saved.lease_expires_at,
        settlement: saved.settlement.map(|Json(settlement)| settlement),
    })
}

/// Records a step's failure, and returns its status.
pub async fn fail(
    db: &mut PgConnection,
    task_id: Uuid,
    key: &str,
    failure: &StepFailure,
) -> sqlx::Result<String> {
    sqlx::query_scalar(FAIL)
        .bind(task_id)
        .bind(failure.lease_token)
        .bind(key)
        .bind(&failure.error.0)
        .fetch_one(db)
        .await
}

/// Returns how the task names its steps.
pub async fn naming(
    db: AsCaller<'_>,
    task_id: Uuid,
    names: &StepNames,
) -> sqlx::Result<StepNaming> {
    sqlx::query_as("select * from devart_private.use_unique_names_as($1, $2, $3, $4, $5)")
        .bind(db.caller.role())
        .bind(db.caller.claims())
        .bind(task_id)
        .bind(names.lease_token)
        .bind(&names.repeated)
        .fetch_one(db.connection)
        .await
}

/// Confirms that a step has taken effect.
pub async fn confirm(
    db: &mut PgConnection,
    task_id: Uuid,
    key: &str,
    result: Option<&StepJson>,
) -> sqlx::Result<Step> {
    sqlx::query_as(CONFIRM)
        .bind(task_id)
        .bind(key)
        .bind(result.map(GivenJson::argument))
        .fetch_one(db)
        .await
}

/// A task's steps, by key.
pub async fn list(
    db: &mut PgConnection,
    task_id: Uuid,
    cursor: Option<String>,
    limit: Limit,
) -> sqlx::Result<Page<Step>> {
    let mut query = QueryBuilder::new(LIST);
    query.push_bind(task_id);
    page(db, query, cursor, limit).await
}

/// Suspends the task for a wait, or returns the outcome of that wait.
pub async fn wait(db: &mut PgConnection, task_id: Uuid, wait: &NewWait) -> sqlx::Result<Wait> {
    let seconds = wait.expires_in_seconds.map(f64::from);
    let query = match (&wait.event, wait.until) {
        (Some(event), _) => sqlx::query_scalar(AWAIT_EVENT)
            .bind(task_id)
            .bind(wait.lease_token)
            .bind(event)
            .bind(wait.expires_at)
            .bind(&wait.key)
            .bind(wait.otherwise.as_ref().map(GivenJson::argument))
            .bind(&wait.step)
            .bind(seconds),
        (None, Some(until)) => sqlx::query_scalar(SLEEP_UNTIL)
            .bind(task_id)
            .bind(wait.lease_token)
            .bind(until)
            .bind(&wait.step),
        (None, None) => sqlx::query_scalar(AWAIT_CHILDREN)
            .bind(task_id)
            .bind(wait.lease_token)
            .bind(wait.expires_at)
            .bind(&wait.step)
            .bind(seconds),
    };
    let outcome: Option<serde_json::Value> = query.fetch_one(db).await?;
    Ok(Wait {
        task_id,
        waiting: outcome.is_none(),
        outcome,
    })
}

/// Emits an event.
pub async fn emit(db: &mut PgConnection, event: &NewEvent) -> sqlx::Result<EmittedEvent> {
    let Json(emitted) = sqlx::query_scalar(EMIT)
        .bind(&event.name)
        .bind(event.payload.as_ref().map(GivenJson::argument))
        .bind(&event.key)
        .bind(event.task_id)
        .fetch_one(db)
        .await?;
    Ok(emitted)
}

/// Why a task has not finished.
pub async fn why(db: &mut PgConnection, task_id: Uuid) -> sqlx::Result<Why> {
    let Json(why) = sqlx::query_scalar("select devart.why($1)")
        .bind(task_id)
        .fetch_one(db)
        .await?;
    Ok(why)
}
