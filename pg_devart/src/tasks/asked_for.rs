//! How many tasks each agent has asked for since the server started, and is asking for at this
//! moment, in all sessions together.

use std::cell::Cell;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::SeqCst};

use devart_core::allowance::Asked;
use pgrx::datum::Uuid;
use pgrx::prelude::*;
use pgrx::{PgAtomic, pg_shmem_init};

use crate::pg::shared_memory::{self, shareable};
use crate::pg::transaction::{Ends, Watch};

/// Agents that share a place count each other's claims that are under way.
const PLACES: usize = 16 * 1024;
/// Both sums are one number, to be changed at once: the lower bits are what is under way.
const LOWER_BITS: u32 = 28;

static SUMS: PgAtomic<Sums> = shared_memory::atomic(c"devart tasks asked for");
/// Set before the server starts its first process, and inherited by each.
static IS_THERE: AtomicBool = AtomicBool::new(false);
/// A session that is terminated drops nothing, but gives its transaction up.
static WATCH: Watch = Watch::new(Ends {
    given_up: end,
    ..Ends::NOTHING
});

thread_local! {
    /// What this session has under way: where, and how many.
    static UNDER_WAY: Cell<Option<(usize, u64)>> = const { Cell::new(None) };
}

struct Sums([AtomicU64; PLACES]);

shareable!(Sums);

/// Asks the starting server for the memory.
#[expect(
    unexpected_cfgs,
    reason = "the macro asks for versions of Postgres that this crate does not know"
)]
pub fn request() {
    pg_shmem_init!(SUMS = Sums([const { AtomicU64::new(0) }; PLACES]));
    IS_THERE.store(true, SeqCst);
}

/// A claim that is under way, until it is dropped.
pub struct Asking {
    /// Without this claim.
    pub before: Asked,
}

/// Adds to the agent's sums; `None` where the library is not preloaded.
pub fn begin(agent_id: Uuid, tasks: usize) -> Option<Asking> {
    if !IS_THERE.load(SeqCst) {
        return None;
    }
    WATCH.begin();
    // Of a claim whose trigger claims.
    end();
    // The end of an id is random.
    let [.., high, low] = *agent_id.as_bytes();
    let place = usize::from(u16::from_be_bytes([high, low])) % PLACES;
    let tasks = tasks as u64;
    UNDER_WAY.set(Some((place, tasks)));
    let sums = SUMS.get().0[place].fetch_add((tasks << LOWER_BITS) + tasks, SeqCst);
    let before = Asked {
        ever: sums >> LOWER_BITS,
        under_way: (sums % (1 << LOWER_BITS)) as usize,
    };
    Some(Asking { before })
}

impl Drop for Asking {
    fn drop(&mut self) {
        end();
    }
}

fn end() {
    if let Some((place, tasks)) = UNDER_WAY.take() {
        SUMS.get().0[place].fetch_sub(tasks, SeqCst);
    }
}
