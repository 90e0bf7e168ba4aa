//! Per-session cursors that remember where to resume scanning each queue.
//!
//! Claimed rows leave dead entries at the head of the claim index, and an old open transaction
//! prevents their removal. A claim that always started at the head would scan all of them. So a
//! session starts where it last found a task. It rescans from the head periodically, and before
//! reporting that there is no work. The rescan finds tasks that appeared behind the cursor, from a
//! transaction that committed late or a claim that was rolled back.

use std::collections::HashMap;

/// A queue within a lane: the lane's id and the priority's number (1 to 4).
pub type Queue = (i32, i16);

/// A position in a queue: the time at which a task became ready, in microseconds.
pub type Position = i64;

/// The position at which a full scan starts.
pub const START: Position = i64::MIN;

/// Periodic rescans take at most 1/N of the session's time.
pub(crate) const RESCAN_TIME_SHARE: i64 = 50;
/// The minimum time between rescans, unless a scan from the cursors finds nothing.
const MIN_RESCAN_INTERVAL_US: i64 = 250_000;

/// The cursors of one session.
#[derive(Debug, Default)]
pub struct Cursors {
    positions: HashMap<Queue, Position>,
    last_rescan_at_us: i64,
    last_rescan_cost_us: i64,
}

impl Cursors {
    /// Returns the position at which to start scanning a queue.
    pub fn position(&self, queue: Queue) -> Position {
        self.positions.get(&queue).copied().unwrap_or(START)
    }

    /// Advances the cursor to `position`, after the claim of that task has committed.
    pub fn advance(&mut self, queue: Queue, position: Position) {
        let current = self.positions.entry(queue).or_insert(position);
        *current = (*current).max(position);
    }

    /// Whether this scan should start at the head of every queue.
    pub fn rescan_due(&self, now_us: i64) -> bool {
        let interval = MIN_RESCAN_INTERVAL_US.max(RESCAN_TIME_SHARE * self.last_rescan_cost_us);
        now_us.saturating_sub(self.last_rescan_at_us) >= interval
    }

    /// Whether a scan from the cursors skips part of any queue.
    pub fn skips_anything(&self) -> bool {
        !self.positions.is_empty()
    }

    /// Resets all cursors and records the time and duration of the rescan.
    pub fn rescanned(&mut self, now_us: i64, cost_us: i64) {
        self.positions.clear();
        self.last_rescan_at_us = now_us;
        self.last_rescan_cost_us = cost_us;
    }
}

/// The positions that a transaction has claimed. They advance the cursors when it commits.
#[derive(Debug, Default)]
pub struct Taken {
    /// The positions with their subtransaction ids, oldest first.
    places: Vec<(u32, Queue, Position)>,
}

impl Taken {
    /// Records positions claimed in a subtransaction. Later subtransactions have higher ids.
    pub fn add(&mut self, subtransaction: u32, places: Vec<(Queue, Position)>) {
        let numbered = places
            .into_iter()
            .map(|(queue, at)| (subtransaction, queue, at));
        self.places.extend(numbered);
    }

    /// Discards the positions claimed in this subtransaction and in later ones. Subtransactions
    /// nest, so every later one is a descendant of this one.
    pub fn roll_back(&mut self, subtransaction: u32) {
        self.places
            .retain(|(taken_in, ..)| *taken_in < subtransaction);
    }

    /// Discards all recorded positions.
    pub fn clear(&mut self) {
        self.places.clear();
    }

    /// Advances the cursors to the claimed positions, and clears the list.
    pub fn settle(&mut self, cursors: &mut Cursors) {
        for (_, queue, position) in self.places.drain(..) {
            cursors.advance(queue, position);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const QUEUE: Queue = (1, 3);
    const SECOND: i64 = 1_000_000;

    #[test]
    fn a_queue_never_seen_starts_at_its_head() {
        assert_eq!(Cursors::default().position(QUEUE), START);
    }

    #[test]
    fn a_cursor_only_moves_forward() {
        let mut cursors = Cursors::default();
        cursors.advance(QUEUE, 20);
        cursors.advance(QUEUE, 10);
        assert_eq!(cursors.position(QUEUE), 20);
        assert_eq!(cursors.position((1, 2)), START);
    }

    #[test]
    fn a_cheap_rescan_is_due_four_times_a_second() {
        let mut cursors = Cursors::default();
        cursors.rescanned(SECOND, 100);
        assert!(!cursors.rescan_due(SECOND + 249_999));
        assert!(cursors.rescan_due(SECOND + 250_000));
    }

    #[test]
    fn a_costly_rescan_is_due_rarely() {
        let mut cursors = Cursors::default();
        cursors.rescanned(SECOND, 100_000);
        assert!(!cursors.rescan_due(5 * SECOND));
        assert!(cursors.rescan_due(6 * SECOND));
    }

    #[test]
    fn a_rescan_forgets_the_positions() {
        let mut cursors = Cursors::default();
        cursors.advance(QUEUE, 20);
        assert!(cursors.skips_anything());
        cursors.rescanned(0, 0);
        assert_eq!(cursors.position(QUEUE), START);
        assert!(!cursors.skips_anything());
    }

    #[test]
    fn commit_advances_cursors_past_all_claimed_tasks() {
        let (mut taken, mut cursors) = (Taken::default(), Cursors::default());
        taken.add(1, vec![(QUEUE, 10)]);
        taken.add(1, vec![(QUEUE, 20), ((1, 4), 5)]);
        taken.settle(&mut cursors);
        assert_eq!(cursors.position(QUEUE), 20);
        assert_eq!(cursors.position((1, 4)), 5);
    }

    #[test]
    fn second_settle_does_not_advance_cursors() {
        let (mut taken, mut cursors) = (Taken::default(), Cursors::default());
        taken.add(1, vec![(QUEUE, 10)]);
        taken.settle(&mut cursors);
        cursors.rescanned(0, 0);
        taken.settle(&mut cursors);
        assert_eq!(cursors.position(QUEUE), START);
    }

    #[test]
    fn subtransaction_rollback_discards_nested_cursor_moves() {
        for rolled_back in [2, 3] {
            let (mut taken, mut cursors) = (Taken::default(), Cursors::default());
            taken.add(1, vec![(QUEUE, 10)]);
            taken.add(3, vec![(QUEUE, 20)]);
            taken.roll_back(rolled_back);
            taken.settle(&mut cursors);
            assert_eq!(cursors.position(QUEUE), 10);
        }
    }

    #[test]
    fn subtransaction_rollback_keeps_earlier_cursor_moves() {
        let (mut taken, mut cursors) = (Taken::default(), Cursors::default());
        taken.add(2, vec![(QUEUE, 10)]);
        taken.roll_back(3);
        taken.settle(&mut cursors);
        assert_eq!(cursors.position(QUEUE), 10);
    }

    #[test]
    fn aborted_transaction_does_not_advance_cursors() {
        let (mut taken, mut cursors) = (Taken::default(), Cursors::default());
        taken.add(1, vec![(QUEUE, 10)]);
        taken.clear();
        taken.settle(&mut cursors);
        assert!(!cursors.skips_anything());
    }
}
