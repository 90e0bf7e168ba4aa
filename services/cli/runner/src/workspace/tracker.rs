//! Decides what each save contains: the latest changes, or all of them.

use std::fs::File;
use std::path::Path;

use anyhow::Result;
use devart_snapshot::{Changes, Scanner, Secrets, TooLarge, write_archive};
use serde_json::{Value, json};

/// A restore makes one request for each archive.
const MAX_ARCHIVES: usize = 200;
/// The API's limit for the list on the task's page.
const MAX_LISTED: usize = 1000;

pub struct Snapshot {
    pub archive: File,
    /// It replaces all earlier archives.
    pub is_full: bool,
    pub files: Vec<Value>,
}

impl Snapshot {
    pub fn new(archive: File, is_full: bool, changes: &Changes) -> Self {
        let files = changes.files().take(MAX_LISTED).map(
            |(path, status, size)| json!({"path": shortened(path), "status": status, "size": size}),
        );
        Self {
            archive,
            is_full,
            files: files.collect(),
        }
    }
}

/// The archives that the server has.
#[derive(Default)]
pub struct Stored {
    pub count: usize,
    pub weight: u64,
    pub bytes: u64,
}

pub struct Tracker {
    pub work: Scanner,
    pub session: Scanner,
    /// Everything that differs from the directory after `--setup`.
    pub changes: Changes,
    pub stored: Stored,
    /// Whether the stored archives add up to `changes`. After an error that is unknown.
    pub is_in_sync: bool,
    pub room_bytes: u64,
    pub secrets: Secrets,
}

impl Tracker {
    /// Returns the changes since the previous scan.
    pub fn scan(&mut self) -> Result<Changes> {
        let mut latest = Changes::default();
        for scanner in [&mut self.work, &mut self.session] {
            let found = scanner.scan()?;
            self.changes.append(&found);
            latest.append(&found);
        }
        // Only a full save can take back what earlier ones have stored.
        let forgotten = std::mem::take(&mut self.work.forgotten);
        self.is_in_sync &= !self.changes.forget(&forgotten);
        Ok(latest)
    }

    pub fn snapshot(&mut self, latest: &Changes, notes: &Value) -> Result<Snapshot> {
        let is_wasteful = self.stored.count >= MAX_ARCHIVES
            || self.stored.weight + latest.weight() > self.changes.weight() * 3 / 2;
        if self.is_in_sync && !is_wasteful {
            match self.archive(Some(latest), notes) {
                Err(error) if error.is::<TooLarge>() && self.stored.count > 0 => (),
                snapshot => return snapshot,
            }
        }
        self.archive(None, notes)
    }

    fn archive(&mut self, latest: Option<&Changes>, notes: &Value) -> Result<Snapshot> {
        let (changes, is_full) = (latest.unwrap_or(&self.changes), latest.is_none());
        let room = self.room_bytes + if is_full { self.stored.bytes } else { 0 };
        let scanners = [&self.work, &self.session];
        let archive = write_archive(changes, &scanners, notes.clone(), room, &self.secrets)?;
        if is_full {
            self.stored = Stored::default();
        }
        let bytes = archive.metadata()?.len();
        self.room_bytes = room - bytes;
        self.stored.count += 1;
        self.stored.weight += changes.weight();
        self.stored.bytes += bytes;
        Ok(Snapshot::new(archive, is_full, changes))
    }
}

/// Keeps the list of files within the 1 MiB of a request. JSON takes up to six bytes per character.
fn shortened(path: &Path) -> String {
    let path = path.to_string_lossy();
    match json!(path).to_string().len() > 900 {
        true => path.chars().take(150).chain(['…']).collect(),
        false => path.into_owned(),
    }
}
