//! Runs a repository's scripts on a fresh checkout of the change, and lets the agent repair it.

use anyhow::{Result, ensure};

use super::{Draft, Turn};
use crate::attempt::Outcome;
use crate::checkout::{Repository, Stage};
use crate::directory::Directory;
use crate::scripts::{Checks, Run, Start};
use crate::summary;

const MAX_REPAIRS: u32 = 2;

/// What has followed a verification.
pub(super) enum Repair {
    /// The draft has a new tree.
    Changed,
    /// The agent has read the failure, and changed nothing.
    Declined,
    /// None was needed or possible, or it has failed.
    None,
}

impl Turn<'_, '_> {
    /// `draft` must be the change that was collected last. Without verification, nothing runs.
    pub(super) async fn verify(&mut self, draft: &mut Draft) -> Result<Vec<Run>> {
        if !self.verifies {
            return Ok(Vec::new());
        }
        let (attempt, tree) = (self.attempt, &draft.change.tree);
        attempt
            .log(&format!("verifying the tree {tree} in a fresh checkout"))
            .await;
        let runs = self.run_afresh(Some(draft)).await?;
        if self.has_failed(&runs) {
            attempt.log("the verification failed").await;
            draft.repairs.failures.insert(tree.clone(), runs.clone());
            self.store_progress(draft).await?;
        } else if draft.repairs.failures.contains_key(tree) {
            attempt
                .log("the verification is flaky: it passed on a tree on which it had failed")
                .await;
        } else if runs.iter().any(Run::is_check) {
            attempt.log("the verification passed").await;
        }
        Ok(runs)
    }

    /// A test may fail only sometimes.
    pub(super) async fn verify_again(
        &mut self,
        draft: &mut Draft,
        runs: &[Run],
    ) -> Result<Option<Vec<Run>>> {
        if self.lacks_change(draft) {
            return Ok(None);
        }
        self.attempt
            .log("the agent changed nothing, so the tree is tested once more")
            .await;
        // The change may need a newer package than the cache knows of.
        self.uses_cache = !runs.last().is_some_and(Run::is_setup);
        self.verify(draft).await.map(Some)
    }

    /// Once a pull request exists, the goal is only reported.
    pub(super) fn has_failed(&self, runs: &[Run]) -> bool {
        let checkout = self.repository.checkout;
        let has_verify = !checkout.file().verify.is_empty();
        let counts = |it: &Run| checkout.requires_goal() || has_verify && !it.is_goal();
        runs.iter().any(|it| !it.has_passed() && counts(it))
    }

    /// Has the agent repair a failure.
    pub(super) async fn repair(
        &mut self,
        draft: &mut Draft,
        runs: &[Run],
    ) -> Result<Repair, Outcome> {
        if !self.has_failed(runs) {
            return Ok(Repair::None);
        }
        let has_failed_script = runs.iter().any(|it| !it.has_passed() && !it.is_goal());
        if draft.repairs.parent_runs.is_none() && has_failed_script {
            self.attempt
                .log("running the same scripts without the change")
                .await;
            draft.repairs.parent_runs = Some(self.run_afresh(None).await?);
        }
        // A repair's message would replace the answer or the question that a user has yet to read.
        let only_replies = !draft.text.replaces_body && summary::has_reply(&draft.text.summary);
        if draft.repairs.count >= MAX_REPAIRS || only_replies {
            return Ok(Repair::None);
        } else if !self.launcher.has_session() {
            self.attempt
                .log("the command left no session, so it cannot repair its change")
                .await;
            return Ok(Repair::None);
        }
        draft.repairs.count += 1;
        self.attempt
            .log(&format!(
                "starting repair {} of {MAX_REPAIRS}",
                draft.repairs.count
            ))
            .await;
        let missed_beats = self.attempt.api.missed_beats();
        let prompt = match self.lacks_change(draft) {
            true => format!(include_str!("unmet_goal.txt"), report(runs)),
            false => prompt(draft, runs),
        };
        let parent_runs = draft.repairs.parent_runs.iter().flatten();
        let shown = Vec::from_iter(runs.iter().chain(parent_runs));
        match self.run_repair(&prompt, &shown).await {
            Ok(repaired) => Ok(self.adopt(draft, repaired).await?),
            // After an outage of devart, the next attempt repeats the repair.
            Err(Outcome::Failed(error) | Outcome::FailedPermanently(error))
                if self.attempt.api.missed_beats() == missed_beats =>
            {
                self.attempt
                    .log(&format!(
                        "the repair failed, so its edits are dropped: {error}"
                    ))
                    .await;
                Ok(Repair::None)
            }
            Err(outcome) => Err(outcome),
        }
    }

