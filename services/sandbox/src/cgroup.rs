//! Control groups. If this process has a delegated cgroup (systemd's `Delegate=yes`, or a
//! container's own), the kernel limits each sandbox's CPU, process count, and combined memory and
//! file size.

use std::collections::HashSet;
use std::fs::{self, OpenOptions};
use std::io::{self, Write};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use devart_kit::sandbox::Resources;
use uuid::Uuid;

use crate::bubblewrap::{SHARED_MEMORY, as_nobody};
use crate::inside::PROCESSES;

const MOUNTED_AT: &str = "/sys/fs/cgroup";

/// The required controllers.
const CONTROLLERS: [&str; 3] = ["cpu", "memory", "pids"];

/// The CPU quota period, in microseconds.
const PERIOD: f64 = 100_000.0;

/// The cgroup that is delegated to this process.
#[derive(Debug, Clone)]
pub struct Groups {
    path: PathBuf,
    taken: Taken,
}

/// One sandbox's cgroup, which is removed on drop.
#[derive(Debug)]
pub struct Group {
    path: PathBuf,
    taken: Taken,
}

/// The cgroups in use by sandboxes. One that is about to start has no processes yet.
#[derive(Debug, Clone, Default)]
struct Taken(Arc<Mutex<HashSet<PathBuf>>>);

impl Groups {
    /// Returns this process's cgroup, if it is the only member and may create child groups.
    pub fn own() -> Option<Self> {
        let groups = fs::read_to_string("/proc/self/cgroup").ok()?;
        let own = groups.lines().find_map(|line| line.strip_prefix("0::/"))?;
        let groups = Self {
            path: Path::new(MOUNTED_AT).join(own),
            taken: Taken::default(),
        };
        match groups.divide().and_then(|()| groups.try_out()) {
            Ok(()) => Some(groups),
            Err(error) => {
                tracing::debug!(%error, "no control groups for sandboxes: {error}");
                None
            }
        }
    }

    /// Enables the controllers for child groups. A cgroup with such children cannot have processes,
    /// so this process first moves into a child.
    fn divide(&self) -> io::Result<()> {
        let controllers = fs::read_to_string(self.path.join("cgroup.controllers"))?;
        let has = |name: &&str| controllers.split_whitespace().any(|it| it == *name);
        if !CONTROLLERS.iter().all(has) {
            return Err(io::Error::other(
                "a required cgroup controller is unavailable",
            ));
        }
        let members = fs::read_to_string(self.path.join("cgroup.procs"))?;
        if members.trim() != std::process::id().to_string() {
            return Err(io::Error::other(
                "other processes are in the same control group",
            ));
        }
        let own = self.path.join("runner");
        fs::create_dir_all(&own)?;
        fs::write(own.join("cgroup.procs"), "0")?;
        let wanted = CONTROLLERS.map(|it| format!("+{it}")).join(" ");
        fs::write(self.path.join("cgroup.subtree_control"), wanted)
    }

    /// Runs a test command, because some cgroups can be created but not entered.
    fn try_out(&self) -> io::Result<()> {
        let resources = Resources {
            cpu: 1.0,
            memory_mib: 64,
            disk_mib: 1,
        };
        let group = self.make(Uuid::nil(), &resources)?;
        let mut command = Command::new("true");
        as_nobody(&mut command);
        group.admit(&mut command)?;
        command.status().map(drop)
    }

    /// Creates a cgroup with a sandbox's resource limits.
    ///
    /// # Errors
    /// When the kernel rejects them.
    pub fn make(&self, id: Uuid, resources: &Resources) -> io::Result<Group> {
        self.forget_empty();
        let group = Group {
            path: self.path.join(format!("sandbox-{id}")),
            taken: self.taken.clone(),
        };
        self.taken.lock().insert(group.path.clone());
        fs::create_dir_all(&group.path)?;
        // The sandbox's files are on tmpfs, so they count as memory.
        let memory = u64::from(resources.memory_mib) + u64::from(resources.disk_mib);
        let memory = memory * 1024 * 1024 + SHARED_MEMORY;
        let processors = (resources.cpu * PERIOD).max(1000.0) as u64;
        fs::write(group.path.join("memory.max"), memory.to_string())?;
        fs::write(group.path.join("pids.max"), PROCESSES.to_string())?;
        fs::write(group.path.join("cpu.max"), format!("{processors} {PERIOD}"))?;
        // Not every machine has swap accounting.
        let _ = fs::write(group.path.join("memory.swap.max"), "0");
        Ok(group)
    }

    /// Removes leftover cgroups. One can be removed only after its last process has exited, which
    /// may be after its sandbox has ended.
    fn forget_empty(&self) {
        let taken = self.taken.lock();
        for entry in fs::read_dir(&self.path).into_iter().flatten().flatten() {
            let name = entry.file_name();
            let is_sandbox = name.as_encoded_bytes().starts_with(b"sandbox-");
            if is_sandbox && !taken.contains(&entry.path()) {
                // This fails for a cgroup that still has processes.
                let _ = fs::remove_dir(entry.path());
            }
        }
    }
}

impl Group {
    /// Makes a command and all its descendants run in this cgroup.
    ///
    /// # Errors
    /// When the cgroup cannot be entered.
    pub fn admit(&self, command: &mut Command) -> io::Result<()> {
        let entrance = self.path.join("cgroup.procs");
        let entrance = OpenOptions::new().write(true).open(entrance)?;
        // SAFETY: the closure only writes to an open file, which is safe between fork and exec.
        unsafe { command.pre_exec(move || (&entrance).write_all(b"0")) };
        Ok(())
    }
}

impl Drop for Group {
    fn drop(&mut self) {
        let _ = fs::write(self.path.join("cgroup.kill"), "1");
        let _ = fs::remove_dir(&self.path);
        self.taken.lock().remove(&self.path);
    }
}

impl Taken {
    fn lock(&self) -> MutexGuard<'_, HashSet<PathBuf>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cleanup_keeps_the_cgroup_of_a_starting_sandbox() {
        // A folder does for a control group: what is written there is kept.
        let path = std::env::temp_dir().join(format!("devart-groups-{}", Uuid::new_v4()));
        let groups = Groups {
            path: path.clone(),
            taken: Taken::default(),
        };
        let (starting, ended) = (path.join("sandbox-starting"), path.join("sandbox-ended"));
        for folder in [&starting, &ended] {
            fs::create_dir_all(folder).expect("made");
        }
        groups.taken.lock().insert(starting.clone());
        groups.forget_empty();
        assert!(starting.is_dir() && !ended.exists());
        fs::remove_dir_all(path).expect("removed");
    }
}
