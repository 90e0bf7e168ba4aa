//! The walls of a sandbox: how bubblewrap is called.
//!
//! Inside there is what an image has, read-only, and `/work`, which is in memory and has a size. There
//! are no other processes, no network, no rights, and no way to make further namespaces.

use std::ffi::OsString;
use std::os::unix::process::CommandExt;
use std::process::Command;

use devart_kit::sandbox::inside::{IDENTITY, WORK};
use nix::unistd::geteuid;

use crate::image::Image;
use crate::inside::{self, Limits};
use crate::own_program::OwnProgram;

/// The user that owns nothing.
const NOBODY: u32 = 65534;

/// What programs share by name, in bytes, as containers have it.
pub const SHARED_MEMORY: u64 = 64 * 1024 * 1024;

/// Everything that a sandbox has of its own, whatever its image.
const ALWAYS: &[&str] = &[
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
    "--die-with-parent",
    "--proc",
    "/proc",
    // Bubblewrap's own process, whose memory everybody in there could write: it has no limits, and no
    // filter (`inside::filter`).
    "--perms",
    "0555",
    "--size",
    "4096",
    "--tmpfs",
    "/proc/1",
    "--remount-ro",
    "/proc/1",
    "--dev",
    "/dev",
    "--symlink",
    "work/.tmp",
    "/tmp",
    "--perms",
    "0700",
    "--size",
    "1048576",
    "--tmpfs",
    IDENTITY,
    "--clearenv",
];

/// What is to be within.
pub struct Bubblewrap<'a> {
    pub image: &'a Image,
    pub program: &'a OwnProgram,
    pub disk_bytes: u64,
    pub limits: &'a Limits,
}

impl Bubblewrap<'_> {
    /// The command that raises them, and runs this program within.
    ///
    /// # Errors
    /// When the image cannot be read.
    pub fn command(&self) -> std::io::Result<Command> {
        let mut command = Command::new("bwrap");
        command
            // Its first process keeps what it was given, and everybody in there can read it.
            .env_clear()
            .env("PATH", "/usr/bin:/bin")
            .current_dir("/")
            .args(ALWAYS)
            .args(self.image.arguments()?)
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

/// What root begins runs as the user that owns nothing; what others begin, as they.
pub fn as_nobody(command: &mut Command) {
    if geteuid().is_root() {
        command.uid(NOBODY).gid(NOBODY);
    }
}

fn own_memory(path: &str, bytes: u64) -> [OsString; 6] {
    let size = bytes.to_string();
    let arguments = ["--perms", "0700", "--size", &size, "--tmpfs", path];
    arguments.map(OsString::from)
}
