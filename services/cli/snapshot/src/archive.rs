//! Archives: gzipped tar files with `manifest.json`, and then `blobs/SHA256` for each new content.

use std::collections::HashSet;
use std::fmt;
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::path::Path;

use anyhow::{Context, Result, ensure};
use flate2::{Compression, read::GzDecoder, write::GzEncoder};
use serde_json::Value;

use crate::changes::{Change, Changes, State};
use crate::content::Hashing;
use crate::manifest;
use crate::scan::Scanner;

/// The changes do not fit into the size limit.
#[derive(Debug)]
pub struct TooLarge;

impl fmt::Display for TooLarge {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("the changes exceed the task's limit of 1 GiB")
    }
}

impl std::error::Error for TooLarge {}

/// Writes changes that these scanners have just found to a temporary file.
pub fn write_archive(
    changes: &Changes,
    scanners: &[&Scanner],
    notes: Value,
    max_bytes: u64,
) -> Result<File> {
    let file = tempfile::tempfile().context("creating a temporary file")?;
    let mut tar = tar::Builder::new(GzEncoder::new(file.try_clone()?, Compression::new(2)));
    let manifest = manifest::write(changes, notes)?;
    append(&mut tar, "manifest.json", manifest.len() as u64, &*manifest)?;
    let mut written = HashSet::new();
    for scanner in scanners {
        for (path, change) in oldest_first(changes, scanner) {
            if let Some(State::File { size, sha256, .. }) = &change.after
                && written.insert(sha256)
            {
                let archiving = || format!("archiving {path:?}");
                let content = scanner.root.read(path).with_context(archiving)?;
                let mut content = Hashing::new(content.take(*size));
                append(&mut tar, &format!("blobs/{sha256}"), *size, &mut content)
                    .with_context(archiving)?;
                ensure!(
                    content.finish() == *sha256,
                    "{path:?} changed while it was saved"
                );
                ensure!(file.metadata()?.len() <= max_bytes, TooLarge);
            }
        }
    }
    tar.into_inner()?.finish()?.rewind()?;
    ensure!(file.metadata()?.len() <= max_bytes, TooLarge);
    Ok(file)
}

/// A restore writes the files in this order, which tells `make` what is out of date.
fn oldest_first<'a>(changes: &'a Changes, scanner: &Scanner) -> Vec<(&'a Path, &'a Change)> {
    let modified = |path: &Path| scanner.root.read(path)?.metadata()?.modified();
    let mut sorted = Vec::from_iter(changes.of(scanner.area));
    sorted.sort_by_cached_key(|(path, _)| modified(path).ok());
    sorted
}

fn append(
    tar: &mut tar::Builder<impl Write>,
    name: &str,
    size: u64,
    content: impl Read,
) -> io::Result<()> {
    let mut header = tar::Header::new_ustar();
    header.set_size(size);
    header.set_mode(0o644);
    tar.append_data(&mut header, name, content)
}

/// A workspace's archives, one after another in a temporary file.
pub struct Archives {
    file: File,
    starts: Vec<u64>,
    /// Their combined effect.
    pub changes: Changes,
    /// Those of the last archive.
    pub notes: Value,
    /// The sum of each archive's [`Changes::weight`].
    pub weight: u64,
}

impl Archives {
    pub fn new() -> Result<Self> {
        Ok(Self {
            file: tempfile::tempfile().context("creating a temporary file")?,
            starts: Vec::new(),
            changes: Changes::default(),
            notes: Value::Null,
            weight: 0,
        })
    }

    /// Adds the next archive.
    pub fn add(&mut self, mut archive: File) -> Result<()> {
        let start = self.file.seek(SeekFrom::End(0))?;
        archive.rewind()?;
        io::copy(&mut archive, &mut self.file)?;
        let read = || {
            manifest::read(
                self.open(start)?
                    .entries()?
                    .next()
                    .context("it is empty")??,
            )
        };
        let (changes, notes) = read().context("reading an archive of the workspace")?;
        self.starts.push(start);
        self.changes.append(&changes);
        self.weight = self.weight.saturating_add(changes.weight());
        self.notes = notes;
        Ok(())
    }

    /// Calls `take` with the name and the content of each blob.
    pub(crate) fn blobs(
        &self,
        mut take: impl FnMut(&str, &mut dyn Read) -> Result<()>,
    ) -> Result<()> {
        for start in &self.starts {
            for member in self.open(*start)?.entries()? {
                let mut member = member?;
                let name = String::from_utf8_lossy(&member.path_bytes()).into_owned();
                if let Some(sha256) = name.strip_prefix("blobs/") {
                    take(sha256, &mut member)?;
                }
            }
        }
        Ok(())
    }

    fn open(&self, start: u64) -> io::Result<tar::Archive<GzDecoder<&File>>> {
        (&self.file).seek(SeekFrom::Start(start))?;
        Ok(tar::Archive::new(GzDecoder::new(&self.file)))
    }
}
