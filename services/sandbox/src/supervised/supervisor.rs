//! The parent of a command and of its orphans. It kills them when the runner disconnects. In a
//! sandbox it is process 1, which the command can neither signal nor trace.
//!
//! After [`READY`] it receives the command's input and an [`Order`] on one line. It replies with an
//! error number or 0, and later with the wait status.

use std::ffi::OsString;
use std::fs;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::TcpListener;
use std::os::fd::{AsFd, BorrowedFd};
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
}

impl Order {
    pub fn of(command: &Command) -> Self {
        let variables = command.get_envs();
        let variables = variables.filter_map(|(name, value)| Some((name.into(), value?.into())));
        Self {
            program: command.get_program().into(),
            arguments: command.get_args().map(Into::into).collect(),
            directory: command.get_current_dir().unwrap_or(".".as_ref()).into(),
            environment: variables.collect(),
        }
    }

    fn spawn(self, input: Stdio) -> io::Result<Pid> {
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
            .stdin(input);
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
    let (order, input) = receive(&runner)?;
    let watched = runner.try_clone()?;
    Builder::new().spawn(move || kill_all_without(watched))?;
    match order.spawn(input) {
        Ok(command) => reap_all(command, runner),
        Err(error) => reply(&mut runner, error.raw_os_error().unwrap_or(libc::EINVAL)),
    }
    Ok(())
}

fn prepare_sandbox() -> Result<()> {
    // Make these processes the OOM killer's first choice.
    fs::write("/proc/self/oom_score_adj", "1000").context("setting the OOM score")?;
    withhold_descriptors().context("closing inherited files")?;
    seccomp::install().context("filtering system calls")?;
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

fn receive(runner: &UnixStream) -> Result<(Order, Stdio)> {
    let (_, mut input) = wire::hear(runner)?.context("the runner has disconnected")?;
    let mut line = String::new();
    BufReader::new(runner).read_line(&mut line)?;
    let input = input.pop().map_or_else(Stdio::null, Stdio::from);
    Ok((serde_json::from_str(&line)?, input))
}

/// Returns when no descendant is left.
fn reap_all(command: Pid, mut runner: UnixStream) {
    reply(&mut runner, 0);
    while let Ok(Some((process, status))) = wait(WaitOptions::empty()) {
        if process == command {
            reply(&mut runner, status.as_raw());
        }
    }
}

fn reply(runner: &mut UnixStream, number: i32) {
    // The runner may have disconnected.
    let _ = runner.write_all(&number.to_le_bytes());
}

fn kill_all_without(mut runner: UnixStream) {
    // The runner sends nothing more, so this returns when it disconnects.
    let _ = runner.read(&mut [0]);
    // When process 1 exits, the kernel kills the others.
    if !getpid().is_init() {
        for _ in 0..LOOKS {
            // Found anew each time, because its parent changes when the runner dies.
            if let Some(tree) = Tree::below(std::process::id()) {
                tree.signal(&[Signal::KILL]);
            }
            sleep(LOOK);
        }
    }
    exit(1);
}
