//! Claims one specific task, after a message has announced it.

use pgrx::datum::{TimestampWithTimeZone, Uuid};
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;

use super::claimed::{self, Claimed, ClaimedTask, claimed_columns, hands_out_tasks};
use super::fail_unclaimable::{self, Handed};
use super::suspects::Suspects;
use super::worker::{self, Worker};
use super::{claim_replay, concurrency_keys, concurrency_limit, declined, trust};
use crate::caller;
use crate::error::given;
use crate::pg::raw_json::RawJsonb;
use crate::pg::spi::{self, Session, statement};
use crate::row_reader::RowReader;
use crate::{projects, stops};

statement!(
    START,
    concat!(include_str!("start.sql"), claimed_columns!()),
    [UUIDOID, UUIDOID, FLOAT8OID, INT4ARRAYOID, UUIDOID]
);
statement!(
    LOCK,
    "select t.service_id, t.workflow_run_id from devart.tasks t
     where t.id = $1 for no key update",
    [UUIDOID]
);

hands_out_tasks! {
    /// Claims the task `task_id`. `claim_key` works as for [`claim_tasks`].
    ///
    /// Returns no row if this agent cannot claim the task, so a late or duplicate message is
    /// harmless. That includes a task that is stopped, paused or recently declined, and an agent
    /// that is running `max_tasks_in_hand` tasks.
    ///
    /// A task that costs money comes with the `hold_id` of its reserved estimate. If the money is
    /// refused, no row is returned and the task waits for budget.
    ///
    /// Errors: P0002 no such agent, 42501 a deactivated agent or another agent's id, 22023
    /// `task_id` is missing, or an operator omitted `agent_id`.
    fn start_task(
        task_id: Option<Uuid>,
        agent_id: default!(Option<Uuid>, "NULL"),
        claim_key: default!(Option<Uuid>, "NULL"),
    ) {
        let task_id = given("task_id", task_id)?;
        let agent_id = caller::acting_agent(agent_id)?;
        let started = spi::connect(|session| {
            let worker = worker::load(session, agent_id)?;
            if is_stopped(session, &worker, task_id) {
                return Ok(None);
            }
            let replayed = claim_replay::replay(session, agent_id, claim_key);
            if let Some(task) = replayed.into_iter().find(|task| task.0 == task_id) {
                stops::began(claimed::work(&worker, &task), &worker.stops);
                return Ok(Some(task));
            }
            let room = concurrency_limit::room(session, agent_id, 1);
            if room.tasks == 0
                || declined::keeps(session, agent_id, task_id)
                || Suspects::new(session, &worker).keep(task_id)
            {
                return Ok(None);
            }
            let has_key = concurrency_keys::task_has_key(session, task_id);
            if has_key && !take_slot(session, &worker, task_id) {
                return Ok(None);
            }
            let started = START.with(|statement| {
                let rows = statement.rows(
                    session,
                    &[
                        task_id.into(),
                        worker.agent_id.into(),
                        worker.lease_seconds.into(),
                        worker.lanes.clone().into(),
                        claim_key.into(),
                    ],
                );
                if has_key && rows.is_empty() {
                    concurrency_keys::return_slot(session, task_id, false);
                }
                let started = Claimed::read(&mut RowReader::of(&rows.first()?));
                hand_out(session, started, agent_id, has_key)
            });
            if let Some(task) = &started {
                stops::began(claimed::work(&worker, task), &worker.stops);
            }
            Ok::<_, ErrorReport>(started)
        })?;
        Ok(TableIterator::new(started))
    }
}

fn take_slot(session: &Session, worker: &Worker, task_id: Uuid) -> bool {
    concurrency_keys::lock_offered(session, task_id, &worker.lanes)
        && concurrency_keys::take_slot(session, task_id)
}

/// Whether the task is stopped or paused. If any stop is in force, locks the task so that its
/// service and run cannot change after the check.
fn is_stopped(session: &Session, worker: &Worker, task_id: Uuid) -> bool {
    if worker.stops.is_empty() {
        return false;
    }
    if projects::of_task(session, task_id) != Some(worker.project_id) {
        return true;
    }
    let (service, run) = LOCK.with(|statement| {
        let rows = statement.rows(session, &[task_id.into()]);
        rows.first()
            .map_or((None, None), |task| (task.get(1), task.get(2)))
    });
    let work = worker.work(Some(task_id), service, run);
    worker.stops.refuses(&work).is_some()
}

/// Returns `None` if the task's money was refused or the task is unclaimable.
fn hand_out(
    session: &Session,
    started: Claimed,
    agent_id: Uuid,
    has_key: bool,
) -> Option<ClaimedTask> {
    match fail_unclaimable::hand_out(session, &started, agent_id, true) {
        Handed::Out(hold_id) => {
            let trust = trust::of(session, started.task_id);
            Some(started.handed_out(trust, hold_id))
        }
        Handed::Back if has_key => {
            concurrency_keys::return_slot(session, started.task_id, true);
            None
        }
        Handed::Parked | Handed::Back | Handed::Aside => None,
    }
}
