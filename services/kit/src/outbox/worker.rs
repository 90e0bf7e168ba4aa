//! The shared state of an outbox worker.

use std::sync::Arc;

use tokio::sync::{Notify, Semaphore};
use tokio_util::sync::CancellationToken;

use super::in_flight::InFlight;
use super::options::OutboxOptions;
use super::store::Store;
use crate::db::Pulse;

/// State shared by the claim, deliver, renew and settle tasks.
pub(super) struct Worker<H> {
    pub handler: H,
    pub options: OutboxOptions,
    pub store: Store,
    pub pulse: Pulse,
    pub hands: InFlight,
    /// Limits the number of concurrent handlers.
    pub slots: Semaphore,
    /// Limits the rows in flight: those being handled, plus one batch that is waiting or being
    /// settled.
    pub room: Arc<Semaphore>,
    /// Signals that settling a row may have made other rows due.
    pub look: Notify,
    /// When cancelled, no new work starts.
    pub shutdown: CancellationToken,
    /// When cancelled, running handlers are dropped.
    pub abandon: CancellationToken,
}
