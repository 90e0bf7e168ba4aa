//! Limits the rate of a client's messages.

use std::time::{Duration, Instant};

/// Messages per second. A page sends a few per channel when it connects, and then very few.
const MOST: u32 = 300;

/// The message count in the current one-second window.
pub struct Rate {
    since: Instant,
    count: u32,
}

impl Default for Rate {
    fn default() -> Self {
        Self {
            since: Instant::now(),
            count: 0,
        }
    }
}

impl Rate {
    /// Counts a message, and returns whether it is within the limit.
    pub fn allows_one_more(&mut self) -> bool {
        if self.since.elapsed() >= Duration::from_secs(1) {
            *self = Self::default();
        }
        self.count += 1;
        self.count <= MOST
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rate_limit_detects_a_flood_and_resets() {
        let mut rate = Rate::default();
        assert!((0..MOST).all(|_| rate.allows_one_more()));
        assert!(!rate.allows_one_more());
        rate.since -= Duration::from_secs(1);
        assert!(rate.allows_one_more());
    }
}
