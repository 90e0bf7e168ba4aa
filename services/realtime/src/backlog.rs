//! Buffers changes between the replication reader and the dispatcher. The reader never blocks,
//! because a slow check must not keep the database from recycling WAL. On overflow, further changes
//! are dropped and all clients must refetch.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::SeqCst};

use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};

use crate::pgoutput::{Change, Transaction};
use crate::table::Table;

/// The size limit of the backlog.
const MOST_BYTES: usize = 256 * 1024 * 1024;

/// A change with its table and transaction.
#[derive(Debug)]
pub struct Told {
    pub table: Arc<Table>,
    pub change: Change,
    pub transaction: Transaction,
}

/// An event for the fanout, in commit order.
#[derive(Debug)]
pub enum Event {
    Changes(Vec<Told>, Held),
    Truncated(Arc<Table>),
    /// Changes were missed.
    Interrupted,
}

/// Reserved space in the backlog, released on drop.
#[derive(Debug)]
pub struct Held {
    bytes: usize,
    all: Arc<AtomicUsize>,
}

impl Drop for Held {
    fn drop(&mut self) {
        self.all.fetch_sub(self.bytes, SeqCst);
    }
}

/// The sending end, used by the WAL reader.
pub struct Backlog {
    events: UnboundedSender<Event>,
    bytes: Arc<AtomicUsize>,
    is_overrun: Arc<AtomicBool>,
}

/// The receiving end, used by the fanout.
pub struct Waiting {
    events: UnboundedReceiver<Event>,
    is_overrun: Arc<AtomicBool>,
}

/// Creates both ends of a backlog.
pub fn backlog() -> (Backlog, Waiting) {
    let (sender, receiver) = unbounded_channel();
    let is_overrun = Arc::new(AtomicBool::new(false));
    let backlog = Backlog {
        events: sender,
        bytes: Arc::default(),
        is_overrun: Arc::clone(&is_overrun),
    };
    let waiting = Waiting {
        events: receiver,
        is_overrun,
    };
    (backlog, waiting)
}

impl Backlog {
    /// Adds changes whose encoded size is `bytes`.
    pub fn push(&self, changes: Vec<Told>, bytes: usize) {
        if self.is_overrun.load(SeqCst) {
            return;
        }
        if self.bytes.load(SeqCst) + bytes > MOST_BYTES {
            tracing::warn!("the change backlog is full: all clients must refetch");
            self.is_overrun.store(true, SeqCst);
            return self.interrupt();
        }
        self.bytes.fetch_add(bytes, SeqCst);
        let all = Arc::clone(&self.bytes);
        self.send(Event::Changes(changes, Held { bytes, all }));
    }

    /// Records that a table was truncated.
    pub fn truncate(&self, table: Arc<Table>) {
        self.send(Event::Truncated(table));
    }

    /// Records a gap in the changes.
    pub fn interrupt(&self) {
        self.send(Event::Interrupted);
    }

    fn send(&self, event: Event) {
        // Fails only during shutdown.
        let _ = self.events.send(event);
    }
}

impl Waiting {
    /// Waits for events and returns up to `most`. Returns `None` once the reader is gone.
    pub async fn next(&mut self, most: usize) -> Option<Vec<Event>> {
        let mut events = Vec::new();
        if self.events.recv_many(&mut events, most).await == 0 {
            return None;
        }
        // Accept changes again before clients are notified, so that their refetch misses nothing.
        if events.iter().any(|it| matches!(it, Event::Interrupted)) {
            self.is_overrun.store(false, SeqCst);
        }
        Some(events)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn overflow_interrupts_once_and_then_recovers() {
        let (backlog, mut waiting) = backlog();
        backlog.push(Vec::new(), MOST_BYTES);
        for _ in 0..3 {
            backlog.push(Vec::new(), 1);
        }
        let events = waiting.next(100).await.expect("events");
        assert!(matches!(
            events[..],
            [Event::Changes(..), Event::Interrupted]
        ));
        drop(events);
        backlog.push(Vec::new(), 1);
        let events = waiting.next(100).await.expect("events");
        assert!(matches!(events[..], [Event::Changes(..)]));
    }
}
