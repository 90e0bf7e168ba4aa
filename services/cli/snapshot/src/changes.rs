//! How paths have changed.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use crate::git;

/// The folder that a path is relative to.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Area {
    #[default]
    Work,
    /// The state directory of the runner's command.
    Session,
}

/// What a path holds.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "lowercase")]
pub enum State {
    File {
        mode: u32,
        size: u64,
        sha256: String,
    },
    Link {
        target: String,
        #[serde(skip_serializing_if = "Option::is_none")]
        target_hex: Option<String>,
    },
    Dir {
        mode: u32,
    },
}

impl State {
    pub fn is_dir(&self) -> bool {
        matches!(self, Self::Dir { .. })
    }

    /// The state without its mode, which depends on the machine's umask.
    pub(crate) fn content(&self) -> (&str, &str) {
        match self {
            Self::File { sha256, .. } => ("file", sha256),
            Self::Link { target, target_hex } => ("link", target_hex.as_ref().unwrap_or(target)),
            Self::Dir { .. } => ("dir", ""),
        }
    }
}

/// `None` means that the path does not exist.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Change {
    pub before: Option<State>,
    pub after: Option<State>,
}

impl Change {
    /// The size of the new content.
    pub fn size(&self) -> u64 {
        match self.after {
            Some(State::File { size, .. }) => size,
            _ => 0,
        }
    }

    /// What happened to the file or link. `None` for a folder.
    fn status(&self) -> Option<&'static str> {
        match [&self.before, &self.after].map(|it| it.as_ref().is_some_and(|it| !it.is_dir())) {
            [false, true] => Some("added"),
            [true, true] => Some("modified"),
            [true, false] => Some("deleted"),
            [false, false] => None,
        }
    }
}

/// Changes by path. A folder comes before its entries.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Changes(BTreeMap<(Area, PathBuf), Change>);

impl Changes {
    /// Adds a change that happened after the others.
    pub(crate) fn add(&mut self, area: Area, path: PathBuf, mut change: Change) {
        let key = (area, path);
        if let Some(earlier) = self.0.remove(&key) {
            change.before = earlier.before;
        }
        if change.before != change.after {
            self.0.insert(key, change);
        }
    }

    pub fn append(&mut self, later: &Self) {
        for ((area, path), change) in &later.0 {
            self.add(*area, path.clone(), change.clone());
        }
    }

    /// Removes the changes of the working directory at and below these paths. Returns whether
    /// there were any.
    pub fn forget(&mut self, paths: &BTreeSet<PathBuf>) -> bool {
        let count = self.0.len();
        if !paths.is_empty() {
            self.0.retain(|(area, path), _| {
                *area != Area::Work || !path.ancestors().any(|it| paths.contains(it))
            });
        }
        self.0.len() < count
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn of(&self, area: Area) -> impl DoubleEndedIterator<Item = (&Path, &Change)> {
        let changes = self.0.iter().filter(move |(key, _)| key.0 == area);
        changes.map(|(key, change)| (key.1.as_path(), change))
    }

    /// The path, status and size of the files and links outside `.git` and the session.
    pub fn files(&self) -> impl Iterator<Item = (&Path, &'static str, u64)> {
        self.outside_git()
            .filter_map(|(path, it)| Some((path, it.status()?, it.size())))
    }

    /// Identifies the result of the changes outside `.git` and the session.
    pub fn digest(&self) -> String {
        let mut hasher = Sha256::new();
        for (path, change) in self.outside_git() {
            let (kind, content) = change
                .after
                .as_ref()
                .map(State::content)
                .unwrap_or_default();
            hasher.update(path.as_os_str().as_encoded_bytes());
            hasher.update(format!("\0{kind}\0{content}\0"));
        }
        hex::encode(hasher.finalize())
    }

    pub(crate) fn outside_git(&self) -> impl Iterator<Item = (&Path, &Change)> {
        self.of(Area::Work)
            .filter(|(path, _)| !git::is_internal(path))
    }

    /// Estimates the size of their archive, if the content cannot be compressed.
    pub fn weight(&self) -> u64 {
        const OVERHEAD: u64 = 200;
        let sizes = self.0.values().map(|it| it.size().saturating_add(OVERHEAD));
        sizes.fold(OVERHEAD, u64::saturating_add)
    }

    /// Names the folders with the most new content, up to two levels deep.
    pub fn largest_folders(&self) -> String {
        let mut sizes = BTreeMap::<String, u64>::new();
        for ((area, path), change) in self.0.iter().filter(|(_, it)| it.size() > 0) {
            let folder: PathBuf = path.parent().into_iter().flatten().take(2).collect();
            let name = match area {
                Area::Session => "the session".to_owned(),
                Area::Work if folder.as_os_str().is_empty() => path.display().to_string(),
                Area::Work => format!("{}/", folder.display()),
            };
            *sizes.entry(name).or_default() += change.size();
        }
        let mut sizes = Vec::from_iter(sizes);
        sizes.sort_by_key(|(_, size)| std::cmp::Reverse(*size));
        let named = sizes.iter().take(5);
        let named = named.map(|(name, size)| format!("{name} ({:.1} MB)", *size as f64 / 1e6));
        Vec::from_iter(named).join(", ")
    }
}
