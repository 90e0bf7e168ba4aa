//! Runs a repository's scripts on a fresh checkout of the change, and lets the agent repair it.

use anyhow::{Result, ensure};

use super::{Draft, Turn};
use crate::access::Access;
use crate::attempt::{Attempt, Outcome};
use crate::checkout::{Repository, Stage};
use crate::directory::Directory;
use crate::environment;
use crate::launch::Launcher;
use crate::scripts::{Run, ScriptFailed, Scripts, Start};
use crate::shell::Shell;
use crate::summary;

const MAX_REPAIRS: u32 = 2;

impl Turn<'_, '_> {
    /// `draft` must be the change that was collected last. Without verification, nothing runs.
    pub(super) async fn verify(&mut self, draft: &Draft) -> Result<Vec<Run>> {
        if !self.verifies {
            return Ok(Vec::new());
        }
        let (attempt, tree) = (self.attempt, &draft.change.tree);
        attempt
            .log(&format!("verifying the tree {tree} in a fresh checkout"))
            .await;
        let runs = self.run_afresh(Some(draft)).await?;
        let result = if runs.iter().all(Run::has_passed) {
            "passed"
        } else {
            "failed"
        };
        attempt.log(&format!("the verification {result}")).await;
        Ok(runs)
    }

    /// Has the agent repair a failure. Returns whether the draft has a new tree to verify.
    pub(super) async fn repair(
        &mut self,
        draft: &mut Draft,
        runs: &[Run],
    ) -> Result<bool, Outcome> {
        if runs.iter().all(Run::has_passed) {
            return Ok(false);
        }
        if draft.repairs.parent_runs.is_none() {
            self.attempt
                .log("running the same scripts without the change")
                .await;
            draft.repairs.parent_runs = Some(self.run_afresh(None).await?);
        }
        // A repair's message would replace the answer or the question that a user has yet to read.
        let only_replies = !draft.text.replaces_body && summary::has_reply(&draft.text.summary);
        if draft.repairs.count >= MAX_REPAIRS || only_replies {
            return Ok(false);
        } else if !self.launcher.has_session() {
            self.attempt
                .log("the command left no session, so it cannot repair its change")
                .await;
            return Ok(false);
        }
        draft.repairs.count += 1;
        self.attempt
            .log(&format!(
                "starting repair {} of {MAX_REPAIRS}",
                draft.repairs.count
            ))
            .await;
        let missed_beats = self.attempt.api.missed_beats();
        match self.run_repair(&prompt(draft, runs)).await {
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
                Ok(false)
            }
            Err(outcome) => Err(outcome),
        }
    }

    async fn run_repair(&mut self, prompt: &str) -> Result<Draft, Outcome> {
        let ready = self.set_up().await?;
        let summary = self.run_agent(ready, prompt).await?;
        let repaired = self.collect(summary).await?;
        self.check(&repaired.change)?;
        Ok(repaired)
    }

    /// Even a repair without a change has a new summary, which may explain the failure.
    async fn adopt(&self, draft: &mut Draft, mut repaired: Draft) -> Result<bool> {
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
        Ok(has_changed)
    }

    /// Runs the scripts in a new directory, with the change or without it.
    async fn run_afresh(&mut self, draft: Option<&Draft>) -> Result<Vec<Run>> {
        let parent = self.repository.checkout.without_change();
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
        run_scripts(self.attempt, &self.launcher, shell, &fresh).await
    }
}

async fn run_scripts(
    attempt: &Attempt<'_>,
    launcher: &Launcher<'_>,
    shell: &mut Shell<'_>,
    fresh: &Repository<'_>,
) -> Result<Vec<Run>> {
    let (file, variables) = (
        fresh.checkout.file(),
        environment::with(&attempt.program.passed),
    );
    let mut scripts = Scripts::new(file, fresh, Start::Verification, variables);
    let running = async {
        if let (None, Some(script)) = (&file.setup, &attempt.options.setup) {
            let command = launcher.setup_in(shell.directory, script)?;
            let mut group = shell.open(&Access::for_scripts()).await?;
            let ended = shell.run_script(&mut group, command).await;
            group.end().await;
            let ended = ended?;
            // The runner's flag may contain a credential.
            scripts.record("--setup", "", &ended);
            scripts
                .conclude(shell, "--setup", ended.error("--setup"))
                .await?;
        }
        scripts.run_all(shell, attempt.cache(fresh.checkout)).await
    };
    match running.await {
        Err(error) if !error.is::<ScriptFailed>() => Err(error),
        _ => Ok(scripts.runs),
    }
}

fn prompt(draft: &Draft, runs: &[Run]) -> String {
    let report = |runs: &[Run]| String::from_iter(runs.iter().map(Run::report));
    let left_out = match draft.text.left_out.join(", ") {
        paths if paths.is_empty() => paths,
        paths => format!(
            "\nThese ignored files were left out. Use `git add --force` for those that belong to your change: {paths}\n"
        ),
    };
    format!(
        include_str!("repair.txt"),
        with_change = report(runs),
        without_change = report(draft.repairs.parent_runs.as_deref().unwrap_or_default()),
        left_out = left_out
    )
}
