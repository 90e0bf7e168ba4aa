//! What git has checked out. Its files are read directly, because a repository's configuration can
//! make git run any command. See gitformat-index(5).

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::io::{ErrorKind, Read};
use std::ops::Bound;
use std::os::unix::ffi::OsStrExt;
use std::path::{Component, Path, PathBuf};

use sha2::{Digest, Sha256};

use crate::folder::Folder;

const MAX_INDEX_BYTES: u64 = 256 << 20;
const MAX_TEXT_BYTES: u64 = 16 << 20;
const MAX_PATH_BYTES: usize = 0xfff;

pub fn is_internal(path: &Path) -> bool {
    path.iter().any(|it| it == ".git")
}

/// Whether the path is in the object store of a repository or submodule.
pub fn is_object(path: &Path) -> bool {
    let inside = path.iter().skip_while(|it| *it != ".git");
    inside
        .take_while(|it| *it != "refs")
        .any(|it| it == "objects")
}

/// Whether the path is the configuration of a repository or submodule.
pub fn is_config(path: &Path) -> bool {
    path.ends_with("config") && is_internal(path) && path.iter().all(|it| it != "refs")
}

/// Whether a configuration has credentials in a URL or a header.
pub fn has_credentials(folder: &Folder, config: &OsStr) -> bool {
    let text = text(folder, config.as_ref()).unwrap_or_default();
    let urls = ["http://", "https://"]
        .into_iter()
        .flat_map(|it| text.split(it).skip(1));
    let mut hosts = urls.filter_map(|it| it.split(['/', '\n']).next());
    hosts.any(|it| it.contains('@')) || text.to_lowercase().contains("extraheader")
}

/// The commit that the HEAD beside this index leads to.
pub fn head(root: &Folder, index: &Path) -> Option<String> {
    let read = |name: &str| text(root, &index.with_file_name(name));
    let head = read("HEAD")?;
    let Some(branch) = head.strip_prefix("ref: ") else {
        return Some(head);
    };
    read(branch).or_else(|| {
        let packed = read("packed-refs")?;
        let mut refs = packed.lines().filter_map(|it| it.split_once(' '));
        refs.find(|it| it.1 == branch).map(|it| it.0.to_owned())
    })
}

pub fn text(folder: &Folder, path: &Path) -> Option<String> {
    let (file, mut bytes) = (folder.read(path).ok()?, Vec::new());
    file.take(MAX_TEXT_BYTES).read_to_end(&mut bytes).ok()?;
    Some(String::from_utf8_lossy(&bytes).trim_end().to_owned())
}

/// The path of a repository's index within `root`. `None` if it is elsewhere.
pub fn index_path(root: &Folder, root_path: &Path, repository: &Path) -> Option<PathBuf> {
    let Ok(file) = root.read(repository.join(".git")) else {
        return Some(repository.join(".git/index"));
    };
    // In a submodule or a worktree, `.git` is a file that names the folder.
    let text = std::io::read_to_string(file.take(MAX_PATH_BYTES as u64)).ok()?;
    let named = repository.join(text.strip_prefix("gitdir: ")?.trim_end());
    let mut path = PathBuf::new();
    for part in named.strip_prefix(root_path).unwrap_or(&named).components() {
        match part {
            Component::Normal(name) => path.push(name),
            Component::ParentDir if path.pop() => (),
            Component::CurDir => (),
            _ => return None,
        }
    }
    Some(path.join("index"))
}

#[derive(Default)]
pub struct Index {
    paths: BTreeSet<PathBuf>,
    /// Of the paths and their object ids.
    pub digest: Sha256,
    pub entries: usize,
}

impl Index {
    /// Keeps only the paths that are `wanted`. `None` if the index is split or unreadable.
    pub fn read(root: &Folder, path: &Path, wanted: impl Fn(&Path) -> bool) -> Option<Self> {
        let mut bytes = Vec::new();
        match root.read(path) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Some(Self::default()),
            file => file
                .ok()?
                .take(MAX_INDEX_BYTES)
                .read_to_end(&mut bytes)
                .ok()?,
        };
        // The index does not say whether its ids are SHA-1 or SHA-256.
        [20, 32]
            .into_iter()
            .find_map(|it| Self::parse(&bytes, it, &wanted))
    }

    fn parse(bytes: &[u8], id_bytes: usize, wanted: impl Fn(&Path) -> bool) -> Option<Self> {
        let rest = &mut bytes.strip_prefix(b"DIRC")?;
        let version = number(rest, 4).filter(|it| (2..=4).contains(it))?;
        let (mut index, mut name) = (Self::default(), Vec::new());
        index.entries = number(rest, 4)?;
        for _ in 0..index.entries {
            index
                .digest
                .update(entry(rest, version, id_bytes, &mut name)?);
            index.digest.update(&name);
            let path = Path::new(OsStr::from_bytes(&name));
            if wanted(path) {
                index.paths.insert(path.to_owned());
            }
        }
        while rest.len() != id_bytes {
            rest.split_off(..4).filter(|it| it != b"link")?;
            let size = number(rest, 4)?;
            rest.split_off(..size)?;
        }
        Some(index)
    }

    /// Whether git tracks this path or one below it.
    pub fn tracks(&self, path: &Path) -> bool {
        let mut later = self
            .paths
            .range::<Path, _>((Bound::Included(path), Bound::Unbounded));
        later.next().is_some_and(|it| it.starts_with(path))
    }
}

/// Replaces `name` with the next entry's, and returns its object id.
fn entry<'a>(
    rest: &mut &'a [u8],
    version: usize,
    id_bytes: usize,
    name: &mut Vec<u8>,
) -> Option<&'a [u8]> {
    const STAT_BYTES: usize = 40;
    const HAS_MORE_FLAGS: usize = 0x4000;
    let start = rest.len();
    let id = &rest.split_off(..STAT_BYTES + id_bytes)?[STAT_BYTES..];
    let flags = number(rest, 2)?;
    if flags & HAS_MORE_FLAGS != 0 {
        number(rest, 2)?;
    }
    let dropped = if version == 4 {
        varint(rest)?
    } else {
        name.len()
    };
    name.truncate(name.len().checked_sub(dropped)?);
    let end = rest.iter().position(|it| *it == 0)?;
    name.extend(rest.split_off(..end)?);
    let padding = if version == 4 {
        1
    } else {
        8 - (start - rest.len()) % 8
    };
    rest.split_off(..padding)?;
    (name.len() == flags & MAX_PATH_BYTES).then_some(id)
}

fn number(rest: &mut &[u8], bytes: usize) -> Option<usize> {
    let digits = rest.split_off(..bytes)?.iter();
    Some(digits.fold(0, |sum, it| (sum << 8) | usize::from(*it)))
}

/// Two bytes are enough for the length of a path.
fn varint(rest: &mut &[u8]) -> Option<usize> {
    match number(rest, 1)? {
        small @ ..0x80 => Some(small),
        high => Some(((high - 0x7f) << 7) + number(rest, 1)?),
    }
}
