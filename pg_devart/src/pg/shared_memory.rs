//! Memory that all processes of a server share.

use std::ffi::CStr;
use std::sync::atomic::AtomicU64;

use pgrx::{PgAtomic, PgLwLock, PgSqlErrorCode, PgTryBuilder, pg_sys};

/// A place for atomics. No other memory of the server may have its name.
pub const fn atomic<T>(name: &'static CStr) -> PgAtomic<T> {
    // SAFETY: devart's names begin with "devart"; see wake/shared.rs and claim_counters.rs.
    unsafe { PgAtomic::new(name) }
}

/// A place behind a lock. No other memory of the server may have its name.
pub const fn locked<T>(name: &'static CStr) -> PgLwLock<T> {
    // SAFETY: as above.
    unsafe { PgLwLock::new(name) }
}

/// The counters of this name, which begin at 0. Those for which no place was asked at the server's
/// start come out of what it keeps spare, as the state of Postgres' own autoprewarm does: `None`
/// when the table of locks has used that up.
pub fn counters<const N: usize>(name: &'static CStr) -> Option<&'static [AtomicU64; N]> {
    // SAFETY: the size is compared with that of a place that is found. Shared memory is aligned to
    // cache lines, is zero until it is given out, and stays for as long as this process.
    let find = || unsafe {
        pg_sys::ShmemInitStruct(name.as_ptr(), size_of::<[AtomicU64; N]>(), &mut false)
            .cast::<[AtomicU64; N]>()
            .as_ref()
    };
    // It lets go of its lock before it raises this, so there is nothing to roll back.
    PgTryBuilder::new(find)
        .catch_when(PgSqlErrorCode::ERRCODE_OUT_OF_MEMORY, |_| None)
        .execute()
}

/// Declares that a type may lie in shared memory: `shareable!(Type)`. It must consist of atomics and
/// bytes; where it has pointers, they must lead into shared memory, which is at one address everywhere.
macro_rules! shareable {
    ($type:ty) => {
        // SAFETY: what the macro asks of the type.
        unsafe impl pgrx::PGRXSharedMemory for $type {}
    };
}
pub(crate) use shareable;
