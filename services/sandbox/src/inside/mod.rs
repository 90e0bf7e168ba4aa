//! The first process in a sandbox. It puts limits on itself, which all others inherit, runs the
//! commands that the runner sends, and ends when the runner does.
//!
//! It is no wall: what is in the sandbox may take it over, and has then no more than before.

mod command;
mod descendants;
mod limits;
mod seccomp;

use std::fs;
use std::io;
use std::net::TcpListener;
use std::os::fd::{AsFd, OwnedFd};
use std::thread::{Builder, sleep};
use std::time::Duration;

use anyhow::Context;
use rustix::process::{
    DumpableBehavior, Pid, Signal, kill_process_group, set_dumpable_behavior,
    test_kill_process_group,
};

use crate::wire::{self, END, PROXY, READY, RUN};
pub use limits::{Limits, PROCESSES};

/// The argument that makes this program the first process in a sandbox. [`Limits`] follow.
pub const ARGUMENT: &str = "inside";

/// How often it looks whether all others have ended.
const LOOK: Duration = Duration::from_millis(20);

/// Where `/tmp` leads to, which is to be made: the memory that `/work` has is for both.
pub const TEMPORARY: &str = "/work/.tmp";

/// Runs commands until the runner hangs up or wants an end.
///
/// # Errors
/// When the limits cannot be had: nothing runs without them.
pub fn main(limits: &str) -> anyhow::Result<()> {
    let limits: Limits = serde_json::from_str(limits).context("reading the limits")?;
    limits.hold().context("setting limits")?;
    seccomp::install().context("filtering system calls")?;
    fs::create_dir(TEMPORARY).context("making a folder for temporary files")?;
    // Nobody in here takes its descriptors.
    set_dumpable_behavior(DumpableBehavior::NotDumpable)?;
    let runner = io::stdin();
    greet(&runner, limits.has_egress).context("greeting the runner")?;
    while let Some((word, descriptors)) = wire::hear(&runner)? {
        match word {
            RUN => run(descriptors),
            END => return end(),
            _ => {}
        }
    }
    Ok(())
}

/// The runner answers what comes to the proxy's address, although it is outside: a socket stays in
/// the network in which it was made.
fn greet(runner: impl AsFd, has_egress: bool) -> io::Result<()> {
    if !has_egress {
        return wire::say(runner, READY, &[]);
    }
    let proxy = TcpListener::bind(PROXY)?;
    wire::say(runner, READY, &[proxy.as_fd()])
}

fn run(descriptors: Vec<OwnedFd>) {
    let Ok([stdin, stdout, stderr, runner]) = <[OwnedFd; 4]>::try_from(descriptors) else {
        return;
    };
    // Where there is no room for a thread there is none for a process, and the runner hears that it
    // hung up.
    let _ = Builder::new().spawn(move || command::run([stdin, stdout, stderr], runner.into()));
}

fn end() -> anyhow::Result<()> {
    // All but this one and what bubblewrap has as the first.
    let _ = kill_process_group(Pid::INIT, Signal::TERM);
    while test_kill_process_group(Pid::INIT).is_ok() {
        sleep(LOOK);
    }
    Ok(())
}
