//! Where a turn's checks run: those of the base, those of the change, and the old tests on the
//! change's code. Runs share a checkout where they can, since `setup` is often the slowest part.

use std::collections::BTreeSet;

use anyhow::{Result, ensure};
use devart_core::coding::test_files::{edited_tests, to_restore};

use super::{Draft, Turn};
use crate::attempt::setup::{Ran, SetUp, starts_clean};
use crate::checkout::{Checkout, Repository, Stage};
use crate::directory::{self, Directory};
use crate::scripts::{Checks, Run, Start};
use crate::shell::Shell;

/// The API's limit.
const MOST_PATHS: usize = 500;

/// What a verification has found beside the runs of the change and of the base.
#[derive(Default)]
pub(super) struct Evidence {
    pub edited_tests: Vec<String>,
    /// Empty unless the change has passed, and has `edited_tests`.
    pub old_test_runs: Vec<Run>,
    /// `None` unless the commands are inferred.
    pub uncovered_paths: Option<Vec<String>>,
}

impl Turn<'_, '_> {
    /// Runs the scripts on the change, and then the old tests on its code if they differ.
    pub(super) async fn run_on_change(&mut self, draft: &Draft) -> Result<Vec<Run>> {
        let (attempt, checkout) = (self.attempt, self.repository.checkout);
        let checks = match self.lacks_change(draft) {
            true => Checks::OnlyGoal,
            false => Checks::All,
        };
        let base = self.repository.fork_point()?;
        let (directory, fresh) = self.check_out_afresh(checkout, Some(draft)).await?;
        let cache = attempt.cache(checkout).filter(|_| self.uses_cache);
        let shell = &mut self.shell.within(&directory.path);
        let files = fresh.changes_since(shell, &base).await?;
        let commands = Vec::from_iter(checkout.file().verify.iter().map(|it| it.name.as_str()));
        self.evidence = Evidence {
            edited_tests: first(edited_tests(&files)),
            old_test_runs: Vec::new(),
            uncovered_paths: self.coverage.as_ref().map(|coverage| {
                let paths = files.iter().map(|it| it.path.as_str());
                first(paths.filter(|it| !coverage.covers(&commands, it)))
            }),
        };
        let start = Start::Verification;
        let setting_up = attempt.set_up_for_checks(shell, &self.launcher, &fresh, start, cache);
        let setup = match setting_up.await? {
            Ok(setup) => setup,
            Err((runs, _)) => return Ok(runs),
        };
        let old_paths = to_restore(&files);
        let shares_setup = checkout.file().services.is_none();
        if shares_setup && !old_paths.is_empty() {
            fresh.run(shell, Stage::Remember).await?;
        }
        let (runs, _) = setup.check(shell, &fresh, start, checks).await?;
        let has_passed = runs.iter().all(|it| it.has_passed() || it.is_goal());
        if has_passed && runs.iter().any(Run::is_check) && !old_paths.is_empty() {
            attempt.log("running the old tests on the new code").await;
            self.evidence.old_test_runs = match shares_setup {
                true => run_old_tests(shell, &fresh, &setup, &base, &old_paths).await?,
                false => {
                    drop(directory);
                    self.run_old_tests_afresh(draft, &base, &old_paths).await?
                }
            };
        }
        Ok(runs)
    }

    /// For a repository with `services`, which may not start twice in one place, as with `initdb`.
    async fn run_old_tests_afresh(
        &mut self,
        draft: &Draft,
        base: &str,
        paths: &BTreeSet<&str>,
    ) -> Result<Vec<Run>> {
        let (attempt, checkout) = (self.attempt, self.repository.checkout);
        let (directory, fresh) = self.check_out_afresh(checkout, Some(draft)).await?;
        let cache = attempt.cache(checkout).filter(|_| self.uses_cache);
        let shell = &mut self.shell.within(&directory.path);
        let start = Start::Verification;
        let setting_up = attempt.set_up_for_checks(shell, &self.launcher, &fresh, start, cache);
        let Ok(setup) = setting_up.await? else {
            return Ok(Vec::new());
        };
        fresh.run(shell, Stage::Remember).await?;
        run_old_tests(shell, &fresh, &setup, base, paths).await
    }

    /// Runs the scripts on `base`, which has no change.
    pub(super) async fn run_on_base(
        &mut self,
        base: &Checkout,
        start: Start,
        checks: Checks,
    ) -> Result<Ran> {
        if self.shares_setup_with(base) {
            return self.run_before_script(base, start, checks).await;
        }
        let attempt = self.attempt;
        let (directory, fresh) = self.check_out_afresh(base, None).await?;
        let cache = attempt.cache(base).filter(|_| self.uses_cache);
        let shell = &mut self.shell.within(&directory.path);
        let setting_up = attempt.set_up_for_checks(shell, &self.launcher, &fresh, start, cache);
        match setting_up.await? {
            Ok(setup) => setup.check(shell, &fresh, start, checks).await,
            Err(ran) => Ok(ran),
        }
    }

