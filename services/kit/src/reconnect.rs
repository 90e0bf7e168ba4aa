//! The backoff for reconnecting a lost connection.

use std::time::Duration;

/// A connection that lasts this long resets the backoff. Connecting alone proves nothing, because
/// the cause of the last disconnect may persist.
const GOOD_AFTER: Duration = Duration::from_secs(30);

/// An exponential backoff that resets after a stable connection.
#[derive(Debug)]
pub struct Pauses {
    first: Duration,
    longest: Duration,
    next: Duration,
}

impl Pauses {
    pub fn new(first: Duration, longest: Duration) -> Self {
        Self {
            first,
            longest,
            next: first,
        }
    }

    /// Returns the next delay. `lasted` is the last connection's lifetime, or zero if it failed.
    pub fn after(&mut self, lasted: Duration) -> Duration {
        if lasted >= GOOD_AFTER {
            self.next = self.first;
        }
        let pause = self.next;
        self.next = (pause * 2).min(self.longest);
        pause
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn backoff_resets_only_after_a_healthy_connection() {
        let mut pauses = Pauses::new(Duration::from_millis(100), Duration::from_secs(1));
        let mut after = |seconds| pauses.after(Duration::from_secs(seconds)).as_millis();
        let lasted = [0, 1, 0, 29, 0, 30, 0];
        assert_eq!(lasted.map(&mut after), [100, 200, 400, 800, 1000, 100, 200]);
    }
}
