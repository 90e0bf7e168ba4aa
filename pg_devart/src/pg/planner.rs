//! A planner hook that forces index plans for the statements of [`super::spi`] and for foreign key
//! checks on devart's tables.
//!
//! It applies whenever Postgres plans such a statement, including a replan after a table has
//! changed. The settings change only during planning, so the triggers and functions that the
//! statement runs see the session's own settings.

use std::cell::Cell;
use std::ffi::{CStr, c_char, c_int};

use pgrx::pg_sys::submodules::ffi::pg_guard_ffi_boundary;
use pgrx::prelude::*;

/// The cursor option that marks devart's statements. Postgres passes this bit to the planner and
/// otherwise ignores it.
pub const THROUGH_INDEXES: c_int = 1 << 30;

/// The settings to turn off so that a statement uses an index, regardless of the current
/// statistics.
const SWITCHES: [&CStr; 5] = [
    c"enable_seqscan",
    c"enable_bitmapscan",
    c"enable_hashjoin",
    c"enable_mergejoin",
    c"jit",
];

/// The prefixes of the foreign key queries that Postgres generates (`ri_triggers.c`). Sessions
/// cache their plans, so a plan made while a table was empty would keep scanning the whole table
/// for each row.
const FOR_FOREIGN_KEYS: [&[u8]; 3] = [
    b"SELECT 1 FROM ONLY \"devart",
    b"UPDATE ONLY \"devart",
    b"DELETE FROM ONLY \"devart",
];

thread_local! {
    static IS_INSTALLED: Cell<bool> = const { Cell::new(false) };
    static NEXT: Cell<pg_sys::planner_hook_type> = const { Cell::new(None) };
}

/// Installs the planner hook, once per process.
pub fn install() {
    if !IS_INSTALLED.replace(true) {
        // SAFETY: the hook is a function of this library, which is never unloaded, and it calls the
        // previous hook.
        unsafe {
            NEXT.set(pg_sys::planner_hook);
            pg_sys::planner_hook = Some(plan);
        }
    }
}

#[cfg(any(feature = "pg15", feature = "pg16", feature = "pg17", feature = "pg18"))]
#[pg_guard]
unsafe extern "C-unwind" fn plan(
    query: *mut pg_sys::Query,
    text: *const c_char,
    options: c_int,
    parameters: pg_sys::ParamListInfo,
) -> *mut pg_sys::PlannedStmt {
    // SAFETY: passes on the arguments from Postgres. The guard turns an error in the other hook
    // into a Rust panic.
    unsafe {
        with_switches(text, options, || match NEXT.get() {
            None => pg_sys::standard_planner(query, text, options, parameters),
            Some(next) => pg_guard_ffi_boundary(|| next(query, text, options, parameters)),
        })
    }
}

#[cfg(not(any(feature = "pg15", feature = "pg16", feature = "pg17", feature = "pg18")))]
#[pg_guard]
unsafe extern "C-unwind" fn plan(
    query: *mut pg_sys::Query,
    text: *const c_char,
    options: c_int,
    parameters: pg_sys::ParamListInfo,
    explain: *mut pg_sys::ExplainState,
) -> *mut pg_sys::PlannedStmt {
    // SAFETY: passes on the arguments from Postgres. The guard turns an error in the other hook
    // into a Rust panic.
    unsafe {
        with_switches(text, options, || match NEXT.get() {
            None => pg_sys::standard_planner(query, text, options, parameters, explain),
            Some(next) => pg_guard_ffi_boundary(|| next(query, text, options, parameters, explain)),
        })
    }
}

/// Calls `plan_by_next`, with `SWITCHES` off if the statement must use indexes.
unsafe fn with_switches(
    text: *const c_char,
    options: c_int,
    plan_by_next: impl FnOnce() -> *mut pg_sys::PlannedStmt,
) -> *mut pg_sys::PlannedStmt {
    // SAFETY: the text comes from Postgres. After an error, the abort of the (sub)transaction ends
    // the nest level.
    unsafe {
        if options & THROUGH_INDEXES == 0 && !is_for_foreign_key(text) {
            return plan_by_next();
        }
        let level = pg_sys::NewGUCNestLevel();
        switch_off();
        let plan = plan_by_next();
        pg_sys::AtEOXact_GUC(true, level);
        plan
    }
}

unsafe fn is_for_foreign_key(text: *const c_char) -> bool {
    if text.is_null() {
        return false;
    }
    // SAFETY: query strings are zero-terminated.
    let text = unsafe { CStr::from_ptr(text) }.to_bytes();
    FOR_FOREIGN_KEYS
        .iter()
        .any(|beginning| text.starts_with(beginning))
}

/// Turns off `SWITCHES` until the current GUC nest level ends.
unsafe fn switch_off() {
    for name in SWITCHES {
        // SAFETY: names and value are static and zero-terminated.
        unsafe {
            pg_sys::set_config_option(
                name.as_ptr(),
                c"off".as_ptr(),
                pg_sys::GucContext::PGC_USERSET,
                pg_sys::GucSource::PGC_S_SESSION,
                pg_sys::GucAction::GUC_ACTION_SAVE,
                true,
                0,
                false,
            );
        }
    }
}
