//! Limits how far back a claim scans for due rows.
//!
//! While a long transaction is open, Postgres keeps the index entries of all rows delivered since
//! it began, and each claim skips them at about 1,000 per millisecond. So when a full scan is slow,
//! most claims start shortly before the rows found last. Rows that appear earlier (from a late
//! commit or an expired lease) are found by the next full scan, within one poll interval.

use std::time::Duration;

use time::OffsetDateTime;
use tokio::time::Instant;

use super::store::Row;

/// Transactions that take longer than this to commit may have their rows found one poll interval
/// late.
const MARGIN: Duration = Duration::from_secs(10);

/// After a full scan, the next one waits this multiple of its duration, but at most one poll
/// interval.
const ONE_IN: u32 = 5;

/// Where a worker last found rows, and when its next full scan is due.
#[derive(Debug)]
pub(super) struct Lookback {
    found_last: Option<OffsetDateTime>,
    look_at_all_from: Instant,
    poll: Duration,
}

impl Lookback {
    /// The first claim is a full scan.
    pub fn new(poll: Duration) -> Self {
        Self {
            found_last: None,
            look_at_all_from: Instant::now(),
            poll,
        }
    }

    /// The earliest due time to scan, or `None` for a full scan.
    pub fn since(&self) -> Option<OffsetDateTime> {
        let is_time = Instant::now() >= self.look_at_all_from;
        let found_last = self.found_last.filter(|_| !is_time)?;
        Some(found_last - MARGIN)
    }

    /// Records the result of a claim that started at `asked_at`.
    pub fn looked(&mut self, since: Option<OffsetDateTime>, asked_at: Instant, rows: &[Row]) {
        if since.is_none() {
            let pause = (asked_at.elapsed() * ONE_IN).min(self.poll);
            self.look_at_all_from = Instant::now() + pause;
        }
        self.found_last = rows.iter().map(|row| row.due_at).max().or(self.found_last);
    }
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;

    const POLL: Duration = Duration::from_secs(1);

    fn row(due_at: OffsetDateTime) -> Row {
        Row {
            id: 1,
            key: None,
            payload: "{}".to_owned(),
            attempt: 0,
            created_at: due_at,
            due_at,
            lease_token: Uuid::nil(),
        }
    }

    #[test]
    fn scan_after_a_slow_full_scan_starts_just_before_the_found_rows() {
        let mut sight = Lookback::new(POLL);
        assert_eq!(sight.since(), None);
        let due_at = OffsetDateTime::now_utc();
        sight.looked(None, Instant::now() - POLL, &[row(due_at)]);
        assert_eq!(sight.since(), Some(due_at - MARGIN));
        sight.looked(sight.since(), Instant::now(), &[]);
        assert_eq!(
            sight.since(),
            Some(due_at - MARGIN),
            "nothing new was found"
        );
    }

    #[test]
    fn scans_stay_full_while_they_are_fast() {
        let mut sight = Lookback::new(POLL);
        let row = row(OffsetDateTime::now_utc());
        sight.looked(None, Instant::now() - POLL, &[row]);
        sight.look_at_all_from = Instant::now();
        assert_eq!(sight.since(), None);
    }

    #[test]
    fn full_scan_runs_once_per_poll_interval_even_if_slow() {
        let mut sight = Lookback::new(POLL);
        sight.looked(None, Instant::now() - 60 * POLL, &[]);
        assert!(sight.look_at_all_from <= Instant::now() + POLL);
    }
}
