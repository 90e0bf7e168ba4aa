//! Completes tasks successfully.

use std::collections::HashSet;

use devart_core::json::MAX_TASK_BYTES;
use devart_core::status::TaskStatus;
use pgrx::datum::{TimestampWithTimeZone, Uuid};
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;

use super::batch;
use super::dependents;
use super::lease_refusal;
use super::outcome::{self, changes_leased_task, outcome_columns};
use super::runs;
use super::trust;
use crate::caller;
use crate::error::{Error, given, without_nulls};
use crate::json;
use crate::lease_token;
use crate::pg::raw_json::RawJsonb;
use crate::pg::spi::{self, Session, statement};

/// The outcomes of a task that was not completed. A completed task reports its status instead.
const LEASE_LOST: &str = "LEASE_LOST";
const RESULT_REFUSED: &str = "RESULT_REFUSED";

statement!(
    COMPLETE,
    concat!(
        "with finished as (select $1 as task_id, $2 as lease_token, $3 as result)\n",
        include_str!("complete.sql"),
        outcome_columns!()
    ),
    [UUIDOID, UUIDOID, JSONBOID, UUIDOID]
);
statement!(
    COMPLETE_MANY,
    concat!(
        "with finished as (select * from unnest($1, $2, $3) as u (task_id, lease_token, result))\n",
        include_str!("complete.sql"),
        "    t.id"
    ),
    [UUIDARRAYOID, UUIDARRAYOID, JSONBARRAYOID, UUIDOID]
);

statement!(
    SPLIT,
    "select case when jsonb_typeof($1) = 'array' then array(
         select nullif(e.value, 'null')
         from jsonb_array_elements($1) with ordinality e order by e.ordinality) end",
    [JSONBOID]
);

statement!(
    LOCK,
    "select devart_private.lock_to_complete($1, $2, $3)",
    [UUIDARRAYOID, UUIDARRAYOID, UUIDOID]
);

statement!(
    ASK,
    "select devart_private.ask_before_completing($1, $2, $3, $4)",
    [UUIDOID, UUIDOID, JSONBOID, UUIDOID]
);

changes_leased_task! {
    /// Marks the task DONE, stores `result` and unblocks the task's dependents. `result` must be
    /// readable JSON of at most 256 KiB (docs/design/api.md).
    ///
    /// The call is idempotent under the same lease, and the first result is kept. The status is
    /// AWAITING_APPROVAL if a user must first decide about an approved call that was not made.
    ///
    /// Errors: P0002 no such task, 42501 another agent's task, 55P03 not the current lease, 22023
    /// invalid `result`.
    fn complete_task(
        task_id: Option<Uuid>,
        lease_token: Option<Uuid>,
        result: default!(Option<RawJsonb>, "NULL"),
    ) {
        let task_id = given("task_id", task_id)?;
        let lease_token = given("lease_token", lease_token)?;
        if let Some(result) = &result {
            json::check("result", result, MAX_TASK_BYTES)?;
        }
        let caller = caller::acting()?;
        let agent = caller.on(Some(task_id))?;
        let completed = spi::connect(|session| {
            lock(session, &[task_id], &[lease_token], agent);
            let complete = || COMPLETE.with(|statement| {
                let rows = statement.rows(
                    session,
                    &[
                        task_id.into(),
                        lease_token::seal(lease_token).into(),
                        result.clone().into(),
                        agent.into(),
                    ],
                );
                let row = rows.first().map(|row| outcome::read(&row)).or_else(|| {
                    let status = TaskStatus::AwaitingApproval.as_str().to_owned();
                    asks(session, task_id, lease_token, result, agent).then_some((status, None, None))
                });
                row.ok_or_else(|| lease_refusal::explain(session, task_id, agent))
            });
            trust::writing(session, caller, &[task_id], complete)
        })?;
        Ok(TableIterator::once(completed))
    }
}

