//! Rejects a task that could never make progress ([`devart_core::next_mover`]).
//!
//! A domain cannot compare columns, and a check constraint would be parsed again in every claim and
//! completion (docs/design/native-code.md). So the check is part of the AFTER trigger that runs
//! anyway, which sees the final row after all BEFORE triggers. Deleting a task's wait is guarded
//! separately (sql/idempotent/steps/next_movers.sql).

use devart_core::next_mover;
use devart_core::status::TaskStatus;
use pgrx::datum::{TimestampWithTimeZone, Uuid};

use crate::error::Error;

/// Raises 23514 if the row lacks what its status requires. `lease` returns the token and expiry,
/// and `was_left` whether the agent registered a wait. Each closure is called only if needed.
pub fn require(
    status: TaskStatus,
    lease: impl Fn() -> Option<(Uuid, TimestampWithTimeZone)>,
    run_at: impl Fn() -> Option<TimestampWithTimeZone>,
    was_left: impl Fn() -> bool,
) {
    let (has_lease, has_time) = (|| lease().is_some(), || run_at().is_some());
    if let Some(problem) = next_mover::missing(status, has_lease, has_time, was_left) {
        Error::broken_rule("status", problem).raise()
    }
}
