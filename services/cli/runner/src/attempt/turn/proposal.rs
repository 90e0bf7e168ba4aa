//! The request that proposes a change.

use anyhow::Result;
use serde_json::json;

use super::draft::first_line;
use super::{Draft, Turn};
use crate::attempt::Outcome;
use crate::checkout::BLOBS_FILE;
use crate::scripts::Run;
use crate::summary;

/// The API's limit.
const REPAIRED_PATHS: usize = 500;

impl Turn<'_, '_> {
    /// `runs` are those of the draft's verification. The database decides on the verdict.
    pub(super) async fn propose(&self, draft: Draft, runs: &[Run]) -> Result<Outcome> {
        let (
            checkout,
            Draft {
                change,
                text,
                repairs,
            },
        ) = (self.repository.checkout, draft);
        self.store(BLOBS_FILE, &change.blobs.unwrap_or_default())
            .await?;
        let subject = text.commit_message.as_deref().and_then(first_line);
        let mut request = json!({
            "parent": checkout.commit,
            "tree": change.tree,
            "files": change.files,
            "title": subject.as_ref().or(text.pull_request_title.as_ref()),
            "body": text.summary,
            "replaces_body": text.replaces_body,
            "commit_message": text.commit_message,
            "pull_request_title": text.pull_request_title,
            "left_out": text.left_out,
            "merge_commit": checkout.merge_commit,
            "made_by": repairs.maker,
        });
        // A script's output is often a log, which nobody meant to post.
        if self.attempt.program.has_preset
            && repairs.has_had_agent()
            && !summary::has_reply(&text.summary)
        {
            request["reply"] = json!(text.summary);
        }
        if self.verifies() {
            let mut record = self.record(&change.tree, runs);
            record["repairs"] = json!(repairs.count);
            record["repaired_paths"] =
                json!(Vec::from_iter(repairs.paths.iter().take(REPAIRED_PATHS)));
            request["verification"] = record;
            let earlier = repairs.failures.get(&change.tree);
            if let Some(earlier) = earlier.filter(|_| !self.has_failed(runs)) {
                request["verification"]["earlier_commands"] = json!(earlier);
            }
        } else if self.attempt.sandbox.is_none() {
            request["verification"] = json!({"skipped": "no_sandbox"});
        }
        Ok(Outcome::Proposed(request))
    }
}
