//! Subtransactions for attempts whose locks must be released if they fail.

use std::panic::AssertUnwindSafe;

use pgrx::PgTryBuilder;
use pgrx::pg_sys;
use pgrx::pg_sys::panic::CaughtError;

/// Runs `attempt` in a subtransaction, which commits if it returns `Some`. Otherwise it rolls back
/// and releases its locks. Errors propagate to the caller.
///
/// This is needed because Postgres keeps the lock on a row that an update waited for, even if the
/// row then fails the condition.
pub fn keep_if_some<T>(attempt: impl FnOnce() -> Option<T>) -> Option<T> {
    match caught(attempt) {
        Ok(outcome) => outcome,
        Err(caught) => caught.rethrow(),
    }
}

/// An error caused by the data of one attempt.
pub struct Failure {
    pub sqlstate: String,
    /// The error message from Postgres.
    pub message: String,
}

/// Like [`keep_if_some`], but rolls back and returns an error that was caused by the data.
/// Transient errors, such as a lost connection, deadlock or timeout, still abort the transaction.
pub fn keep_unless_failed<T>(attempt: impl FnOnce() -> Option<T>) -> Result<Option<T>, Failure> {
    caught(attempt).map_err(|caught| match failure_of(&caught) {
        Some(failure) => failure,
        None => caught.rethrow(),
    })
}

/// Ends the subtransaction before an error propagates, as PL/pgSQL does. Postgres would treat an
/// open one as a client's savepoint, and the session would wait for a ROLLBACK.
fn caught<T>(attempt: impl FnOnce() -> Option<T>) -> Result<Option<T>, CaughtError> {
    let before = Before::begin();
    let outcome = PgTryBuilder::new(AssertUnwindSafe(|| Ok(attempt())))
        .catch_others(Err)
        .execute();
    before.end(matches!(outcome, Ok(Some(_))));
    outcome
}

/// The state to restore after a subtransaction, as PL/pgSQL does for exception blocks. An attempt
/// returns Rust-owned values, so they survive the subtransaction's memory context.
struct Before {
    context: pg_sys::MemoryContext,
    owner: pg_sys::ResourceOwner,
}

impl Before {
    fn begin() -> Self {
        // SAFETY: functions always run in a transaction, and `end` restores the context and the
        // owner.
        unsafe {
            let before = Before {
                context: pg_sys::CurrentMemoryContext,
                owner: pg_sys::CurrentResourceOwner,
            };
            pg_sys::BeginInternalSubTransaction(std::ptr::null());
            pg_sys::CurrentMemoryContext = before.context;
            before
        }
    }

    fn end(self, keep: bool) {
        // SAFETY: the subtransaction from `begin` is the innermost one, because nested ones have
        // ended, normally or by an error.
        unsafe {
            match keep {
                true => pg_sys::ReleaseCurrentSubTransaction(),
                false => pg_sys::RollbackAndReleaseCurrentSubTransaction(),
            }
            pg_sys::CurrentMemoryContext = self.context;
            pg_sys::CurrentResourceOwner = self.owner;
        }
    }
}

/// The SQLSTATE classes that count as data errors: data exception, integrity constraint violation,
/// program limit exceeded, PL/pgSQL error and internal error.
const ABOUT_DATA: [&str; 5] = ["22", "23", "54", "P0", "XX"];

fn failure_of(caught: &CaughtError) -> Option<Failure> {
    let (CaughtError::PostgresError(report)
    | CaughtError::ErrorReport(report)
    | CaughtError::RustPanic {
        ereport: report, ..
    }) = caught;
    let sqlstate = text_of(report.sql_error_code() as i32);
    let is_about_data = ABOUT_DATA.iter().any(|class| sqlstate.starts_with(class));
    is_about_data.then(|| Failure {
        message: report.message().to_owned(),
        sqlstate,
    })
}

/// Five characters of six bits each (MAKE_SQLSTATE in utils/elog.h).
fn text_of(code: i32) -> String {
    (0..5)
        .map(|place| char::from(((code >> (6 * place)) & 0x3F) as u8 + b'0'))
        .collect()
}
