//! How many tasks each agent has asked for since the server started, and is asking for at this
//! moment, in all sessions together.
//!
//! Sums put an agent's claims in order, but several agents share one. So each claim that is under
//! way also has a seat, which says whose it is.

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
/// So many sums, and then as many seats: all fit into the 100 kB that a server keeps spare.
const PLACES: usize = 4 * 1024;
/// Both sums are one number, to be changed at once: the lower bits are what is under way.
const LOWER_BITS: u32 = 28;
/// The lower bits of a seat are how many tasks are asked for, the others by whom; 0 is a free one.
const TASKS_OF_SEAT: u64 = (1 << 11) - 1;

type Memory = [AtomicU64; 2 * PLACES];

/// A session that is terminated drops nothing, but gives its transaction up.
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

/// Asks the starting server for the memory, so that it is there whatever happens.
#[expect(
    unexpected_cfgs,
    reason = "the macro asks for versions of Postgres that this crate does not know"
)]
pub fn request() {
    static RESERVED: PgAtomic<Reserved> = shared_memory::atomic(NAME);
    pg_shmem_init!(
        RESERVED = Reserved {
            _memory: [const { AtomicU64::new(0) }; 2 * PLACES]
        }
    );
}

/// A claim that is under way, until it is dropped.
pub struct Asking {
    /// Without this claim, and with those of the agents that share the sums.
    pub before: Asked,
    seats: &'static [AtomicU64],
    own_seat: u64,
}

impl Asking {
    /// As `before`, but under way is no more than this agent's other claims ask for by now.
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

/// Adds up to 2,047 tasks to the agent's sums; `None` where the server has no memory for them.
pub fn begin(agent_id: Uuid, tasks: usize) -> Option<Asking> {
    let memory = MEMORY.with(|memory| *memory.get_or_init(|| shared_memory::counters(NAME)))?;
    let (all_sums, seats) = memory.split_at(PLACES);
    WATCH.begin();
    // Of a claim whose trigger claims.
    end();
    // The end of an id is random. A copy of a database has the same ids.
    let agent = u128::from_be_bytes(*agent_id.as_bytes()) as u64 ^ u64::from(database::own());
    let (sums, tasks) = (&all_sums[agent as usize % PLACES], tasks as u64);
    let own_seat = (agent << TASKS_OF_SEAT.count_ones()) | tasks;
    // The seat first: whoever finds this claim in the sums finds it there, too.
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

/// Raises 53300 when all are taken.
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
