//! A command and everything that it starts, as process groups. Linux has
//! `devart_sandbox::supervised` instead, which also finds the processes that leave the group.

use std::collections::BTreeSet;
use std::fs::File;
use std::process::{ExitStatus, Stdio};
use std::time::Duration;

use anyhow::{Context, Result};
use nix::sys::signal::{Signal, killpg};
use nix::unistd::Pid;
use tokio::net::unix::pipe;
use tokio::process::{Child, ChildStderr, ChildStdout, Command};
use tokio::time::timeout;

/// The time between SIGTERM and SIGKILL.
const GRACE: Duration = Duration::from_secs(5);

/// Scripts, and a command that follows them. Dropping it kills their groups.
pub struct Process {
    last: Option<Child>,
    groups: Tree,
}

impl Process {
    pub async fn open() -> Result<Self> {
        Ok(Self {
            last: None,
            groups: Tree(Vec::new()),
        })
    }

    pub async fn start_script(
        &mut self,
        command: &std::process::Command,
    ) -> Result<pipe::Receiver> {
        let (reader, writer) = std::io::pipe()?;
        self.spawn(
            command,
            [Stdio::null(), writer.try_clone()?.into(), writer.into()],
        )?;
        Ok(pipe::Receiver::from_owned_fd(reader.into())?)
    }

    pub async fn start(
        &mut self,
        command: &std::process::Command,
        input: Option<File>,
    ) -> Result<(ChildStdout, ChildStderr)> {
        let input = input.map_or_else(Stdio::null, Stdio::from);
        let child = self.spawn(command, [input, Stdio::piped(), Stdio::piped()])?;
        let outputs = child.stdout.take().zip(child.stderr.take());
        outputs.context("the command has no output")
    }

    fn spawn(
        &mut self,
        command: &std::process::Command,
        [stdin, stdout, stderr]: [Stdio; 3],
    ) -> Result<&mut Child> {
        let child = Command::new(command.get_program())
            .args(command.get_args())
            .current_dir(command.get_current_dir().unwrap_or(".".as_ref()))
            .env_clear()
            .envs(
                command
                    .get_envs()
                    .filter_map(|(name, it)| Some((name, it?))),
            )
            .stdin(stdin)
            .stdout(stdout)
            .stderr(stderr)
            .process_group(0)
            .spawn()?;
        let id = child.id().context("the command has no process id")?;
        self.groups.0.push(Pid::from_raw(id.try_into()?));
        Ok(self.last.insert(child))
    }

    /// There is no proxy without a sandbox.
    pub fn refused_hosts(&self) -> BTreeSet<String> {
        BTreeSet::new()
    }

    /// Only a sandbox has a network of its own.
    pub async fn disconnect(&mut self) {}

    pub fn tree(&self) -> Tree {
        self.groups.clone()
    }

    pub async fn wait(&mut self) -> Result<ExitStatus> {
        let child = self.last.as_mut().context("no command was started")?;
        Ok(child.wait().await?)
    }

    /// Sends SIGTERM to the groups, then kills the remaining processes once the command has exited
    /// or the grace period is over.
    pub async fn end(mut self) {
        self.groups.signal(Signal::SIGTERM);
        let _exited = timeout(GRACE, self.wait()).await;
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.groups.signal(Signal::SIGKILL);
    }
}

/// The processes of a command.
#[derive(Clone)]
pub struct Tree(Vec<Pid>);

/// Stopped processes, which continue when this is dropped.
pub struct Stopped(Tree);

impl Tree {
    pub async fn stop(&self) -> Result<Stopped> {
        self.signal(Signal::SIGSTOP);
        Ok(Stopped(self.clone()))
    }

    fn signal(&self, signal: Signal) {
        for group in &self.0 {
            // An error means that the group is already empty.
            let _sent = killpg(*group, signal);
        }
    }
}

impl Drop for Stopped {
    fn drop(&mut self) {
        self.0.signal(Signal::SIGCONT);
    }
}
