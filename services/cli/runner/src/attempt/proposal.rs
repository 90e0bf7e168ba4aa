//! Proposes the change that a turn's command has left in its checkout.

use anyhow::{Context, Result};
use serde_json::json;

use super::{Attempt, Outcome};
use crate::checkout::{BLOBS_FILE, Change, GitFailed, PATCH_FILE, Repository, Stage};
use crate::files;
use crate::shell::Shell;

impl Attempt<'_> {
    /// Uploads the change. `result` is the command's output.
    pub(super) async fn propose(
        &self,
        shell: &mut Shell<'_>,
        repository: &Repository<'_>,
        result: String,
    ) -> Result<Outcome> {
        if let Err(error) = repository.run(shell, Stage::Collect).await {
            return match error.downcast_ref() {
                // Such as a nested repository without a commit, which a retry would create again.
                Some(GitFailed(cause)) if cause.contains("adding files failed") => {
                    Ok(self.refuse(cause))
                }
                _ => Err(error),
            };
        }
        let (checkout, change) = (repository.checkout, Change::read(repository)?);
        let stranded = repository.text("stranded")?;
        if let Some(path) = repository.text("submodules")?.lines().next() {
            return Ok(self.refuse(&format!("it edits files in the submodule {path:?}")));
        } else if !stranded.is_empty() {
            return Ok(self.refuse(&format!(
                "it is not in the working tree, but in a stash or on another branch ({stranded})"
            )));
        } else if change.files.is_empty() {
            self.log("git sees no change, so nothing is proposed").await;
            return Ok(Outcome::Completed(result));
        }
        let secrets = &shell.secrets;
        if let Some(path) = change.find(|text| secrets.iter().any(|it| text.contains(it))) {
            return Ok(self.refuse(&format!("{path:?} contains a token of the task")));
        }
        match &change.patch {
            Some(patch) => self.store(PATCH_FILE, patch).await?,
            None => {
                self.log("the patch is larger than 25 MiB, so only the workspace has the change")
                    .await
            }
        }
        if !checkout.can_propose {
            self.log("a fork or a replay proposes nothing").await;
            return Ok(Outcome::Completed(result));
        } else if let Err(cause) = change.check(checkout) {
            return Ok(self.refuse(&cause.to_string()));
        }
        self.store(BLOBS_FILE, &change.blobs.unwrap_or_default())
            .await?;
        Ok(Outcome::Proposed(json!({
            "parent": checkout.commit,
            "tree": change.tree,
            "files": change.files,
            "body": result,
        })))
    }

    async fn store(&self, name: &str, content: &[u8]) -> Result<()> {
        let stored = files::store(self.api, self.lease, name, content).await;
        stored.with_context(|| format!("uploading {name}"))
    }

    fn refuse(&self, cause: &str) -> Outcome {
        let id = self.lease.task_id;
        Outcome::FailedPermanently(format!(
            "the change cannot be proposed: {cause}. `devart task download {id}` gets its files"
        ))
    }
}
