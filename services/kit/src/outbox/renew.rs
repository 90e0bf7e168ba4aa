//! Extends the leases of the rows in flight.

use std::sync::Arc;

use tokio::time::{Instant, sleep, timeout};

use super::handler::OutboxHandler;
use super::store::is_refusal;
use super::worker::Worker;

/// Extends each lease after a third of its duration, so that two attempts can fail before it is
/// lost. Returns only on a permission error, and then stops the worker. Otherwise a delivery that
/// outlasts its lease would restart forever.
pub(super) async fn run<H: OutboxHandler>(worker: Arc<Worker<H>>) -> sqlx::Error {
    let lease = worker.options.lease();
    loop {
        match extend(&worker).await {
            Ok(is_kept) => sleep(if is_kept { lease / 6 } else { lease / 20 }).await,
            Err(refusal) => {
                worker.shutdown.cancel();
                return refusal;
            }
        }
    }
}

/// Extends the leases that are due. Returns false if the query failed or timed out.
///
/// # Errors
/// When the role may not extend leases.
async fn extend<H: OutboxHandler>(worker: &Worker<H>) -> Result<bool, sqlx::Error> {
    let lease = worker.options.lease();
    let ending = worker.hands.ending_within(lease * 2 / 3);
    if ending.is_empty() {
        return Ok(true);
    }
    let asked_at = Instant::now();
    match timeout(lease / 6, worker.store.extend(&ending, lease)).await {
        Ok(Ok(kept)) => {
            worker.hands.extended(&ending, &kept, asked_at + lease);
            Ok(true)
        }
        Ok(Err(error)) if is_refusal(&error) => Err(error),
        Ok(Err(error)) => {
            tracing::warn!(topic = H::TOPIC, %error, "cannot extend {} leases", ending.len());
            Ok(false)
        }
        Err(_) => {
            tracing::warn!(
                topic = H::TOPIC,
                "cannot extend {} leases: no response",
                ending.len()
            );
            Ok(false)
        }
    }
}
