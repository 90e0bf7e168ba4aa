//! A command and everything that it starts, as one process group. Linux has
//! `devart_sandbox::supervised` instead, which also finds the processes that leave the group.

use std::fs::File;
use std::process::{ExitStatus, Stdio};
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
    pub async fn start(command: &std::process::Command, input: Option<File>) -> Result<Self> {
        let child = Command::new(command.get_program())
            .args(command.get_args())
            .current_dir(command.get_current_dir().unwrap_or(".".as_ref()))
            .env_clear()
            .envs(
                command
                    .get_envs()
                    .filter_map(|(name, it)| Some((name, it?))),
            )
            .stdin(input.map_or_else(Stdio::null, Stdio::from))
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .process_group(0)
            .spawn()?;
        let id = child.id().context("the command has no process id")?;
        let group = Pid::from_raw(id.try_into()?);
        Ok(Self { child, group })
    }

    pub fn tree(&self) -> Tree {
        Tree(self.group)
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

/// The processes of a command.
#[derive(Clone)]
pub struct Tree(Pid);

/// Stopped processes, which continue when this is dropped.
pub struct Stopped(Pid);

impl Tree {
    pub async fn stop(&self) -> Result<Stopped> {
        killpg(self.0, Signal::SIGSTOP)?;
        Ok(Stopped(self.0))
    }
}

impl Drop for Stopped {
    fn drop(&mut self) {
        let _sent = killpg(self.0, Signal::SIGCONT);
    }
}
