//! What was read and not yet told. The reader never waits: a slow check must not keep the database
//! from dropping its WAL. Where too much piles up, the rest is dropped and everybody fetches again.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::SeqCst};

use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};

use crate::pgoutput::{Change, Transaction};
use crate::table::Table;

/// How much may wait.
const MOST_BYTES: usize = 256 * 1024 * 1024;

/// A change and where it happened.
#[derive(Debug)]
pub struct Told {
    pub table: Arc<Table>,
    pub change: Change,
    pub transaction: Transaction,
}

/// What is to be told, in the order in which it happened.
#[derive(Debug)]
pub enum Event {
    Changes(Vec<Told>, Held),
    Truncated(Arc<Table>),
    /// Changes were missed.
    Interrupted,
}

/// Room in the backlog, until it is dropped.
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

/// The reader's end.
pub struct Backlog {
    events: UnboundedSender<Event>,
    bytes: Arc<AtomicUsize>,
    is_overrun: Arc<AtomicBool>,
}

/// The other end.
pub struct Waiting {
    events: UnboundedReceiver<Event>,
    is_overrun: Arc<AtomicBool>,
}

/// Both ends.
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
    /// Adds changes that came as so many bytes.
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

    /// A table was emptied.
    pub fn truncate(&self, table: Arc<Table>) {
        self.send(Event::Truncated(table));
    }

    /// Changes are missing from here on.
    pub fn interrupt(&self) {
        self.send(Event::Interrupted);
    }

    fn send(&self, event: Event) {
        // Fails while the process ends only.
        let _ = self.events.send(event);
    }
}

impl Waiting {
    /// Everything that waits, up to a number; waits for something. None once the reader is gone.
    pub async fn next(&mut self, most: usize) -> Option<Vec<Event>> {
        let mut events = Vec::new();
        if self.events.recv_many(&mut events, most).await == 0 {
            return None;
        }
        // Before anybody is told: who then fetches again misses nothing that was dropped.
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
    async fn what_does_not_fit_interrupts_once_and_then_it_goes_on() {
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
