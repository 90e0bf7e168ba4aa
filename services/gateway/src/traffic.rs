//! Whether the gateway is busy with streams. A busy gateway saves CPU time by waking less often
//! (docs/design/gateway.md).

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{LazyLock, Mutex, PoisonError};
use std::time::{Duration, Instant};

/// The gateway is busy if this many streams have events in one window.
const BUSY_STREAMS: u32 = 50;
const WINDOW_MS: u64 = 100;

/// How often the threads of a busy gateway look for input.
const POLL_INTERVAL: Duration = Duration::from_millis(2);

/// The streams of this process.
pub static TRAFFIC: LazyLock<Traffic> = LazyLock::new(|| Traffic::since(Instant::now()));

/// Counts the streams that have events.
pub struct Traffic {
    start: Instant,
    /// The latest window, and its number of streams.
    latest: Mutex<(u64, u32)>,
    /// The first window in which the gateway is no longer busy.
    busy_until: AtomicU64,
}

/// The window in which a stream was last counted.
#[derive(Default)]
pub struct Counted(Option<u64>);

impl Traffic {
    fn since(start: Instant) -> Self {
        Self {
            start,
            latest: Mutex::default(),
            busy_until: AtomicU64::new(0),
        }
    }

    /// Counts a stream that has events, once in each window.
    pub fn count(&self, stream: &mut Counted, now: Instant) {
        let window = self.window(now);
        if stream.0.replace(window) == Some(window) {
            return;
        }
        let mut latest = self.latest.lock().unwrap_or_else(PoisonError::into_inner);
        if latest.0 < window {
            *latest = (window, 0);
        }
        latest.1 += 1;
        if latest.1 == BUSY_STREAMS {
            self.busy_until.store(latest.0 + 2, Ordering::Relaxed);
        }
    }

    pub fn is_busy(&self, now: Instant) -> bool {
        self.window(now) < self.busy_until.load(Ordering::Relaxed)
    }

    /// For a thread that has run out of work. If the gateway is busy, it sleeps while events
    /// collect, since waking for each costs more than handling it. All threads wake together.
    pub fn let_events_collect(&self) {
        let now = Instant::now();
        if self.is_busy(now) {
            let elapsed = (now - self.start).as_nanos() % POLL_INTERVAL.as_nanos();
            std::thread::sleep(POLL_INTERVAL - Duration::from_nanos(elapsed as u64));
        }
    }

    fn window(&self, now: Instant) -> u64 {
        (now - self.start).as_millis() as u64 / WINDOW_MS
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_many_streams_at_once_make_the_gateway_busy() {
        let traffic = Traffic::since(Instant::now());
        let at = |ms| traffic.start + Duration::from_millis(ms);
        let mut streams: Vec<_> = (0..BUSY_STREAMS).map(|_| Counted::default()).collect();
        for ms in 0..1000 {
            for stream in &mut streams[1..] {
                traffic.count(stream, at(ms));
            }
            assert!(!traffic.is_busy(at(ms)));
        }
        traffic.count(&mut streams[0], at(999));
        let is_busy = [999, 1099, 1100].map(|ms| traffic.is_busy(at(ms)));
        assert_eq!(is_busy, [true, true, false]);
    }
}
