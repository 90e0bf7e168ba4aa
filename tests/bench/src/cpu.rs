//! The CPU time of servers, from `/proc`.

use std::fs;

use anyhow::Result;

/// Linux reports times in hundredths of a second.
const TICK_MS: f64 = 10.0;

/// Milliseconds used so far by these processes and their children, running or ended.
pub fn used_ms(pids: &[u32]) -> Result<f64> {
    let ticks: u64 = fs::read_dir("/proc")?
        .filter_map(|entry| fs::read_to_string(entry.ok()?.path().join("stat")).ok())
        .filter_map(|stat| ticks_of(&stat, pids))
        .sum();
    Ok(ticks as f64 * TICK_MS)
}

/// The sum of utime, stime, cutime and cstime, if the process or its parent is among `pids`.
fn ticks_of(stat: &str, pids: &[u32]) -> Option<u64> {
    let pid: u32 = stat.split_once(' ')?.0.parse().ok()?;
    let fields: Vec<&str> = stat.rsplit_once(") ")?.1.split(' ').collect();
    let parent: u32 = fields.get(1)?.parse().ok()?;
    if !pids.contains(&pid) && !pids.contains(&parent) {
        return None;
    }
    let times = fields.get(11..15)?.iter();
    times.map(|ticks| ticks.parse::<u64>().ok()).sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_process_counts_for_itself_and_its_parent() {
        let stat = "71 (an (odd) name) S 70 71 71 0 -1 4194304 9 9 9 9 1 20 300 4000 20 0";
        assert_eq!(ticks_of(stat, &[71]), Some(4321));
        assert_eq!(ticks_of(stat, &[70]), Some(4321));
        assert_eq!(ticks_of(stat, &[1]), None);
    }
}
