//! The calls that this process is running. Their holds are short and renewed from here, so that the
//! calls of a dead gateway are soon presumed spent.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio_util::sync::CancellationToken;
use uuid::Uuid;

use crate::store::Store;

/// How often holds are renewed, and so how soon a call notices that its task was cancelled.
const RENEW_INTERVAL: Duration = Duration::from_secs(2);

/// The running calls, by id.
#[derive(Clone, Default)]
pub struct InFlight(Arc<Mutex<HashMap<Uuid, CancellationToken>>>);

/// A running call; its hold is renewed until this is dropped.
pub struct Flight {
    calls: InFlight,
    call_id: Uuid,
    /// Cancelled when the call's task was cancelled, or all work was stopped.
    pub unwanted: CancellationToken,
}

impl InFlight {
    pub fn add(&self, call_id: Uuid) -> Flight {
        let unwanted = CancellationToken::new();
        self.lock().insert(call_id, unwanted.clone());
        metrics::gauge!("devart_gateway_calls_in_flight").increment(1);
        Flight {
            calls: self.clone(),
            call_id,
            unwanted,
        }
    }

    pub fn count(&self) -> usize {
        self.lock().len()
    }

    /// Renews all holds in one statement, forever.
    pub async fn renew(self, store: Store) {
        let interval = RENEW_INTERVAL.min(Duration::from_secs_f64(store.hold_seconds / 4.0));
        loop {
            tokio::time::sleep(interval).await;
            let call_ids: Vec<Uuid> = self.lock().keys().copied().collect();
            if call_ids.is_empty() {
                continue;
            }
            match store.renew(&call_ids).await {
                Ok(unwanted) => {
                    let calls = self.lock();
                    let tokens = unwanted.iter().filter_map(|id| calls.get(id));
                    tokens.for_each(CancellationToken::cancel);
                }
                Err(error) => tracing::warn!(%error, "cannot renew holds: {error}"),
            }
        }
    }

    fn lock(&self) -> MutexGuard<'_, HashMap<Uuid, CancellationToken>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for Flight {
    fn drop(&mut self) {
        self.calls.lock().remove(&self.call_id);
        metrics::gauge!("devart_gateway_calls_in_flight").decrement(1);
    }
}
