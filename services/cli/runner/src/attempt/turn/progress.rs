//! Stores a change before it is proposed, so that neither a later attempt nor the next turn pays
//! for it again.

use anyhow::{Context, Result};

use super::{Draft, Turn};
use crate::attempt::Outcome;
use crate::checkout::{Change, PATCH_FILE, Stage};
use crate::files::{self, MAX_BYTES, PROGRESS_FILE};

impl Turn<'_, '_> {
    /// The file has a line of JSON and then the patch, so that the two always belong together. It
    /// has no pass: each attempt runs the verification that it reports.
    pub(super) async fn store_progress(&self, draft: &Draft) -> Result<()> {
        if let Some(patch) = draft.change.patch.as_ref().filter(|_| self.verifies()) {
            let mut content = serde_json::to_vec(&(&draft.text, &draft.repairs))?;
            content.push(b'\n');
            content.extend(patch);
            if content.len() as u64 <= MAX_BYTES {
                self.store(PROGRESS_FILE, &content).await?;
            }
        }
        Ok(())
    }

    pub(super) async fn load_progress(&mut self) -> Result<Option<Draft>> {
        let attempt = self.attempt;
        let Some(content) = files::load(attempt.api, attempt.lease, PROGRESS_FILE).await? else {
            return Ok(None);
        };
        let mut parts = content.splitn(2, |it| *it == b'\n');
        let (text, repairs) = serde_json::from_slice(parts.next().unwrap_or_default())
            .with_context(|| format!("reading {PROGRESS_FILE}"))?;
        self.repository
            .write("stored.patch", parts.next().unwrap_or_default())?;
        self.repository.run(self.shell, Stage::Recollect).await?;
        let change = Change::read(self.repository)?;
        self.store_patch(&change).await?;
        attempt
            .log("continuing with the stored change of an earlier attempt")
            .await;
        Ok(Some(Draft {
            change,
            text,
            repairs,
        }))
    }

    pub(super) async fn store_patch(&self, change: &Change) -> Result<()> {
        let Some(patch) = &change.patch else {
            self.attempt
                .log("the patch is larger than 25 MiB, so only the workspace has the change")
                .await;
            return Ok(());
        };
        self.store(PATCH_FILE, patch).await
    }

    /// Stores the patch of a command that failed or whose change is refused, and returns the attempt's outcome.
    pub(super) async fn keep_unfinished(&mut self, outcome: Outcome) -> Outcome {
        if matches!(outcome, Outcome::Interrupted(_)) || self.workspace.saver.is_none() {
            return outcome;
        }
        let is_kept = match self.read_change().await {
            Ok(_) if self.repository.has("untouched") => true,
            Ok(change) => self.store_patch(&change).await.is_ok(),
            Err(interrupted @ Outcome::Interrupted(_)) => return interrupted,
            Err(_) => false,
        };
        if !is_kept {
            self.attempt
                .log("the unfinished change could not be stored for the next turn")
                .await;
        }
        outcome
    }

    pub(super) async fn store(&self, name: &str, content: &[u8]) -> Result<()> {
        let stored = files::store(self.attempt.api, self.attempt.lease, name, content).await;
        stored.with_context(|| format!("uploading {name}"))
    }
}
