//! Finds what has changed in a folder since the previous scan.

mod checkout;
mod generated;

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::ffi::{OsStr, OsString};
use std::io;
use std::path::{Path, PathBuf};
use std::time::{Duration, UNIX_EPOCH};

use anyhow::{Context, Result, ensure};
use rustix::fs::{FileType, Stat, fstat, readlinkat};

use crate::changes::{Area, Change, Changes, State};
use crate::content::Hashing;
use crate::folder::{Folder, kind};
use crate::git::{self, Index};
use crate::manifest;
use generated::Generated;

/// The names of folders with dependencies and caches.
pub const DEFAULT_EXCLUDED: [&str; 5] = [
    "node_modules",
    ".venv",
    "target",
    "__pycache__",
    ".pytest_cache",
];
/// Bounds the stack and the number of open folders.
pub(crate) const MAX_DEPTH: usize = 200;

/// The part of a folder that is scanned.
pub enum Selection {
    /// In folders with these names, only what git tracks.
    Except(Vec<String>),
    /// For a turn: in `excluded` folders, dependencies and large ignored folders, only what git
    /// tracks. Folders with a `kept` name are scanned even if git ignores them.
    Checkout {
        excluded: Vec<String>,
        kept: Vec<String>,
    },
    /// These paths, with everything in them.
    Only(Vec<PathBuf>),
}

impl Selection {
    fn excludes(&self, name: &OsStr) -> bool {
        match self {
            Self::Except(excluded) | Self::Checkout { excluded, .. } => {
                excluded.iter().any(|it| name == it.as_str())
            }
            Self::Only(_) => false,
        }
    }

    fn is_checkout(&self) -> bool {
        matches!(self, Self::Checkout { .. })
    }
}

/// An entry with the same stamp has not changed.
#[derive(Clone, Copy, PartialEq)]
struct Stamp([i128; 4]);

impl Stamp {
    /// `None` if the entry is so new that another edit could get the same timestamps.
    fn of(stat: &Stat, now: Duration) -> Option<Self> {
        const SECOND: i128 = 1_000_000_000;
        let changed = i128::from(stat.st_ctime) * SECOND + i128::from(stat.st_ctime_nsec);
        let modified = i128::from(stat.st_mtime) * SECOND + i128::from(stat.st_mtime_nsec);
        let tick = if stat.st_ctime_nsec == 0 {
            3 * SECOND
        } else {
            SECOND / 20
        };
        let stamp = Self([changed, modified, stat.st_size.into(), stat.st_ino.into()]);
        (changed + tick < now.as_nanos() as i128).then_some(stamp)
    }
}

/// An entry as it was last seen. One that is left out has no state.
#[derive(Default)]
struct Node {
    state: Option<State>,
    stamp: Option<Stamp>,
    is_generated: bool,
    children: BTreeMap<OsString, Node>,
}

/// The folder that a scan is in.
#[derive(Clone, Copy)]
struct Place<'a> {
    folder: &'a Folder,
    path: &'a Path,
    repository: Option<&'a Path>,
    /// The excluded folder that it is in.
    excluded: Option<&'a Path>,
}

/// A folder, and what it held at the previous scan.
pub struct Scanner {
    pub(crate) area: Area,
    pub(crate) root: Folder,
    path: PathBuf,
    selection: Selection,
    tree: Node,
    started: Duration,
    is_first: bool,
    /// By repository. They are dropped when their stamps change.
    indexes: HashMap<PathBuf, (Option<Stamp>, Option<Index>)>,
    repositories: Vec<PathBuf>,
    changes: Changes,
    generated: Generated,
    /// Paths that were scanned and are now left out. The caller removes their earlier changes.
    pub forgotten: BTreeSet<PathBuf>,
    /// The excluded folders in which the last scan left something out, and git configurations
    /// with credentials.
    pub left_out: BTreeSet<PathBuf>,
}

impl Scanner {
    pub fn new(area: Area, path: &Path, selection: Selection) -> Result<Self> {
        Ok(Self {
            area,
            root: Folder::open(path).with_context(|| format!("opening {path:?}"))?,
            path: path.canonicalize()?,
            selection,
            tree: Node::default(),
            started: Duration::ZERO,
            is_first: true,
            indexes: HashMap::new(),
            repositories: Vec::new(),
            changes: Changes::default(),
            generated: Generated::default(),
            forgotten: BTreeSet::new(),
            left_out: BTreeSet::new(),
        })
    }

