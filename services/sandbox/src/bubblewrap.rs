//! Builds the bubblewrap command that isolates a sandbox.
//!
//! The sandbox sees its image read-only, and a size-limited in-memory `/work`. It has no access to
//! other processes or the network, no capabilities, and cannot create further namespaces.

use std::ffi::OsString;
use std::os::unix::process::CommandExt;
use std::process::Command;

use devart_kit::sandbox::inside::{IDENTITY, WORK};
use nix::unistd::geteuid;

use crate::image::Image;
use crate::inside::{self, Limits, etc};
use crate::own_program::OwnProgram;

/// The ID of the user `nobody`.
pub const NOBODY: u32 = 65534;

/// The size of `/dev/shm` in bytes, the same as in containers.
pub const SHARED_MEMORY: u64 = 64 * 1024 * 1024;

/// The arguments for every sandbox, whatever its image.
pub const ALWAYS: &[&str] = &[
    "--unshare-all",
    "--unshare-user",
    "--disable-userns",
    "--uid",
    "65534",
    "--gid",
    "65534",
    "--hostname",
    "sandbox",
    "--cap-drop",
    "ALL",
    "--new-session",
    "--proc",
    "/proc",
    "--dev",
    "/dev",
    "--perms",
    "0700",
    "--size",
    "1048576",
    "--tmpfs",
    IDENTITY,
    "--clearenv",
];

/// The contents and limits of a sandbox.
pub struct Bubblewrap<'a> {
    pub image: &'a Image,
    pub program: &'a OwnProgram,
    pub disk_bytes: u64,
    pub limits: &'a Limits,
}

impl Bubblewrap<'_> {
    /// The command that creates the sandbox and runs this program inside it.
    ///
    /// # Errors
    /// When the image cannot be read.
    pub fn command(&self) -> std::io::Result<Command> {
        let mut command = program();
        command
            .args(ALWAYS)
            // Hide bubblewrap's own process, whose memory any process in the sandbox could write.
            // It has no limits and no seccomp filter (`inside::seccomp`).
            .args(["--perms", "0555", "--size", "4096", "--tmpfs", "/proc/1"])
            .args(["--remount-ro", "/proc/1"])
            .args(["--die-with-parent", "--symlink", "work/.tmp", "/tmp"])
            .args(self.image.arguments()?)
            .args(etc::link(etc::HOSTS))
            .args(self.program.arguments())
            .args(own_memory("/dev/shm", SHARED_MEMORY))
            .args(own_memory(WORK, self.disk_bytes))
            .args(["--remount-ro", "/dev", "--remount-ro", "/", "--chdir", WORK])
            .arg("--")
            .args(self.program.call())
            .arg(inside::ARGUMENT)
            .arg(serde_json::to_string(self.limits)?);
        as_nobody(&mut command);
        Ok(command)
    }
}

/// Bubblewrap, without arguments.
pub fn program() -> Command {
    let mut command = Command::new("bwrap");
    // Every process in the sandbox can read the environment of bubblewrap's process.
    command.env_clear().env("PATH", "/usr/bin:/bin");
    command.current_dir("/");
    command
}

/// Runs a command as `nobody` if this process is root. Otherwise it keeps the current user.
pub fn as_nobody(command: &mut Command) {
    if geteuid().is_root() {
        command.uid(NOBODY).gid(NOBODY);
    }
}

/// The arguments that mount an empty folder in memory.
pub fn own_memory(path: &str, bytes: u64) -> [OsString; 6] {
    let size = bytes.to_string();
    let arguments = ["--perms", "0700", "--size", &size, "--tmpfs", path];
    arguments.map(OsString::from)
}
