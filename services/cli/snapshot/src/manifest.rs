//! The first member of an archive. The SDKs write the same format.

use std::ffi::OsString;
use std::io::{BufReader, Read};
use std::os::unix::ffi::OsStringExt;
use std::path::PathBuf;

use anyhow::{Result, ensure};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::changes::{Area, Change, Changes, State};
use crate::secrets::Masked;

const VERSION: u32 = 1;
const MAX_BYTES: u64 = 256 << 20;

#[derive(Serialize, Deserialize)]
struct Manifest<M> {
    version: u32,
    entries: Vec<Entry>,
    /// What the runner tells its next attempt.
    #[serde(default)]
    notes: Value,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    masked: Option<M>,
}

#[derive(Serialize, Deserialize)]
struct Entry {
    #[serde(skip_serializing_if = "Option::is_none")]
    area: Option<Area>,
    path: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    path_hex: Option<String>,
    before: Option<State>,
    after: Option<State>,
}

pub fn write(changes: &Changes, notes: Value, masked: &Masked) -> Result<Vec<u8>> {
    let mut entries = Vec::new();
    for area in [None, Some(Area::Session)] {
        for (path, change) in changes.of(area.unwrap_or_default()) {
            let (path, path_hex) = encode(path.as_os_str().as_encoded_bytes());
            let Change { before, after } = change.clone();
            entries.push(Entry {
                area,
                path,
                path_hex,
                before,
                after,
            });
        }
    }
    let bytes = serde_json::to_vec(&Manifest {
        version: VERSION,
        entries,
        notes,
        masked: Some(masked).filter(|it| !it.is_empty()),
    })?;
    ensure!(
        bytes.len() as u64 <= MAX_BYTES,
        "too many files have changed"
    );
    Ok(bytes)
}

/// Returns the changes, the notes, and what is masked.
pub fn read(reader: impl Read) -> Result<(Changes, Value, Masked)> {
    let manifest: Manifest<Masked> =
        serde_json::from_reader(BufReader::new(reader.take(MAX_BYTES)))?;
    ensure!(
        manifest.version == VERSION,
        "it has a newer format; upgrade devart"
    );
    let mut changes = Changes::default();
    for entry in manifest.entries {
        let path = decode(&entry.path, entry.path_hex.as_deref())?;
        let mut names = path.as_os_str().as_encoded_bytes().split(|it| *it == b'/');
        ensure!(
            names.all(|it| !matches!(it, b"" | b"." | b"..")),
            "{path:?} is not a path inside the workspace"
        );
        let Entry { before, after, .. } = entry;
        changes.add(
            entry.area.unwrap_or_default(),
            path,
            Change { before, after },
        );
    }
    Ok((changes, manifest.notes, manifest.masked.unwrap_or_default()))
}

/// A name as text, and in hexadecimal too if it is not UTF-8.
pub fn encode(name: &[u8]) -> (String, Option<String>) {
    let exact = str::from_utf8(name).is_err().then(|| hex::encode(name));
    (String::from_utf8_lossy(name).into_owned(), exact)
}

pub fn decode(text: &str, exact: Option<&str>) -> Result<PathBuf> {
    Ok(match exact {
        Some(exact) => OsString::from_vec(hex::decode(exact)?).into(),
        None => text.into(),
    })
}
