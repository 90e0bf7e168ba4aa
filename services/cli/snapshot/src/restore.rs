//! Applies archived changes to a folder.

use std::collections::HashMap;
use std::io::{self, Read, Seek};
use std::path::Path;
use std::time::SystemTime;

use anyhow::{Context, Result, bail, ensure};

use crate::archive::Archives;
use crate::changes::{Area, Changes, State};
use crate::content::Hashing;
use crate::folder::{Folder, set_mode};
use crate::scan::Scanner;
use crate::{git, manifest};

/// Applies the changes of the scanner's area to its folder.
pub fn restore(archives: &Archives, scanner: &Scanner) -> Result<()> {
    apply(
        archives,
        &archives.changes,
        scanner.area,
        &scanner.root,
        false,
    )
}

/// With `accepts_masks`, a file may have asterisks in place of its secrets.
pub fn apply(
    archives: &Archives,
    changes: &Changes,
    area: Area,
    root: &Folder,
    accepts_masks: bool,
) -> Result<()> {
    let mut wanted = HashMap::<&str, Vec<_>>::new();
    for (path, change) in changes.of(area) {
        prepare(root, path, change.after.as_ref())
            .with_context(|| format!("restoring {path:?}"))?;
        if let Some(State::File { mode, sha256, .. }) = &change.after {
            wanted.entry(sha256).or_default().push((path, *mode));
        }
    }
    archives.blobs(|sha256, content, is_masked| {
        let files = wanted.remove(sha256).unwrap_or_default();
        let expected = (!(is_masked && accepts_masks)).then_some(sha256);
        write(root, &files, expected, content)
    })?;
    if let Some((path, _)) = wanted.values().flatten().next() {
        bail!("the archives lack the content of {path:?}");
    }
    for (path, change) in changes.of(area).rev() {
        if let Some(State::Dir { mode }) = change.after {
            root.edit(path, |parent, name| set_mode(&parent.child(name)?.0, mode))?;
        }
    }
    Ok(())
}

/// Does what needs no content.
fn prepare(root: &Folder, path: &Path, after: Option<&State>) -> Result<()> {
    match after {
        // Another clone may have packed its objects differently, so none is removed.
        None if git::is_object(path) || root.parent(path, false).is_err() => (),
        // It was left out when it gained credentials.
        None if git::is_config(path) => (),
        None | Some(State::File { .. }) => root.edit(path, Folder::remove)?,
        Some(State::Dir { .. }) => root.edit(path, Folder::create_folder)?,
        Some(State::Link { target, target_hex }) => {
            let target = manifest::decode(target, target_hex.as_deref())?;
            root.edit(path, |parent, name| {
                parent.remove(name)?;
                Ok(rustix::fs::symlinkat(target, &parent.0, name)?)
            })?;
        }
    }
    Ok(())
}

/// Writes one content to these paths, with their modes.
fn write(
    root: &Folder,
    files: &[(&Path, u32)],
    sha256: Option<&str>,
    content: impl Read,
) -> Result<()> {
    let Some(((path, mode), copies)) = files.split_first() else {
        return Ok(());
    };
    let create = |path: &Path, mode: u32, content: &mut dyn Read| {
        let created = root.edit(path, |parent, name| {
            // Two names can be the same file where the file system ignores case.
            if parent.stat(name)?.is_some() {
                return Err(io::ErrorKind::AlreadyExists.into());
            }
            let mut file = parent.create(name)?;
            set_mode(&file, mode)?;
            io::copy(content, &mut file)?;
            // The file system's own clock is too coarse to keep the archive's order.
            file.set_modified(SystemTime::now()).map(|()| file)
        });
        created.with_context(|| format!("restoring {path:?}"))
    };
    let mut content = Hashing::new(content);
    let mut first = create(path, *mode, &mut content)?;
    ensure!(
        sha256.is_none_or(|it| content.finish() == it),
        "the archived content of {path:?} is damaged"
    );
    for (path, mode) in copies {
        first.rewind()?;
        create(path, *mode, &mut first)?;
    }
    Ok(())
}
