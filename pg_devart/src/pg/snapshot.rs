//! What the transaction sees of others.

use pgrx::prelude::*;

/// Whether the transaction goes on seeing what was true when it began: REPEATABLE READ, SERIALIZABLE.
pub fn is_for_the_whole_transaction() -> bool {
    // SAFETY: reads the transaction's state.
    unsafe { pg_sys::XactIsoLevel >= pg_sys::XACT_REPEATABLE_READ as i32 }
}

/// Whether it sees the past, and can look at what there is by now: not within a parallel plan, which
/// changes nothing.
pub fn may_look_past_its_own() -> bool {
    // SAFETY: reads the transaction's state.
    is_for_the_whole_transaction() && unsafe { !pg_sys::IsInParallelMode() }
}

/// Has statements of `work` run where none of the caller's runs, as before a commit: they see what
/// there is by now.
pub fn with_latest<R>(work: impl FnOnce() -> R) -> R {
    // SAFETY: a transaction runs; after an error in between its end drops the snapshot.
    unsafe {
        pg_sys::PushActiveSnapshot(pg_sys::GetLatestSnapshot());
        let result = work();
        pg_sys::PopActiveSnapshot();
        result
    }
}

/// Has statements of `work` that only read see what the transaction's next statement would.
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

/// Raises 40001: another attempt of the same transaction may succeed.
pub fn refuse(message: &'static str) -> ! {
    ereport!(
        ERROR,
        PgSqlErrorCode::ERRCODE_T_R_SERIALIZATION_FAILURE,
        message
    );
}
