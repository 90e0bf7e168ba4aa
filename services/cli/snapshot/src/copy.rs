//! Copies and measures folders without following links.

use std::ffi::OsStr;
use std::fs::File;
use std::io;
use std::os::unix::fs::MetadataExt;

use rustix::fs::{FileType, readlinkat, symlinkat};

use crate::folder::{Folder, kind, set_mode};
use crate::scan::MAX_DEPTH;

/// Every entry counts at least this much, so that a limit also bounds their number.
const ENTRY_BYTES: u64 = 256;

impl Folder {
    /// Copies files, folders and links with their modes and times, and returns their size. Fails
    /// if that exceeds the limit.
    pub fn copy_to(&self, target: &Self, limit: u64) -> io::Result<u64> {
        let mut room = limit;
        self.copy(target, &mut room, 0)?;
        Ok(limit - room)
    }

    fn copy(&self, target: &Self, room: &mut u64, depth: usize) -> io::Result<()> {
        for name in &self.names()? {
            match self.count(name, room, depth)? {
                FileType::Directory => {
                    target.create_folder(name)?;
                    let (from, to) = (self.child(name)?, target.child(name)?);
                    from.copy(&to, room, depth + 1)?;
                    copy_metadata(&from.0, &to.0)?;
                }
                FileType::RegularFile => {
                    let (mut from, mut to) = (self.read(name)?, target.create(name)?);
                    io::copy(&mut from, &mut to)?;
                    copy_metadata(&from, &to)?;
                }
                FileType::Symlink => {
                    symlinkat(readlinkat(&self.0, name, Vec::new())?, &target.0, name)?;
                }
                _ => (),
            }
        }
        Ok(())
    }

    /// The size of an entry with everything in it. `None` if it exceeds the limit or is unreadable.
    pub(crate) fn size(&self, name: &OsStr, limit: u64) -> Option<u64> {
        let mut room = limit;
        self.measure(name, &mut room, 0).ok()?;
        Some(limit - room)
    }

    fn measure(&self, name: &OsStr, room: &mut u64, depth: usize) -> io::Result<()> {
        if self.count(name, room, depth)?.is_dir() {
            let folder = self.child(name)?;
            for name in folder.names()? {
                folder.measure(&name, room, depth + 1)?;
            }
        }
        Ok(())
    }

    /// Subtracts an entry's own size from `room`, and returns its type.
    fn count(&self, name: &OsStr, room: &mut u64, depth: usize) -> io::Result<FileType> {
        let stat = self.stat(name)?.ok_or(io::ErrorKind::NotFound)?;
        let size = match kind(&stat) {
            FileType::RegularFile => stat.st_size.unsigned_abs().max(ENTRY_BYTES),
            FileType::Directory | FileType::Symlink => ENTRY_BYTES,
            _ => 0,
        };
        let left = room.checked_sub(size).filter(|_| depth < MAX_DEPTH);
        *room = left.ok_or(io::ErrorKind::FileTooLarge)?;
        Ok(kind(&stat))
    }
}

fn copy_metadata(from: &File, to: &File) -> io::Result<()> {
    let metadata = from.metadata()?;
    to.set_modified(metadata.modified()?)?;
    set_mode(to, metadata.mode())
}
