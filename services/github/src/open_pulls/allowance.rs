//! Limits the requests for checks, so that following pull requests leaves GitHub's limits to other
//! work. The rates are for one interval between looks, which is two minutes by default.

use std::time::{Duration, Instant};

use crate::commit_checks::Cost;

/// At most 530 in an hour. With 420 queries for 500 pull requests, that stays below 1,000.
const COUNTED: Rate = Rate {
    burst: 80.0,
    each_interval: 15.0,
};
/// At most 80 in a minute.
const ALL: Rate = Rate {
    burst: 40.0,
    each_interval: 80.0,
};

struct Rate {
    burst: f64,
    each_interval: f64,
}

/// Two token buckets. A reading that has begun can overdraw them.
pub struct Allowance {
    interval: Duration,
    filled_at: Instant,
    counted: f64,
    all: f64,
}

impl Allowance {
    pub fn new(interval: Duration, now: Instant) -> Self {
        Self {
            interval,
            filled_at: now,
            counted: COUNTED.burst,
            all: ALL.burst,
        }
    }

    pub fn has_room(&mut self, now: Instant) -> bool {
        let intervals = (now - self.filled_at).div_duration_f64(self.interval);
        for (left, rate) in [(&mut self.counted, COUNTED), (&mut self.all, ALL)] {
            *left = rate.burst.min(*left + intervals * rate.each_interval);
        }
        self.filled_at = now;
        self.counted >= 1.0 && self.all >= 1.0
    }

    pub fn spend(&mut self, cost: &Cost) {
        self.counted -= f64::from(cost.counted);
        self.all -= f64::from(cost.requests);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The requests in each second of an hour in which every reading is wanted.
    fn hour(counted: u32) -> Vec<u32> {
        let start = Instant::now();
        let mut allowance = Allowance::new(Duration::from_mins(2), start);
        let cost = Cost {
            requests: 3,
            counted,
        };
        let second = |at| {
            let mut requests = 0;
            while allowance.has_room(start + Duration::from_secs(at)) {
                allowance.spend(&cost);
                requests += cost.requests;
            }
            requests
        };
        (0..3600).map(second).collect()
    }

    #[test]
    fn five_hundred_pull_requests_stay_within_the_limits() {
        // Ten full queries in each interval, and up to four that are not full.
        let queries = 14;
        assert!(hour(3).iter().sum::<u32>() + 30 * queries < 1000);
        for seconds in [hour(3), hour(0)] {
            let minutes = seconds.windows(60).map(|it| it.iter().sum::<u32>());
            assert!(minutes.max().expect("a minute") + queries <= 100);
        }
        assert!(hour(0).iter().sum::<u32>() > 2000, "a 304 is not counted");
    }
}
