//! Remembers runs of unclaimable tasks at the head of a queue, so that a session does not scan them
//! on every claim. A paused run or a deferred service can leave 100,000 such tasks.
//!
//! This is only an optimization, and stops are enforced regardless. A claimable task that appears
//! in the skipped range, through a late commit or an edit, is found by the next scan from the head.

use std::collections::HashMap;

use crate::cursor::{Position, Queue, RESCAN_TIME_SHARE, START};

/// Rescanning takes 1/N of a session's time, unless that would delay tasks for too long.
const WALK_TIME_SHARE: i64 = 200;
/// The normal upper bound on the time between rescans, in microseconds. A user may have edited a
/// task out of the stopped scope and be waiting for it to start.
const LONGEST_REST_US: i64 = 2_000_000;
/// Even over millions of tasks, rescanning takes at most 1/N of the time.
const MOST_WALK_TIME_SHARE: i64 = 10;

/// For each queue, the position to skip to and when that entry expires, in microseconds.
#[derive(Debug, Default)]
pub struct PassedOver(HashMap<Queue, (Position, i64)>);

impl PassedOver {
    /// Returns the position at which to start scanning a queue.
    pub fn position(&self, queue: Queue, now_us: i64) -> Position {
        self.live(queue, now_us).unwrap_or(START)
    }

    /// Records that a scan from `began_us` to `now_us` skipped every task before `position`.
    pub fn walked(&mut self, queue: Queue, position: Position, began_us: i64, now_us: i64) {
        self.rest(queue, position, now_us, rest_after(now_us - began_us));
    }

    /// Like `walked`, for tasks of deferred services. Those tasks gradually leave the queue, and
    /// edited ones are found at the usual rescan rate.
    pub fn walked_over_deferred(
        &mut self,
        queue: Queue,
        position: Position,
        began_us: i64,
        now_us: i64,
    ) {
        let rest_us = RESCAN_TIME_SHARE * (now_us - began_us);
        self.rest(queue, position, now_us, rest_us);
    }

    fn rest(&mut self, queue: Queue, position: Position, now_us: i64, rest_us: i64) {
        if self.live(queue, now_us).is_none() {
            self.0.insert(queue, (position, now_us + rest_us));
        }
    }

    fn live(&self, queue: Queue, now_us: i64) -> Option<Position> {
        let (position, until_us) = self.0.get(&queue)?;
        (now_us < *until_us).then_some(*position)
    }
}

/// Returns how long to wait before repeating a scan that took `walk_us`.
fn rest_after(walk_us: i64) -> i64 {
    let longest = LONGEST_REST_US.max(MOST_WALK_TIME_SHARE * walk_us);
    longest.min(WALK_TIME_SHARE * walk_us)
}

#[cfg(test)]
mod tests {
    use super::*;

    const QUEUE: Queue = (1, 3);

    #[test]
    fn scan_position_is_kept_for_200_times_the_scan_duration() {
        let mut passed = PassedOver::default();
        assert_eq!(passed.position(QUEUE, 0), START);
        passed.walked(QUEUE, 7, 1_000, 1_030);
        assert_eq!(passed.position(QUEUE, 7_029), 7);
        assert_eq!(passed.position((1, 4), 7_029), START);
        assert_eq!(passed.position(QUEUE, 7_030), START);
    }

    #[test]
    fn edited_task_is_found_within_two_seconds_unless_the_scan_is_slow() {
        for (walk_us, rest_us) in [
            (1_000, 200_000),
            (38_000, 2_000_000),
            (1_000_000, 10_000_000),
        ] {
            let mut passed = PassedOver::default();
            passed.walked(QUEUE, 7, 0, walk_us);
            assert_eq!(passed.position(QUEUE, walk_us + rest_us - 1), 7);
            assert_eq!(passed.position(QUEUE, walk_us + rest_us), START);
        }
    }

    #[test]
    fn deferred_tasks_are_rescanned_as_rarely_as_the_full_queue() {
        let mut passed = PassedOver::default();
        passed.walked_over_deferred(QUEUE, 7, 0, 1_000_000);
        assert_eq!(passed.position(QUEUE, 50_999_999), 7);
        assert_eq!(passed.position(QUEUE, 51_000_000), START);
    }

    #[test]
    fn short_scan_does_not_expire_the_saved_position_early() {
        let mut passed = PassedOver::default();
        passed.walked(QUEUE, 7, 0, 1_000);
        passed.walked(QUEUE, 8, 2_000, 2_001);
        assert_eq!(passed.position(QUEUE, 100_000), 7);
    }
}
