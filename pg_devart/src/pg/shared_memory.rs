//! Memory that all processes of a server share.

use std::ffi::CStr;
use std::sync::atomic::AtomicU64;

use pgrx::{PgAtomic, PgLwLock, PgSqlErrorCode, PgTryBuilder, pg_sys};

/// Declares a shared memory area for atomics. The name must be unique in the server.
pub const fn atomic<T>(name: &'static CStr) -> PgAtomic<T> {
    // SAFETY: devart's names begin with "devart"; see wake/shared.rs and claim_counters.rs.
    unsafe { PgAtomic::new(name) }
}

/// Declares a shared memory area protected by a lock. The name must be unique in the server.
pub const fn locked<T>(name: &'static CStr) -> PgLwLock<T> {
    // SAFETY: as above.
    unsafe { PgLwLock::new(name) }
}

/// Finds or creates the counters with this name, which start at 0.
///
/// Counters that were not requested at server start come from the spare shared memory, like the
/// state of autoprewarm. Returns `None` if that is used up. The caller must not hold a lock from
/// [`locked`].
pub fn counters<const N: usize>(name: &'static CStr) -> Option<&'static [AtomicU64; N]> {
    // SAFETY: Postgres checks the size of an existing area. Shared memory is aligned to cache
    // lines, starts out zeroed, and outlives this process.
    let find = || unsafe {
        pg_sys::ShmemInitStruct(name.as_ptr(), size_of::<[AtomicU64; N]>(), &mut false)
            .cast::<[AtomicU64; N]>()
            .as_ref()
    };
    // Since Postgres 19, ShmemInitStruct raises this error with ShmemIndexLock held, and leaves it
    // to the abort to release. There is nothing else to roll back.
    let release_lock = |_| {
        // SAFETY: the caller holds no lightweight lock. Unlike LWLockRelease, this allows for the
        // error having reset the count of held interrupts.
        unsafe { pg_sys::LWLockReleaseAll() };
        None
    };
    PgTryBuilder::new(find)
        .catch_when(PgSqlErrorCode::ERRCODE_OUT_OF_MEMORY, release_lock)
        .execute()
}

/// Declares that a type may be stored in shared memory: `shareable!(Type)`. It must consist of
/// atomics and bytes. Any pointers must point into shared memory, which has the same address in
/// every process.
macro_rules! shareable {
    ($type:ty) => {
        // SAFETY: the macro's caller guarantees the requirements above.
        unsafe impl pgrx::PGRXSharedMemory for $type {}
    };
}
pub(crate) use shareable;
