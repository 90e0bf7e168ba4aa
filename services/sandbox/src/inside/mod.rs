//! The first process in a sandbox. It sets limits that all other processes inherit, runs the
//! commands that the runner sends, and exits when the runner does.
//!
//! It is not a security boundary: code in the sandbox may take it over, and gains nothing by that.

mod command;
mod descendants;
pub(crate) mod etc;
mod limits;
pub(crate) mod seccomp;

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

/// How often to check whether all other processes have exited.
const LOOK: Duration = Duration::from_millis(20);

/// The target of `/tmp`, created at startup so that `/tmp` and `/work` share one size limit.
pub const TEMPORARY: &str = "/work/.tmp";

/// Runs commands until the runner disconnects or requests the end.
///
/// # Errors
/// When the limits cannot be applied. No command runs without them.
pub fn main(limits: &str) -> anyhow::Result<()> {
    let limits: Limits = serde_json::from_str(limits).context("reading the limits")?;
    limits.hold().context("setting limits")?;
    seccomp::install(&seccomp::BYPASSING_LIMITS).context("filtering system calls")?;
    fs::create_dir(TEMPORARY).context("making a folder for temporary files")?;
    etc::write(&[etc::HOSTS]).context("writing /etc/hosts")?;
    // Prevent other processes in the sandbox from accessing this one's descriptors.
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

/// Reports readiness, and passes the proxy's listening socket to the runner. The runner can serve
/// it from outside, because a socket stays in the network namespace where it was created.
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
    // If no thread can be spawned, no process could be either. The runner sees the socket close.
    let _ = Builder::new().spawn(move || command::run([stdin, stdout, stderr], runner.into()));
}

fn end() -> anyhow::Result<()> {
    // Signals every process except this one and bubblewrap's init.
    let _ = kill_process_group(Pid::INIT, Signal::TERM);
    while test_kill_process_group(Pid::INIT).is_ok() {
        sleep(LOOK);
    }
    Ok(())
}
