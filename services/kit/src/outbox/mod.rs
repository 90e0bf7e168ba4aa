//! The outbox worker, which delivers the rows of one topic to an external system at least once.
//!
//! `claim` leases rows, `deliver` handles each in its own task, and `settle` acknowledges, retries,
//! dead-letters or requeues them. Meanwhile `renew` extends the leases of the rows in flight.
//!
//! Rows with the same key are leased one at a time, so handlers need not order them. If a lease
//! cannot be extended in time, its delivery is cancelled before another worker can lease the row.
//! Any number of workers may run.

mod claim;
mod deliver;
mod handler;
mod in_flight;
mod lookback;
mod observe;
mod options;
mod outcome;
mod register;
mod renew;
mod settle;
mod store;
mod worker;

use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use futures::FutureExt;
use tokio::sync::{Notify, Semaphore, mpsc};
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;
use tokio_util::task::AbortOnDropHandle;

use crate::db::Database;
pub use handler::{Delivery, HandlerError, OutboxHandler};
use in_flight::InFlight;
pub use options::OutboxOptions;
use outcome::Settled;
pub use register::register_topic;
use store::Store;
use worker::Worker;

/// How long shutdown waits to record the last outcomes. Unrecorded rows are redelivered when their
/// leases expire.
const SETTLE_TIMEOUT: Duration = Duration::from_secs(5);

/// Delivers the handler's topic until `shutdown`. Running deliveries then finish, or are requeued
/// after [`OutboxOptions::shutdown_grace_ms`]. Waits out database outages. Dropping the future is
/// like a crash: rows in flight are redelivered when their leases expire.
///
/// # Errors
/// When the login role may not deliver the topic, or an option is out of bounds.
pub async fn run<H: OutboxHandler>(
    database: Database,
    handler: H,
    options: OutboxOptions,
    shutdown: CancellationToken,
) -> anyhow::Result<()> {
    options.validate()?;
    let wakeups = database.listener.subscribe(format!("devart_{}", H::TOPIC));
    let worker = Arc::new(Worker {
        store: Store::new(database.pool, H::TOPIC),
        pulse: database.pulse,
        hands: InFlight::default(),
        slots: Semaphore::new(options.concurrency),
        room: Arc::new(Semaphore::new(options.room())),
        look: Notify::new(),
        abandon: CancellationToken::new(),
        // A child token, so that this worker can stop without cancelling the caller's token.
        shutdown: shutdown.child_token(),
        handler,
        options,
    });
    let (settled, outcomes) = mpsc::unbounded_channel();
    let settler = spawn(settle::run(Arc::clone(&worker), outcomes));
    let keeper = spawn(renew::run(Arc::clone(&worker)));
    let _observer = spawn(observe::run(worker.store.clone()));
    let mut deliveries = JoinSet::new();
    let claimed = claim::run(&worker, wakeups, &settled, &mut deliveries).await;
    let told = finish(&worker, deliveries, settled, settler).await;
    // The renewal task is still running, unless it got a permission error.
    let kept = match keeper.now_or_never() {
        Some(Ok(refusal)) => Err(refusal),
        _ => Ok(()),
    };
    let outcome = claimed.and(told.and(kept).map_err(anyhow::Error::from));
    outcome.with_context(|| format!("delivering the topic {}", H::TOPIC))
}

/// Spawns a task that is aborted when the worker ends or is dropped.
fn spawn<T: Send + 'static>(
    part: impl Future<Output = T> + Send + 'static,
) -> AbortOnDropHandle<T> {
    AbortOnDropHandle::new(tokio::spawn(part))
}

async fn finish<H: OutboxHandler>(
    worker: &Worker<H>,
    mut deliveries: JoinSet<()>,
    settled: mpsc::UnboundedSender<Settled>,
    settler: AbortOnDropHandle<Result<(), sqlx::Error>>,
) -> Result<(), sqlx::Error> {
    worker.shutdown.cancel();
    let grace = Duration::from_millis(worker.options.shutdown_grace_ms);
    let all = async { while deliveries.join_next().await.is_some() {} };
    if tokio::time::timeout(grace, all).await.is_err() {
        tracing::warn!(
            topic = H::TOPIC,
            "requeued {} messages that were still in flight after {grace:?}",
            deliveries.len()
        );
        worker.abandon.cancel();
        while deliveries.join_next().await.is_some() {}
    }
    drop(settled);
    match tokio::time::timeout(SETTLE_TIMEOUT, settler).await {
        // `Err` means that the task panicked, which is already logged.
        Ok(told) => told.unwrap_or(Ok(())),
        Err(_) => {
            tracing::warn!(
                topic = H::TOPIC,
                "could not record the last outcomes; the messages will be redelivered when their \
                 leases expire"
            );
            Ok(())
        }
    }
}
