//! One command and all of its descendants, with or without a sandbox.
//!
//! The calling program starts itself again as the command's `supervisor`, which adopts orphaned
//! processes. So no process leaves the `tree`, whatever its group, session or environment.

mod supervisor;
mod tree;

use std::fs::File;
use std::io;
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::process::{Command, ExitStatus, Stdio};
use std::time::Duration;

use anyhow::{Context, Result, bail};
use rustix::process::Signal;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::UnixStream;
use tokio::process::Child;
use tokio::task::JoinSet;
use tokio::time::timeout;

use crate::confinement::{self, Confinement, Network};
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
    pub child: Child,
    control: UnixStream,
    tree: Tree,
    status: Option<ExitStatus>,
    proxies: JoinSet<()>,
}

impl Process {
    /// Starts the program of `command` with its arguments, directory and explicit variables.
    ///
    /// # Errors
    /// When it cannot be started.
    pub async fn start(command: &Command, input: Option<File>) -> Result<Self> {
        // This path works even after an upgrade has replaced the program.
        let mut supervisor = Command::new("/proc/self/exe");
        supervisor.arg0("supervisor").arg(ARGUMENT).env_clear();
        let (child, control) = spawn(supervisor)?;
        let (mut process, _) = Self::greet(child, control).await?;
        process.run(&Order::of(command), input).await?;
        Ok(process)
    }

    /// The same, in a new sandbox.
    ///
    /// # Errors
    /// When the sandbox or the command cannot be started.
    pub async fn start_in(
        sandbox: Confinement,
        command: &Command,
        input: Option<File>,
    ) -> Result<Self> {
        let network = Network::new(&sandbox.services, sandbox.egress.clone())?;
        let mut order = Order::of(command);
        order.environment.extend(sandbox.environment());
        let mut supervisor = tokio::task::spawn_blocking(move || sandbox.prepare()).await??;
        supervisor.arg(ARGUMENT).args(network.addresses());
        let (child, control) = spawn(supervisor).map_err(no_bubblewrap)?;
        confinement::share_outputs(&child)?;
        let (mut process, listeners) = Self::greet(child, control).await?;
        process.proxies = network.serve(listeners)?;
        process.run(&order, input).await?;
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
            status: None,
            proxies: JoinSet::new(),
        };
        Ok((process, listeners))
    }

    async fn run(&mut self, order: &Order, input: Option<File>) -> io::Result<()> {
        let input: Vec<_> = input.iter().map(AsFd::as_fd).collect();
        wire::say(&self.control, RUN, &input)?;
        self.control.write_all(&serde_json::to_vec(order)?).await?;
        self.control.write_u8(b'\n').await?;
        match self.control.read_i32_le().await? {
            0 => Ok(()),
            number => Err(io::Error::from_raw_os_error(number)),
        }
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
