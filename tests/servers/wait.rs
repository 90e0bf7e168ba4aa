//! Waiting for conditions instead of sleeping.

use std::time::{Duration, Instant};

/// Longer than anything takes that a test waits for, however busy the machine is.
pub const TIMEOUT: Duration = Duration::from_secs(120);

/// Waits until `check` gives a value; fails after two minutes, saying what did not happen.
pub async fn eventually<T>(what: &str, check: impl AsyncFnMut() -> Option<T>) -> T {
    within(TIMEOUT, what, check).await
}

/// Waits for the end of `work`; fails when it takes longer, saying what did not happen.
pub async fn ends_within<T>(timeout: Duration, what: &str, work: impl Future<Output = T>) -> T {
    let ended = tokio::time::timeout(timeout, work).await;
    ended.unwrap_or_else(|_| panic!("did not happen: {what}"))
}

/// As [`eventually`], with another timeout.
pub async fn within<T>(
    timeout: Duration,
    what: &str,
    mut check: impl AsyncFnMut() -> Option<T>,
) -> T {
    let began_at = Instant::now();
    loop {
        if let Some(value) = check().await {
            return value;
        }
        let waited = began_at.elapsed();
        assert!(waited < timeout, "did not happen: {what}");
        tokio::time::sleep(pause_after(waited)).await;
    }
}

/// What takes longer is asked for less often: others need the processor.
fn pause_after(waited: Duration) -> Duration {
    Duration::from_millis(if waited.as_secs() == 0 { 20 } else { 50 })
}
