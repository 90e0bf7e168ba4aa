//! The current time and the transaction's start time.

use pgrx::datum::TimestampWithTimeZone;
use pgrx::pg_sys;

/// Returns the current time, in microseconds since 2000.
pub fn now_us() -> i64 {
    // SAFETY: reads the clock.
    unsafe { pg_sys::GetCurrentTimestamp() }
}

/// Returns the current time.
pub fn now() -> TimestampWithTimeZone {
    at(now_us())
}

/// Converts microseconds since 2000 to a timestamp.
pub fn at(moment_us: i64) -> TimestampWithTimeZone {
    moment_us.try_into().expect("the clock gives timestamps")
}

/// When the transaction began (now() of SQL), in microseconds since 2000.
pub fn transaction_start_us() -> i64 {
    // SAFETY: reads the transaction's state.
    unsafe { pg_sys::GetCurrentTransactionStartTimestamp() }
}
