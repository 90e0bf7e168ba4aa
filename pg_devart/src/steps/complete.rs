//! Completes a step. Its result is saved and its hold is settled in one transaction, so that a paid
//! result is never lost and a saved result is always paid.

use devart_core::json::{JsonProblem, MAX_READABLE_BYTES};
use devart_core::status::StepStatus;
use pgrx::JsonB;
use pgrx::datum::{TimestampWithTimeZone, Uuid};
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;

use crate::caller::{self, Acting};
use crate::error::{Error, given};
use crate::money::settle;
use crate::pg::raw_json::RawJsonb;
use crate::pg::spi::{self, Session, statement};
use crate::settings;
use crate::tasks::{lease_refusal, trust};

statement!(
    KEEP_TASK,
    include_str!("keep_task.sql"),
    [UUIDOID, UUIDOID, UUIDOID, FLOAT8OID]
);
statement!(
    COMPLETE,
    include_str!("complete.sql"),
    [UUIDOID, TEXTOID, JSONBOID, UUIDOID, NUMERICOID]
);
statement!(
    MARK,
    "select devart_private.mark_step($1, $2, $3)",
    [UUIDOID, TEXTOID, UUIDOID]
);
statement!(
    STATUS,
    "select s.status::text from devart.task_steps s where s.task_id = $1 and s.key = $2",
    [UUIDOID, TEXTOID]
);

/// Saves the result of a step that `begin_step` started, settles its hold with the real cost
/// (`amount_usd` or `usage`, as for `settle_charge`), and extends the lease, all atomically.
///
/// `result` is at most 1 MiB. Returns the lease's expiry and, with a hold, the result of
/// `settle_charge`. The call is idempotent, and the first result is kept.
///
/// Errors: P0002 no such task, step or hold, 42501 another agent's task, 55P03 not the current
/// lease, 22023 invalid `result` or cost, 55000 the step is not running, or the hold was settled
/// with another cost.
#[pg_extern(volatile, parallel_unsafe, security_definer)]
#[search_path(pg_catalog, pg_temp)]
fn complete_step(
    task_id: Option<Uuid>,
    lease_token: Option<Uuid>,
    key: Option<String>,
    result: default!(Option<RawJsonb>, "NULL"),
    hold_id: default!(Option<Uuid>, "NULL"),
    usage: default!(Option<RawJsonb>, "NULL"),
    amount_usd: default!(Option<AnyNumeric>, "NULL"),
) -> Result<
    TableIterator<
        'static,
        (
            name!(status, String),
            name!(lease_expires_at, TimestampWithTimeZone),
            name!(settlement, Option<JsonB>),
        ),
    >,
    ErrorReport,
> {
    let task_id = given("task_id", task_id)?;
    let lease_token = given("lease_token", lease_token)?;
    let key = given("key", key)?;
    result.as_ref().map_or(Ok(()), check_result)?;
    let cost = settle::cost_of_hold(hold_id, amount_usd, usage)?;
    let acting = caller::acting()?;
    let completed = spi::connect(|session| {
        let lease_expires_at = keep_task(session, task_id, lease_token, acting)?;
        let settled = cost
            .map(|(hold_id, cost)| settle::for_task(session, hold_id, &cost, acting, task_id))
            .transpose()?;
        let (settlement, charged) = settled.unzip();
        COMPLETE.with(|statement| {
            let arguments = [
                task_id.into(),
                key.as_str().into(),
                result.into(),
                hold_id.into(),
                charged.into(),
            ];
            match statement.rows(session, &arguments).is_empty() {
                true => Err(not_begun(session, task_id, &key)),
                false => Ok(()),
            }
        })?;
        // An operator's result is always trusted.
        if acting.on(Some(task_id))?.is_some() {
            mark(session, acting, &[(task_id, key)]);
        }
        let status = StepStatus::Done.as_str().to_owned();
        Ok::<_, Error>((status, lease_expires_at, settlement))
    })?;
    Ok(TableIterator::once(completed))
}

/// Marks an agent's saved steps as external, if it may have read untrusted input.
pub fn mark(session: &Session, acting: Acting, steps: &[(Uuid, String)]) {
    let agent = acting.whole_agent();
    let task_ids = Vec::from_iter(steps.iter().map(|(task_id, _)| *task_id));
    if trust::reads_outside(session, agent, &task_ids) {
        for (task_id, key) in steps {
            let arguments = [(*task_id).into(), key.as_str().into(), agent.into()];
            MARK.with(|statement| statement.rows(session, &arguments).len());
        }
    }
}

/// Locks the task and extends its lease. Returns the lease's expiry time.
fn keep_task(
    session: &Session,
    task_id: Uuid,
    lease_token: Uuid,
    acting: Acting,
) -> Result<TimestampWithTimeZone, Error> {
    let agent = acting.on(Some(task_id))?;
    let lease_seconds = settings::current(session).lease_seconds;
    KEEP_TASK.with(|statement| {
        let arguments = [
            task_id.into(),
            lease_token.into(),
            agent.into(),
            lease_seconds.into(),
        ];
        let rows = statement.rows(session, &arguments);
        let lease_expires_at = rows.first().map(|row| row.required(1));
        lease_expires_at.ok_or_else(|| lease_refusal::explain(session, task_id, agent))
    })
}

fn check_result(result: &RawJsonb) -> Result<(), Error> {
    result
        .check(MAX_READABLE_BYTES)
        .map_err(|problem| match problem {
            JsonProblem::TooLong(_) => Error::invalid(
                "result",
                "must not be longer than 1 MiB: store it elsewhere and save a reference to it",
            ),
            _ => Error::invalid("result", problem.to_string()),
        })
}

/// Returns the error for a step that does not exist or is not running.
pub fn not_begun(session: &Session, task_id: Uuid, key: &str) -> Error {
    STATUS.with(|statement| {
        let rows = statement.rows(session, &[task_id.into(), key.into()]);
        match rows.first().map(|row| row.required::<String>(1)) {
            None => Error::not_found(
                "key",
                "The task has no step with this key. Begin the step first.",
            ),
            Some(status) => {
                Error::wrong_state("key", format!("The step is {status}. Begin it first."))
            }
        }
    })
}
