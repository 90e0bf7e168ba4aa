//! Writes a workspace's changed files for a user. git must not take any part of them for a
//! repository, because it would run the agent's hooks and configuration.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use anyhow::Result;

use crate::archive::Archives;
use crate::changes::{Area, Change, Changes, State};
use crate::folder::Folder;
use crate::restore;

/// Takes the place of `.git`, and has only objects and refs.
pub const SAVED_GIT: &str = ".git-saved";

/// Writes the added and modified files to an empty folder. Their secrets stay masked.
pub fn export(archives: &Archives, folder: &Folder) -> Result<()> {
    let mut changes = Changes::default();
    for (path, change) in archives.changes.of(Area::Work) {
        if let Some(path) = change.after.as_ref().and_then(|it| harmless(path, it)) {
            let after = change.after.clone();
            changes.add(
                Area::Work,
                path,
                Change {
                    before: None,
                    after,
                },
            );
        }
    }
    restore::apply(archives, &changes, Area::Work, folder, true)
}

/// The path to write an entry to, if any.
fn harmless(path: &Path, state: &State) -> Option<PathBuf> {
    let is_git = |name: &OsStr| [".git", "git~1", SAVED_GIT].contains(&folded(name).as_str());
    let inside: Vec<_> = path
        .iter()
        .skip_while(|it| !is_git(it))
        .map(folded)
        .collect();
    let is_history = matches!(state, State::File { .. }) && is_object_or_ref(&inside);
    if !inside.is_empty() && !is_history {
        return None;
    }
    let names = path
        .iter()
        .map(|it| if is_git(it) { SAVED_GIT.as_ref() } else { it });
    let mut path = PathBuf::from_iter(names);
    // Any folder with a HEAD can be a bare repository.
    if !state.is_dir() && folded(path.file_name()?) == "head" {
        path.as_mut_os_string().push(".saved");
    }
    Some(path)
}

fn is_object_or_ref(names: &[String]) -> bool {
    let names: Vec<_> = names.iter().map(String::as_str).collect();
    match names.as_slice() {
        [.., "head" | "packed-refs"] => true,
        [.., "objects", folder, _] if folder.len() == 2 || *folder == "pack" => true,
        names => names.contains(&"refs"),
    }
}

/// A name as the most lenient file systems compare it.
fn folded(name: &OsStr) -> String {
    let is_ignored = |it| matches!(it, '\u{200c}'..='\u{206f}' | '\u{feff}');
    let name = name
        .to_string_lossy()
        .to_lowercase()
        .replace(is_ignored, "");
    name.trim_end_matches(['.', ' ']).to_owned()
}
