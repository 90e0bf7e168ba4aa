//! One command and all of its descendants, with or without a sandbox.
//!
//! The calling program starts itself again as the command's `supervisor`, which adopts orphaned
//! processes. So no process leaves the `tree`, whatever its group, session or environment.

mod supervisor;
mod tree;

use std::collections::BTreeSet;
use std::fs::File;
use std::io;
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::path::PathBuf;
use std::process::{Command, ExitStatus, Stdio};
use std::time::Duration;

use anyhow::{Context, Result, bail};
use rustix::process::Signal;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::UnixStream;
use tokio::net::unix::pipe;
use tokio::process::{Child, ChildStderr, ChildStdout};
use tokio::task::JoinSet;
use tokio::time::timeout;

use crate::confinement::{self, Confinement, Network, Variables};
use crate::proxy::Refused;
use crate::sandbox::{control, hear, last_words, no_bubblewrap};
use crate::wire::{self, READY, RUN};
pub use supervisor::supervise_if_asked;
use supervisor::{ARGUMENT, Order};
pub use tree::{Stopped, Tree};

/// The timeout for the supervisor to start, and to exit.
const TIMEOUT: Duration = Duration::from_secs(60);

/// The time between SIGTERM and SIGKILL.
const GRACE: Duration = Duration::from_secs(5);

/// A running command. All of its processes are killed when this is dropped, or this program dies.
pub struct Process {
    /// The supervisor or its sandbox, whose piped outputs are the command's.
    child: Child,
    control: UnixStream,
    tree: Tree,
    /// `None` while a script or the command runs.
    status: Option<ExitStatus>,
    proxies: JoinSet<()>,
    refused: Refused,
    /// `None` without a sandbox.
    variables: Option<Variables>,
    writable: Vec<PathBuf>,
}

impl Process {
    /// Starts a supervisor, which waits for scripts and then for a command.
    ///
    /// # Errors
    /// When it cannot be started.
    pub async fn open() -> Result<Self> {
        // This path works even after an upgrade has replaced the program.
        let mut supervisor = Command::new("/proc/self/exe");
        supervisor.arg0("supervisor").arg(ARGUMENT).env_clear();
        let (child, control) = spawn(supervisor)?;
        Ok(Self::greet(child, control).await?.0)
    }

    /// The same, in a new sandbox.
    ///
    /// # Errors
    /// When the sandbox cannot be started.
    pub async fn open_in(sandbox: Confinement) -> Result<Self> {
        let network = Network::new(&sandbox)?;
        let (variables, writable) = (sandbox.variables.clone(), sandbox.writable.clone());
        let mut supervisor = tokio::task::spawn_blocking(move || sandbox.prepare()).await??;
        supervisor.arg(ARGUMENT).args(network.addresses());
        let (child, control) = spawn(supervisor).map_err(no_bubblewrap)?;
        let (mut process, listeners) = Self::greet(child, control).await?;
        process.proxies = network.serve(listeners, process.refused.clone())?;
        (process.variables, process.writable) = (Some(variables), writable);
        Ok(process)
    }

    async fn greet(child: Child, control: UnixStream) -> Result<(Self, Vec<OwnedFd>)> {
        let Ok(Ok(Some((READY, listeners)))) = timeout(TIMEOUT, hear(&control)).await else {
            bail!(last_words(child).await);
        };
        let tree = child.id().and_then(Tree::of_supervisor);
        let process = Self {
            tree: tree.context("the command's supervisor is not in /proc")?,
            child,
            control,
            status: Some(ExitStatus::default()),
            proxies: JoinSet::new(),
            refused: Refused::default(),
            variables: None,
            writable: Vec::new(),
        };
        Ok((process, listeners))
    }

    /// Starts a script after the previous one has exited, and returns both of its outputs as one.
    ///
    /// # Errors
    /// When it cannot be started.
    pub async fn start_script(&mut self, command: &Command) -> Result<pipe::Receiver> {
        let (reader, writer) = io::pipe()?;
        self.share(&writer)?;
        self.send(Order::of(command, true), Some(writer.into()))
            .await?;
        Ok(pipe::Receiver::from_owned_fd(reader.into())?)
    }

    /// Starts the program of `command` with its arguments, directory and explicit variables.
    /// Nothing can follow it.
    ///
    /// # Errors
    /// When it cannot be started.
    pub async fn start(
        &mut self,
        command: &Command,
        input: Option<File>,
    ) -> Result<(ChildStdout, ChildStderr)> {
        let outputs = self.child.stdout.take().zip(self.child.stderr.take());
        let outputs = outputs.context("a command has already been started")?;
        self.share(&outputs.0)?;
        self.share(&outputs.1)?;
        self.send(Order::of(command, false), input.map(Into::into))
            .await?;
        Ok(outputs)
    }

    fn share(&self, pipe: impl AsFd) -> io::Result<()> {
        match self.variables {
            Some(_) => confinement::share_output(pipe),
            None => Ok(()),
        }
    }

    async fn send(&mut self, mut order: Order, file: Option<OwnedFd>) -> io::Result<()> {
        if let Some(variables) = &self.variables {
            variables.apply(&mut order.environment);
            let folders = self.writable.clone();
            tokio::task::spawn_blocking(move || confinement::share_folders(&folders)).await??;
        }
        self.status = None;
        let files: Vec<_> = file.iter().map(AsFd::as_fd).collect();
        wire::say(&self.control, RUN, &files)?;
        self.control.write_all(&serde_json::to_vec(&order)?).await?;
        self.control.write_u8(b'\n').await?;
        match self.control.read_i32_le().await? {
            0 => Ok(()),
            number => Err(io::Error::from_raw_os_error(number)),
        }
    }

    /// The hosts and ports that the proxy has refused since the last call.
    pub fn refused_hosts(&self) -> BTreeSet<String> {
        self.refused.send_replace(BTreeSet::new())
    }

    /// Closes the proxies and their connections, which are a sandbox's only network.
    pub async fn disconnect(&mut self) {
        self.proxies.shutdown().await;
    }

    /// The command's processes.
    pub fn tree(&self) -> Tree {
        self.tree.clone()
    }

    /// Waits for the command's first process. The supervisor writes its status in one piece, so
    /// this is cancel-safe.
    ///
    /// # Errors
    /// When the supervisor has died, and cannot be waited for.
    pub async fn wait(&mut self) -> Result<ExitStatus> {
        if let Some(status) = self.status {
            return Ok(status);
        }
        let status = match self.control.read_i32_le().await {
            Ok(status) => ExitStatus::from_raw(status),
            Err(_) => self.child.wait().await?,
        };
        Ok(*self.status.insert(status))
    }

    /// Sends SIGTERM to all processes, and kills those that remain once the command has exited or
    /// the grace period is over. Returns when they are gone.
    pub async fn end(mut self) {
        self.tree.signal(&[Signal::TERM, Signal::CONT]);
        let _exited = timeout(GRACE, self.wait()).await;
        drop(self.control);
        let _exited = timeout(TIMEOUT, self.child.wait()).await;
    }
}

fn spawn(mut supervisor: Command) -> io::Result<(Child, UnixStream)> {
    let (ours, theirs) = control()?;
    supervisor
        .process_group(0)
        .stdin(theirs)
        .stdout(Stdio::piped())
        .stderr(Stdio::piped());
    Ok((tokio::process::Command::from(supervisor).spawn()?, ours))
}