/// Completes many tasks in one statement. `results` is null, or a JSON array with one element per
/// task, where null is no result. It is not a `jsonb[]`, because PostgREST would read the lists in
/// it as dimensions.
///
/// Returns an outcome for each task:
/// - `DONE`
/// - `LEASE_LOST`: the task does not exist, is another agent's, has a different lease, or awaits
///   approval (see `complete_task`).
/// - `RESULT_REFUSED`: the result is too long or unreadable. The agent keeps its lease.
///
/// Errors: 22023 the arrays differ in length, an id or token is null, or `results` is no array.
#[pg_extern(volatile, parallel_unsafe, security_definer)]
#[search_path(pg_catalog, pg_temp)]
fn complete_tasks(
    task_ids: Option<Vec<Option<Uuid>>>,
    lease_tokens: Option<Vec<Option<Uuid>>>,
    results: default!(Option<RawJsonb>, "NULL"),
) -> Result<TableIterator<'static, (name!(task_id, Uuid), name!(outcome, String))>, ErrorReport> {
    let task_ids = without_nulls("task_ids", task_ids)?;
    let lease_tokens = without_nulls("lease_tokens", lease_tokens)?;
    let results = match results {
        Some(results) => split(results)?,
        None => vec![None; task_ids.len()],
    };
    if results.len() != task_ids.len() {
        return Err(Error::invalid("results", "must be as many as task_ids").into());
    }
    if lease_tokens.len() != task_ids.len() {
        let problem = "and results must be as many as task_ids";
        return Err(Error::invalid("lease_tokens", problem).into());
    }
    let finished = task_ids.iter().copied();
    let finished = finished.zip(lease_tokens.into_iter().zip(results));
    let (mut finished, refused): (Vec<_>, Vec<_>) =
        finished.partition(|(_, (_, result))| can_be_kept(result.as_ref()));
    // Sort by id, the order in which every transaction locks tasks, such as the agent's heartbeat.
    finished.sort_by_key(|(task_id, _)| *task_id);
    let (finished, (lease_tokens, results)): (Vec<_>, (Vec<_>, Vec<_>)) =
        finished.into_iter().unzip();
    let refused: HashSet<Uuid> = refused.into_iter().map(|(task_id, _)| task_id).collect();
    let caller = caller::acting()?;
    let agent = caller.on_each(&task_ids)?;
    let done: HashSet<Uuid> = spi::connect(|session| {
        lock(session, &finished, &lease_tokens, agent);
        let sealed = lease_tokens.iter().copied().map(lease_token::seal);
        let sealed: Vec<Uuid> = sealed.collect();
        trust::writing(session, caller, &finished, || {
            let done: HashSet<Uuid> = COMPLETE_MANY.with(|statement| {
                let arguments = [
                    finished.clone().into(),
                    sealed.into(),
                    results.clone().into(),
                    agent.into(),
                ];
                let rows = batch::gather(session, finished.len(), || {
                    statement.rows(session, &arguments)
                });
                rows.iter().map(|row| row.required(1)).collect()
            });
            for ((task_id, token), result) in finished.iter().zip(lease_tokens).zip(results) {
                if !done.contains(task_id) {
                    asks(session, *task_id, token, result, agent);
                }
            }
            done
        })
    });
    Ok(TableIterator::new(task_ids.into_iter().map(
        move |task_id| {
            let outcome = if done.contains(&task_id) {
                TaskStatus::Done.as_str()
            } else if refused.contains(&task_id) {
                RESULT_REFUSED
            } else {
                LEASE_LOST
            };
            (task_id, outcome.to_owned())
        },
    )))
}

fn split(results: RawJsonb) -> Result<Vec<Option<RawJsonb>>, Error> {
    let elements = spi::connect(|session| {
        SPLIT.with(|statement| {
            let rows = statement.rows(session, &[results.into()]);
            rows.first().and_then(|row| row.get(1))
        })
    });
    elements.ok_or_else(|| Error::invalid("results", "must be a JSON array"))
}

/// Locks the tasks, their dependents and the affected rows of their runs in the standard order, if
/// the completion itself would lock them out of order. This prevents a deadlock between two
/// batches, or between a completion and a cancellation.
fn lock(session: &Session, task_ids: &[Uuid], lease_tokens: &[Uuid], agent: Option<Uuid>) {
    let is_out_of_order = match task_ids {
        [task_id] => dependents::is_any_older(session, *task_id),
        _ => dependents::of_any(session, task_ids) || runs::any_is_open(session),
    };
    if is_out_of_order {
        let arguments = [
            task_ids.to_vec().into(),
            lease_tokens.to_vec().into(),
            agent.into(),
        ];
        LOCK.with(|statement| statement.rows(session, &arguments).len());
    }
}

/// Suspends a task that was not completed because a user must decide first (`ends_in_doubt`).
/// Returns whether it was suspended.
fn asks(
    session: &Session,
    task_id: Uuid,
    lease_token: Uuid,
    result: Option<RawJsonb>,
    agent: Option<Uuid>,
) -> bool {
    let arguments = [
        task_id.into(),
        lease_token.into(),
        result.into(),
        agent.into(),
    ];
    ASK.with(|statement| {
        let rows = statement.rows(session, &arguments);
        rows.first().is_some_and(|row| row.required(1))
    })
}

fn can_be_kept(result: Option<&RawJsonb>) -> bool {
    result.is_none_or(|result| result.check(MAX_TASK_BYTES).is_ok())
}
