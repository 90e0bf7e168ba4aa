//! Which of the processes that run the same acts, as far as this one knows.
//!
//! Whoever takes over is given a lease token of its own, and the database believes nobody who shows
//! another. What the database does not see, pods and processes, is left alone by a process that was
//! away for so long that another one may be at it.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use nix::time::{ClockId, clock_gettime};
use uuid::Uuid;

/// How often the database hears that this process lives. After 15 s of silence another one acts.
const HEARTBEAT: Duration = Duration::from_secs(4);

/// Nothing is begun when the database was last asked so long ago.
const TRUST: Duration = Duration::from_secs(10);

/// What the database said last. All that this process has begun look at the same.
#[derive(Debug, Clone, Default)]
pub(super) struct Leadership(Arc<Mutex<Answer>>);

#[derive(Debug, Default)]
struct Answer {
    /// Of this process; none when another one acts.
    lease_token: Option<Uuid>,
    /// By [`now`]; none when it must be asked again before anything else.
    asked_at: Option<Duration>,
}

impl Answer {
    fn is_younger_than(&self, age: Duration) -> bool {
        self.asked_at.is_some_and(|it| now() < it + age)
    }
}

impl Leadership {
    /// The database has said who acts; it was asked at this time ([`now`]).
    pub fn hear(&self, lease_token: Option<Uuid>, asked_at: Duration) {
        *self.answer() = Answer {
            lease_token,
            asked_at: Some(asked_at),
        };
    }

    /// The database says that another one acts by now.
    pub fn doubt(&self) {
        self.answer().asked_at = None;
    }

    /// What this process shows while it acts.
    pub fn lease_token(&self) -> Option<Uuid> {
        self.answer().lease_token
    }

    /// Whether the database is to be asked now.
    pub fn is_due(&self) -> bool {
        !self.answer().is_younger_than(HEARTBEAT)
    }

    /// Whether it must be asked before anything else.
    pub fn is_in_doubt(&self) -> bool {
        self.answer().asked_at.is_none()
    }

    /// Whether nobody else can be at work on what this process is about to begin.
    pub fn holds(&self) -> bool {
        let answer = self.answer();
        answer.lease_token.is_some() && answer.is_younger_than(TRUST)
    }

    fn answer(&self) -> MutexGuard<'_, Answer> {
        // Nothing is left half written.
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The time since this machine was started. It goes on while the machine is suspended, which
/// [`std::time::Instant`] does not see.
pub(super) fn now() -> Duration {
    // Every Linux has this clock.
    clock_gettime(ClockId::CLOCK_BOOTTIME).map_or(Duration::ZERO, Duration::from)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_process_that_was_away_asks_before_it_begins_anything() {
        let lead = Leadership::default();
        assert!(lead.is_due() && !lead.holds(), "nobody has said anything");
        let token = Uuid::from_u128(3);
        lead.hear(Some(token), now());
        assert!(!lead.is_due() && lead.holds());
        assert_eq!(lead.lease_token(), Some(token));
        lead.hear(Some(token), now().saturating_sub(TRUST));
        assert!(lead.is_due() && !lead.holds());
        lead.hear(None, now());
        assert!(!lead.is_due() && !lead.holds(), "another one acts");
        lead.hear(Some(token), now());
        lead.doubt();
        assert!(lead.is_due() && lead.is_in_doubt() && !lead.holds());
    }
}
