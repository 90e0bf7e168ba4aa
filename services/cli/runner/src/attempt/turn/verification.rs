//! Runs a repository's scripts on a fresh checkout of the change, and lets the agent repair it.

use anyhow::Result;
use devart_core::coding::verification::{self, Finding, Source};
use serde_json::{Value, json};

use super::draft::Maker;
use super::{Draft, Turn};
use crate::attempt::Outcome;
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
        if !self.verifies() {
            return Ok(Vec::new());
        }
        let (attempt, tree) = (self.attempt, &draft.change.tree);
        attempt
            .log(&format!("verifying the tree {tree} in a fresh checkout"))
            .await;
        let mut runs = self.run_on_change(draft).await?;
        self.store_outputs(tree, &mut runs).await?;
        self.compare_with_base(draft, &mut runs).await?;
        if self.has_failed(&runs) {
            attempt.log("the verification failed").await;
            draft.repairs.failures.insert(tree.clone(), runs.clone());
            self.store_progress(draft).await?;
        } else if draft.repairs.failures.contains_key(tree) {
            attempt
                .log("the verification is flaky: it passed on a tree on which it had failed")
                .await;
        } else if runs.iter().any(Run::is_check) {
            let record = serde_json::from_value(self.record(tree, &runs))?;
            let source = match self.repository.checkout.is_inferred() {
                true => Source::Inferred,
                false => Source::BaseBranch,
            };
            let note = match verification::doubt(&record, source, &self.evidence.edited_tests) {
                None => "the verification passed".to_owned(),
                Some(it) => format!("verdict: {}. {}", it.verdict().in_words(), it.reason()),
            };
            attempt.log(&note).await;
        }
        Ok(runs)
    }

    /// The base runs once in an attempt.
    async fn compare_with_base(&mut self, draft: &Draft, runs: &mut [Run]) -> Result<()> {
        let is_compared = |it: &Run| it.is_check() || !it.has_passed() && !it.is_goal();
        if self.base_runs.is_none() && runs.iter().any(is_compared) {
            self.attempt
                .log("running the same scripts without the change")
                .await;
            let base = self.repository.checkout.at(&self.repository.fork_point()?);
            let running = self.run_on_base(&base, Start::Verification, Checks::All);
            let (mut runs, _) = running.await?;
            self.store_outputs(&base.commit, &mut runs).await?;
            self.base_runs = Some(runs);
        }
        let mut old = std::mem::take(&mut self.evidence.old_test_runs);
        let id = format!("old{}", draft.change.tree);
        self.store_outputs(&id, &mut old).await?;
        let (base, count) = (self.base_runs.as_deref().unwrap_or_default(), runs.len());
        for run in &mut old {
            run.compare_tests(base, &[], count, &self.shell.secrets);
        }
        for run in runs {
            run.compare_tests(base, &old, count, &self.shell.secrets);
        }
        self.evidence.old_test_runs = old;
        Ok(())
    }

    /// What the database judges. `runs` are those of the last verification.
    pub(super) fn record(&self, tree: &str, runs: &[Run]) -> Value {
        let short =
            |runs: &[Run]| Vec::from_iter(runs.iter().cloned().map(Run::without_passing_output));
        let evidence = &self.evidence;
        json!({
            "tree": tree,
            "commands": runs,
            "parent_commands": short(self.base_runs.as_deref().unwrap_or_default()),
            "edited_tests": evidence.edited_tests,
            "old_test_commands": short(&evidence.old_test_runs),
            "uncovered_paths": evidence.uncovered_paths,
        })
    }

    /// A repair is of no use if the only failures are those of the base. For the change of a script
    /// or a merge, it is enough that no failure is known to be new.
    fn needs_repair(&self, draft: &Draft, runs: &[Run]) -> Result<bool> {
        let (goal, scripts): (Vec<_>, Vec<_>) = runs.iter().cloned().partition(Run::is_goal);
        let has_failed_before = |it: &Run| {
            let mut base = self
                .base_runs
                .iter()
                .flatten()
                .filter(|old| old.name() == it.name());
            it.tests
                .as_ref()
                .is_none_or(|it| it.new_failures + it.missing == 0)
                && base.any(|old| !old.has_passed() && old.tests.is_some() == it.tests.is_some())
        };
        if !draft.repairs.has_had_agent()
            && scripts
                .iter()
                .all(|it| it.has_passed() || has_failed_before(it))
        {
            return Ok(self.has_failed(&goal));
        }
        let record = json!([scripts, self.base_runs.as_deref().unwrap_or_default()]);
        let [scripts, base]: [Vec<verification::Run>; 2] = serde_json::from_value(record)?;
        let is_old = verification::finding(&scripts, &base) == Finding::OldFailures;
        Ok(self.has_failed(if is_old { &goal } else { runs }))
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
        if !self.needs_repair(draft, runs)? || !self.may_repair(draft).await? {
            return Ok(Repair::None);
        }
        let missed_beats = self.attempt.api.missed_beats();
        let base = self.base_runs.clone();
        let base = base.filter(|_| runs.iter().any(|it| !it.has_passed() && !it.is_goal()));
        let mut prompt = match self.lacks_change(draft) {
            true => format!(include_str!("unmet_goal.txt"), report(runs)),
            false => prompt(draft, runs, base.as_deref()),
        };
        if !draft.repairs.has_had_agent() {
            self.prepare().await?;
            prompt = format!(
                "{}\nThe change in the working tree is now yours. {prompt}",
                self.first_prompt()
            );
        }
        let shown = Vec::from_iter(runs.iter().chain(base.iter().flatten()));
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

    /// The agent's first run on the change of a script or a merge does not count as a repair.
    async fn may_repair(&self, draft: &mut Draft) -> Result<bool, Outcome> {
        if !draft.repairs.has_had_agent() {
            return self.may_start_agent().await;
        }
        // A repair's message would replace the answer or the question that a user has yet to read.
        let only_replies = !draft.text.replaces_body && summary::has_reply(&draft.text.summary);
        if draft.repairs.count >= MAX_REPAIRS || only_replies || !self.may_start_agent().await? {
            return Ok(false);
        } else if !self.launcher.has_session() {
            self.attempt
                .log("the command left no session, so it cannot repair its change")
                .await;
            return Ok(false);
        }
        draft.repairs.count += 1;
        let note = format!("starting repair {} of {MAX_REPAIRS}", draft.repairs.count);
        self.attempt.log(&note).await;
        Ok(true)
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
        let repairs = &mut draft.repairs;
        if repairs.has_had_agent() {
            repairs
                .paths
                .extend(draft.change.difference(&repaired.change));
        }
        repairs.is_handed_over = true;
        repairs.maker = match repairs.maker {
            Maker::Script if has_changed => Maker::Both,
            Maker::Nobody if has_changed => Maker::Agent,
            maker => maker,
        };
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
}

fn report(runs: &[Run]) -> String {
    runs.iter().map(Run::report).collect()
}

fn prompt(draft: &Draft, runs: &[Run], base: Option<&[Run]>) -> String {
    let left_out = match draft.text.left_out.join(", ") {
        paths if paths.is_empty() => paths,
        paths => format!(
            "\nThese files were left out. If one belongs to your change, use `git add --force`, or \
             delete the .git of a clone: {paths}\n"
        ),
    };
    let without_change = base.map(|it| format!("\nWithout your change:\n\n{}", report(it)));
    format!(
        include_str!("repair.txt"),
        with_change = report(runs),
        without_change = without_change.unwrap_or_default(),
        left_out = left_out
    )
}
