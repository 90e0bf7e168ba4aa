//! Tracks whether this process is the leader among the replicas of a runner.
//!
//! Each new leader gets its own lease token, and the database rejects any other token. The database
//! cannot fence pods and processes, so a process that has not renewed its lease recently leaves
//! them alone: another one may have taken over.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use nix::time::{ClockId, clock_gettime};
use uuid::Uuid;

/// How often the lease is renewed. Another process takes over after 15 s without a renewal.
const HEARTBEAT: Duration = Duration::from_secs(4);

/// No operation starts if the last renewal is older than this.
const TRUST: Duration = Duration::from_secs(10);

/// The result of the last lease renewal, shared by all of this process's operations.
#[derive(Debug, Clone, Default)]
pub(super) struct Leadership(Arc<Mutex<Answer>>);

#[derive(Debug, Default)]
struct Answer {
    /// This process's token. `None` if another process is the leader.
    lease_token: Option<Uuid>,
    /// The time of the renewal, from [`now`]. `None` if the lease must be checked before any other
    /// work.
    asked_at: Option<Duration>,
}

impl Answer {
    fn is_younger_than(&self, age: Duration) -> bool {
        self.asked_at.is_some_and(|it| now() < it + age)
    }
}

impl Leadership {
    /// Records the result of a renewal that was requested at `asked_at` ([`now`]).
    pub fn hear(&self, lease_token: Option<Uuid>, asked_at: Duration) {
        *self.answer() = Answer {
            lease_token,
            asked_at: Some(asked_at),
        };
    }

    /// Records that the database rejected the lease token.
    pub fn doubt(&self) {
        self.answer().asked_at = None;
    }

    /// The lease token, while this process is the leader.
    pub fn lease_token(&self) -> Option<Uuid> {
        self.answer().lease_token
    }

    /// Whether a renewal is due.
    pub fn is_due(&self) -> bool {
        !self.answer().is_younger_than(HEARTBEAT)
    }

    /// Whether the lease must be checked before any other work.
    pub fn is_in_doubt(&self) -> bool {
        self.answer().asked_at.is_none()
    }

    /// Whether the lease is recent enough that no other process can be the leader.
    pub fn holds(&self) -> bool {
        let answer = self.answer();
        answer.lease_token.is_some() && answer.is_younger_than(TRUST)
    }

    fn answer(&self) -> MutexGuard<'_, Answer> {
        // Poisoning is harmless, because no update can be left incomplete.
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The time since boot. Unlike [`std::time::Instant`], it advances while the machine is suspended.
pub(super) fn now() -> Duration {
    // Every Linux has this clock.
    clock_gettime(ClockId::CLOCK_BOOTTIME).map_or(Duration::ZERO, Duration::from)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stale_leadership_must_be_confirmed_before_acting() {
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
