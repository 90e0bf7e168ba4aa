//! Kills a command and its descendants, by the same rule as in a pod: every process that has the
//! command's marker in its environment, and every process that shares a session with such a
//! process.

use std::collections::HashSet;
use std::fs;

use rustix::process::{Pid, Signal, getpid, kill_process, kill_process_group};

/// The variable whose value is unique to a command.
pub const MARK: &str = "DEVART_COMMAND";

/// The number of scans. One is not enough: a process may fork while others are being killed, and a
/// marked process may be found after the other members of its session.
const PASSES: usize = 3;

/// Kills a command and its descendants. `leader` is the command's own process, which leads its
/// session.
pub fn kill(leader: Pid, mark: &str) {
    let _ = kill_process_group(leader, Signal::KILL);
    let entry = format!("{MARK}={mark}");
    let own = session(getpid());
    let mut sessions = HashSet::from([leader]);
    for process in (0..PASSES).flat_map(|_| processes()) {
        let Some(session) = session(process).filter(|it| Some(*it) != own) else {
            continue;
        };
        if sessions.contains(&session) || has_variable(process, &entry) {
            sessions.insert(session);
            let _ = kill_process(process, Signal::KILL);
        }
    }
}

fn processes() -> impl Iterator<Item = Pid> {
    let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
    entries.filter_map(|it| Pid::from_raw(it.file_name().to_str()?.parse().ok()?))
}

/// Returns a process's session ID, or `None` if the process has exited or its session began outside
/// the sandbox.
fn session(process: Pid) -> Option<Pid> {
    let stat = fs::read(format!("/proc/{}/stat", process.as_raw_nonzero())).ok()?;
    let stat = String::from_utf8_lossy(&stat);
    // The fields follow the process's name, which may contain anything.
    let (_, fields) = stat.rsplit_once(')')?;
    Pid::from_raw(fields.split_whitespace().nth(3)?.parse().ok()?)
}

fn has_variable(process: Pid, entry: &str) -> bool {
    let environment = fs::read(format!("/proc/{}/environ", process.as_raw_nonzero()));
    environment.is_ok_and(|it| it.split(|byte| *byte == 0).any(|it| it == entry.as_bytes()))
}
