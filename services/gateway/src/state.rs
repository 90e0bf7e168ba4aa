//! The state of the process.

use std::time::Duration;

use tokio::sync::mpsc;
use tokio_util::task::TaskTracker;

use crate::in_flight::InFlight;
use crate::providers::Providers;
use crate::store::Store;
use crate::unsent::Ticket;

/// The state that all calls share.
pub struct Gateway {
    pub store: Store,
    pub providers: Providers,
    pub in_flight: InFlight,
    /// Takes the requests for admission whose response was lost.
    pub lost_tickets: mpsc::Sender<Ticket>,
    /// How long a call waits for the holds of others.
    pub hold_wait: Duration,
    /// Calls run here, so that they outlive their client's connection.
    pub tasks: TaskTracker,
}
