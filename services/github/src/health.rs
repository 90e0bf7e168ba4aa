//! Tracks whether GitHub requests succeed, for `/readyz`.

use std::sync::{Mutex, PoisonError};

use crate::refusal::{Kind, Refusal};

/// The outcome of the last request.
#[derive(Debug, Default)]
pub struct Health(Mutex<Option<String>>);

impl Health {
    /// The last request's error. `None` if GitHub is working or no request has been sent.
    pub fn trouble(&self) -> Option<String> {
        self.0
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .clone()
    }

    pub fn accepted(&self) {
        self.set(None);
    }

    /// Only authentication failures and outages affect health. Other errors concern one
    /// installation.
    pub fn refused(&self, refusal: &Refusal) {
        let is_trouble = matches!(refusal.kind, Kind::Unauthenticated | Kind::Failed);
        self.set(is_trouble.then(|| refusal.words.clone()));
    }

    fn set(&self, trouble: Option<String>) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = trouble;
    }
}
