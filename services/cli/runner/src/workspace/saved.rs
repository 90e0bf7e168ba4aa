//! The state that earlier attempts have saved, and whether this attempt continues from it.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use devart_snapshot::{Archives, Area, Changes, Scanner, Secrets, Selection, restore};
use serde::Deserialize;
use tokio::task::block_in_place;

use super::notes::Notes;
use super::store::{Opened, Store};
use super::tracker::{Stored, Tracker};
use super::{Options, Saver};
use crate::api::Api;
use crate::directory;
use crate::leases::Lease;
use crate::preset::Preset;
use crate::pull_request::DIFF_FILE;

const OTHER_SETUP: &str = "cannot restore the workspace. --setup must make the same files and \
    commits in every attempt, so check out a commit instead of a branch, and give new commits a \
    fixed GIT_AUTHOR_DATE and GIT_COMMITTER_DATE. To start over, create a new task";
const OWN_FILES: [&str; 2] = ["inputs", DIFF_FILE];

pub struct Saved {
    store: Store,
    opened: Opened,
    path: PathBuf,
    /// The secrets in the saved files. An earlier attempt may have had others than this one.
    pub secrets: Vec<String>,
    archives: Archives,
    bytes: u64,
    notes: Notes,
    session_paths: Vec<PathBuf>,
    /// Without a session the command starts from the top, and makes its edits again.
    has_session: bool,
    /// A turn's commit is fixed, so its scripts may make other files in each attempt, or fail.
    is_turn: bool,
}

impl Saved {
    pub async fn open(api: &Api, lease: Lease, preset: &Preset, is_turn: bool) -> Result<Self> {
        let store = Store {
            api: api.clone(),
            lease,
            name: "runner",
        };
        let usual = std::path::absolute(directory::path_of(lease.task_id))?;
        let opened = store.open(Some(&usual)).await?;
        let (mut archives, bytes) = store.download(&opened.changes).await?;
        let key = opened.secrets_key.as_deref();
        let secrets = archives.unseal(key.context("the workspace has no key")?)?;
        let mut notes = Option::<Notes>::deserialize(&archives.notes)?.unwrap_or_default();
        notes
            .later_calls
            .retain(|it| !opened.later_calls.contains(it));
        notes.later_calls.extend(opened.later_calls.clone());
        let has_session = archives.changes.of(Area::Session).any(|(path, change)| {
            path.starts_with(preset.session())
                && change.after.as_ref().is_some_and(|it| !it.is_dir())
        });
        let session_paths = preset.session_paths();
        Ok(Self {
            store,
            path: opened.path.clone().unwrap_or(usual),
            secrets,
            opened,
            archives,
            bytes,
            notes,
            session_paths,
            has_session,
            is_turn,
        })
    }

    /// The task's directory on every runner.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// `None` if the command starts from the top.
    pub fn session(&self) -> Option<&Notes> {
        self.has_session.then_some(&self.notes)
    }

    /// Takes the directory as the baseline, and then applies the saved changes if there is a session.
    /// Later saves mask `secrets`.
    pub async fn restore(mut self, options: &Options, secrets: Vec<String>) -> Result<Saver> {
        let mut tracker = block_in_place(|| self.baseline(options, secrets))?;
        let checkout = block_in_place(|| tracker.work.checkout(&OWN_FILES, !self.is_turn));
        if self.has_session {
            block_in_place(|| {
                self.check(&mut tracker, &checkout).context(OTHER_SETUP)?;
                restore(&self.archives, &tracker.work)?;
                restore(&self.archives, &tracker.session)?;
                tracker.scan()?;
                self.check_heads(&tracker).context(OTHER_SETUP)
            })?;
            self.log("continuing the session of an earlier attempt, with its saved files")
                .await;
        } else {
            self.notes = self.start_over(checkout).await?;
        }
        Ok(Saver::new(
            self.store,
            tracker,
            self.notes,
            options.save_interval,
        ))
    }

    fn baseline(&self, options: &Options, secrets: Vec<String>) -> Result<Tracker> {
        let mut work = Scanner::new(
            Area::Work,
            &self.path().join("work"),
            options.selection(self.is_turn),
        )?;
        work.scan()?;
        let session = Selection::Only(self.session_paths.clone());
        let count = self.opened.changes.len();
        Ok(Tracker {
            work,
            session: Scanner::new(Area::Session, &self.path().join("state"), session)?,
            changes: Changes::default(),
            stored: Stored {
                count,
                weight: self.archives.weight,
                bytes: self.bytes,
            },
            is_in_sync: self.has_session || count == 0,
            room_bytes: self.opened.room_bytes,
            secrets: Secrets {
                values: secrets,
                key: self.opened.secrets_key.clone(),
            },
        })
    }

    fn check(&self, tracker: &mut Tracker, checkout: &str) -> Result<()> {
        if !self.is_turn {
            tracker.work.check(&self.archives.changes)?;
        }
        // With the saved index and refs, the difference would look like the agent's own work.
        ensure!(
            checkout == self.notes.checkout,
            "the earlier attempt had another checkout"
        );
        Ok(())
    }

    /// The command may have switched to a branch of the clone, which the saves do not have.
    fn check_heads(&self, tracker: &Tracker) -> Result<()> {
        let heads = tracker.work.heads();
        for (repository, commit) in &self.notes.heads {
            ensure!(
                heads.get(repository) == Some(commit) || (self.is_turn && !repository.is_empty()),
                "the command's branch in ./{repository} is no longer at {commit}"
            );
        }
        Ok(())
    }

    /// An approval was given for the saved files, so it is void. The exception is a command that
    /// has made the same files twice in a row, which could otherwise never use an approval.
    async fn start_over(&self, checkout: String) -> Result<Notes> {
        let mut previous_changes = None;
        if !self.opened.changes.is_empty() {
            let changes = &self.archives.changes;
            previous_changes = Some(changes.digest());
            let is_repeatable =
                changes.files().next().is_none() || self.notes.previous_changes == previous_changes;
            self.log("starting over without the saved files, because the command left no session")
                .await;
            if !is_repeatable || checkout != self.notes.checkout {
                self.store.lease.void_approvals(&self.store.api).await?;
                self.log("the files may differ this time, so any unused approval is void")
                    .await;
            }
        }
        Ok(Notes {
            checkout,
            previous_changes,
            ..Notes::default()
        })
    }

    async fn log(&self, note: &str) {
        self.store.lease.log(&self.store.api, note).await;
    }
}
