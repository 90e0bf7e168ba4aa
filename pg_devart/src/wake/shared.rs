//! The shared memory of sessions and the notifier: the channels with a pending NOTIFY, and the
//! notifier's latch.

use std::sync::atomic::{AtomicBool, AtomicI64, AtomicPtr, AtomicU32, AtomicU64, Ordering::SeqCst};
use std::time::Duration;

use pgrx::{PgAtomic, PgLwLock, pg_shmem_init};

use super::channel::Channel;
use crate::pg::latch::Latch;
use crate::pg::shared_memory::shareable;
use crate::pg::{clock, database, latch, shared_memory};

/// Each channel has one bit.
const MAX_CHANNELS: usize = u64::BITS as usize;
/// After this long without a NOTIFY, the next session sends its own. So at most one session does
/// that every two milliseconds, and the notifier sends for the rest.
const QUIET: Duration = Duration::from_millis(2);

static BOARD: PgAtomic<Board> = shared_memory::atomic(c"devart wake-ups");
/// The channel of each bit. Entries are assigned in order, and are never freed while the server
/// runs.
static CHANNELS: PgLwLock<[Channel; MAX_CHANNELS]> = shared_memory::locked(c"devart channels");
/// Whether the shared memory exists. Set in the postmaster and inherited by every process.
static IS_THERE: AtomicBool = AtomicBool::new(false);

#[derive(Default)]
struct Board {
    /// The bits of the channels with a pending NOTIFY.
    waiting: AtomicU64,
    /// Whether the notifier is asleep and must be woken. A busy notifier polls the bits itself.
    sleeps: AtomicBool,
    /// When the notifier, or a session after a quiet period, last began to send, in microseconds
    /// since 2000.
    sent_at: AtomicI64,
    /// The running notifier's latch, or null if there is none.
    latch: AtomicPtr<Latch>,
    /// The database that the notifier serves.
    database: AtomicU32,
    /// Whether the last notifier could not connect to its database.
    database_is_in_doubt: AtomicBool,
}

shareable!(Board);

/// Reserves the shared memory at server start.
pub fn request() {
    pg_shmem_init!(BOARD);
    pg_shmem_init!(CHANNELS = [Channel::NONE; MAX_CHANNELS]);
    IS_THERE.store(true, SeqCst);
}

/// Returns the channel's bit for [`tell_notifier`], or `None` if no notifier serves this database
/// or no bit is free.
pub fn bit_of(channel: &Channel) -> Option<u64> {
    if !is_served() {
        return None;
    }
    let known = index_of(&CHANNELS.share()[..], channel);
    known.or_else(|| add(channel)).map(|index| 1 << index)
}

fn is_served() -> bool {
    IS_THERE.load(SeqCst)
        && !BOARD.get().latch.load(SeqCst).is_null()
        && BOARD.get().database.load(SeqCst) == database::own()
}

/// Whether the caller is the first after a quiet period, and should send its own NOTIFY. That
/// blocks no other commit, and its listeners need not wait for the notifier.
pub fn is_first_after_quiet() -> bool {
    IS_THERE.load(SeqCst) && BOARD.get().sleeps.load(SeqCst) && is_first(&BOARD.get().sent_at)
}

fn is_first(sent_at: &AtomicI64) -> bool {
    let (last, now) = (sent_at.load(SeqCst), clock::now_us());
    let is_quiet = u128::from(now.abs_diff(last)) >= QUIET.as_micros();
    is_quiet && sent_at.compare_exchange(last, now, SeqCst, SeqCst).is_ok()
}

fn index_of(channels: &[Channel], channel: &Channel) -> Option<usize> {
    channels.iter().position(|other| other == channel)
}

/// Returns the channel's index, assigning a free one if no other session has. `None` if all are
/// taken.
fn add(channel: &Channel) -> Option<usize> {
    let mut channels = CHANNELS.exclusive();
    let index =
        index_of(&channels[..], channel).or_else(|| index_of(&channels[..], &Channel::NONE))?;
    channels[index] = *channel;
    Some(index)
}

/// Asks the notifier to send a NOTIFY for each of these channels. Cannot fail.
pub fn tell_notifier(bits: u64) {
    if bits == 0 {
        return;
    }
    let board = BOARD.get();
    board.waiting.fetch_or(bits, SeqCst);
    // Only one session wakes the notifier, because a signal for each commit would cost more than
    // the wake-up. The notifier rechecks the bits after setting `sleeps`, so either it sees our
    // bits or we see the flag. If there is no latch, the next notifier finds the bits.
    if board.sleeps.swap(false, SeqCst) {
        latch::set(board.latch.load(SeqCst));
    }
}

/// The notifier's side.
pub mod notifier {
    use super::*;

    /// Makes this process the notifier for its database.
    pub fn begin() {
        let board = BOARD.get();
        board.database.store(database::own(), SeqCst);
        board.latch.store(latch::own(), SeqCst);
    }

    /// Makes sessions send their own notifications again.
    pub fn end() {
        BOARD.get().latch.store(std::ptr::null_mut(), SeqCst);
    }

    /// Asks the next session that sets a bit to wake this process. Returns false if bits are
    /// already set.
    pub fn may_sleep() -> bool {
        BOARD.get().sleeps.store(true, SeqCst);
        BOARD.get().waiting.load(SeqCst) == 0
    }

    /// Records the start of a send, so that sessions that commit soon after leave their
    /// notifications to the notifier.
    pub fn begin_sending() {
        BOARD.get().sent_at.store(clock::now_us(), SeqCst);
    }

    /// Takes the bits of the pending channels, which the caller must notify.
    pub fn take() -> u64 {
        BOARD.get().waiting.swap(0, SeqCst)
    }

    /// Marks channels as pending again, after they could not be notified.
    pub fn put_back(bits: u64) {
        BOARD.get().waiting.fetch_or(bits, SeqCst);
    }

    /// Returns the channels of these bits.
    pub fn channels(bits: u64) -> Vec<Channel> {
        let channels = CHANNELS.share();
        let with_bit = |&index: &usize| bits & (1 << index) != 0;
        (0..MAX_CHANNELS)
            .filter(with_bit)
            .map(|index| channels[index])
            .collect()
    }

    /// Records for the next notifier whether the database may be missing. Returns the previous
    /// value.
    pub fn set_database_in_doubt(in_doubt: bool) -> bool {
        BOARD.get().database_is_in_doubt.swap(in_doubt, SeqCst)
    }
}
