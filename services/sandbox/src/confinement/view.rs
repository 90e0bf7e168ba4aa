//! The paths of this machine that a confined command can read.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf, absolute};

use crate::image;

/// Files and folders, and the links that lead to them. Each keeps its path in the sandbox.
#[derive(Debug, Clone, Default)]
pub struct View {
    paths: BTreeSet<PathBuf>,
    links: BTreeMap<PathBuf, PathBuf>,
}

impl View {
    /// Adds a file or a folder. Returns its real path, or `None` if it does not exist.
    pub fn show(&mut self, path: &Path) -> Option<PathBuf> {
        let real = self.resolve(path)?;
        self.paths.insert(real.clone());
        Some(real)
    }

    /// Whether a real path is visible, also as a part of the system's programs.
    pub fn shows(&self, path: &Path) -> bool {
        image::host_has(path) || path.ancestors().any(|it| self.paths.contains(it))
    }

    /// Whether one of the paths to mount contains this one.
    pub(super) fn mounts(&self, path: &Path) -> bool {
        self.paths().any(|it| path.starts_with(it))
    }

    /// Returns the real path, and adds the links on the way there.
    pub(super) fn resolve(&mut self, path: &Path) -> Option<PathBuf> {
        // This fails for a cycle of links.
        let real = path.canonicalize().ok()?;
        for ancestor in absolute(path).ok()?.ancestors() {
            // `read_link` would follow a link that is written with a trailing slash.
            if let Ok(target) = fs::read_link(ancestor.components().as_path()) {
                let folder = ancestor.parent()?.canonicalize().ok()?;
                self.resolve(&folder.join(&target));
                self.links
                    .insert(folder.join(ancestor.file_name()?), target);
            }
        }
        Some(real)
    }

    /// The paths to mount.
    pub(super) fn paths(&self) -> impl Iterator<Item = &PathBuf> {
        let is_inside = |path: &Path| path.parent().is_some_and(|it| self.shows(it));
        let paths = self.paths.iter();
        paths.filter(move |it| !image::host_has(it) && !is_inside(it))
    }

    /// The links to create, with their targets.
    pub(super) fn links(&self) -> impl Iterator<Item = (&PathBuf, &PathBuf)> {
        self.links.iter().filter(|(link, _)| !self.shows(link))
    }
}
