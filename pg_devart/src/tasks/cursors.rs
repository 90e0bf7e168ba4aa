//! This session's queue cursors. See [`devart_core::cursor`] for their purpose.
//!
//! The cursors advance when a claim commits. No `RefCell` is borrowed during a call into Postgres,
//! because a claim may fire a trigger that claims.

use std::cell::RefCell;

use devart_core::cursor::{Cursors, Position, Queue, Taken};

use crate::pg::clock;
use crate::pg::transaction::{self, Ends, Subtransaction, Watch};

thread_local! {
    static CURSORS: RefCell<Cursors> = RefCell::default();
    static TAKEN: RefCell<Taken> = RefCell::default();
}

static ENDS: Watch = Watch::new(Ends {
    committed: settle,
    given_up: forget,
    subtransaction_rolled_back: roll_back,
    ..Ends::NOTHING
});

/// Returns the position at which to start scanning a queue.
pub fn position(queue: Queue) -> Position {
    CURSORS.with_borrow(|cursors| cursors.position(queue))
}

/// Whether the next scan should start at the head of every queue.
pub fn rescan_due() -> bool {
    CURSORS.with_borrow(|cursors| cursors.rescan_due(clock::now_us()))
}

/// Whether a scan from the cursors skips part of any queue.
pub fn skip_anything() -> bool {
    CURSORS.with_borrow(Cursors::skips_anything)
}

/// Records a full rescan that began at `started_at`, in microseconds.
pub fn rescanned(started_at: i64) {
    let now = clock::now_us();
    CURSORS.with_borrow_mut(|cursors| cursors.rescanned(now, now - started_at));
}

/// Records the positions of tasks that left their queues. A rollback discards them.
pub fn taken(places: Vec<(Queue, Position)>) {
    ENDS.begin();
    TAKEN.with_borrow_mut(|taken| taken.add(transaction::current_subtransaction(), places));
}

fn settle() {
    TAKEN.with_borrow_mut(|taken| CURSORS.with_borrow_mut(|cursors| taken.settle(cursors)));
}

fn forget() {
    TAKEN.with_borrow_mut(Taken::clear);
}

fn roll_back(subtransaction: Subtransaction) {
    TAKEN.with_borrow_mut(|taken| taken.roll_back(subtransaction));
}
