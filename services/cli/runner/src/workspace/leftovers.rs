//! Without `--workspace`: saves the files that a successful command has left outside `outputs/`,
//! which would be deleted with its directory. They are no outputs, which a customer may read.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::Instant;

use anyhow::{Result, anyhow};
use devart_snapshot::{Area, Changes, Scanner, Secrets, Selection, TooLarge, write_archive};
use serde_json::Value;
use tokio::task::block_in_place;

use super::store::Store;
use super::tracker::Snapshot;
use crate::api::Api;
use crate::leases::Lease;
use crate::secrets;

/// The workspace's name. Opening `runner` would void the task's unused approvals.
const NAME: &str = "leftovers";
/// Nobody has asked to store them, so they get no more room than a task's files.
const MAX_BYTES: u64 = 100 << 20;
const MAX_NAMED: usize = 10;

pub struct Leftovers {
    scanner: Scanner,
    /// The excluded folders that the setup has made.
    left_out: BTreeSet<PathBuf>,
}

impl Leftovers {
    /// The files in `work` are not the command's, unless an earlier attempt has left them there.
    pub fn watch(work: &Path, selection: Selection, is_resumed: bool) -> Result<Self> {
        let mut scanner = Scanner::new(Area::Work, work, selection)?;
        if !is_resumed {
            block_in_place(|| scanner.scan())?;
        }
        let left_out = scanner.left_out.clone();
        Ok(Self { scanner, left_out })
    }

    /// `folder` has `outputs/`. The log names what was saved, and what was not.
    pub async fn save(
        mut self,
        api: &Api,
        lease: Lease,
        folder: &Path,
        secrets: &[String],
    ) -> Result<()> {
        let (taken, outputs) = (Instant::now(), folder.join("outputs"));
        let mut changes = block_in_place(|| self.scanner.scan())?;
        changes.forget(&[outputs.clone()].into());
        let log = async |note: String| lease.log(api, &secrets::masked(&note, secrets)).await;
        let left_out = self.scanner.left_out.difference(&self.left_out);
        let left_out = left_out.filter(|it| !it.starts_with(&outputs));
        if let Some(paths) = named(left_out.map(PathBuf::as_path)) {
            log(format!("files at excluded paths were not saved: {paths}")).await;
        }
        let Some(made) = made(&changes) else {
            return Ok(());
        };
        let store = Store {
            api: api.clone(),
            lease,
            name: NAME,
        };
        let room = store.open(None).await?.room_bytes.min(MAX_BYTES);
        let secrets = Secrets {
            values: secrets.to_vec(),
            key: None,
        };
        let writing = || write_archive(&changes, &[&self.scanner], Value::Null, room, &secrets);
        let archive = block_in_place(writing).map_err(|error| match error.is::<TooLarge>() {
            true => anyhow!(
                "they exceed 100 MiB, and the largest are in {}. Write temporary files to \
                 $TMPDIR, or leave a folder out with --exclude NAME",
                changes.largest_folders()
            ),
            false => error,
        })?;
        let snapshot = Snapshot::new(archive, false, &changes);
        store.save(snapshot, taken, false).await?;
        let (outputs, id) = (outputs.display(), lease.task_id);
        log(format!(
            "the command left {made} outside {outputs}/. To get them, run `devart task download \
             {id}`"
        ))
        .await;
        Ok(())
    }
}

/// Names what the command has made. `git status` also writes to `.git`, but adds no object.
fn made(changes: &Changes) -> Option<String> {
    let files = changes.files().filter(|it| it.1 != "deleted");
    let is_object = |path: &Path| path.ancestors().any(|it| it.ends_with(".git/objects"));
    let has_commits = changes
        .of(Area::Work)
        .any(|(path, change)| change.size() > 0 && is_object(path));
    named(files.map(|it| it.0)).or(has_commits.then(|| "commits".to_owned()))
}

/// `None` if there are no paths.
fn named<'a>(mut paths: impl Iterator<Item = &'a Path>) -> Option<String> {
    let first = paths.by_ref().take(MAX_NAMED);
    let first = Vec::from_iter(first.map(|it| it.display().to_string())).join(", ");
    match paths.count() {
        0 => Some(first).filter(|it| !it.is_empty()),
        more => Some(format!("{first} and {more} more")),
    }
}
