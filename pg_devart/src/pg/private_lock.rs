//! Advisory locks that only devart's own functions can take. Any login can take and hold an
//! ordinary advisory lock, so devart must not depend on those.

use pgrx::prelude::*;

use crate::pg::database;

/// The fourth field of the lock tag. SQL's advisory lock functions use only 1 and 2.
const OURS: u16 = 0xDA;

/// Takes the lock with this number until the transaction ends. Returns false if another transaction
/// holds it and `may_wait` is false.
pub fn take(number: i64, may_wait: bool) -> bool {
    let [high, low] = [(number >> 32) as u32, number as u32];
    let tag = pg_sys::LOCKTAG {
        locktag_field1: database::own(),
        locktag_field2: high,
        locktag_field3: low,
        locktag_field4: OURS,
        locktag_type: pg_sys::LockTagType::LOCKTAG_ADVISORY as u8,
        locktag_lockmethodid: pg_sys::USER_LOCKMETHOD as u8,
    };
    // SAFETY: the tag outlives the call. This is not a session lock, so it is released when the
    // transaction ends or the subtransaction aborts.
    let result =
        unsafe { pg_sys::LockAcquire(&tag, pg_sys::ExclusiveLock as i32, false, !may_wait) };
    result != pg_sys::LockAcquireResult::LOCKACQUIRE_NOT_AVAIL
}

#[pg_schema]
mod devart_private {
    use super::*;

    /// Takes devart's own lock of this number until the transaction ends, waiting for it.
    #[pg_extern(volatile, parallel_unsafe)]
    fn take_lock(number: i64) {
        take(number, true);
    }

    /// Takes devart's own lock of this number until the transaction ends. Returns false if it is
    /// not free.
    #[pg_extern(volatile, parallel_unsafe)]
    fn try_lock(number: i64) -> bool {
        take(number, false)
    }
}
