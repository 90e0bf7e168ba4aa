//! Tracks how many tasks an agent may claim before its running tasks must be counted again.

/// How long a count stays valid, in microseconds. It expires because the limit may change.
const GOOD_FOR_US: i64 = 1_000_000;

/// The number of tasks that an agent has requested, across all sessions.
#[derive(Debug, Clone, Copy)]
pub struct Asked {
    /// The running total. It eventually wraps around to 0.
    pub ever: u64,
    /// The part of the total that belongs to claims in flight, which a count may miss.
    pub under_way: usize,
}

/// The number of tasks that can be claimed without another count.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Allowance {
    left: usize,
    /// The value of `Asked::ever` at the time of the count.
    ever: u64,
    until_us: i64,
}

impl Allowance {
    /// Creates the allowance after a count at `now_us` found `left` free slots under the limit.
    pub fn of(left: usize, asked: Asked, now_us: i64) -> Self {
        Allowance {
            left: left.saturating_sub(asked.under_way),
            ever: asked.ever,
            until_us: now_us.saturating_add(GOOD_FOR_US),
        }
    }

    /// Returns how many more tasks fit, assuming that every task requested since the count was
    /// claimed and is still running.
    pub fn room(self, asked: Asked, now_us: i64) -> usize {
        let since = asked.ever.wrapping_sub(self.ever) as usize;
        match now_us < self.until_us {
            true => self.left.saturating_sub(since),
            false => 0,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn asked(ever: u64, under_way: usize) -> Asked {
        Asked { ever, under_way }
    }

    #[test]
    fn later_requests_reduce_the_allowance() {
        let allowance = Allowance::of(100, asked(7, 0), 0);
        for (ever, room) in [(7, 100), (67, 40), (200, 0), (0, 0)] {
            assert_eq!(allowance.room(asked(ever, 0), 0), room);
        }
    }

    #[test]
    fn requests_in_flight_reduce_the_allowance() {
        for (under_way, room) in [(30, 70), (130, 0)] {
            let asked = asked(500, under_way);
            assert_eq!(Allowance::of(100, asked, 0).room(asked, 0), room);
        }
    }

    #[test]
    fn allowance_expires() {
        let allowance = Allowance::of(800, asked(0, 0), 5);
        assert_eq!(allowance.room(asked(0, 0), 4 + GOOD_FOR_US), 800);
        assert_eq!(allowance.room(asked(0, 0), 5 + GOOD_FOR_US), 0);
    }
}
