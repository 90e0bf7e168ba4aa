//! What the processes of a sandbox may use. Where there are control groups (`cgroup`), the kernel
//! holds all of them together, too.

use std::{fs, io};

use rustix::process::{Resource, Rlimit, getrlimit, nice, setrlimit};
use rustix::thread::{CpuSet, sched_getaffinity, sched_setaffinity};
use serde::{Deserialize, Serialize};

/// So many processes and threads are in a sandbox at most.
pub const PROCESSES: u64 = 512;

/// Files that one process has open.
const FILES: u64 = 4096;

/// How much everybody else comes first.
const NICE: i32 = 10;

/// What the processes of a sandbox may use.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Limits {
    /// Of each process; the runner looks at their sum.
    pub memory_bytes: u64,
    /// Processors, whole ones.
    pub processors: usize,
    /// Which is the first of them: sandboxes have different ones, as far as there are any.
    pub first_processor: usize,
    /// Whether somebody is to be reached from there.
    pub has_egress: bool,
}

impl Limits {
    /// Puts them on this process and all that it begins. They cannot be raised again.
    ///
    /// # Errors
    /// When the kernel does not take one.
    pub fn hold(&self) -> io::Result<()> {
        for (resource, most) in [
            (Resource::Nproc, PROCESSES),
            (Resource::Data, self.memory_bytes),
            (Resource::Nofile, FILES),
            (Resource::Core, 0),
        ] {
            let most = getrlimit(resource).maximum.map_or(most, |it| it.min(most));
            let (current, maximum) = (Some(most), Some(most));
            setrlimit(resource, Rlimit { current, maximum })?;
        }
        nice(NICE)?;
        self.keep_to_processors()?;
        // When the machine runs out of memory, one of these is ended first.
        fs::write("/proc/self/oom_score_adj", "1000")
    }

    fn keep_to_processors(&self) -> io::Result<()> {
        let allowed = sched_getaffinity(None)?;
        let allowed = (0..CpuSet::MAX_CPU).filter(|it| allowed.is_set(*it));
        let allowed: Vec<usize> = allowed.collect();
        let mut kept = CpuSet::new();
        for turn in 0..self.processors.min(allowed.len()) {
            kept.set(allowed[(self.first_processor + turn) % allowed.len()]);
        }
        Ok(sched_setaffinity(None, &kept)?)
    }
}
