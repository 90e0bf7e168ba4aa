//! Tracks how long a query has been waiting for the database.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

/// The start time of the pending query, if any.
#[derive(Debug, Clone, Default)]
pub struct Pulse(Arc<Mutex<Option<Instant>>>);

/// Marks a query as pending until it is dropped.
#[derive(Debug)]
pub struct Asking(Pulse);

impl Pulse {
    /// Marks the start of a query. Assumes a single caller that runs one query at a time.
    pub fn ask(&self) -> Asking {
        self.set(Some(Instant::now()));
        Asking(self.clone())
    }

    /// How long the pending query has waited, or `None` if there is none.
    pub fn silent_for(&self) -> Option<Duration> {
        let asked_at = *self.0.lock().unwrap_or_else(PoisonError::into_inner);
        asked_at.map(|it| it.elapsed())
    }

    fn set(&self, asked_at: Option<Instant>) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = asked_at;
    }
}

impl Drop for Asking {
    fn drop(&mut self) {
        self.0.set(None);
    }
}