    /// The changes since the last successful scan. The first scan finds everything added.
    pub fn scan(&mut self) -> Result<Changes> {
        self.started = UNIX_EPOCH.elapsed()?;
        self.left_out.clear();
        self.repositories.clear();
        // The command may have replaced the folder.
        self.root = Folder::open(&self.path).with_context(|| format!("opening {:?}", self.path))?;
        let folder = &Folder(self.root.0.try_clone()?);
        let place = Place {
            folder,
            path: Path::new(""),
            repository: None,
            excluded: None,
        };
        let mut tree = std::mem::take(&mut self.tree);
        let walked = self.walk(place, &mut tree);
        (self.tree, self.is_first) = (tree, false);
        walked.map(|()| std::mem::take(&mut self.changes))
    }

    /// Fails if the last scan found a path neither as a change found it nor as it left it. `.git`
    /// is not compared, because it differs in every clone.
    pub fn check(&self, changes: &Changes) -> Result<()> {
        for (path, change) in changes.outside_git() {
            let node = path
                .iter()
                .try_fold(&self.tree, |it, name| it.children.get(name));
            let found = node.and_then(|it| it.state.as_ref()).map(State::content);
            let known = [&change.before, &change.after].map(|it| it.as_ref().map(State::content));
            ensure!(
                known.contains(&found),
                "{path:?} is not as the earlier attempt found it"
            );
        }
        Ok(())
    }

    fn walk(&mut self, mut place: Place, node: &mut Node) -> Result<()> {
        let path = place.path;
        ensure!(
            path.iter().count() < MAX_DEPTH,
            "{path:?} is nested too deeply"
        );
        let stamp = Stamp::of(&fstat(&place.folder.0)?, self.started);
        if stamp.is_none() || stamp != node.stamp {
            let names = place
                .folder
                .names()
                .with_context(|| format!("listing {path:?}"))?;
            let mut gone = std::mem::take(&mut node.children);
            for name in names {
                let child = gone.remove(&name).unwrap_or_default();
                node.children.insert(name, child);
            }
            for (name, mut child) in gone {
                self.set(&path.join(name), &mut child, None);
            }
            node.stamp = stamp;
        }
        if node.children.contains_key(OsStr::new(".git")) {
            (place.repository, place.excluded) = (Some(path), None);
            self.enter_repository(path);
        }
        if let (Selection::Checkout { kept, .. }, None) = (&self.selection, place.excluded) {
            let generated = self.generated.find(place.folder, path, node, kept);
            for (name, child) in &mut node.children {
                let is_generated = generated.contains(name);
                if is_generated && !child.is_generated {
                    self.forget(place.repository, &path.join(name), child);
                }
                child.is_generated = is_generated;
            }
        }
        node.children
            .iter_mut()
            .try_for_each(|(name, child)| self.visit(place, name, child))
    }

    /// Stops scanning the untracked part of an entry, without recording a deletion.
    fn forget(&mut self, repository: Option<&Path>, path: &Path, node: &mut Node) {
        if self.is_tracked(repository, path) {
            for (name, child) in &mut node.children {
                self.forget(repository, &path.join(name), child);
            }
        } else if std::mem::take(node).state.is_some() {
            self.forgotten.insert(path.to_owned());
        }
    }

    fn is_tracked(&mut self, repository: Option<&Path>, path: &Path) -> bool {
        repository.is_some_and(|repository| {
            let inside = path.strip_prefix(repository).unwrap_or(path);
            self.index(repository).is_none_or(|it| it.tracks(inside))
        })
    }

