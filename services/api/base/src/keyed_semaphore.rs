//! A concurrency limit per key. Each key has a fixed number of permits, and further callers wait.

use std::collections::HashMap;
use std::hash::Hash;
use std::sync::{Arc, Mutex, PoisonError, Weak};
use std::time::Duration;

use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::error::{ApiError, ApiResult};

/// One semaphore for each key.
pub struct KeyedSemaphore<K> {
    at_once: usize,
    timeout: Duration,
    lines: Mutex<HashMap<K, Weak<Semaphore>>>,
}

/// A permit, which is released on drop.
pub struct KeyedPermit {
    _permit: OwnedSemaphorePermit,
}

impl<K: Eq + Hash> KeyedSemaphore<K> {
    /// Gives each key `at_once` permits. `timeout` limits the wait for one.
    pub fn new(at_once: usize, timeout: Duration) -> Self {
        Self {
            at_once,
            timeout,
            lines: Mutex::default(),
        }
    }

    /// Waits for a permit.
    ///
    /// # Errors
    /// 429 on a timeout.
    pub async fn take(&self, key: K) -> ApiResult<KeyedPermit> {
        let line = self.line(key);
        // A permit is almost always free, so try first without setting a timer.
        if let Ok(permit) = Arc::clone(&line).try_acquire_owned() {
            return Ok(KeyedPermit { _permit: permit });
        }
        let permit = tokio::time::timeout(self.timeout, line.acquire_owned())
            .await
            .map_err(|_| ApiError::too_many_requests())?
            .map_err(|_| ApiError::internal())?;
        Ok(KeyedPermit { _permit: permit })
    }

    /// Removes keys that have no holder and no waiter.
    pub fn forget_quiet_keys(&self) {
        let mut lines = self.lines.lock().unwrap_or_else(PoisonError::into_inner);
        lines.retain(|_, line| line.strong_count() > 0);
    }

    fn line(&self, key: K) -> Arc<Semaphore> {
        let mut lines = self.lines.lock().unwrap_or_else(PoisonError::into_inner);
        lines.get(&key).and_then(Weak::upgrade).unwrap_or_else(|| {
            let line = Arc::new(Semaphore::new(self.at_once));
            lines.insert(key, Arc::downgrade(&line));
            line
        })
    }
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;

    #[tokio::test]
    async fn exhausted_key_times_out_without_blocking_other_keys() {
        let turns = KeyedSemaphore::new(1, Duration::from_millis(1));
        let (busy, quiet) = (Uuid::from_u128(1), Uuid::from_u128(2));
        let turn = turns.take(busy).await.expect("the first");
        let refused = turns.take(busy).await.err().expect("no turn");
        assert_eq!(refused.status(), 429);
        assert!(turns.take(quiet).await.is_ok());
        drop(turn);
        assert!(turns.take(busy).await.is_ok());
    }

    #[tokio::test]
    async fn idle_keys_are_evicted() {
        let turns = KeyedSemaphore::new(1, Duration::from_millis(1));
        let turn = turns.take(Uuid::from_u128(1)).await.expect("a turn");
        turns.forget_quiet_keys();
        assert!(turns.take(Uuid::from_u128(1)).await.is_err());
        drop(turn);
        turns.forget_quiet_keys();
        assert!(turns.lines.lock().expect("not poisoned").is_empty());
    }
}
