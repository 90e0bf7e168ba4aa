//! Whether a suspended sandbox stands still. A program can awaken others, and itself by a timer, as
//! fast as they are stopped; then it has to end.

use crate::processes::Process;

/// So many looks in a row; ten seconds.
const MOST: u32 = 20;

/// How long a suspended sandbox has gone on.
#[derive(Debug, Default)]
pub struct SuspensionMonitor {
    looks: u32,
    /// What its processes had used at the last look.
    ticks: u64,
}

impl SuspensionMonitor {
    /// Looks at its processes, which were told to stop. True when they have gone on for too long.
    pub fn look(&mut self, processes: &[&Process]) -> bool {
        let ticks = processes.iter().map(|it| it.ticks).sum();
        // Of a process whose first thread has ended, only what it uses shows that others run.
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
    fn only_who_goes_on_for_long_has_to_end() {
        assert!(!ends(9, "R", |look| look));
        assert!(ends(30, "S", |_| 1));
        assert!(ends(30, "Z", |look| look + 1));
        for at_rest in ["T", "Z", "D"] {
            assert!(!ends(30, at_rest, |_| 1), "{at_rest}");
        }
    }
}
