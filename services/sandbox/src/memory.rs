//! Enforces a sandbox's memory limit by killing its largest processes until the rest fit. Its files
//! are also in memory, and killing a process does not free them.

use std::fs;

use rustix::process::Signal;

use crate::processes::Process;

/// The cap on one sandbox's files, in bytes: a quarter of the machine's memory. Without it, a
/// program that writes endlessly could exhaust the machine.
pub fn most_for_files() -> u64 {
    let told = fs::read_to_string("/proc/meminfo").unwrap_or_default();
    total(&told).map_or(u64::MAX, |it| it / 4)
}

fn total(meminfo: &str) -> Option<u64> {
    let line = meminfo
        .lines()
        .find_map(|line| line.strip_prefix("MemTotal:"))?;
    let kibibytes: u64 = line.trim().strip_suffix(" kB")?.parse().ok()?;
    Some(kibibytes * 1024)
}

/// Kills processes until the rest fit in `most_bytes`. Returns the number killed.
pub fn hold(processes: &[&Process], most_bytes: u64) -> usize {
    // The sum of resident sizes is a cheap upper bound.
    let at_most: u64 = processes.iter().map(|it| it.resident_bytes).sum();
    if at_most <= most_bytes {
        return 0;
    }
    let shares: Vec<u64> = processes.iter().map(|it| it.share_bytes()).collect();
    let excess = excess(&shares, most_bytes);
    for process in &excess {
        processes[*process].signal(Signal::KILL);
    }
    excess.len()
}

/// The indexes of the fewest processes to kill so that the rest fit in `most`.
fn excess(shares: &[u64], most: u64) -> Vec<usize> {
    let mut left: u64 = shares.iter().sum();
    let mut by_size: Vec<usize> = (0..shares.len()).collect();
    by_size.sort_by_key(|process| std::cmp::Reverse(shares[*process]));
    by_size.retain(|process| {
        let is_excess = left > most;
        left -= if is_excess { shares[*process] } else { 0 };
        is_excess
    });
    by_size
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn machine_memory_is_parsed() {
        assert_eq!(
            total("MemTotal:       16 kB\nMemFree: 1 kB\n"),
            Some(16 * 1024)
        );
        assert!(most_for_files() < u64::MAX);
    }

    #[test]
    fn largest_consumers_are_killed_until_the_rest_fit() {
        assert!(excess(&[3, 4], 7).is_empty());
        assert_eq!(excess(&[3, 9, 4, 1], 8), [1]);
        assert_eq!(excess(&[3, 9, 4, 1], 7), [1, 2]);
        assert_eq!(excess(&[3], 0), [0]);
    }
}
