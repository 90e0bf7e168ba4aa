//! Finds the dependencies and build output of a checkout, which are neither proposed nor saved.

use std::collections::{BTreeSet, HashMap};
use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};

use devart_repository_file::generated::RULES;
use ignore::gitignore::{Gitignore, GitignoreBuilder};

use super::{DEFAULT_EXCLUDED, Node};
use crate::folder::Folder;
use crate::git;

/// Smaller ignored files are saved, because they are often settings or notes.
const MAX_IGNORED_BYTES: u64 = 5_000_000;

/// Each folder's ignore patterns, with the text that they were compiled from.
#[derive(Default)]
pub struct Generated(HashMap<PathBuf, (String, Gitignore)>);

/// Whether it is a virtual environment or a cache. A package's metadata is small, and is saved.
fn is_marked(folder: &Folder) -> bool {
    let mut markers = RULES.markers.iter();
    markers.any(|it| it.folder == "*" && folder.read(&it.file).is_ok())
}

impl Generated {
    /// The generated entries of a folder. It must have been called for the folder's parents.
    pub(super) fn find(
        &mut self,
        folder: &Folder,
        path: &Path,
        node: &Node,
        kept: &[String],
    ) -> BTreeSet<OsString> {
        let is_kept = |name: &OsStr| name == ".git" || kept.iter().any(|it| name == it.as_str());
        let (mut found, mut small, mut total) = (BTreeSet::new(), Vec::new(), 0);
        if path.iter().any(is_kept) {
            return found;
        }
        self.read_patterns(folder, path);
        for (name, child) in node.children.iter().filter(|it| !is_kept(it.0)) {
            let is_file = child.state.as_ref().is_some_and(|it| !it.is_dir());
            let inner = (!is_file).then(|| folder.child(name).ok()).flatten();
            if inner.as_ref().is_some_and(is_marked) {
                found.insert(name.clone());
            } else if self.is_ignored(&path.join(name), inner.is_some()) {
                let is_other = DEFAULT_EXCLUDED.iter().all(|it| name != it);
                if is_other && let Some(size) = folder.size(name, MAX_IGNORED_BYTES) {
                    small.push(name.clone());
                    total += size;
                } else {
                    found.insert(name.clone());
                }
            }
        }
        // A pattern such as `build/*` ignores a folder's entries, and not the folder.
        if total > MAX_IGNORED_BYTES {
            found.extend(small);
        }
        found
    }

    fn read_patterns(&mut self, folder: &Folder, path: &Path) {
        let files = [".git/info/exclude", ".gitignore"].iter();
        let text = Vec::from_iter(files.filter_map(|it| git::text(folder, it.as_ref()))).join("\n");
        if text.is_empty() {
            self.0.remove(path);
        } else if self.0.get(path).is_none_or(|it| it.0 != text) {
            let mut builder = GitignoreBuilder::new(".");
            for line in text.lines() {
                // git skips invalid patterns too.
                let _added = builder.add_line(None, line.trim_start_matches('\u{feff}'));
            }
            let patterns = builder.build().unwrap_or_else(|_| Gitignore::empty());
            self.0.insert(path.to_owned(), (text, patterns));
        }
    }

    /// The nearest folder with a matching pattern decides.
    fn is_ignored(&self, path: &Path, is_dir: bool) -> bool {
        let verdict = |folder: &Path| {
            let (_, patterns) = self.0.get(folder)?;
            let matched = patterns.matched(path.strip_prefix(folder).ok()?, is_dir);
            (!matched.is_none()).then(|| matched.is_ignore())
        };
        path.ancestors().skip(1).find_map(verdict).unwrap_or(false)
    }
}
