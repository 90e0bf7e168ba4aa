//! Finds the report files that a command has written. One that the repository has committed, or that
//! an earlier command has left, does not count.

use std::fs::{self, Metadata};
use std::io::Read;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use devart_snapshot::Folder;
use globset::{GlobBuilder, GlobSet, GlobSetBuilder};

use super::{PREFIX, Reader, jest, junit};

/// For all reports of one command.
const MAX_BYTES: u64 = 64 << 20;
/// Where Maven and Gradle write theirs.
const USUAL: [&str; 3] = [
    "**/surefire-reports/TEST-*.xml",
    "**/failsafe-reports/TEST-*.xml",
    "**/test-results/**/TEST-*.xml",
];
const UNSEARCHED: [&str; 4] = [".git", ".venv", ".tox", "node_modules"];

/// A time by the clock of the file system. Unlike that of a modification, no program can set it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Moment(i64, i64);

impl Moment {
    pub fn now(directory: &Path) -> std::io::Result<Self> {
        Ok(Self::of(&tempfile::tempfile_in(directory)?.metadata()?))
    }

    fn of(file: &Metadata) -> Self {
        Self(file.ctime(), file.ctime_nsec())
    }
}

/// Returns whether a file matches one of the repository's own patterns.
pub(super) fn read(
    reader: &mut Reader,
    directory: &Path,
    patterns: &[String],
    since: Moment,
) -> Result<bool> {
    let (own, usual) = (set(patterns)?, set(&USUAL)?);
    let (work, temporary) = (directory.join("work"), directory.join("tmp"));
    let is_named = |path: &Path| path.to_str().is_some_and(|it| it.starts_with(PREFIX));
    let mut found = Vec::new();
    find(
        &work,
        true,
        &|it| own.is_match(it) || usual.is_match(it),
        since,
        &mut found,
    );
    let has_own = found.iter().any(|it| own.is_match(&it.2));
    find(&temporary, false, &is_named, since, &mut found);
    found.sort();
    let mut room = MAX_BYTES;
    for (_, root, path) in found {
        let mut bytes = Vec::new();
        let size = Folder::open(root)?
            .read(&path)?
            .take(room + 1)
            .read_to_end(&mut bytes)?;
        ensure!(size as u64 <= room, "its reports have more than 64 MiB");
        room -= size as u64;
        let text = String::from_utf8_lossy(&bytes);
        let text = text.trim_start_matches('\u{feff}').trim_start();
        // The modules of a project can have classes with the same name.
        let folder = path.parent().filter(|_| usual.is_match(&path));
        let folder = folder.and_then(Path::to_str).unwrap_or_default();
        let module = folder
            .rsplit_once("/target/")
            .or(folder.rsplit_once("/build/"));
        match text.starts_with('{') {
            true => jest::read(reader, text),
            false => junit::read(reader, module.map_or("", |it| it.0), text),
        }
        .with_context(|| format!("{} is not a valid report", path.display()))?;
        reader.has_report = true;
    }
    Ok(has_own)
}

fn set(patterns: &[impl AsRef<str>]) -> Result<GlobSet> {
    let mut set = GlobSetBuilder::new();
    for pattern in patterns {
        set.add(
            GlobBuilder::new(pattern.as_ref())
                .literal_separator(true)
                .build()?,
        );
    }
    Ok(set.build()?)
}

/// Follows no link.
fn find<'a>(
    root: &'a Path,
    is_recursive: bool,
    is_wanted: &dyn Fn(&Path) -> bool,
    since: Moment,
    found: &mut Vec<(Moment, &'a Path, PathBuf)>,
) {
    let mut folders = vec![PathBuf::new()];
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(root.join(&folder))
            .into_iter()
            .flatten()
            .flatten()
        {
            let (name, kind) = (entry.file_name(), entry.file_type());
            let path = folder.join(&name);
            match kind {
                Ok(it)
                    if it.is_dir() && is_recursive && !UNSEARCHED.iter().any(|it| name == *it) =>
                {
                    folders.push(path);
                }
                Ok(it) if it.is_file() && is_wanted(&path) => {
                    let changed = entry.metadata().ok().map(|it| Moment::of(&it));
                    found.extend(changed.filter(|it| *it >= since).map(|it| (it, root, path)));
                }
                _ => (),
            }
        }
    }
}
