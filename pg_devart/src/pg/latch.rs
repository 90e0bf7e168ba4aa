//! Latches, which wake sleeping Postgres processes.

use pgrx::pg_sys;

/// A latch in shared memory. Process latches remain valid for as long as the server runs.
pub type Latch = pg_sys::Latch;

/// Returns this process's latch.
pub fn own() -> *mut Latch {
    // SAFETY: reads this process' state.
    unsafe { pg_sys::MyLatch }
}

/// Wakes the process that owns the latch. Does nothing for a null pointer.
///
/// If that process has just exited, the latch is unowned or causes a harmless spurious wake-up.
pub fn set(latch: *mut Latch) {
    if !latch.is_null() {
        // SAFETY: not null, so it came from `own`.
        unsafe { pg_sys::SetLatch(latch) };
    }
}
