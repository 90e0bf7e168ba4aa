//! Files of `/etc` that a sandbox has its own version of. `/etc` is read-only, so each is a link to
//! a file that the first process writes.

use std::{fs, io};

use devart_kit::sandbox::inside::IDENTITY;

/// A name and its content.
type File = (&'static str, &'static str);

pub const HOSTS: File = ("hosts", "127.0.0.1 localhost sandbox\n");

/// git does not commit without an identity. Any other configuration overrides this one.
pub const GIT_IDENTITY: File = (
    "gitconfig",
    "[user]\nname = devart\nemail = agent@devart.invalid\n",
);

/// The bubblewrap arguments that create a file's link.
pub fn link((name, _): File) -> [String; 3] {
    let target = format!("{IDENTITY}/{name}");
    ["--symlink".to_owned(), target, format!("/etc/{name}")]
}

pub fn write(files: &[File]) -> io::Result<()> {
    let write = |(name, content): &File| fs::write(format!("{IDENTITY}/{name}"), content);
    files.iter().try_for_each(write)
}
