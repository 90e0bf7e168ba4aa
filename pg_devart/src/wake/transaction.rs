//! The channels that this transaction wakes at commit.
//!
//! A channel recorded in a subtransaction stays after its rollback. A spurious wake-up is harmless,
//! and the outer transaction may have recorded the same channel.

use std::cell::{Cell, RefCell};

use super::channel::Channel;
use super::shared;
use crate::pg::transaction::{Ends, Watch};

thread_local! {
    /// The channels to wake, without duplicates.
    static CHANNELS: RefCell<Vec<Channel>> = const { RefCell::new(Vec::new()) };
    /// The bits of the channels that are left to the notifier.
    static BITS: Cell<u64> = const { Cell::new(0) };
}

static ENDS: Watch = Watch::new(Ends {
    before_commit: prepare_wakeups,
    // Only after the commit, so that listeners are not woken before the rows are visible.
    committed: || shared::tell_notifier(BITS.take()),
    // Committing a prepared transaction sends no wake-up. Listeners find its rows when they poll.
    given_up: forget,
    ..Ends::NOTHING
});

/// Wakes the channel's listeners when this transaction commits.
pub fn remember(channel: Channel) {
    ENDS.begin();
    CHANNELS.with_borrow_mut(|channels| {
        if !channels.contains(&channel) {
            channels.push(channel);
        }
    });
}

/// Sends each channel's NOTIFY or leaves it to the notifier. This is the last point at which the
/// transaction can send one itself.
fn prepare_wakeups() {
    // Take the list out first, because NOTIFY may raise an error or run code that records more
    // wake-ups.
    let channels = CHANNELS.take();
    let sends_itself = !channels.is_empty() && shared::is_first_after_quiet();
    for channel in channels {
        match shared::bit_of(&channel).filter(|_| !sends_itself) {
            Some(bit) => BITS.set(BITS.get() | bit),
            None => channel.notify(),
        }
    }
}

fn forget() {
    CHANNELS.with_borrow_mut(Vec::clear);
    BITS.set(0);
}
