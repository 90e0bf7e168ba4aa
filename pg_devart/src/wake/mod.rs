//! Wake-ups, which notify waiting processes that there is work.
//!
//! Plain NOTIFY takes a cluster-wide lock at commit, which serializes commits. So one background
//! worker sends the notifications for all sessions. This module has no tables, only shared memory.
//!
//! Read the files in the order in which a wake-up passes through them:
//!
//! 1. [`transaction`] records the channels (`channel.rs`) that `wake` was called for.
//! 2. [`shared`] sets their bits in shared memory once the transaction has committed.
//! 3. [`notifier`] takes the bits and sends one NOTIFY per channel, in the database that
//!    `database.rs` selects.
//!
//! A transaction sends plain NOTIFY itself if no notifier serves its database, or if all 64 bits
//! are assigned. So does the first transaction after a quiet period, which blocks no other commit
//! and saves its listeners a hop. Listeners see no difference.
//!
//! Invariants:
//!
//! - No wake-up is sent before the transaction's rows are visible.
//! - Wake-ups may be spurious, merged or lost, so listeners must also poll.

mod channel;
mod database;
mod notifier;
mod shared;
mod transaction;

use channel::Channel;
use pgrx::AllocatedByRust;
use pgrx::heap_tuple::PgHeapTuple;
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;

use crate::pg::worker;

/// Wakes the listeners of `devart_<topic>` when this transaction commits.
///
/// All wake-ups go through this function, so that the mechanism is chosen in one place.
pub fn wake(topic: &str) {
    transaction::remember(Channel::of(topic));
}

/// Prepares the notifier; does nothing unless the library is in `shared_preload_libraries`.
pub fn init() {
    if worker::server_starts() {
        database::define_setting();
        shared::request();
        notifier::register();
    }
}

#[pg_schema]
mod devart_private {
    use super::*;

    /// Wakes the listeners of `devart_<topic>` when this transaction commits. The channel name is
    /// truncated to 63 bytes, as it is for LISTEN.
    #[pg_extern(volatile, parallel_unsafe)]
    fn wake(topic: &str) {
        super::wake(topic);
    }

    /// A trigger for any table that wakes the listeners of `devart_<topic>` at commit. The topic is
    /// the trigger's argument. It is native because a PL/pgSQL trigger would cost more than the
    /// wake-up.
    ///
    /// Errors: 22023 the trigger has no argument, or more than one.
    #[pg_trigger]
    fn wake_listeners<'a>(
        trigger: &'a PgTrigger<'a>,
    ) -> Result<Option<PgHeapTuple<'a, AllocatedByRust>>, ErrorReport> {
        match trigger.extra_args().unwrap_or_default().as_slice() {
            [topic] => super::wake(topic),
            // Raise the error, because pgrx reports a trigger's returned error as XX000.
            _ => ErrorReport::new(
                PgSqlErrorCode::ERRCODE_INVALID_PARAMETER_VALUE,
                "the trigger's only argument must be the topic",
                "",
            )
            .report(PgLogLevel::ERROR),
        }
        Ok(None)
    }
}
