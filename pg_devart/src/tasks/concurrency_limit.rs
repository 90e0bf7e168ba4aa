//! Limits how many tasks an agent runs at once (`max_tasks_in_hand`), so that one agent cannot take
//! all of them.
//!
//! Counting at every claim would cost as much as the claim itself. So a session reuses its count
//! for up to a second, or until the agent's requests across all sessions have used up the room that
//! the count found.

use std::cell::RefCell;
use std::collections::{HashMap, HashSet};

use devart_core::allowance::Allowance;
use devart_core::status::TaskTrust;
use pgrx::datum::Uuid;
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;

use super::claim_counters::{self, Asking};
use crate::caller;
use crate::pg::clock;
use crate::pg::index::{Index, Key, Purpose};
use crate::pg::labels;
use crate::pg::private_lock;
use crate::pg::spi::{self, Session};
use crate::pg::transaction::{Ends, Watch};
use crate::settings;

/// The running tasks, by agent and trust.
pub(super) const IN_PROGRESS: Index = Index {
    schema: c"devart",
    table: c"tasks",
    name: c"tasks_in_progress_idx",
};
/// The maximum number of agents whose counts a session caches.
const MOST_AGENTS: usize = 1_000;

/// Discards the counts on rollback, because they include the transaction's own changes, such as
/// completed tasks.
static WATCH: Watch = Watch::new(Ends {
    given_up: forget,
    subtransaction_rolled_back: |_| forget(),
    ..Ends::NOTHING
});

thread_local! {
    static ALLOWANCES: RefCell<HashMap<Uuid, Allowance>> = RefCell::default();
}

/// Returns how many more tasks the calling agent may claim under the setting `max_tasks_in_hand`.
///
/// Errors: 42501 a deactivated agent or a non-agent caller, 22023 an operator.
#[pg_extern(volatile, parallel_unsafe, security_definer)]
#[search_path(pg_catalog, pg_temp)]
fn room_for_tasks() -> Result<i32, ErrorReport> {
    let agent_id = caller::acting_agent(None)?;
    let left = spi::connect(|session| left(session, agent_id));
    Ok(i32::try_from(left).unwrap_or(i32::MAX))
}

/// The number of tasks that an agent may claim. Keep this value until the tasks are claimed, so
/// that concurrent claims do not get the same room.
pub struct Room {
    pub tasks: usize,
    _asking: Option<Asking>,
}

/// Reserves room for as many of the `wanted` tasks as the agent may claim.
pub fn room(session: &Session, agent_id: Uuid, wanted: usize) -> Room {
    let asking = claim_counters::begin(agent_id, wanted);
    let room = match &asking {
        Some(asking) => allowed(session, agent_id, wanted, asking),
        None if is_alone(agent_id) => left(session, agent_id),
        None => 0,
    };
    Room {
        tasks: wanted.min(room),
        _asking: asking,
    }
}

/// Tries to become the only transaction that claims for this agent, until this transaction ends.
fn is_alone(agent_id: Uuid) -> bool {
    let random_end = u128::from_be_bytes(*agent_id.as_bytes()) as i64;
    private_lock::take(random_end, false)
}

/// Returns the room from the cached count if that is enough, and otherwise counts again.
fn allowed(session: &Session, agent_id: Uuid, wanted: usize, asking: &Asking) -> usize {
    let now_us = clock::now_us();
    let known = ALLOWANCES.with_borrow(|known| known.get(&agent_id).copied());
    if known.is_some_and(|known| known.room(asking.before, now_us) >= wanted) {
        return wanted;
    }
    // Read the claims in flight before counting, so that the count sees any that finish in between.
    let asked = asking.before_alone();
    let counted = Allowance::of(left(session, agent_id), asked, now_us);
    remember(agent_id, counted);
    counted.room(asked, now_us)
}

fn remember(agent_id: Uuid, allowance: Allowance) {
    WATCH.begin();
    ALLOWANCES.with_borrow_mut(|known| {
        if known.len() >= MOST_AGENTS {
            known.clear();
        }
        known.insert(agent_id, allowance);
    });
}

fn forget() {
    ALLOWANCES.with_borrow_mut(HashMap::clear);
}

fn left(session: &Session, agent_id: Uuid) -> usize {
    let limit = settings::current(session).max_tasks_in_hand;
    limit - count(session, agent_id, limit)
}

/// Returns the agent's running tasks.
pub fn of(session: &Session, agent_id: Uuid) -> Vec<Uuid> {
    IN_PROGRESS.scan(session, Purpose::Read, 1, |scan| {
        scan.seek(&[Key::equals(agent_id)]);
        let mut tasks = Vec::new();
        while let Some(task) = scan.next() {
            tasks.push(task.required(c"id"));
        }
        tasks
    })
}

/// Whether any of the agent's running tasks is external.
pub fn any_external(session: &Session, agent_id: Uuid) -> bool {
    IN_PROGRESS.scan(session, Purpose::Read, 2, |scan| {
        let trust = scan.enumeration_of(c"trust");
        let external = labels::oid(trust, TaskTrust::External.as_c_str());
        scan.seek(&[Key::equals(agent_id), Key::equals(external)]);
        scan.next().is_some()
    })
}

/// Counts the agent's running tasks, including uncommitted claims. Stops at `limit`.
fn count(session: &Session, agent_id: Uuid, limit: usize) -> usize {
    let mut tasks: HashSet<Uuid> = HashSet::new();
    IN_PROGRESS.scan_uncommitted(session, 1, |scan| {
        scan.seek(&[Key::equals(agent_id)]);
        while tasks.len() < limit
            && let Some(task) = scan.next()
        {
            tasks.insert(task.required(c"id"));
        }
    });
    tasks.len()
}
