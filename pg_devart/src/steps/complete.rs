//! Completing a step: its result is kept and its money settled in one transaction, so that what was
//! paid is never lost, and what is kept was paid.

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

/// Keeps the result of a step that `begin_step` let run, settles its hold with what it really cost
/// (`amount_usd` or `usage`, as for `settle_charge`), and extends the lease: all of it in one
/// transaction, or nothing.
///
/// `result`: at most 1 MiB. Answers the lease and, with a hold, what `settle_charge` does. Asking
/// again is answered the same; the first result stays.
/// Errors: P0002 no such task, step or hold, 42501 another agent's, 55P03 not the current lease,
/// 22023 `result`, or the cost, 55000 the step did not begin, or the hold was settled with another
/// cost.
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
        let agent = acting.whole_agent();
        // What operators write is their own.
        if acting.on(Some(task_id))?.is_some() && trust::reads_outside(session, agent, &[task_id]) {
            let arguments = [task_id.into(), key.as_str().into(), agent.into()];
            MARK.with(|statement| statement.rows(session, &arguments).len());
        }
        let status = StepStatus::Done.as_str().to_owned();
        Ok::<_, Error>((status, lease_expires_at, settlement))
    })?;
    Ok(TableIterator::once(completed))
}

/// Locks the task, and extends its lease. Gives when it ends.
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

/// Why there is no such step that runs.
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
