//! The parent of a command and of its orphans. It kills them when the runner disconnects. In a
//! sandbox it is process 1, which the command can neither signal nor trace.
//!
//! After [`READY`] it receives the command's input and an [`Order`] on one line. It replies with an
//! error number or 0, and later with the wait status. Scripts can precede the command: each comes
//! with its output instead of an input, and its background processes go on running.

use std::ffi::OsString;
use std::fs;
use std::io::{self, BufRead, BufReader, Write};
use std::net::TcpListener;
use std::os::fd::{AsFd, AsRawFd, BorrowedFd, OwnedFd};
use std::os::unix::net::UnixStream;
use std::os::unix::process::CommandExt;
use std::process::{Command, Stdio, exit};
use std::thread::{Builder, sleep};
use std::time::Duration;

use anyhow::{Context, Result};
use nix::sys::signal::SigSet;
use rustix::io::{FdFlags, fcntl_setfd};
use rustix::process::{
    DumpableBehavior, Pid, Signal, WaitOptions, getpid, set_child_subreaper, set_dumpable_behavior,
    set_parent_process_death_signal, wait,
};
use serde::{Deserialize, Serialize};

use super::Tree;
use crate::inside::{etc, seccomp};
use crate::wire::{self, READY};

/// The argument that makes a program the supervisor. In a sandbox, the addresses to listen on
/// follow.
pub const ARGUMENT: &str = "--supervise";

/// How often, and how many times, to kill the processes. Those of `sudo` cannot be killed.
const LOOK: Duration = Duration::from_millis(10);
const LOOKS: u32 = 1000;

/// A command to run.
#[derive(Serialize, Deserialize)]
pub struct Order {
    program: OsString,
    arguments: Vec<OsString>,
    directory: OsString,
    pub environment: Vec<(OsString, OsString)>,
    /// Absent if an upgrade has replaced the program of a runner that is still running.
    #[serde(default)]
    is_script: bool,
}

impl Order {
    pub fn of(command: &Command, is_script: bool) -> Self {
        let variables = command.get_envs();
        let variables = variables.filter_map(|(name, value)| Some((name.into(), value?.into())));
        Self {
            program: command.get_program().into(),
            arguments: command.get_args().map(Into::into).collect(),
            directory: command.get_current_dir().unwrap_or(".".as_ref()).into(),
            environment: variables.collect(),
            is_script,
        }
    }

    fn home(&self) -> &str {
        let home = self.environment.iter().rfind(|it| it.0 == "HOME");
        home.and_then(|it| it.1.to_str()).unwrap_or("/")
    }

    fn spawn(self, file: Option<OwnedFd>) -> io::Result<Pid> {
        let mut command = Command::new(self.program);
        let prepare = || {
            SigSet::empty().thread_set_mask()?;
            Ok(set_parent_process_death_signal(Some(Signal::KILL))?)
        };
        // SAFETY: both are system calls that are safe between fork and exec.
        unsafe { command.pre_exec(prepare) };
        command
            .args(self.arguments)
            .current_dir(self.directory)
            .env_clear()
            .envs(self.environment)
            .process_group(0)
            .stdin(Stdio::null());
        if let Some(file) = file {
            match self.is_script {
                true => command.stdout(file.try_clone()?).stderr(file),
                false => command.stdin(file),
            };
        }
        command.spawn().map(|child| Pid::from_child(&child))
    }
}

/// Runs the supervisor and exits, if this program was started as one. Call it first in `main`.
pub fn supervise_if_asked() {
    if std::env::args_os().nth(1).is_some_and(|it| it == ARGUMENT) {
        if let Err(error) = supervise(std::env::args().skip(2).collect()) {
            eprintln!("{error:#}");
        }
        // This status counts only if the command's own was not sent, so it must not be a success.
        exit(1);
    }
}

