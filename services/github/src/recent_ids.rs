//! Caches the IDs of recently created objects. GitHub's lists may not include them yet, and they
//! must not be created twice.

use std::collections::HashMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

/// GitHub's lists have caught up after this time.
const KEPT_FOR: Duration = Duration::from_secs(600);

/// IDs and their creation times, by name.
#[derive(Default)]
pub struct RecentIds(Mutex<HashMap<String, (u64, Instant)>>);

impl RecentIds {
    pub fn note(&self, name: String, id: u64) {
        let mut made = self.lock();
        made.retain(|_, (_, at)| at.elapsed() < KEPT_FOR);
        made.insert(name, (id, Instant::now()));
    }

    pub fn id_of(&self, name: &str) -> Option<u64> {
        let (id, at) = *self.lock().get(name)?;
        (at.elapsed() < KEPT_FOR).then_some(id)
    }

    fn lock(&self) -> MutexGuard<'_, HashMap<String, (u64, Instant)>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
