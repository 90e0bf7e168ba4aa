//! Signals, stops and continues the descendants of a supervisor.

use std::collections::HashSet;
use std::thread::sleep;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use rustix::process::Signal;

use crate::processes::{Process, Processes};

/// How long the processes may take to stop.
const TIMEOUT: Duration = Duration::from_secs(10);
const LOOK: Duration = Duration::from_millis(1);

/// All processes of a command.
#[derive(Clone)]
pub struct Tree {
    supervisor: Process,
}

/// Stopped processes, which continue when this is dropped. Those that the command itself had
/// stopped stay so.
#[must_use]
pub struct Stopped(Vec<Process>);

impl Tree {
    pub(super) fn below(id: u32) -> Option<Self> {
        Process::look(id.try_into().ok()?).map(|supervisor| Self { supervisor })
    }

    /// Finds a supervisor that has no command yet: this process, or its last descendant.
    pub(super) fn of_supervisor(id: u32) -> Option<Self> {
        let (first, processes) = (Self::below(id)?.supervisor, Processes::look());
        let mut chain = processes.below(&first).into_iter();
        let last = chain.find(|it| processes.below(it).is_empty());
        let supervisor = last.cloned().unwrap_or(first);
        Some(Self { supervisor })
    }

    pub(super) fn signal(&self, signals: &[Signal]) {
        for process in Processes::look().below(&self.supervisor) {
            signals.iter().for_each(|it| process.signal(*it));
        }
    }

    /// Returns when every thread of every process has stopped.
    ///
    /// # Errors
    /// When one does not stop. The others then continue.
    pub async fn stop(&self) -> Result<Stopped> {
        let tree = self.clone();
        tokio::task::spawn_blocking(move || tree.stop_blocking()).await?
    }

    /// A process is stopped only after its parent. Otherwise a shell would see its job stop, and a
    /// parent in `vfork` would never stop.
    fn stop_blocking(&self) -> Result<Stopped> {
        let deadline = Instant::now() + TIMEOUT;
        let (mut stopped, mut before) = (Stopped(Vec::new()), HashSet::new());
        loop {
            let processes = Processes::look();
            let all = processes.below(&self.supervisor).into_iter();
            let (still, running): (Vec<_>, Vec<_>) = all.partition(|it| it.is_still());
            let still = still.iter().map(|it| it.id).chain([self.supervisor.id]);
            let still: HashSet<i32> = still.collect();
            // A process may fork during a scan, so two scans must agree.
            if running.is_empty() && still == before {
                return Ok(stopped);
            }
            ensure!(
                running.is_empty() || Instant::now() < deadline,
                "the command's process {} did not stop",
                running[0].id
            );
            for process in running.iter().filter(|it| still.contains(&it.parent)) {
                stopped.add(process);
            }
            before = still;
            sleep(LOOK);
        }
    }
}

impl Stopped {
    fn add(&mut self, process: &Process) {
        process.signal(Signal::STOP);
        if !self.0.iter().any(|it| it.id == process.id) {
            self.0.push(process.clone());
        }
    }
}

impl Drop for Stopped {
    fn drop(&mut self) {
        self.0.iter().rev().for_each(|it| it.signal(Signal::CONT));
    }
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::process::Command;

    use super::*;

    /// Writers that fork all the time. bash would go on if it saw its job stop.
    const WRITERS: &str = r#"
        write='while [ -e "$0" ]; do /bin/echo >>"$0/$1"; done'
        setsid sh -c "$write" "$0" session &
        setsid bash -c 'set -m; sh -c "$1" "$0" job; touch "$0/noticed"' "$0" "$write" &
        wait"#;

    #[test]
    fn stopped_processes_write_nothing_and_then_continue() -> Result<()> {
        let folder = std::env::temp_dir().join(format!("devart-tree-{}", uuid::Uuid::new_v4()));
        fs::create_dir(&folder)?;
        let mut shell = Command::new("sh")
            .args(["-c", WRITERS])
            .arg(&folder)
            .spawn()?;
        let tree = Tree::below(shell.id()).expect("a process");
        let size = |name| folder.join(name).metadata().map_or(0, |it| it.len());
        let sizes = || ["session", "job"].map(size);
        let (mut before, mut were_still) = ([0, 0], true);
        for _ in 0..10 {
            while sizes().iter().zip(before).any(|(now, then)| *now == then) {
                sleep(LOOK);
            }
            let _stopped = tree.stop_blocking()?;
            before = sizes();
            sleep(20 * LOOK);
            were_still &= sizes() == before;
        }
        let _stopped = tree.stop_blocking()?;
        let was_noticed = folder.join("noticed").exists();
        fs::remove_dir_all(folder)?;
        tree.signal(&[Signal::KILL]);
        shell.wait()?;
        assert_eq!((were_still, was_noticed), (true, false));
        Ok(())
    }
}
