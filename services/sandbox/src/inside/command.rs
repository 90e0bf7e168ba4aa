//! Runs one command inside the sandbox and reports its exit code.

use std::io::{self, ErrorKind, Read, Write};
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::process::{Child, Command, ExitStatus};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};
use std::thread::Builder;

use rustix::process::{Pid, setsid};
use uuid::Uuid;

use super::descendants::{self, MARK};
use crate::wire::Order;

/// The shell's exit codes for a program that is not found or not executable.
const NOT_FOUND: i32 = 127;
const NOT_RUN: i32 = 126;

/// Runs the command that `runner` sends, and replies with the exit code. Kills the command if the
/// runner disconnects.
pub fn run(streams: [OwnedFd; 3], mut runner: UnixStream) {
    let Ok(order) = read(&mut runner) else {
        return;
    };
    let mark = Uuid::new_v4().to_string();
    let exit_code = match begin(&order, &mark, streams) {
        Ok(child) => wait(child, mark, &runner),
        Err(exit_code) => exit_code,
    };
    // The runner may have disconnected.
    let _ = runner.write_all(&exit_code.to_le_bytes());
}

fn read(runner: &mut UnixStream) -> io::Result<Order> {
    let mut length = [0; 4];
    runner.read_exact(&mut length)?;
    let mut order = vec![0; u32::from_le_bytes(length) as usize];
    runner.read_exact(&mut order)?;
    Ok(serde_json::from_slice(&order)?)
}

/// Starts the command. On failure, writes the reason to its stderr and returns an exit code.
fn begin(order: &Order, mark: &str, [stdin, stdout, stderr]: [OwnedFd; 3]) -> Result<Child, i32> {
    let (program, arguments) = order.command.split_first().ok_or(NOT_RUN)?;
    let complaints = stderr.try_clone();
    let mut command = Command::new(program);
    // SAFETY: setsid is a system call that is safe between fork and exec.
    unsafe { command.pre_exec(|| Ok(setsid().map(drop)?)) };
    let begun = command
        .args(arguments)
        .env_clear()
        .envs(order.environment.iter().map(|(name, value)| (name, value)))
        .env(MARK, mark)
        .stdin(stdin)
        .stdout(stdout)
        .stderr(stderr)
        .spawn();
    begun.map_err(|error| {
        let (exit_code, reason) = match error.kind() {
            ErrorKind::NotFound => (NOT_FOUND, "there is no such program in the sandbox".into()),
            _ => (NOT_RUN, error.to_string()),
        };
        if let Ok(complaints) = complaints {
            let _ = writeln!(std::fs::File::from(complaints), "{program}: {reason}");
        }
        exit_code
    })
}

fn wait(mut child: Child, mark: String, runner: &UnixStream) -> i32 {
    let is_over = Arc::new(AtomicBool::new(false));
    let watch = runner.try_clone().and_then(|runner| {
        let (leader, is_over) = (Pid::from_child(&child), Arc::clone(&is_over));
        Builder::new().spawn(move || kill_without(runner, leader, &mark, &is_over))
    });
    if watch.is_err() {
        // Without the watcher thread, the command could never be cancelled.
        let _ = child.kill();
    }
    let status = child.wait();
    is_over.store(true, SeqCst);
    status.map_or(NOT_RUN, exit_code)
}

/// Kills a command and its descendants when the runner disconnects. Background processes of a
/// command that has already exited keep running.
fn kill_without(mut runner: UnixStream, leader: Pid, mark: &str, is_over: &AtomicBool) {
    // The runner sends nothing more, so this returns when it disconnects.
    let _ = runner.read(&mut [0]);
    if !is_over.load(SeqCst) {
        descendants::kill(leader, mark);
    }
}

fn exit_code(status: ExitStatus) -> i32 {
    let by_signal = status.signal().map(|signal| 128 + signal);
    status.code().or(by_signal).unwrap_or(NOT_RUN)
}
