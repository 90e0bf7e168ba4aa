//! Isolation levels and snapshots.

use pgrx::prelude::*;

/// Whether one snapshot lasts for the whole transaction, as under REPEATABLE READ and SERIALIZABLE.
pub fn is_for_the_whole_transaction() -> bool {
    // SAFETY: reads the transaction's state.
    unsafe { pg_sys::XactIsoLevel >= pg_sys::XACT_REPEATABLE_READ as i32 }
}

/// Whether the transaction has a fixed snapshot and can also take a newer one. That is not possible
/// in parallel mode, which makes no changes anyway.
pub fn may_look_past_its_own() -> bool {
    // SAFETY: reads the transaction's state.
    is_for_the_whole_transaction() && unsafe { !pg_sys::IsInParallelMode() }
}

/// Runs `work` with the latest snapshot active. This also works where no statement is running, such
/// as just before a commit.
pub fn with_latest<R>(work: impl FnOnce() -> R) -> R {
    // SAFETY: a transaction is running, and its abort drops the snapshot after an error.
    unsafe {
        pg_sys::PushActiveSnapshot(pg_sys::GetLatestSnapshot());
        let result = work();
        pg_sys::PopActiveSnapshot();
        result
    }
}

/// Runs `work` so that its read-only statements see what the transaction's next statement would.
pub fn with_own<R>(work: impl FnOnce() -> R) -> R {
    // SAFETY: as in `with_latest`.
    unsafe {
        pg_sys::CommandCounterIncrement();
        pg_sys::PushActiveSnapshot(pg_sys::GetTransactionSnapshot());
        let result = work();
        pg_sys::PopActiveSnapshot();
        result
    }
}

/// Raises 40001 (serialization failure). Retrying the transaction may succeed.
pub fn refuse(message: &'static str) -> ! {
    ereport!(
        ERROR,
        PgSqlErrorCode::ERRCODE_T_R_SERIALIZATION_FAILURE,
        message
    );
}
