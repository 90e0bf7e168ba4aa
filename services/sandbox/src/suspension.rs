//! Detects a suspended sandbox that keeps running. A program can resume other processes, or itself
//! with a timer, as fast as they are stopped. Such a sandbox must be ended.

use crate::processes::Process;

/// The limit on consecutive checks that find activity: ten seconds.
const MOST: u32 = 20;

/// Counts how long a suspended sandbox has kept running.
#[derive(Debug, Default)]
pub struct SuspensionMonitor {
    looks: u32,
    /// The total CPU time of its processes at the last check.
    ticks: u64,
}

impl SuspensionMonitor {
    /// Checks the processes, which were sent SIGSTOP. Returns true if they have run for too long.
    pub fn look(&mut self, processes: &[&Process]) -> bool {
        let ticks = processes.iter().map(|it| it.ticks).sum();
        // If a process's main thread has exited, only its CPU time shows that other threads still
        // run.
        let goes_on = ticks > self.ticks || processes.iter().any(|it| it.is_awake);
        self.ticks = ticks;
        self.looks = if goes_on { self.looks + 1 } else { 0 };
        self.looks > MOST
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Whether it had to end after so many looks.
    fn ends(looks: u32, state: &str, ticks: impl Fn(u32) -> u32) -> bool {
        let mut unrest = SuspensionMonitor::default();
        let mut ends = false;
        for look in 0..looks {
            let zeros = "0 ".repeat(9);
            let stat = format!("5 (a) {state} 2 {zeros}{} 0 0 0 0 0 0 0 7 0 3", ticks(look));
            ends = unrest.look(&[&Process::read(&stat).expect("a process")]);
        }
        ends
    }

    #[test]
    fn only_a_process_that_keeps_running_is_killed() {
        assert!(!ends(9, "R", |look| look));
        assert!(ends(30, "S", |_| 1));
        assert!(ends(30, "Z", |look| look + 1));
        for at_rest in ["T", "Z", "D"] {
            assert!(!ends(30, at_rest, |_| 1), "{at_rest}");
        }
    }
}
