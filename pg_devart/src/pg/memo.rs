//! A small per-session cache of catalog lookups. Even a syscache hit costs about as much as the
//! index probe that needs its result.

use std::cell::RefCell;

/// A map that is small enough for a linear search. It is never borrowed during a call into
/// Postgres.
pub struct Memo<K, V>(RefCell<Vec<(K, V)>>);

impl<K: PartialEq, V: Clone> Memo<K, V> {
    pub const fn new() -> Self {
        Memo(RefCell::new(Vec::new()))
    }

    pub fn get(&self, key: &K) -> Option<V> {
        let kept = self.0.borrow();
        let found = kept.iter().find(|(known, _)| known == key);
        found.map(|(_, value)| value.clone())
    }

    pub fn keep(&self, key: K, value: V) {
        self.0.borrow_mut().push((key, value));
    }

    /// Returns the cached value, calling `ask` on a miss.
    pub fn get_or(&self, key: K, ask: impl FnOnce() -> V) -> V {
        self.get(&key).unwrap_or_else(|| {
            let value = ask();
            self.keep(key, value.clone());
            value
        })
    }

    pub fn clear(&self) {
        self.0.borrow_mut().clear();
    }
}
