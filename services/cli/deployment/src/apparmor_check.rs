//! The check of `devart doctor` that names AppArmor where it keeps bubblewrap from making sandboxes.

use std::os::unix::fs::MetadataExt;
use std::os::unix::process::CommandExt;
use std::process::Command;

use crate::checks::{Check, Finding};

const NOBODY: u32 = 65534;

/// Returns `None` if bubblewrap works on this machine, is not installed, or fails for another reason.
pub fn run() -> Option<Check> {
    let read = |path| std::fs::read_to_string(path).unwrap_or_default();
    let (cause, fix) = restriction(
        &read("/proc/sys/kernel/apparmor_restrict_unprivileged_userns"),
        &read("/proc/self/attr/apparmor/current"),
        bubblewrap_error,
    )?;
    Some(Check {
        what: "AppArmor",
        finding: Finding::Hint {
            what: format!("sandboxes cannot start on this machine, because {cause}"),
            mend: fix.to_owned(),
        },
    })
}

/// The cause and its fix. `error` is called only where AppArmor could be the cause.
fn restriction(
    sysctl: &str,
    profile: &str,
    error: impl FnOnce() -> Option<String>,
) -> Option<(String, &'static str)> {
    let found = match profile.trim().strip_suffix(" (enforce)") {
        Some(profile) => (
            format!("the AppArmor profile {profile} denies user namespaces or mounts"),
            "allow userns, mount and pivot_root in that profile    (in Docker: --security-opt \
             apparmor=unconfined)",
        ),
        None if sysctl.trim() == "1" => (
            "AppArmor restricts user namespaces".to_owned(),
            "give bwrap an AppArmor profile that allows userns    (or, for every program: sudo \
             sysctl kernel.apparmor_restrict_unprivileged_userns=0)",
        ),
        None => return None,
    };
    // Under seccomp or a limit on namespaces, bubblewrap fails earlier and with other messages.
    let error = error()?;
    (error.contains("Permission denied") || error.contains("loopback: Failed RTM_"))
        .then_some(found)
}

fn bubblewrap_error() -> Option<String> {
    let mut command = Command::new("bwrap");
    command.args(["--unshare-all", "--ro-bind", "/", "/", "/bin/true"]);
    // root is exempt from the restriction, but sandboxes do not run as root.
    if std::fs::metadata("/proc/self").is_ok_and(|it| it.uid() == 0) {
        command.uid(NOBODY).gid(NOBODY);
    }
    let output = command.current_dir("/").env("LC_ALL", "C").output().ok()?;
    (!output.status.success()).then(|| String::from_utf8_lossy(&output.stderr).into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn apparmor_is_named_only_where_it_is_the_cause() {
        let uid_map = Some("bwrap: setting up uid map: Permission denied");
        let loopback = Some("bwrap: loopback: Failed RTM_NEWADDR: Operation not permitted");
        let mount = Some("bwrap: Failed to make / slave: Permission denied");
        let seccomp = Some("bwrap: No permissions to create new namespace");
        let cause = |sysctl, profile, error: Option<&str>| {
            let found = restriction(sysctl, profile, || error.map(str::to_owned));
            found.map(|it| it.0).unwrap_or_default()
        };
        for error in [uid_map, loopback] {
            assert!(cause("1\n", "unconfined\n", error).contains("restricts user namespaces"));
        }
        assert!(cause("", "docker-default (enforce)\n", mount).contains("profile docker-default"));
        assert_eq!(cause("1\n", "unconfined\n", None), "");
        assert_eq!(cause("1\n", "docker-default (enforce)\n", seccomp), "");
        assert_eq!(cause("0\n", "unconfined\n", uid_map), "");
    }
}
