//! Commands that die by a signal.

use std::collections::HashMap;
use std::os::unix::process::ExitStatusExt;
use std::process::ExitStatus;
use std::sync::{Mutex, PoisonError};

use nix::sys::signal::Signal;
use uuid::Uuid;

/// The signal that ended a command. A shell reports its child's signal as 128 plus its number.
pub fn signal(status: ExitStatus) -> Option<Signal> {
    let number = match status.code() {
        // git's status for a usage error, and a closed pipe under `pipefail`.
        Some(129 | 141) => return None,
        Some(code) => code - 128,
        None => status.signal()?,
    };
    Signal::try_from(number).ok()
}

/// How often each task has crashed under this runner. The database bounds the crashes across
/// runners by `max_rescues`, but it does not know their cause.
#[derive(Default)]
pub struct Crashes(Mutex<HashMap<Uuid, u64>>);

impl Crashes {
    /// Counts a crash, and returns the task's total.
    pub fn add(&self, task_id: Uuid) -> u64 {
        let mut counts = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let count = counts.entry(task_id).or_default();
        *count += 1;
        *count
    }

    pub fn forget(&self, task_id: Uuid) {
        let mut counts = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        counts.remove(&task_id);
    }
}
