//! A command and everything that it starts, as one process group.

use std::process::ExitStatus;
use std::time::Duration;

use anyhow::{Context, Result};
use nix::sys::signal::{Signal, killpg};
use nix::unistd::Pid;
use tokio::process::{Child, Command};
use tokio::time::timeout;

/// The time between SIGTERM and SIGKILL.
const GRACE: Duration = Duration::from_secs(5);

/// A running command. Dropping it kills the group.
pub struct Process {
    pub child: Child,
    group: Pid,
}

impl Process {
    pub fn start(command: &mut Command) -> Result<Self> {
        let child = command.process_group(0).spawn()?;
        let id = child.id().context("the command has no process id")?;
        let group = Pid::from_raw(id.try_into()?);
        Ok(Self { child, group })
    }

    pub async fn wait(&mut self) -> Result<ExitStatus> {
        Ok(self.child.wait().await?)
    }

    /// Sends SIGTERM to the group, then kills the remaining processes once the command has exited
    /// or the grace period is over.
    pub async fn end(mut self) {
        self.signal(Signal::SIGTERM);
        let _exited = timeout(GRACE, self.child.wait()).await;
    }

    fn signal(&self, signal: Signal) {
        // An error means that the group is already empty.
        let _sent = killpg(self.group, signal);
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.signal(Signal::SIGKILL);
    }
}
