//! Refuses a task that nothing would move on ([`devart_core::next_mover`]).
//!
//! This compares columns, which no domain can do; and a check constraint of the table is parsed
//! again in each claim and completion (docs/design/native-code.md). So the constraint is a trigger,
//! the one that runs after each change anyway: it sees the row as it is kept, whatever the triggers
//! of others made of it. Nobody deletes what a task waits for (sql/idempotent/steps/next_movers.sql).

use devart_core::next_mover;
use devart_core::status::TaskStatus;
use pgrx::datum::{TimestampWithTimeZone, Uuid};

use crate::error::Error;

/// Refuses a row that lacks it. `lease`: its token and its end. `was_left`: whether its agent left it
/// for something. Each is asked only if it matters.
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
