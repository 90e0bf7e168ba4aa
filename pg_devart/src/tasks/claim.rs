//! Claims the next tasks for an agent. Each task goes to exactly one agent.

use devart_core::cursor::{Position, Queue, START};
use pgrx::datum::Uuid;
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;

use super::claim_replay;
use super::claim_round::{Round, Wanted};
use super::claimed::{self, ClaimedTask, hands_out_tasks};
use super::worker::{self, Worker};
use super::{concurrency_limit, cursors, declined};
use crate::caller;
use crate::error::{Error, given};
use crate::pg::clock;
use crate::pg::raw_json::RawJsonb;
use crate::pg::spi::{self, Session};
use crate::pg::transaction;
use crate::stops;

const MAX_BATCH: i32 = 1_000;

hands_out_tasks! {
    /// Claims the next task that the agent can serve, by priority and then age. Returns no row if
    /// there is none. `agent_id` defaults to the calling agent, which owns the task until
    /// `lease_expires_at`.
    ///
    /// A task with a service and an estimate comes with the `hold_id` of its reserved money. If the
    /// money is refused, the task leaves the queue to wait for budget, and another task is claimed
    /// instead. Stopped or paused tasks are skipped, as are tasks that the agent recently declined.
    /// An agent that is running `max_tasks_in_hand` tasks gets no more. `trust` is internal, or
    /// external for untrusted input.
    ///
    /// Errors: P0002 no such agent, 42501 a deactivated agent or another agent's id, 22023 an
    /// operator omitted `agent_id`.
    fn claim_next_task(agent_id: default!(Option<Uuid>, "NULL")) {
        Ok(TableIterator::new(claim(agent_id, 1, None)?))
    }
}

hands_out_tasks! {
    /// Claims up to `max_tasks` (1 to 1000) tasks at once, like repeated calls of
    /// [`claim_next_task`]. Tasks from the same queue (capabilities and priority) are returned
    /// together.
    ///
    /// `claim_key` makes the claim safe to retry after a lost response. If the agent still holds
    /// tasks claimed under that key, they are returned with the same leases, and no new tasks are
    /// claimed. Use a new key for each claim.
    ///
    /// Errors: as `claim_next_task`; 22023 `max_tasks` out of range.
    fn claim_tasks(
        agent_id: default!(Option<Uuid>, "NULL"),
        max_tasks: default!(Option<i32>, 1),
        claim_key: default!(Option<Uuid>, "NULL"),
    ) {
        let max_tasks = given("max_tasks", max_tasks)?;
        Ok(TableIterator::new(claim(agent_id, max_tasks, claim_key)?))
    }
}

fn claim(
    agent_id: Option<Uuid>,
    max_tasks: i32,
    claim_key: Option<Uuid>,
) -> Result<Vec<ClaimedTask>, Error> {
    if !(1..=MAX_BATCH).contains(&max_tasks) {
        let problem = format!("must be from 1 to {MAX_BATCH}");
        return Err(Error::invalid("max_tasks", problem));
    }
    let agent_id = caller::acting_agent(agent_id)?;
    transaction::require_writable(c"claim_tasks");
    spi::connect(|session| {
        let worker = worker::load(session, agent_id)?;
        if worker.is_stopped() {
            return Ok(Vec::new());
        }
        let replayed = claim_replay::replay(session, agent_id, claim_key);
        if !replayed.is_empty() {
            return Ok(begin(&worker, replayed));
        }
        let room = concurrency_limit::room(session, agent_id, max_tasks as usize);
        let declined = declined::by(session, agent_id);
        if room.tasks == 0 || declined.len() >= declined::TOO_MANY {
            return Ok(Vec::new());
        }
        let wanted = Wanted {
            max_tasks: room.tasks,
            claim_key,
            declined,
        };
        let claimed = take(session, &worker, &wanted);
        for task in &claimed {
            stops::began(claimed::work(&worker, task), &worker.stops);
        }
        Ok(claimed)
    })
}

/// Removes the tasks that are stopped or paused.
fn begin(worker: &Worker, mut tasks: Vec<ClaimedTask>) -> Vec<ClaimedTask> {
    tasks.retain(|task| stops::refusal(claimed::work(worker, task)).is_none());
    tasks
}

fn take(session: &Session, worker: &Worker, wanted: &Wanted) -> Vec<ClaimedTask> {
    if cursors::rescan_due() {
        return rescan(session, worker, wanted);
    }
    let claimed = take_from(session, worker, wanted, &cursors::position);
    if claimed.is_empty() && cursors::skip_anything() {
        return rescan(session, worker, wanted);
    }
    claimed
}

/// Scans every queue from its head.
fn rescan(session: &Session, worker: &Worker, wanted: &Wanted) -> Vec<ClaimedTask> {
    let started_at = clock::now_us();
    let claimed = take_from(session, worker, wanted, &|_| START);
    cursors::rescanned(started_at);
    claimed
}

/// Claims tasks until there are enough or none are left. Another round is needed when a task's
/// money is refused, or when another transaction changes a task before it can be locked.
fn take_from(
    session: &Session,
    worker: &Worker,
    wanted: &Wanted,
    start: &dyn Fn(Queue) -> Position,
) -> Vec<ClaimedTask> {
    let mut round = Round::new(wanted);
    while round.next(session, worker, start) {}
    cursors::taken(round.taken);
    round.claimed
}
