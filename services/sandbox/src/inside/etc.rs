//! Files of `/etc` that a sandbox has its own version of. `/etc` is read-only, so each is a link to
//! a file that the first process writes.

use std::path::Path;
use std::{fs, io};

use devart_kit::sandbox::inside::IDENTITY;

/// A name and its content.
type File<'a> = (&'a str, &'a str);

pub const HOSTS: File = ("hosts", "127.0.0.1 localhost sandbox\n");

/// git does not commit without an identity. Any other configuration overrides this one.
pub const GIT_IDENTITY: File = (
    "gitconfig",
    "[user]\nname = devart\nemail = agent@devart.invalid\n",
);

/// `write_users` adds the sandbox's user.
pub const USERS: File = ("passwd", "root:x:0:0:root:/root:/bin/sh\n");

/// The bubblewrap arguments that create a file's link.
pub fn link((name, _): File) -> [String; 3] {
    let target = format!("{IDENTITY}/{name}");
    ["--symlink".to_owned(), target, format!("/etc/{name}")]
}

pub fn write(files: &[File]) -> io::Result<()> {
    let write = |(name, content): &File| fs::write(format!("{IDENTITY}/{name}"), content);
    files.iter().try_for_each(write)
}

/// Java and ssh take the home folder from this file, and ignore `HOME`.
pub fn write_users(home: &str) -> io::Result<()> {
    let shell = Some("/bin/bash").filter(|it| Path::new(it).exists());
    let ((name, others), shell) = (USERS, shell.unwrap_or("/bin/sh"));
    write(&[(
        name,
        &format!("{others}nobody:x:65534:65534:nobody:{home}:{shell}\n"),
    )])
}
