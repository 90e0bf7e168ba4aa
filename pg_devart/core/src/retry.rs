//! Whether a failed task is tried again, and when.

use crate::backoff::Backoff;

/// A task that failed.
#[derive(Debug, Clone, Copy)]
pub struct Failure {
    /// The number of retries so far.
    pub retry_count: u32,
    pub max_retries: u32,
    /// Whether the worker reported that a retry may succeed.
    pub retryable: bool,
    /// The minimum delay that the worker requested, in seconds.
    pub retry_after: f64,
}

impl Failure {
    /// Returns the seconds until the retry, or `None` if the task has failed permanently.
    ///
    /// The delay is the backoff or the requested delay, whichever is longer. `jitter` is 0 to 1. A
    /// request above the maximum backoff is passed to `may_be_late`, and is capped at that maximum
    /// if it returns false.
    pub fn retry_delay(
        &self,
        backoff: Backoff,
        jitter: f64,
        may_be_late: impl FnOnce(f64) -> bool,
    ) -> Option<f64> {
        if !self.retryable || self.retry_count >= self.max_retries {
            return None;
        }
        let is_late = self.retry_after > backoff.max_seconds;
        let asked = match is_late && !may_be_late(self.retry_after) {
            true => backoff.max_seconds,
            false => self.retry_after,
        };
        Some(backoff.delay_seconds(self.retry_count, jitter).max(asked))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const BACKOFF: Backoff = Backoff {
        base_seconds: 5.0,
        max_seconds: 60.0,
    };
    const SECOND_OF_THREE: Failure = Failure {
        retry_count: 1,
        max_retries: 3,
        retryable: true,
        retry_after: 0.0,
    };

    fn delay(failure: Failure) -> Option<f64> {
        failure.retry_delay(BACKOFF, 0.0, |_| true)
    }

    #[test]
    fn a_task_is_tried_again_after_the_backoff() {
        assert_eq!(delay(SECOND_OF_THREE), Some(10.0));
    }

    #[test]
    fn retry_after_overrides_a_shorter_backoff() {
        let after = |retry_after| {
            delay(Failure {
                retry_after,
                ..SECOND_OF_THREE
            })
        };
        assert_eq!(after(3_600.0), Some(3_600.0));
        assert_eq!(after(-5.0), Some(10.0));
    }

    #[test]
    fn unprivileged_retry_after_is_capped_at_the_maximum_backoff() {
        let after = |retry_after| {
            let failure = Failure {
                retry_after,
                ..SECOND_OF_THREE
            };
            failure.retry_delay(BACKOFF, 0.0, |_| false)
        };
        assert_eq!(after(3_600.0), Some(60.0));
        assert_eq!(after(59.0), Some(59.0), "nobody is asked");
    }

    #[test]
    fn task_without_retries_left_fails_permanently() {
        let last = Failure {
            retry_count: 3,
            ..SECOND_OF_THREE
        };
        assert_eq!(delay(last), None);
    }

    #[test]
    fn non_retryable_failure_ignores_retry_after() {
        let hopeless = Failure {
            retryable: false,
            retry_after: 10.0,
            ..SECOND_OF_THREE
        };
        assert_eq!(delay(hopeless), None);
    }
}
