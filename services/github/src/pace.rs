//! Spaces new pull requests. Each takes about five writes, and GitHub lets an installation create
//! content 80 times a minute and 500 times an hour.

use std::collections::HashMap;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

/// This many pull requests can open at once.
const BURST: u32 = 10;

/// A proposal that is still unpublished this long after its time gets a new one. Otherwise all
/// that waited during a long pause would be published at once.
const VALIDITY: Duration = Duration::from_mins(5);

/// A token bucket for each installation, or one for a token.
pub struct Pace {
    interval: Duration,
    buckets: Mutex<HashMap<Option<u64>, Bucket>>,
}

struct Bucket {
    /// When it allows a whole burst again.
    full_at: Instant,
    /// The time of each proposal. A retry keeps it, and so takes no second token.
    times: HashMap<String, Instant>,
}

impl Pace {
    pub fn new(interval: Duration) -> Self {
        Self {
            interval,
            buckets: Mutex::default(),
        }
    }

    /// A pace of its own for merges and closes, which create less content.
    pub fn for_actions(&self) -> Self {
        Self::new(self.interval / 3)
    }

    /// How much longer a proposal must wait before it opens its pull request, if at all.
    pub fn delay(&self, installation: Option<u64>, id: &str, now: Instant) -> Option<Duration> {
        let mut buckets = self.buckets.lock().unwrap_or_else(PoisonError::into_inner);
        let bucket = buckets.entry(installation).or_insert_with(|| Bucket {
            full_at: now,
            times: HashMap::new(),
        });
        bucket.times.retain(|_, time| now < *time + VALIDITY);
        let time = bucket.times.entry(id.to_owned()).or_insert_with(|| {
            bucket.full_at = bucket.full_at.max(now) + self.interval;
            now + (bucket.full_at - now).saturating_sub(self.interval * BURST)
        });
        (*time > now).then(|| *time - now)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MINUTE: Duration = Duration::from_mins(1);

    fn minutes(pace: &Pace, ids: std::ops::Range<u32>, now: Instant) -> Vec<u64> {
        let delay = |id: u32| pace.delay(Some(1), &id.to_string(), now);
        ids.map(|id| delay(id).map_or(0, |it| it.as_secs() / 60))
            .collect()
    }

    #[test]
    fn after_a_burst_pull_requests_wait_in_order_and_keep_their_times() {
        let (pace, start) = (Pace::new(MINUTE), Instant::now());
        assert_eq!(minutes(&pace, 0..10, start), [0; 10]);
        assert_eq!(minutes(&pace, 9..13, start), [0, 1, 2, 3]);
        assert_eq!(minutes(&pace, 9..14, start + MINUTE), [0, 0, 1, 2, 3]);
        assert_eq!(pace.delay(Some(2), "other", start), None);
    }

    #[test]
    fn proposals_that_missed_their_times_are_spaced_again() {
        let (pace, start) = (Pace::new(MINUTE), Instant::now());
        assert_eq!(minutes(&pace, 0..12, start)[9..], [0, 1, 2]);
        assert_eq!(minutes(&pace, 0..12, start + 60 * MINUTE)[9..], [0, 1, 2]);
    }

    #[test]
    fn an_interval_of_zero_delays_nothing() {
        let pace = Pace::new(Duration::ZERO);
        assert_eq!(minutes(&pace, 0..30, Instant::now()), [0; 30]);
    }
}
