//! Counts the timeouts of each filter condition. An occasional one may be caused by load.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError};

use crate::filter::Asked;

/// The number of timeouts at which a condition's channels are closed.
const MAX_TIMEOUTS: u32 = 3;

/// The maximum number of tracked conditions.
const MOST: usize = 1_000;

/// The timeout count of each condition.
#[derive(Default)]
pub struct SlowFilters(Mutex<HashMap<Arc<Asked>, u32>>);

impl SlowFilters {
    /// Counts a timeout for each condition. Returns those that have reached the limit.
    pub fn note(&self, filters: &[Arc<Asked>]) -> Vec<Arc<Asked>> {
        let mut known = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if known.len() > MOST {
            known.clear();
        }
        let exhausted = filters.iter().filter(|filter| {
            let count = known.entry(Arc::clone(filter)).or_default();
            *count += 1;
            *count >= MAX_TIMEOUTS
        });
        exhausted.cloned().collect()
    }
}
