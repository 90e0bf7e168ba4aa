//! When a stream's events are written to its client. Joining them saves writes and wake-ups.

use std::time::Duration;

use tokio::time::Instant;

/// How long an event may wait for later ones.
const LONGEST_WAIT: Duration = Duration::from_millis(2);
const LONGEST_WAIT_IF_BUSY: Duration = Duration::from_millis(45);

/// The timing of one stream.
#[derive(Default)]
pub struct Pace {
    /// Zero until the client has the first output.
    longest_wait: Duration,
    latest_event: Option<Instant>,
    /// When the oldest unwritten event must be written.
    deadline: Option<Instant>,
}

impl Pace {
    /// Notes that an event has arrived. Returns how long the unwritten events may wait, or `None`
    /// to write them now, because the next event will probably come too late to join them.
    pub fn wait_until(&mut self, now: Instant) -> Option<Instant> {
        let gap = now - self.latest_event.replace(now)?;
        let deadline = *self.deadline.get_or_insert(now + self.longest_wait);
        (now + gap < deadline).then_some(deadline)
    }

    /// Notes that all events have been written.
    pub fn written(&mut self, has_output: bool, is_busy: bool) {
        self.deadline = None;
        self.longest_wait = match (has_output, is_busy) {
            (false, _) => Duration::ZERO,
            (true, false) => LONGEST_WAIT,
            (true, true) => LONGEST_WAIT_IF_BUSY,
        };
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The time until which each event may wait, in milliseconds. The second is the first output.
    fn waits<const N: usize>(arrivals: [u64; N], is_busy: bool) -> [Option<u128>; N] {
        let (start, mut pace) = (Instant::now(), Pace::default());
        arrivals.map(|ms| {
            let until = pace.wait_until(start + Duration::from_millis(ms));
            if until.is_none() {
                pace.written(ms > arrivals[0], is_busy);
            }
            until.map(|it| (it - start).as_millis())
        })
    }

    #[test]
    fn a_busy_gateway_joins_events_after_the_first_output() {
        assert_eq!(
            waits([0, 1, 20, 40, 60, 80], true),
            [None, None, Some(65), Some(65), None, Some(125)]
        );
    }

    #[test]
    fn an_event_does_not_wait_for_one_that_would_come_too_late() {
        assert_eq!(waits([0, 50, 100, 150], true), [None; 4]);
        assert_eq!(waits([0, 20, 40, 41], false), [None, None, None, Some(43)]);
    }
}
