//! Callbacks for the end of a transaction or subtransaction.

use std::ffi::c_void;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

use pgrx::prelude::*;

/// A subtransaction's id within its transaction. Later subtransactions have higher ids.
pub type Subtransaction = u32;

/// Returns the id of the current subtransaction, or of the top-level transaction.
pub fn current_subtransaction() -> Subtransaction {
    // SAFETY: reads the transaction's state.
    unsafe { pg_sys::GetCurrentSubTransactionId() }
}

/// Raises 25006 in a read-only transaction, such as one on a standby. Needed by functions that lock
/// rows before their first writing statement, which Postgres would reject itself.
pub fn require_writable(what: &std::ffi::CStr) {
    // SAFETY: the name outlives the call, which only reads the transaction's state or raises an
    // error.
    unsafe { pg_sys::PreventCommandIfReadOnly(what.as_ptr()) }
}

/// Raises 0A000: the transaction may be committed or rolled back, but not prepared.
pub fn refuse_prepare(message: &'static str) -> ! {
    ereport!(
        ERROR,
        PgSqlErrorCode::ERRCODE_FEATURE_NOT_SUPPORTED,
        message
    );
}

/// The callbacks for the end of a transaction. Except for the first two, they must not fail or run
/// statements, because the transaction can no longer be aborted.
pub struct Ends {
    /// Called just before the commit, while the transaction can still do work.
    pub before_commit: fn(),
    /// Called just before PREPARE TRANSACTION. May fail.
    pub before_prepare: fn(),
    /// Called after the commit, when its rows are visible to all.
    pub committed: fn(),
    /// Called after a rollback, or after a prepare, because another session may commit that
    /// transaction.
    pub given_up: fn(),
    /// Called when this subtransaction, and every one that started after it, is rolled back.
    pub subtransaction_rolled_back: fn(Subtransaction),
}

impl Ends {
    /// Callbacks that do nothing.
    pub const NOTHING: Ends = Ends {
        before_commit: || (),
        before_prepare: || (),
        committed: || (),
        given_up: || (),
        subtransaction_rolled_back: |_| (),
    };
}

/// A set of callbacks that a session registers once.
pub struct Watch {
    ends: Ends,
    has_begun: AtomicBool,
}

impl Watch {
    pub const fn new(ends: Ends) -> Self {
        Watch {
            ends,
            has_begun: AtomicBool::new(false),
        }
    }

    /// Registers the callbacks for the rest of the session. Repeated calls do nothing.
    pub fn begin(&'static self) {
        if self.has_begun.swap(true, Relaxed) {
            return;
        }
        let ends: *const Ends = &self.ends;
        // SAFETY: the callbacks are functions of this library, which is never unloaded, and their
        // argument is static.
        unsafe {
            pg_sys::RegisterXactCallback(Some(on_transaction_event), ends.cast_mut().cast());
            pg_sys::RegisterSubXactCallback(Some(on_subtransaction_event), ends.cast_mut().cast());
        }
    }
}

#[pg_guard]
unsafe extern "C-unwind" fn on_transaction_event(
    event: pg_sys::XactEvent::Type,
    ends: *mut c_void,
) {
    // SAFETY: `begin` registered this with static ends.
    let ends = unsafe { &*ends.cast::<Ends>() };
    match event {
        pg_sys::XactEvent::XACT_EVENT_PRE_COMMIT => (ends.before_commit)(),
        pg_sys::XactEvent::XACT_EVENT_PRE_PREPARE => (ends.before_prepare)(),
        pg_sys::XactEvent::XACT_EVENT_COMMIT => (ends.committed)(),
        pg_sys::XactEvent::XACT_EVENT_ABORT | pg_sys::XactEvent::XACT_EVENT_PREPARE => {
            (ends.given_up)();
        }
        _ => (),
    }
}

#[pg_guard]
unsafe extern "C-unwind" fn on_subtransaction_event(
    event: pg_sys::SubXactEvent::Type,
    own: pg_sys::SubTransactionId,
    _parent: pg_sys::SubTransactionId,
    ends: *mut c_void,
) {
    if event == pg_sys::SubXactEvent::SUBXACT_EVENT_ABORT_SUB {
        // SAFETY: `begin` registered this with static ends.
        let ends = unsafe { &*ends.cast::<Ends>() };
        (ends.subtransaction_rolled_back)(own);
    }
}
