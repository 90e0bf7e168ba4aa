//! File access that cannot leave a folder: each name is opened relative to its parent, and none may
//! be a link.

use std::ffi::{OsStr, OsString};
use std::fs::{File, Permissions};
use std::io::{self, Write};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::PermissionsExt;
use std::path::{Component, Path};

use rustix::fs::{self, AtFlags, FileType, Mode, OFlags, Stat};
use rustix::io::Errno;

const SAFE: OFlags = OFlags::NOFOLLOW
    .union(OFlags::CLOEXEC)
    .union(OFlags::NONBLOCK);

/// An open folder.
pub struct Folder(pub(crate) File);

impl Folder {
    pub fn open(path: &Path) -> io::Result<Self> {
        Ok(Self(
            fs::open(path, SAFE | OFlags::DIRECTORY, Mode::empty())?.into(),
        ))
    }

    /// Opens a regular file for reading.
    pub fn read(&self, path: impl AsRef<Path>) -> io::Result<File> {
        let (parent, name) = self.parent(path.as_ref(), false)?;
        let file = File::from(fs::openat(&parent.0, name, SAFE, Mode::empty())?);
        match file.metadata()?.is_file() {
            true => Ok(file),
            false => Err(io::Error::other("it is not a regular file")),
        }
    }

    /// Replaces a file atomically, and creates its folders.
    pub fn write(&self, path: impl AsRef<Path>, content: impl AsRef<[u8]>) -> io::Result<()> {
        self.edit(path.as_ref(), |parent, name| {
            let partial = OsStr::new(".devart-partial");
            parent.create(partial)?.write_all(content.as_ref())?;
            Ok(fs::renameat(&parent.0, partial, &parent.0, name)?)
        })
    }

    /// Removes everything in the folder, also from read-only folders.
    pub fn empty(&self) -> io::Result<()> {
        if self.0.metadata()?.permissions().readonly() {
            set_mode(&self.0, 0o700)?;
        }
        self.names()?.iter().try_for_each(|it| self.remove(it))
    }

    /// Calls `edit` with the path's folder, which is writable meanwhile, and its last name.
    pub(crate) fn edit<T>(
        &self,
        path: &Path,
        edit: impl FnOnce(&Self, &OsStr) -> io::Result<T>,
    ) -> io::Result<T> {
        let (parent, name) = self.parent(path, true)?;
        let permissions = parent.0.metadata()?.permissions();
        if permissions.mode() & 0o200 != 0 {
            return edit(&parent, name);
        }
        set_mode(&parent.0, 0o700)?;
        let edited = edit(&parent, name);
        parent.0.set_permissions(permissions)?;
        edited
    }

    pub(crate) fn parent<'a>(
        &self,
        path: &'a Path,
        creates: bool,
    ) -> io::Result<(Self, &'a OsStr)> {
        let is_inside = path
            .components()
            .all(|it| matches!(it, Component::Normal(_)));
        let last = path.file_name().filter(|_| is_inside);
        let last = last.ok_or_else(|| io::Error::other("it is outside the folder"))?;
        let mut folder = Self(self.0.try_clone()?);
        for name in path.parent().into_iter().flatten() {
            if creates && folder.stat(name)?.is_none() {
                folder.create_folder(name)?;
            }
            folder = folder.child(name)?;
        }
        Ok((folder, last))
    }

    pub(crate) fn child(&self, name: &OsStr) -> io::Result<Self> {
        Ok(Self(
            fs::openat(&self.0, name, SAFE | OFlags::DIRECTORY, Mode::empty())?.into(),
        ))
    }

    pub(crate) fn stat(&self, name: &OsStr) -> io::Result<Option<Stat>> {
        match fs::statat(&self.0, name, AtFlags::SYMLINK_NOFOLLOW) {
            Err(Errno::NOENT) => Ok(None),
            stat => Ok(Some(stat?)),
        }
    }

    pub(crate) fn names(&self) -> io::Result<Vec<OsString>> {
        let mut names = Vec::new();
        for entry in fs::Dir::read_from(&self.0)? {
            match entry?.file_name().to_bytes() {
                b"." | b".." => (),
                name => names.push(OsStr::from_bytes(name).to_owned()),
            }
        }
        Ok(names)
    }

    /// Always makes a new file, since an existing one may be a hard link.
    pub(crate) fn create(&self, name: &OsStr) -> io::Result<File> {
        self.remove(name)?;
        let flags = SAFE | OFlags::RDWR | OFlags::CREATE | OFlags::EXCL;
        Ok(fs::openat(&self.0, name, flags, Mode::from_raw_mode(0o666))?.into())
    }

    /// Keeps an existing folder, and replaces anything else.
    pub(crate) fn create_folder(&self, name: &OsStr) -> io::Result<()> {
        if !self.stat(name)?.is_some_and(|it| kind(&it).is_dir()) {
            self.remove(name)?;
            fs::mkdirat(&self.0, name, Mode::from_raw_mode(0o777))?;
        }
        Ok(())
    }

    /// Removes an entry with everything in it, if it exists.
    pub(crate) fn remove(&self, name: &OsStr) -> io::Result<()> {
        let flags = match self.stat(name)? {
            None => return Ok(()),
            Some(stat) if kind(&stat).is_dir() => {
                self.child(name)?.empty()?;
                AtFlags::REMOVEDIR
            }
            Some(_) => AtFlags::empty(),
        };
        Ok(fs::unlinkat(&self.0, name, flags)?)
    }
}

pub fn kind(stat: &Stat) -> FileType {
    FileType::from_raw_mode(stat.st_mode)
}

/// Never sets the setuid, setgid or sticky bit.
pub fn set_mode(file: &File, mode: u32) -> io::Result<()> {
    file.set_permissions(Permissions::from_mode(mode & 0o777))
}
