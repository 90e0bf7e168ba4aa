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
use crate::secrets::{Masked, Secrets};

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
    secrets: &Secrets,
) -> Result<File> {
    let blobs = blobs(changes, scanners);
    let mut masked = Masked::default();
    for blob in blobs.iter().filter(|_| !secrets.values.is_empty()) {
        let searched = masked.search(blob.sha256, blob.open()?, &secrets.values);
        searched.with_context(|| blob.archiving())?;
    }
    if let Some(key) = &secrets.key {
        masked.seal(key)?;
    }
    let file = tempfile::tempfile().context("creating a temporary file")?;
    let mut tar = tar::Builder::new(GzEncoder::new(file.try_clone()?, Compression::new(2)));
    let manifest = manifest::write(changes, notes, &masked)?;
    append(&mut tar, "manifest.json", manifest.len() as u64, &*manifest)?;
    for blob in &blobs {
        let (name, mut content) = (format!("blobs/{}", blob.sha256), Hashing::new(blob.open()?));
        let hidden = masked.hiding(blob.sha256, &mut content);
        append(&mut tar, &name, blob.size, hidden).with_context(|| blob.archiving())?;
        ensure!(
            content.finish() == blob.sha256,
            "{:?} changed while it was saved",
            blob.path
        );
        ensure!(file.metadata()?.len() <= max_bytes, TooLarge);
    }
    tar.into_inner()?.finish()?.rewind()?;
    ensure!(file.metadata()?.len() <= max_bytes, TooLarge);
    Ok(file)
}

/// A new content, and one of the files that have it.
struct Blob<'a> {
    scanner: &'a Scanner,
    path: &'a Path,
    size: u64,
    sha256: &'a str,
}

impl Blob<'_> {
    fn open(&self) -> Result<io::Take<File>> {
        let file = self.scanner.root.read(self.path);
        Ok(file.with_context(|| self.archiving())?.take(self.size))
    }

    fn archiving(&self) -> String {
        format!("archiving {:?}", self.path)
    }
}

fn blobs<'a>(changes: &'a Changes, scanners: &[&'a Scanner]) -> Vec<Blob<'a>> {
    let (mut blobs, mut seen) = (Vec::new(), HashSet::new());
    for scanner in scanners {
        for (path, change) in oldest_first(changes, scanner) {
            if let Some(State::File { size, sha256, .. }) = &change.after
                && seen.insert(sha256)
            {
                blobs.push(Blob {
                    scanner,
                    path,
                    size: *size,
                    sha256,
                });
            }
        }
    }
    blobs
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
    /// Where each starts, and what it has masked.
    starts: Vec<(u64, Masked)>,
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
        let (changes, notes, masked) = read().context("reading an archive of the workspace")?;
        self.starts.push((start, masked));
        self.changes.append(&changes);
        self.weight = self.weight.saturating_add(changes.weight());
        self.notes = notes;
        Ok(())
    }

    /// Decrypts the masked secrets, so that a restore writes them. Returns them.
    pub fn unseal(&mut self, key: &str) -> Result<Vec<String>> {
        let mut values = Vec::new();
        for (_, masked) in self.starts.iter_mut().filter(|it| !it.1.is_empty()) {
            let unsealed = masked.unseal(key);
            unsealed.context("reading the secrets of a workspace's archive")?;
            values.extend_from_slice(&masked.values);
        }
        Ok(values)
    }

    /// Whether the archives have this file with asterisks in place of a secret.
    pub fn masks(&self, change: &Change) -> bool {
        matches!(&change.after, Some(State::File { sha256, .. })
            if self.starts.iter().any(|it| it.1.has(sha256)))
    }

    /// Calls `take` with the name and the content of each blob, and whether it was masked.
    pub(crate) fn blobs(
        &self,
        mut take: impl FnMut(&str, &mut dyn Read, bool) -> Result<()>,
    ) -> Result<()> {
        for (start, masked) in &self.starts {
            for member in self.open(*start)?.entries()? {
                let mut member = member?;
                let name = String::from_utf8_lossy(&member.path_bytes()).into_owned();
                if let Some(sha256) = name.strip_prefix("blobs/") {
                    let mut content = masked.showing(sha256, &mut member);
                    take(sha256, &mut content, masked.has(sha256))?;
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
