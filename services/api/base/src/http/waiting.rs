//! The time for which a request waits on purpose, which does not count as latency.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

tokio::task_local! {
    static CURRENT: Waited;
}

/// The sum of one request's waits, in microseconds.
#[derive(Clone, Default)]
pub struct Waited(Arc<AtomicU64>);

impl Waited {
    /// That of the request which this Tokio task serves, for work that moves to another one.
    pub fn current() -> Self {
        CURRENT.try_with(Self::clone).unwrap_or_default()
    }

    /// Runs `work`, and adds its waits to this sum.
    pub fn counting<F: Future>(&self, work: F) -> impl Future<Output = F::Output> + use<F> {
        CURRENT.scope(self.clone(), work)
    }

    /// The sum so far.
    pub fn total(&self) -> Duration {
        Duration::from_micros(self.0.load(Ordering::Relaxed))
    }
}

/// Awaits something that is not the API's own work, such as the end of a task.
pub async fn on_purpose<F: Future>(event: F) -> F::Output {
    let _wait = Wait(Waited::current(), Instant::now());
    event.await
}

/// Counts a wait when it ends, also if it is cancelled.
struct Wait(Waited, Instant);

impl Drop for Wait {
    fn drop(&mut self) {
        let Self(Waited(sum), started) = self;
        sum.fetch_add(started.elapsed().as_micros() as u64, Ordering::Relaxed);
    }
}
