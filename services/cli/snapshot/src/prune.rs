//! Removes parts of a folder without following links.

use std::ffi::OsStr;
use std::io;
use std::path::Path;

use crate::folder::{Folder, kind};

impl Folder {
    /// Removes everything but the folders at these relative paths.
    pub fn keep_only(&self, paths: &[&Path]) -> io::Result<()> {
        for name in &self.names()? {
            let below = Vec::from_iter(paths.iter().filter_map(|it| it.strip_prefix(name).ok()));
            if below.is_empty() || !self.has_folder(name)? {
                self.remove(name)?;
            } else if !below.contains(&Path::new("")) {
                self.child(name)?.keep_only(&below)?;
            }
        }
        Ok(())
    }

    /// Removes each folder that has an entry named `marker`, from the folder `name` downward.
    pub fn remove_marked(&self, name: &OsStr, marker: &OsStr) -> io::Result<()> {
        if !self.has_folder(name)? {
            return Ok(());
        }
        let folder = self.child(name)?;
        if folder.stat(marker)?.is_some() {
            return self.remove(name);
        }
        let names = folder.names()?;
        names
            .iter()
            .try_for_each(|it| folder.remove_marked(it, marker))
    }

    fn has_folder(&self, name: &OsStr) -> io::Result<bool> {
        Ok(self.stat(name)?.is_some_and(|it| kind(&it).is_dir()))
    }
}
