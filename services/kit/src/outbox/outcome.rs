//! The outcome of a delivery, which `deliver` produces and `settle` records in the database.

use std::time::Duration;

use time::OffsetDateTime;
use tokio::sync::OwnedSemaphorePermit;

use super::store::Lease;

/// How handling a row ended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Outcome {
    /// The external system accepted the message.
    Delivered,
    /// The row is retried after the delay, or dead-lettered if there is none.
    Failed {
        error: String,
        delay: Option<Duration>,
    },
    /// The row is retried after the delay, without counting an attempt.
    Deferred { reason: String, delay: Duration },
    /// The worker is stopping, so the row is requeued.
    Returned,
    /// The lease was lost. Another worker may already have the row.
    Lost,
}

/// A handled row. Dropping this frees its share of the worker's capacity.
#[derive(Debug)]
pub(super) struct Settled {
    pub lease: Lease,
    pub keyed: bool,
    pub created_at: OffsetDateTime,
    pub outcome: Outcome,
    #[expect(dead_code, reason = "held, not read")]
    pub place: Option<OwnedSemaphorePermit>,
}
