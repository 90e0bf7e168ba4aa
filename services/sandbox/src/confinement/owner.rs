//! If the runner is root, the command runs as `nobody`, who must own its files and pipes.

use std::io;
use std::os::fd::{AsFd, BorrowedFd};
use std::os::unix::fs::fchown;
use std::path::PathBuf;

use nix::unistd::geteuid;
use rustix::fs::{AtFlags, CWD, Dir, FileType, Gid, Mode, OFlags, Uid, chownat, openat, statat};
use rustix::io::Errno;
use rustix::path::Arg;

use crate::bubblewrap::NOBODY;

/// The runner itself writes nothing deeper.
const MAX_DEPTH: usize = 200;

/// Changes the owner of folders and their contents. Services may be changing them meanwhile, so
/// each name is opened relative to its parent, and none may be a link.
pub fn share_folders(folders: &[PathBuf]) -> io::Result<()> {
    let mut folders = folders.iter().filter(|_| geteuid().is_root());
    Ok(folders.try_for_each(|it| share(CWD, it, 0))?)
}

fn share(parent: BorrowedFd, name: impl Arg + Copy, depth: usize) -> Result<(), Errno> {
    let stat = statat(parent, name, AtFlags::SYMLINK_NOFOLLOW)?;
    if stat.st_uid != NOBODY {
        let (user, group) = (Uid::from_raw(NOBODY), Gid::from_raw(NOBODY));
        chownat(
            parent,
            name,
            Some(user),
            Some(group),
            AtFlags::SYMLINK_NOFOLLOW,
        )?;
    }
    if !FileType::from_raw_mode(stat.st_mode).is_dir() || depth > MAX_DEPTH {
        return Ok(());
    }
    let flags = OFlags::DIRECTORY | OFlags::NOFOLLOW | OFlags::CLOEXEC;
    let mut folder = Dir::new(openat(parent, name, flags, Mode::empty())?)?;
    while let Some(entry) = folder.read().transpose()? {
        if ![c".", c".."].contains(&entry.file_name()) {
            match share(folder.fd()?, entry.file_name(), depth + 1) {
                Err(Errno::NOENT | Errno::NOTDIR | Errno::LOOP) => (),
                shared => shared?,
            }
        }
    }
    Ok(())
}

/// Lets the command open `/dev/stdout` and `/dev/stderr`, which only a pipe's owner may.
pub fn share_output(pipe: impl AsFd) -> io::Result<()> {
    match geteuid().is_root() {
        true => fchown(pipe, Some(NOBODY), None),
        false => Ok(()),
    }
}