    fn visit(&mut self, place: Place, name: &OsStr, node: &mut Node) -> Result<()> {
        let reading = || format!("reading {:?}", place.path.join(name));
        let Some(stat) = place.folder.stat(name).with_context(reading)? else {
            self.set(&place.path.join(name), node, None);
            return Ok(());
        };
        let (stamp, is_dir) = (Stamp::of(&stat, self.started), kind(&stat).is_dir());
        if !is_dir && stamp.is_some() && stamp == node.stamp {
            return Ok(());
        }
        let path = &place.path.join(name);
        if git::is_config(path) && git::has_credentials(place.folder, name) {
            self.left_out.insert(path.clone());
            self.set(path, node, None);
            return Ok(());
        }
        let is_excluded = node.is_generated
            || (is_dir && self.selection.excludes(name) && !git::is_internal(path));
        let excluded = place.excluded.or(is_excluded.then_some(path));
        let place = Place {
            path,
            excluded,
            ..place
        };
        // An entry stays selected, or `git rm --cached` would look like a deletion.
        if node.state.is_none() && !self.selects(place, name) {
            return Ok(());
        }
        self.set(
            path,
            node,
            state(place.folder, name, &stat).with_context(reading)?,
        );
        if is_dir {
            let folder = &place.folder.child(name).with_context(reading)?;
            return self.walk(Place { folder, ..place }, node);
        }
        node.stamp = stamp;
        Ok(())
    }

    /// `place` has the entry's path, and its parent's folder.
    fn selects(&mut self, place: Place, name: &OsStr) -> bool {
        let path = place.path;
        if let Selection::Only(paths) = &self.selection {
            return paths
                .iter()
                .any(|it| it.starts_with(path) || path.starts_with(it));
        }
        let Some(excluded) = place.excluded else {
            // Tables of refs have other names in every clone, so all of them count as added.
            let is_skipped = name.as_encoded_bytes().ends_with(b".lock")
                || (self.is_first && name == "reftable");
            return !(is_skipped && git::is_internal(path));
        };
        let own_git = place
            .folder
            .child(name)
            .and_then(|it| it.stat(".git".as_ref()));
        let is_selected = self.is_tracked(place.repository, path)
            || (matches!(own_git, Ok(Some(_))) && !self.selection.is_checkout());
        if !is_selected {
            self.left_out.insert(excluded.to_owned());
        }
        is_selected
    }

    fn set(&mut self, path: &Path, node: &mut Node, after: Option<State>) {
        if !after.as_ref().is_some_and(State::is_dir) {
            node.stamp = None;
            for (name, mut child) in std::mem::take(&mut node.children) {
                self.set(&path.join(name), &mut child, None);
            }
        }
        if node.state != after {
            let before = std::mem::replace(&mut node.state, after.clone());
            self.changes
                .add(self.area, path.to_owned(), Change { before, after });
        }
    }

    fn enter_repository(&mut self, repository: &Path) {
        self.repositories.push(repository.to_owned());
        let known = self.indexes.get(repository).and_then(|it| it.0);
        if known.is_none() || known != self.index_stamp(repository) {
            self.indexes.remove(repository);
        }
    }

    fn index_stamp(&self, repository: &Path) -> Option<Stamp> {
        let path = git::index_path(&self.root, &self.path, repository)?;
        Stamp::of(&fstat(self.root.read(path).ok()?).ok()?, self.started)
    }

    fn index(&mut self, repository: &Path) -> Option<&Index> {
        if !self.indexes.contains_key(repository) {
            let stamp = self.index_stamp(repository);
            let wanted = |path: &Path| {
                self.selection.is_checkout() || path.iter().any(|it| self.selection.excludes(it))
            };
            let path = git::index_path(&self.root, &self.path, repository);
            let index = path.and_then(|it| Index::read(&self.root, &it, wanted));
            self.indexes.insert(repository.to_owned(), (stamp, index));
        }
        self.indexes.get(repository)?.1.as_ref()
    }
}

/// `None` for a socket, a pipe or a device.
fn state(folder: &Folder, name: &OsStr, stat: &Stat) -> Result<Option<State>> {
    let mode = u32::try_from(i64::from(stat.st_mode) & 0o777)?;
    Ok(match kind(stat) {
        FileType::Directory => Some(State::Dir { mode }),
        FileType::Symlink => {
            let target = readlinkat(&folder.0, name, Vec::new())?;
            let (target, target_hex) = manifest::encode(target.as_bytes());
            Some(State::Link { target, target_hex })
        }
        FileType::RegularFile => {
            let mut content = Hashing::new(folder.read(name)?);
            let size = io::copy(&mut content, &mut io::sink())?;
            let sha256 = content.finish();
            Some(State::File { mode, size, sha256 })
        }
        _ => None,
    })
}
