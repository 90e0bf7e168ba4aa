//! Saves the workspace while the command runs, and after it has ended.

use std::time::{Duration, Instant};

use anyhow::{Error, Result, anyhow};
use devart_common::{output::one_line, say, warn};
use devart_snapshot::TooLarge;
use serde_json::json;
use tokio::task::{JoinSet, block_in_place};

use super::notes::Notes;
use super::store::Store;
use super::tracker::{Snapshot, Tracker};
use crate::process::Tree;

const MAX_NAMED_FOLDERS: usize = 20;

pub struct Saver {
    store: Store,
    tracker: Tracker,
    notes: Notes,
    interval: Duration,
    /// The save that is being sent, which goes on when the command ends.
    sending: JoinSet<Result<u64>>,
    last_warning: String,
    /// Whether a command that has succeeded may run again in this attempt, for a repair.
    pub may_run_again: bool,
}

impl Saver {
    pub(super) fn new(store: Store, tracker: Tracker, notes: Notes, interval: Duration) -> Self {
        Self {
            store,
            tracker,
            notes,
            interval,
            sending: JoinSet::new(),
            last_warning: String::new(),
            may_run_again: false,
        }
    }

    /// Saves periodically until it is cancelled. Returns only if the workspace is too large.
    pub async fn keep(&mut self, processes: Tree) -> Error {
        loop {
            tokio::time::sleep(self.interval).await;
            match self
                .save_running(&processes)
                .await
                .map_err(|it| self.failed(it))
            {
                Err(error) if error.is::<TooLarge>() => return error,
                Err(error) => self.warn(&error).await,
                Ok(()) => (),
            }
        }
    }

    /// Saves the state after the command's processes have ended.
    pub async fn finish(&mut self, has_succeeded: bool) -> Result<()> {
        let ended = Instant::now();
        let is_last = !(has_succeeded && self.may_run_again);
        if let Err(error) = self
            .save_ended(ended, is_last)
            .await
            .map_err(|it| self.failed(it))
        {
            self.warn(&error).await;
            return Err(error);
        }
        let Store { api, lease, .. } = &self.store;
        let elapsed = ended.elapsed().as_secs_f64() * 1000.0;
        say!(
            "task {}: saved its workspace in {elapsed:.1} ms",
            lease.task_id
        );
        if !self.notes.left_out.is_empty() {
            let folders = self.notes.left_out.join(", ");
            lease
                .log(
                    api,
                    &format!("untracked files at excluded paths were not saved: {folders}"),
                )
                .await;
        }
        Ok(())
    }

    async fn save_running(&mut self, processes: &Tree) -> Result<()> {
        let taken = Instant::now();
        let stopped = processes.stop().await?;
        let snapshot = block_in_place(|| self.snapshot(false))?;
        drop(stopped);
        if let Some(snapshot) = snapshot {
            self.sending
                .spawn(self.store.clone().save(snapshot, taken, false));
        }
        self.sent().await
    }

    async fn save_ended(&mut self, ended: Instant, is_last: bool) -> Result<()> {
        if self.sent().await.is_err() {
            self.tracker.is_in_sync = false;
        }
        if let Some(snapshot) = block_in_place(|| self.snapshot(true))? {
            self.tracker.room_bytes = self.store.clone().save(snapshot, ended, is_last).await?;
            self.tracker.is_in_sync = true;
        }
        Ok(())
    }

    async fn sent(&mut self) -> Result<()> {
        if let Some(sent) = self.sending.join_next().await {
            self.tracker.room_bytes = sent??;
            self.tracker.is_in_sync = true;
        }
        Ok(())
    }

    /// `None` if nothing has changed. The last save always has an archive, for its notes.
    fn snapshot(&mut self, is_last: bool) -> Result<Option<Snapshot>> {
        let latest = self.tracker.scan()?;
        if latest.is_empty() && self.tracker.is_in_sync && !is_last {
            return Ok(None);
        }
        let mut folders = Vec::from_iter(&self.tracker.work.left_out);
        folders.sort_by_key(|it| (it.ends_with("__pycache__"), it.iter().count()));
        let named = folders.iter().take(MAX_NAMED_FOLDERS);
        self.notes.left_out = named.map(|it| it.display().to_string()).collect();
        self.notes.heads = self.tracker.work.heads();
        self.tracker.snapshot(&latest, &json!(self.notes)).map(Some)
    }

    /// Makes the next save a full one, and explains the error.
    fn failed(&mut self, mut error: Error) -> Error {
        self.tracker.is_in_sync = false;
        if error.is::<TooLarge>() {
            let largest = self.tracker.changes.largest_folders();
            let advice = "Leave folders out with --exclude NAME, or create them in --setup";
            error = anyhow!("the largest are in {largest}. {advice}").context(TooLarge);
        }
        error.context("the workspace was not saved")
    }

    async fn warn(&mut self, error: &Error) {
        let (Store { api, lease, .. }, warning) = (&self.store, format!("{error:#}"));
        if warning != self.last_warning {
            warn!("task {}: {}", lease.task_id, one_line(&warning));
            lease.log(api, &warning).await;
            self.last_warning = warning;
        }
    }
}
