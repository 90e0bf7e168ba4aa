//! Shared memory counters of how many tasks each agent has requested since the server started, and
//! how many it is requesting now, across all sessions.
//!
//! Atomic sums order an agent's claims, but several agents can hash to the same sum. So each claim
//! in flight also occupies a seat, a slot that records its agent.

use std::cell::{Cell, OnceCell};
use std::ffi::CStr;
use std::sync::atomic::{AtomicU64, Ordering::SeqCst};

use devart_core::allowance::Asked;
use pgrx::datum::Uuid;
use pgrx::prelude::*;
use pgrx::{PgAtomic, pg_shmem_init};

use crate::pg::database;
use crate::pg::shared_memory::{self, shareable};
use crate::pg::transaction::{Ends, Watch};

const NAME: &CStr = c"devart tasks asked for";
/// The number of sums, and also of seats. Together they fit in the server's 100 kB of spare shared
/// memory.
const PLACES: usize = 4 * 1024;
/// Both sums are packed into one integer so that they change atomically. The lower bits count the
/// tasks in flight.
const LOWER_BITS: u32 = 28;
/// The lower bits of a seat are the number of tasks requested, and the rest identify the agent. A
/// free seat is 0.
const TASKS_OF_SEAT: u64 = (1 << 11) - 1;

type Memory = [AtomicU64; 2 * PLACES];

/// Frees the seat on abort, because a terminated session runs no destructors.
static WATCH: Watch = Watch::new(Ends {
    given_up: end,
    ..Ends::NOTHING
});

thread_local! {
    static MEMORY: OnceCell<Option<&'static Memory>> = const { OnceCell::new() };
    /// The sums and the seat of this session's claim.
    static UNDER_WAY: Cell<Option<[&'static AtomicU64; 2]>> = const { Cell::new(None) };
}

struct Reserved {
    _memory: Memory,
}

shareable!(Reserved);

/// Reserves the memory at server start, so that it does not depend on spare shared memory.
pub fn request() {
    static RESERVED: PgAtomic<Reserved> = shared_memory::atomic(NAME);
    pg_shmem_init!(
        RESERVED = Reserved {
            _memory: [const { AtomicU64::new(0) }; 2 * PLACES]
        }
    );
}

/// A claim that counts as in flight until this is dropped.
pub struct Asking {
    /// The sums before this claim. They include other agents that share them.
    pub before: Asked,
    seats: &'static [AtomicU64],
    own_seat: u64,
}

impl Asking {
    /// Like `before`, but caps the in-flight count at the total of this agent's other current
    /// claims.
    pub fn before_alone(&self) -> Asked {
        if self.before.under_way == 0 {
            return self.before;
        }
        let seats = self.seats.iter().map(|seat| seat.load(SeqCst));
        let of_agent = seats.filter(|seat| seat ^ self.own_seat <= TASKS_OF_SEAT);
        let tasks: u64 = of_agent.map(|seat| seat & TASKS_OF_SEAT).sum();
        let others = (tasks - (self.own_seat & TASKS_OF_SEAT)) as usize;
        Asked {
            under_way: self.before.under_way.min(others),
            ..self.before
        }
    }
}

/// Registers a claim for up to 2,047 tasks. Returns `None` if the server has no shared memory for
/// the counters.
pub fn begin(agent_id: Uuid, tasks: usize) -> Option<Asking> {
    let memory = MEMORY.with(|memory| *memory.get_or_init(|| shared_memory::counters(NAME)))?;
    let (all_sums, seats) = memory.split_at(PLACES);
    WATCH.begin();
    // End the outer claim, if this one was made by its trigger.
    end();
    // Use the random lower half of the id. Mix in the database, because a copy has the same ids.
    let agent = u128::from_be_bytes(*agent_id.as_bytes()) as u64 ^ u64::from(database::own());
    let (sums, tasks) = (&all_sums[agent as usize % PLACES], tasks as u64);
    let own_seat = (agent << TASKS_OF_SEAT.count_ones()) | tasks;
    // Take the seat first, so that a session that sees this claim in the sums also finds its seat.
    UNDER_WAY.set(Some([sums, take_seat(seats, own_seat)]));
    let sums = sums.fetch_add((tasks << LOWER_BITS) + tasks, SeqCst);
    let before = Asked {
        ever: sums >> LOWER_BITS,
        under_way: (sums % (1 << LOWER_BITS)) as usize,
    };
    Some(Asking {
        before,
        seats,
        own_seat,
    })
}

/// Takes a free seat. Raises 53300 if there is none.
fn take_seat(seats: &'static [AtomicU64], claim: u64) -> &'static AtomicU64 {
    let takes = |seat: &&AtomicU64| seat.compare_exchange(0, claim, SeqCst, SeqCst).is_ok();
    seats.iter().find(takes).unwrap_or_else(|| {
        let message = format!("more than {PLACES} claims are in progress");
        ereport!(ERROR, PgSqlErrorCode::ERRCODE_TOO_MANY_CONNECTIONS, message);
    })
}

impl Drop for Asking {
    fn drop(&mut self) {
        end();
    }
}

fn end() {
    if let Some([sums, seat]) = UNDER_WAY.take() {
        sums.fetch_sub(seat.swap(0, SeqCst) & TASKS_OF_SEAT, SeqCst);
    }
}
