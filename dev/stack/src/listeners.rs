//! Which process listens on a port. A response from a port does not show whose server sent it.

use std::fs;

/// The state of a listening socket in `/proc/net/tcp`.
const LISTEN: &str = "0A";

/// Whether a process other than `ours` and its descendants listens on a TCP port. False if `/proc`
/// does not tell.
pub fn is_foreign(port: u16, ours: Option<i32>) -> bool {
    let tables = ["/proc/net/tcp", "/proc/net/tcp6"].map(fs::read_to_string);
    let sockets = listening(&tables.into_iter().flatten().collect::<String>(), port);
    !sockets.is_empty() && !ours.is_some_and(|pid| may_own(pid, &sockets))
}

/// The listening sockets of a port, as the links in `/proc/PID/fd` name them.
fn listening(table: &str, port: u16) -> Vec<String> {
    let suffix = format!(":{port:04X}");
    let socket = |line: &str| match line.split_whitespace().collect::<Vec<_>>()[..] {
        [_, local, _, LISTEN, _, _, _, _, _, inode, ..] if local.ends_with(&suffix) => {
            Some(format!("socket:[{inode}]"))
        }
        _ => None,
    };
    table.lines().filter_map(socket).collect()
}

/// A program that runs under a wrapper listens in a child process.
fn may_own(pid: i32, sockets: &[String]) -> bool {
    may_have_open(pid, sockets) || children(pid).any(|child| may_own(child, sockets))
}

/// Not every kernel has `/proc/PID/task/TID/children`.
fn children(parent: i32) -> impl Iterator<Item = i32> {
    let line = format!("\nPPid:\t{parent}\n");
    let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
    entries.filter_map(move |entry| {
        let pid = entry.file_name().to_str()?.parse().ok()?;
        let status = fs::read_to_string(entry.path().join("status")).ok()?;
        status.contains(&line).then_some(pid)
    })
}

fn may_have_open(pid: i32, sockets: &[String]) -> bool {
    // In a container, even root may be denied the files of another user's process.
    let is_denied = |error: std::io::Error| error.kind() == std::io::ErrorKind::PermissionDenied;
    fs::read_dir(format!("/proc/{pid}/fd")).map_or_else(is_denied, |files| {
        files.flatten().any(|file| {
            fs::read_link(file.path()).map_or_else(is_denied, |target| {
                sockets.iter().any(|it| target.as_os_str() == it.as_str())
            })
        })
    })
}

#[cfg(test)]
mod tests {
    use std::net::TcpListener;
    use std::os::fd::OwnedFd;
    use std::process::Command;

    use super::*;

    #[test]
    fn a_port_is_foreign_unless_our_process_listens_on_it() -> anyhow::Result<()> {
        let mut other = Command::new("sleep").arg("60").spawn()?;
        let listener = TcpListener::bind("127.0.0.1:0")?;
        let port = listener.local_addr()?.port();
        let for_other = is_foreign(port, Some(other.id().try_into()?));
        other.kill()?;
        other.wait()?;
        assert!(for_other);
        assert!(is_foreign(port, None));
        assert!(!is_foreign(port, Some(std::process::id().try_into()?)));
        Ok(())
    }

    #[test]
    fn the_port_of_a_child_process_is_not_foreign() -> anyhow::Result<()> {
        let listener = TcpListener::bind("127.0.0.1:0")?;
        let port = listener.local_addr()?.port();
        let socket = OwnedFd::from(listener);
        let mut child = Command::new("sleep").arg("60").stdin(socket).spawn()?;
        let for_nobody = is_foreign(port, None);
        let for_parent = is_foreign(port, Some(std::process::id().try_into()?));
        child.kill()?;
        child.wait()?;
        assert!(for_nobody);
        assert!(!for_parent);
        Ok(())
    }
}