fn supervise(addresses: Vec<String>) -> Result<()> {
    // systemd sends SIGTERM to every process of a service.
    SigSet::all().thread_block()?;
    set_child_subreaper(Some(getpid()))?;
    if !addresses.is_empty() {
        prepare_sandbox()?;
    }
    let mut runner = UnixStream::from(io::stdin().as_fd().try_clone_to_owned()?);
    greet(&runner, &addresses)?;
    let (mut order, mut file) = receive(&runner)?;
    if !addresses.is_empty() {
        etc::write_users(order.home()).context("writing /etc/passwd")?;
    }
    let watched = runner.try_clone()?;
    Builder::new().spawn(move || kill_all_without(&watched))?;
    loop {
        let is_script = order.is_script;
        match order.spawn(file) {
            Ok(command) => reap(command, &mut runner, is_script),
            Err(error) => {
                reply(&mut runner, error.raw_os_error().unwrap_or(libc::EINVAL));
                kill_all();
            }
        }
        if !is_script {
            return Ok(());
        }
        (order, file) = receive(&runner).unwrap_or_else(|_| kill_all());
    }
}

fn prepare_sandbox() -> Result<()> {
    // Make these processes the OOM killer's first choice.
    fs::write("/proc/self/oom_score_adj", "1000").context("setting the OOM score")?;
    withhold_descriptors().context("closing inherited files")?;
    seccomp::install(&[]).context("filtering system calls")?;
    etc::write(&[etc::HOSTS, etc::GIT_IDENTITY]).context("writing /etc")?;
    Ok(set_dumpable_behavior(DumpableBehavior::NotDumpable)?)
}

/// Bubblewrap passes on whatever the runner's parent has left open.
fn withhold_descriptors() -> Result<()> {
    for entry in fs::read_dir("/proc/self/fd")? {
        let number: i32 = entry?.file_name().to_string_lossy().parse()?;
        if number > libc::STDERR_FILENO {
            // SAFETY: the descriptor is open, and there is no other thread that could close it.
            fcntl_setfd(unsafe { BorrowedFd::borrow_raw(number) }, FdFlags::CLOEXEC)?;
        }
    }
    Ok(())
}

fn greet(runner: &UnixStream, addresses: &[String]) -> Result<()> {
    let listen = |it: &String| TcpListener::bind(it).with_context(|| format!("listening on {it}"));
    let listeners = addresses.iter().map(listen).collect::<Result<Vec<_>>>()?;
    let listeners: Vec<_> = listeners.iter().map(AsFd::as_fd).collect();
    Ok(wire::say(runner, READY, &listeners)?)
}

fn receive(runner: &UnixStream) -> Result<(Order, Option<OwnedFd>)> {
    let (_, mut files) = wire::hear(runner)?.context("the runner has disconnected")?;
    let mut line = String::new();
    BufReader::new(runner).read_line(&mut line)?;
    Ok((serde_json::from_str(&line)?, files.pop()))
}

/// Returns when no descendant is left, or when the command has exited if it is a script.
fn reap(command: Pid, runner: &mut UnixStream, is_script: bool) {
    reply(runner, 0);
    while let Ok(Some((process, status))) = wait(WaitOptions::empty()) {
        if process == command {
            reply(runner, status.as_raw());
            if is_script {
                return;
            }
        }
    }
}

fn reply(runner: &mut UnixStream, number: i32) {
    // The runner may have disconnected.
    let _ = runner.write_all(&number.to_le_bytes());
}

fn kill_all_without(runner: &UnixStream) {
    let mut hangup = libc::pollfd {
        fd: runner.as_raw_fd(),
        events: libc::POLLRDHUP,
        revents: 0,
    };
    // SAFETY: the pointer is to one valid entry. All signals are blocked, so none interrupts it.
    unsafe { libc::poll(&raw mut hangup, 1, -1) };
    kill_all();
}

fn kill_all() -> ! {
    // When process 1 exits, the kernel kills the others.
    if !getpid().is_init() {
        for _ in 0..LOOKS {
            // Found anew each time, because its parent changes when the runner dies.
            if let Some(tree) = Tree::below(std::process::id()) {
                tree.signal(&[Signal::KILL]);
            }
            match wait(WaitOptions::NOHANG) {
                Ok(Some(_)) => (),
                Ok(None) => sleep(LOOK),
                Err(_) => break,
            }
        }
    }
    exit(1);
}