    async fn run_repair(&mut self, prompt: &str, shown: &[&Run]) -> Result<Draft, Outcome> {
        let ready = self.set_up().await?;
        self.give_outputs(shown).await;
        let summary = self.run_agent(ready, prompt).await?;
        let repaired = self.collect(summary).await?;
        self.check(&repaired.change)?;
        Ok(repaired)
    }

    /// Even a repair without a change has a new summary, which may explain the failure.
    async fn adopt(&self, draft: &mut Draft, mut repaired: Draft) -> Result<Repair> {
        let has_changed = repaired.change.tree != draft.change.tree;
        draft
            .repairs
            .paths
            .extend(draft.change.difference(&repaired.change));
        if repaired.text.summary.trim().is_empty() {
            repaired.text.summary = std::mem::take(&mut draft.text.summary);
            repaired.text.replaces_body = draft.text.replaces_body;
        } else if !has_changed && summary::has_reply(&repaired.text.summary) {
            // A reply is about the failure, and does not describe the change.
            repaired.text.summary = format!("{}\n\n{}", draft.text.summary, repaired.text.summary);
            repaired.text.replaces_body = draft.text.replaces_body;
        }
        (draft.change, draft.text) = (repaired.change, repaired.text);
        self.store_progress(draft).await?;
        self.store_patch(&draft.change).await?;
        Ok(match has_changed {
            true => Repair::Changed,
            false => Repair::Declined,
        })
    }

    /// Runs the scripts in a new directory, with the change or without it.
    async fn run_afresh(&mut self, draft: Option<&Draft>) -> Result<Vec<Run>> {
        let parent = self.repository.checkout.without_change();
        let checks = match draft.is_some_and(|it| self.lacks_change(it)) {
            true => Checks::OnlyGoal,
            false => Checks::All,
        };
        let (checkout, name) = match draft {
            Some(_) => (self.repository.checkout, "change"),
            None => (&parent, "parent"),
        };
        let directory =
            Directory::for_verification(self.shell.directory, name, self.attempt.options.keep)?;
        let shell = &mut self.shell.within(&directory.path);
        let (source, fresh) = (
            self.repository.as_remote(),
            Repository::create(checkout, &directory.path)?,
        );
        fresh.run(shell, Stage::Fetch(&source)).await?;
        if let Some(Draft { change, text, .. }) = draft {
            let message = text
                .commit_message
                .as_deref()
                .unwrap_or("The proposed change");
            fresh
                .run(shell, Stage::CommitChange(&source, message))
                .await?;
            ensure!(
                fresh.text("carried")? == change.tree,
                "the fresh checkout does not have the proposed tree"
            );
        }
        for path in &self.checked_out.submodules {
            fresh.run(shell, Stage::Submodule(&source, path)).await?;
        }
        let cache = self.attempt.cache(checkout).filter(|_| self.uses_cache);
        let running = self.attempt.run_scripts(
            shell,
            &self.launcher,
            &fresh,
            Start::Verification,
            checks,
            cache,
        );
        let mut runs = running.await?.0;
        let id = draft.map_or(&checkout.commit, |it| &it.change.tree);
        self.store_outputs(id, &mut runs).await?;
        Ok(runs)
    }
}

fn report(runs: &[Run]) -> String {
    runs.iter().map(Run::report).collect()
}

fn prompt(draft: &Draft, runs: &[Run]) -> String {
    let left_out = match draft.text.left_out.join(", ") {
        paths if paths.is_empty() => paths,
        paths => format!(
            "\nThese files were left out. If one belongs to your change, use `git add --force`, or \
             delete the .git of a clone: {paths}\n"
        ),
    };
    let without_change = draft.repairs.parent_runs.as_deref();
    let without_change =
        without_change.map(|it| format!("\nWithout your change:\n\n{}", report(it)));
    format!(
        include_str!("repair.txt"),
        with_change = report(runs),
        without_change = without_change.unwrap_or_default(),
        left_out = left_out
    )
}
