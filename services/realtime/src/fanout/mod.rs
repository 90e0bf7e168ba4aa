//! Sends each client the changes that it subscribes to and may see, in commit order.
//!
//! Row security is checked per group of viewers (`judge`), and each message is serialized once for
//! all its recipients. Changes that arrive in the meantime are sent as one batch.

mod audience;
mod filter_queries;
mod record;
mod row_security;
mod slow_filters;

use std::collections::HashMap;
use std::collections::hash_map::Entry;
use std::sync::Arc;
use std::time::Duration;

use crate::access_changes;
use crate::registry::{Channel, Registry};
use crate::wal::{Event, Told, Waiting, moment};
use audience::Audience;
use devart_kit::db::Pool;
pub use slow_filters::SlowFilters;

/// The maximum number of backlog events taken at once.
const BATCH: usize = 1_000;

/// The pause per hundred notified clients, which lets the next changes accumulate. Waking a client
/// costs more than sending to it.
const PAUSE_PER_HUNDRED: Duration = Duration::from_millis(2);
const LONGEST_PAUSE: Duration = Duration::from_millis(25);

/// Distributes changes to the registry's channels.
pub struct Fanout {
    pub registry: Arc<Registry>,
    pub pool: Pool,
    /// A separate pool for clients' filters, so that slow ones do not block other queries.
    pub filters: Pool,
    pub slow_filters: SlowFilters,
}

impl Fanout {
    /// Distributes events until the reader is gone.
    pub async fn run(self, mut waiting: Waiting) {
        while let Some(events) = waiting.next(BATCH).await {
            let mut clients = 0;
            for event in events {
                clients = clients.max(self.handle(event).await);
            }
            let hundreds = u32::try_from(clients / 100).unwrap_or(u32::MAX);
            let pause = PAUSE_PER_HUNDRED.saturating_mul(hundreds);
            if !pause.is_zero() {
                tokio::time::sleep(pause.min(LONGEST_PAUSE)).await;
            }
        }
    }

    /// Handles one event, and returns the size of its audience.
    async fn handle(&self, event: Event) -> usize {
        match event {
            Event::Changes(changes, _held) => self.tell_all(&changes).await,
            Event::Truncated(table) => {
                let relation = &table.relation;
                let followers = self.registry.followers(&relation.schema, &relation.name);
                self.registry
                    .interrupt(&followers, "the table was truncated");
                followers.len()
            }
            Event::Interrupted => {
                self.registry.interrupt_all("changes were missed");
                0
            }
        }
    }

    /// Sends changes in order. An access change takes effect before any later change is sent.
    async fn tell_all(&self, changes: &[Told]) -> usize {
        let mut clients = 0;
        let decides = |told: &Told| {
            access_changes::decides(&told.table.relation.schema, &told.table.relation.name)
        };
        for changes in changes.split_inclusive(decides) {
            clients = clients.max(self.tell(changes).await);
            if let Some(last) = changes.last().filter(|told| decides(told)) {
                access_changes::review(last, &self.registry, &self.pool).await;
            }
        }
        clients
    }

    async fn tell(&self, changes: &[Told]) -> usize {
        let mut audiences = HashMap::new();
        for told in changes {
            let key = Arc::as_ptr(&told.table) as usize;
            if let Entry::Vacant(place) = audiences.entry(key) {
                let of_table = |it: &&Told| Arc::ptr_eq(&it.table, &told.table);
                let of_table: Vec<&Told> = changes.iter().filter(of_table).collect();
                place.insert(Audience::gather(self, &told.table, &of_table).await);
            }
        }
        for told in changes {
            if let Some(audience) = audiences.get(&(Arc::as_ptr(&told.table) as usize)) {
                audience.tell(self, told);
            }
        }
        if let Some(last) = changes.last() {
            let delay = time::OffsetDateTime::now_utc() - moment(last.transaction.committed_at);
            metrics::histogram!("devart_realtime_delay_seconds").record(delay.as_seconds_f64());
        }
        audiences.values().map(Audience::len).max().unwrap_or(0)
    }

    /// Interrupts all channels of a client that is too far behind, so that it refetches.
    fn give_up_on(&self, slow: &Channel) {
        let mut theirs = self.registry.all();
        theirs.retain(|channel| Arc::ptr_eq(&channel.queue, &slow.queue));
        self.registry
            .interrupt(&theirs, "the client fell too far behind the change stream");
        metrics::counter!("devart_realtime_slow_clients_total").increment(1);
    }
}
