//! Scans this machine's processes to find a sandbox's: the descendants of its first process.

use std::collections::HashMap;
use std::fs;
use std::path::Path;

use rustix::param::page_size;
use rustix::process::{Pid, PidfdFlags, Signal, kill_process, pidfd_open, pidfd_send_signal};

/// A snapshot of a process.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Process {
    pub id: i32,
    pub parent: i32,
    /// The start time, which identifies the process together with its PID.
    began_at: u64,
    pub is_stopped: bool,
    has_exited: bool,
    /// Whether it is running or in an interruptible sleep.
    pub is_awake: bool,
    /// The CPU time of the process and of its exited children, in clock ticks.
    pub ticks: u64,
    /// The resident set size, which counts shared pages in full.
    pub resident_bytes: u64,
}

/// All processes, by parent PID.
#[derive(Debug, Default)]
pub struct Processes(HashMap<i32, Vec<Process>>);

impl Processes {
    /// Reads the current processes from `/proc`.
    pub fn look() -> Self {
        let mut processes = Self::default();
        let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
        for entry in entries {
            let id = entry.file_name().to_str().and_then(|it| it.parse().ok());
            if let Some(process) = id.and_then(Process::look) {
                processes.add(process);
            }
        }
        processes
    }

    fn add(&mut self, process: Process) {
        self.0.entry(process.parent).or_default().push(process);
    }

    /// Returns a process's descendants, oldest first. Returns none if it has exited, because its
    /// PID may have been reused by an unrelated process.
    pub fn below(&self, first: &Process) -> Vec<&Process> {
        let mut siblings = self.0.get(&first.parent).into_iter().flatten();
        if !siblings.any(|it| (it.id, it.began_at) == (first.id, first.began_at)) {
            return Vec::new();
        }
        let mut found: Vec<&Process> = self.0.get(&first.id).into_iter().flatten().collect();
        let mut seen = 0;
        while let Some(parent) = found.get(seen).map(|it| it.id) {
            found.extend(self.0.get(&parent).into_iter().flatten());
            seen += 1;
        }
        found.sort_by_key(|it| (it.began_at, it.id));
        found
    }
}

impl Process {
    /// Reads a process's current state. `None` if it does not exist.
    pub fn look(id: i32) -> Option<Self> {
        Self::look_at(format!("/proc/{id}").as_ref())
    }

    fn look_at(folder: &Path) -> Option<Self> {
        // The name need not be UTF-8.
        let stat = fs::read(folder.join("stat")).ok()?;
        Self::read(&String::from_utf8_lossy(&stat))
    }

    /// Its oldest child, if it has one.
    pub fn first_child(&self) -> Option<Self> {
        let processes = Processes::look();
        let mut descendants = processes.below(self).into_iter();
        descendants.find(|it| it.parent == self.id).cloned()
    }

    /// Whether it has not exited yet.
    pub fn is_alive(&self) -> bool {
        Self::look(self.id).is_some_and(|it| it.began_at == self.began_at && !it.has_exited)
    }

    /// Whether each of its threads is stopped now, or has exited.
    pub fn is_still(&self) -> bool {
        let threads = fs::read_dir(format!("/proc/{}/task", self.id));
        let threads = threads.into_iter().flatten().flatten();
        let mut threads = threads.filter_map(|it| Self::look_at(&it.path()));
        threads.all(|it| it.is_stopped || it.has_exited)
    }

    /// Parses `/proc/ID/stat`, in which the name may contain any character.
    pub fn read(stat: &str) -> Option<Self> {
        let (id, rest) = stat.split_once(" (")?;
        let (_, rest) = rest.rsplit_once(") ")?;
        let fields: Vec<&str> = rest.split(' ').collect();
        let number = |field: usize| fields.get(field)?.parse::<u64>().ok();
        let state = *fields.first()?;
        Some(Self {
            id: id.parse().ok()?,
            parent: fields.get(1)?.parse().ok()?,
            began_at: number(19)?,
            is_stopped: matches!(state, "T" | "t"),
            has_exited: matches!(state, "Z" | "X"),
            is_awake: matches!(state, "R" | "S"),
            ticks: (11..15).filter_map(number).sum(),
            resident_bytes: number(21)?.saturating_mul(page_size() as u64),
        })
    }

    /// The proportional set size, which divides shared pages among their users. Falls back to the
    /// resident set size.
    pub fn share_bytes(&self) -> u64 {
        let told = fs::read_to_string(format!("/proc/{}/smaps_rollup", self.id));
        let told = told.ok().and_then(|it| share(&it));
        told.unwrap_or(self.resident_bytes)
    }

    /// Sends a signal, unless the process has exited.
    pub fn signal(&self, signal: Signal) {
        let Some(id) = Pid::from_raw(self.id) else {
            return;
        };
        // Recheck the start time after opening the pidfd, to rule out a reused PID.
        let process = pidfd_open(id, PidfdFlags::empty());
        if Self::look(self.id).is_some_and(|it| it.began_at == self.began_at) {
            let _ = match process {
                Ok(process) => pidfd_send_signal(process, signal),
                // Older kernels and some container runtimes have no pidfds.
                Err(_) => kill_process(id, signal),
            };
        }
    }
}

fn share(smaps: &str) -> Option<u64> {
    let line = smaps.lines().find_map(|line| line.strip_prefix("Pss:"))?;
    let kibibytes: u64 = line.trim().strip_suffix(" kB")?.parse().ok()?;
    Some(kibibytes * 1024)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn process(id: i32, parent: i32) -> Process {
        let numbers = "0 ".repeat(16);
        let stat = format!("{id} (a) b (c) S {parent} {numbers}0 77 0 3 0 0");
        Process::read(&stat).expect("a process")
    }

    #[test]
    fn a_process_is_read_whatever_its_name() {
        let read = process(5, 2);
        assert_eq!((read.id, read.parent, read.began_at), (5, 2, 77));
        assert_eq!(read.resident_bytes, 3 * page_size() as u64);
    }

    #[test]
    fn descendants_are_found_at_any_depth() {
        let mut processes = Processes::default();
        for (id, parent) in [(2, 1), (3, 2), (4, 3), (9, 1), (5, 3)] {
            processes.add(process(id, parent));
        }
        let first = process(2, 1);
        let below: Vec<i32> = processes.below(&first).iter().map(|it| it.id).collect();
        assert_eq!(below, [3, 4, 5]);
        // The number of one that has ended is given to others.
        let earlier = Process {
            began_at: 5,
            ..first
        };
        assert!(processes.below(&earlier).is_empty());
    }

    #[test]
    fn shared_memory_is_counted_once() {
        assert_eq!(
            share("Rss: 9 kB\nPss:       2 kB\nPss_Dirty: 1 kB\n"),
            Some(2048)
        );
        let own = std::process::id() as i32;
        let own = Process::look(own).expect("this process");
        assert!(own.share_bytes() > 0);
    }
}
