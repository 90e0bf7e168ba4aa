//! Values that a request caches for the caller's next request, to save a query.

use std::collections::HashMap;
use std::hash::Hash;
use std::sync::{Mutex, PoisonError};

/// All hints are dropped when there are this many, because those of callers that never return would
/// otherwise accumulate.
const MAX_HINTS: usize = 200_000;

/// Each hint can be taken once, and may be lost.
pub struct Hints<K, V>(Mutex<HashMap<K, V>>);

impl<K, V> Default for Hints<K, V> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl<K: Eq + Hash, V> Hints<K, V> {
    pub fn leave(&self, key: K, value: V) {
        let mut hints = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if hints.len() >= MAX_HINTS {
            hints.clear();
        }
        hints.insert(key, value);
    }

    pub fn take(&self, key: &K) -> Option<V> {
        let mut hints = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        hints.remove(key)
    }
}
