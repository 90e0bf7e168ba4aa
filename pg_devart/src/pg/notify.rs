//! Sends NOTIFY without an SQL statement.

use pgrx::fcinfo::direct_function_call;
use pgrx::prelude::*;

/// The maximum size of a channel name in bytes, including the terminating zero.
pub const NAME_SIZE: usize = pg_sys::NAMEDATALEN as usize;

/// Sends an empty notification when this transaction commits.
///
/// Raises the error of Postgres when its queue of notifications is full.
pub fn notify(channel: &str) {
    // SAFETY: pg_notify takes two text arguments and returns void.
    unsafe {
        direct_function_call::<()>(pg_sys::pg_notify, &[channel.into_datum(), "".into_datum()]);
    }
}
