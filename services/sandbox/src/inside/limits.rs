//! Per-process resource limits of a sandbox. Where cgroups are available (`cgroup`), the kernel
//! also limits their total.

use std::{fs, io};

use rustix::process::{Resource, Rlimit, getrlimit, nice, setrlimit};
use rustix::thread::{CpuSet, sched_getaffinity, sched_setaffinity};
use serde::{Deserialize, Serialize};

/// The maximum number of processes and threads in a sandbox.
pub const PROCESSES: u64 = 512;

/// The maximum number of open files per process.
const FILES: u64 = 4096;

/// The niceness, which gives other processes priority.
const NICE: i32 = 10;

/// The resource limits of a sandbox's processes.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Limits {
    /// The limit per process. The runner enforces it on their sum.
    pub memory_bytes: u64,
    /// The number of whole CPUs.
    pub processors: usize,
    /// The index of the first CPU, which spreads sandboxes over the available ones.
    pub first_processor: usize,
    /// Whether the sandbox has any egress.
    pub has_egress: bool,
}

impl Limits {
    /// Applies the limits to this process and its descendants. They cannot be raised again.
    ///
    /// # Errors
    /// When the kernel rejects one.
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
        // Make these processes the OOM killer's first choice.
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
