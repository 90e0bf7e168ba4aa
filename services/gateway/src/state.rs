//! The state of the process.

use std::time::Duration;

use tokio_util::task::TaskTracker;

use crate::in_flight::InFlight;
use crate::providers::Providers;
use crate::store::Store;

/// What all calls share.
pub struct Gateway {
    pub store: Store,
    pub providers: Providers,
    pub in_flight: InFlight,
    /// How long a call waits for the holds of others.
    pub hold_wait: Duration,
    /// Calls run here, so that they outlive their client's connection.
    pub tasks: TaskTracker,
}
