//! Requests for admission whose response was lost. The database may have held money for them.

use std::time::{Duration, Instant};

use tokio::sync::mpsc;
use uuid::Uuid;

use crate::store::Store;

const INTERVAL: Duration = Duration::from_secs(2);

/// A transaction can still commit after its connection is lost, so each ticket is tried repeatedly.
const TRIES: u8 = 30;

/// How far the database's clock may be behind, as after a failover.
const CLOCK_MARGIN: Duration = Duration::from_secs(60);

/// Bounds the memory in a long outage. Later tickets never reached the database.
pub const MOST_TICKETS: usize = 10_000;

/// Identifies one request for admission.
#[derive(Clone, Copy)]
pub struct Ticket {
    pub id: Uuid,
    issued: Instant,
}

impl Ticket {
    pub fn issue() -> Self {
        Self {
            id: Uuid::from_u128(rand::random()),
            issued: Instant::now(),
        }
    }
}

/// Periodically releases the calls that were admitted with lost tickets. Never returns.
pub async fn release(mut lost: mpsc::Receiver<Ticket>, store: Store) {
    let mut open: Vec<(Ticket, u8)> = Vec::new();
    loop {
        tokio::time::sleep(INTERVAL).await;
        let new = std::iter::from_fn(|| lost.try_recv().ok()).take(MOST_TICKETS - open.len());
        open.extend(new.map(|ticket| (ticket, TRIES)));
        let Some(age) = open.iter().map(|it| it.0.issued.elapsed()).max() else {
            continue;
        };
        let ids: Vec<Uuid> = open.iter().map(|it| it.0.id).collect();
        match store.release_unsent(&ids, age + CLOCK_MARGIN).await {
            Ok(()) => open.retain_mut(|(_, tries)| {
                *tries -= 1;
                *tries > 0
            }),
            Err(error) => tracing::warn!(%error, "cannot release unsent calls: {error}"),
        }
    }
}
