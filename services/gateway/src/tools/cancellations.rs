//! The requests in progress. A client of the older protocol that stops waiting for one keeps its
//! connection open and sends `notifications/cancelled`.

use std::collections::HashMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

use tokio_util::sync::CancellationToken;

use crate::credential::Secret;

/// The caller's secret, the server, and the id of the request.
pub type RequestKey = (Secret, String, String);

#[derive(Default)]
pub struct Cancellations(Mutex<HashMap<RequestKey, CancellationToken>>);

/// A request in progress. Dropping it, as a closed connection does, cancels its token.
pub struct Registration<'a> {
    all: &'a Cancellations,
    key: RequestKey,
    pub token: CancellationToken,
}

impl Cancellations {
    pub fn register(&self, key: RequestKey) -> Registration<'_> {
        let token = CancellationToken::new();
        self.lock().insert(key.clone(), token.clone());
        Registration {
            all: self,
            key,
            token,
        }
    }

    pub fn cancel(&self, key: &RequestKey) {
        if let Some(token) = self.lock().get(key) {
            token.cancel();
        }
    }

    fn lock(&self) -> MutexGuard<'_, HashMap<RequestKey, CancellationToken>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for Registration<'_> {
    fn drop(&mut self) {
        self.token.cancel();
        self.all.lock().remove(&self.key);
    }
}
