//! Handles a task's failure: schedules a retry if any are left, and otherwise fails the task
//! permanently.

use devart_core::moment::LONGEST_DELAY_SECONDS;
use devart_core::retry::Failure;
use pgrx::datum::{Interval, TimestampWithTimeZone, Uuid};
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;

use super::lease_refusal;
use super::outcome::{self, Outcome, changes_leased_task, outcome_columns};
use super::trust;
use crate::caller;
use crate::error::{Error, given};
use crate::pg::spi::{self, Session, statement};
use crate::settings;

/// Longer error messages are truncated.
const MAX_ERROR_CHARS: usize = 10_000;

statement!(
    FAILING,
    include_str!("failing.sql"),
    [UUIDOID, UUIDOID, UUIDOID]
);
statement!(
    FAIL,
    concat!(include_str!("fail.sql"), outcome_columns!()),
    [UUIDOID, TEXTOID, FLOAT8OID]
);
statement!(
    REQUEUE_RATE_LIMITED,
    concat!(
        "select ",
        outcome_columns!(),
        " from devart_private.requeue_rate_limited($1) t"
    ),
    [UUIDOID]
);
statement!(
    NOTE_CAUSE,
    "select devart_private.note_cause($1, $2)",
    [UUIDOID, TEXTOID]
);
statement!(
    RETRY_LATE,
    "select devart_private.retry_late($1, $2, $3)",
    [UUIDOID, UUIDOID, FLOAT8OID]
);

changes_leased_task! {
    /// Reports that the task failed with `error`.
    ///
    /// If the failure is `retryable` and retries are left, the task becomes SCHEDULED. Its delay is
    /// the backoff or `retry_after` (0 to 365 days), whichever is longer. Otherwise it becomes
    /// FAILED. If the agent has reached `max_tasks_waiting_per_agent`, `retry_after` is capped by
    /// the setting `retry_max_seconds`. The `cause` of a turn's failure chooses its public comment.
    ///
    /// Errors: P0002 no such task, 42501 another agent's task, 55P03 not the current lease, 22023
    /// invalid `retry_after` or `cause`, or a missing argument.
    fn report_task_failure(
        task_id: Option<Uuid>,
        lease_token: Option<Uuid>,
        error: Option<&str>,
        retryable: default!(Option<bool>, true),
        retry_after: default!(Option<Interval>, "NULL"),
        cause: default!(Option<&str>, "NULL"),
    ) {
        let task_id = given("task_id", task_id)?;
        let lease_token = given("lease_token", lease_token)?;
        let error = given("error", error)?;
        let retryable = given("retryable", retryable)?;
        let caller = caller::acting()?;
        let agent = caller.on(Some(task_id))?;
        let retry_after = seconds_of(retry_after)?;
        let failed = spi::connect(|session| {
            let (retry_count, max_retries) =
                lock_failing(session, task_id, lease_token, agent)?;
            if let Some(cause) = cause {
                NOTE_CAUSE.with(|it| it.rows(session, &[task_id.into(), cause.into()]).len());
            }
            if retryable && let Some(requeued) = requeue_rate_limited(session, task_id) {
                return Ok(requeued);
            }
            let failure = Failure { retry_count, max_retries, retryable, retry_after };
            let backoff = settings::current(session).retry;
            let delay = failure.retry_delay(backoff, rand::random(), |seconds| {
                agent.is_none_or(|agent| may_be_late(session, task_id, agent, seconds))
            });
            let fail = || fail(session, task_id, error, delay);
            Ok::<_, Error>(trust::writing(session, caller, &[task_id], fail))
        })?;
        Ok(TableIterator::once(failed))
    }
}

fn seconds_of(retry_after: Option<Interval>) -> Result<f64, Error> {
    let seconds = retry_after.map_or(0.0, |interval| interval.as_micros() as f64 / 1e6);
    match (0.0..=LONGEST_DELAY_SECONDS as f64).contains(&seconds) {
        true => Ok(seconds),
        false => Err(Error::invalid("retry_after", "must be from 0 to 365 days")),
    }
}

/// Locks the task and returns its `retry_count` and `max_retries`.
fn lock_failing(
    session: &Session,
    task_id: Uuid,
    lease_token: Uuid,
    agent: Option<Uuid>,
) -> Result<(u32, u32), Error> {
    FAILING.with(|statement| {
        let rows = statement.rows(session, &[task_id.into(), lease_token.into(), agent.into()]);
        let row = rows
            .first()
            .ok_or_else(|| lease_refusal::explain(session, task_id, agent))?;
        let count = |column| row.required::<i32>(column).unsigned_abs();
        Ok((count(1), count(2)))
    })
}

/// Requeues the task without using a retry, if a rate limit has refused a call of this attempt.
fn requeue_rate_limited(session: &Session, task_id: Uuid) -> Option<Outcome> {
    REQUEUE_RATE_LIMITED.with(|statement| {
        let rows = statement.rows(session, &[task_id.into()]);
        rows.first().map(|row| outcome::read(&row))
    })
}

/// Whether the agent may delay the retry by `seconds`. If so, the task counts toward the agent's
/// limit of waiting tasks.
fn may_be_late(session: &Session, task_id: Uuid, agent: Uuid, seconds: f64) -> bool {
    RETRY_LATE.with(|statement| {
        let rows = statement.rows(session, &[task_id.into(), agent.into(), seconds.into()]);
        rows.first().is_some_and(|row| row.required(1))
    })
}

fn fail(session: &Session, task_id: Uuid, error: &str, delay: Option<f64>) -> Outcome {
    let error: String = error.chars().take(MAX_ERROR_CHARS).collect();
    FAIL.with(|statement| {
        let rows = statement.rows(session, &[task_id.into(), error.into(), delay.into()]);
        outcome::read(&rows.first().expect("the task is locked"))
    })
}