    /// Runs the base's tests while the turn's checkout is still that of the base.
    pub(super) async fn test_base_before_script(&mut self) -> Result<()> {
        let base = self.repository.checkout.at(&self.repository.fork_point()?);
        if self.base_runs.is_none()
            && !base.file().verify.is_empty()
            && self.shares_setup_with(&base)
        {
            self.attempt
                .log("running the same scripts without the change")
                .await;
            let (mut runs, _) = self.run_on_base(&base, Start::Trial, Checks::All).await?;
            // The turn's own setup reports a failure of this one.
            if self.early_setup.is_some() {
                self.store_outputs(&base.commit, &mut runs).await?;
                self.base_runs = Some(runs);
            }
        }
        Ok(())
    }

    /// Whether the base can run in the checkout that a script is about to change. An agent's
    /// checkout is kept apart: the agent would find what the tests have left.
    fn shares_setup_with(&self, base: &Checkout) -> bool {
        let own = self.repository.checkout;
        own.plan.script.is_some()
            && self.scripts.is_none()
            && base.commit == own.commit
            && base.file().setup.is_some()
            && base.file().services.is_none()
            && starts_clean(own, &self.launcher)
    }

    async fn run_before_script(
        &mut self,
        base: &Checkout,
        start: Start,
        checks: Checks,
    ) -> Result<Ran> {
        let (attempt, repository) = (self.attempt, self.repository.with(base));
        let setup: SetUp = match self.early_setup.take() {
            Some(setup) => setup,
            None => {
                let (launcher, cache) = (&self.launcher, attempt.cache(base));
                let setting_up =
                    attempt.set_up_for_checks(self.shell, launcher, &repository, start, cache);
                match setting_up.await? {
                    Ok(setup) => setup,
                    Err(ran) => return reset(self.shell, &repository).await.map(|()| ran),
                }
            }
        };
        repository.run(self.shell, Stage::Remember).await?;
        let ran = setup.check(self.shell, &repository, start, checks).await?;
        repository.run(self.shell, Stage::Forget).await?;
        self.early_setup = Some(setup);
        Ok(ran)
    }

    /// For inferred commands that have been dropped.
    pub(super) async fn undo_early_setup(&mut self) -> Result<()> {
        match self.early_setup.take() {
            Some(_) => reset(self.shell, self.repository).await,
            None => Ok(()),
        }
    }

    /// The checkout comes from the turn's own repository, so the history is downloaded only once.
    async fn check_out_afresh<'c>(
        &mut self,
        checkout: &'c Checkout,
        draft: Option<&Draft>,
    ) -> Result<(Directory, Repository<'c>)> {
        let name = draft.map_or("parent", |_| "change");
        let directory =
            Directory::for_verification(self.shell.directory, name, self.attempt.options.keep)?;
        let fresh = Repository::create(checkout, &directory.path)?;
        let (shell, source) = (
            &mut self.shell.within(&directory.path),
            self.repository.as_remote(),
        );
        if let Some(Draft { change, text, .. }) = draft {
            let message = text.commit_message.as_deref();
            let message = message.unwrap_or("The proposed change");
            fresh
                .run(shell, Stage::CommitChange(&source, message))
                .await?;
            ensure!(
                fresh.text("carried")? == change.tree,
                "the fresh checkout does not have the proposed tree"
            );
        } else {
            fresh.run(shell, Stage::Fetch(&source)).await?;
        }
        for path in &self.checked_out.submodules {
            fresh.run(shell, Stage::Submodule(&source, path)).await?;
        }
        Ok((directory, fresh))
    }
}

/// Runs the checks with `paths` as they are in `base`.
async fn run_old_tests(
    shell: &mut Shell<'_>,
    fresh: &Repository<'_>,
    setup: &SetUp,
    base: &str,
    paths: &BTreeSet<&str>,
) -> Result<Vec<Run>> {
    fresh.take_from(shell, base, paths).await?;
    let (mut runs, _) = setup
        .check(shell, fresh, Start::OldTests, Checks::All)
        .await?;
    Ok(runs.split_off(setup.runs.len()))
}

async fn reset(shell: &mut Shell<'_>, repository: &Repository<'_>) -> Result<()> {
    for name in ["home", "tmp"] {
        directory::empty(&shell.directory.join(name))?;
    }
    repository.run(shell, Stage::Reset).await
}

fn first<'a>(paths: impl IntoIterator<Item = &'a str>) -> Vec<String> {
    let paths = paths.into_iter().take(MOST_PATHS);
    paths.map(str::to_owned).collect()
}
