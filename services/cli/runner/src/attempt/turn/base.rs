//! What a turn does on the base before any change: it infers commands where there are none, and runs
//! a goal that needs them.

use std::io::Read;

use anyhow::{Context, Result};
use devart_core::coding::goal::may_need_setup;
use devart_repository_file::RepositoryFile;
use devart_repository_file::generated::RULES;
use devart_snapshot::Folder;
use serde_json::json;
use tokio::task::block_in_place;

use super::Turn;
use crate::attempt::Outcome;
use crate::checkout::{Checkout, Plan, Repository, Stage};
use crate::detection::{Coverage, Files, detect};
use crate::directory::Directory;
use crate::files::MAX_BYTES;
use crate::output::{self, ERROR_BYTES};
use crate::scripts::{Checks, Run, ScriptFailed, Start};

/// The API's limits.
const MOST_NOTES: usize = 50;
const NOTE_CHARACTERS: usize = 2000;

/// The commands that `agent check --init` would write.
#[derive(Default)]
struct Inference {
    file: Option<RepositoryFile>,
    not_covered: Vec<String>,
    coverage: Coverage,
}

impl Inference {
    fn apply_to(&self, mut base: Checkout) -> Checkout {
        if self.file.is_some() {
            (base.environment, base.plan) = (self.file.clone(), Plan::only_inferred(true));
        }
        base
    }

    fn drop_all(&mut self, failure: &ScriptFailed) {
        self.file = None;
        let cause = format!("{:.ERROR_BYTES$}", failure.to_string());
        self.not_covered
            .insert(0, format!("everything, because on the base {cause}"));
    }
}

impl Turn<'_, '_> {
    /// Succeeds if there is work to do.
    pub(super) async fn examine_base(&mut self) -> Result<(), Outcome> {
        let (attempt, checkout) = (self.attempt, self.repository.checkout);
        let may_infer =
            checkout.plan.may_infer && attempt.sandbox.is_some() && attempt.program.setup.is_none();
        let mut inference = match may_infer {
            true => self.infer().await?,
            false => Inference::default(),
        };
        if may_infer {
            self.coverage = Some(std::mem::take(&mut inference.coverage));
        } else if checkout.plan.is_inferred && self.verifies() {
            // An earlier attempt has fixed the commands.
            self.coverage = Some(self.infer().await?.coverage);
        }
        if let Some(goal) = checkout
            .goal
            .as_ref()
            .filter(|_| checkout.for_goal().is_some())
        {
            let outcome = self.check_goal(&mut inference).await;
            attempt
                .unless_recheck(goal.recheck_commit.is_some(), outcome)
                .await?;
        }
        self.try_commands(&mut inference).await?;
        if may_infer && inference.file.is_none() {
            self.undo_early_setup().await?;
        }
        if inference.file.is_some() || !inference.not_covered.is_empty() {
            self.report_commands(inference).await?;
        }
        Ok(())
    }

    /// Reads the commit at which the branch left its base, since an agent may have changed the branch.
    async fn infer(&mut self) -> Result<Inference> {
        let (repository, commit) = (self.repository, self.repository.fork_point()?);
        if commit == repository.checkout.commit {
            return block_in_place(|| infer_in(repository, &self.shell.directory.join("work")));
        }
        let mut base = repository.checkout.at(&commit);
        base.plan.may_infer = true;
        let directory = Directory::for_verification(self.shell.directory, "inference", false)?;
        let fresh = Repository::create(&base, &directory.path)?;
        let source = repository.as_remote();
        fresh
            .run(
                &mut self.shell.within(&directory.path),
                Stage::Fetch(&source),
            )
            .await?;
        block_in_place(|| infer_in(&fresh, &directory.path.join("work")))
    }

    async fn check_goal(&mut self, inference: &mut Inference) -> Result<(), Outcome> {
        let (attempt, checkout) = (self.attempt, self.repository.checkout);
        let goal = checkout.goal.as_ref().context("the turn has no goal")?;
        if let Some(newer) = &goal.recheck_commit {
            let remote = attempt.remote(self.launcher.task_token(), "git");
            self.repository
                .run(self.shell, Stage::Download(&remote, newer))
                .await?;
        }
        loop {
            let base = inference.apply_to(checkout.for_goal().context("the goal is not due")?);
            let (runs, failure) = self
                .run_on_base(&base, Start::Clean, Checks::OnlyGoal)
                .await?;
            match failure {
                None => {
                    return attempt
                        .report_on_base(runs.last().context("the goal did not run")?)
                        .await;
                }
                Some(failure) if inference.file.is_none() => {
                    return Err(Outcome::FailedPermanently(failure.to_string()).because(failure.1));
                }
                Some(failure) if may_need_setup(&goal.command, &RULES.folders) => {
                    return Err(Outcome::FailedPermanently(format!(
                        "The goal is broken: it needs the repository's setup, and the inferred one \
                         fails. Give an --environment, or `--environment none` if it needs no \
                         setup.\n{failure}"
                    )));
                }
                Some(failure) => inference.drop_all(&failure),
            }
        }
    }

    /// Keeps the commands that pass on the base, or whose failures a report explains.
    async fn try_commands(&mut self, inference: &mut Inference) -> Result<()> {
        if inference.file.is_none() {
            return Ok(());
        }
        self.attempt
            .log("trying the inferred commands on the base")
            .await;
        let base = inference.apply_to(self.repository.checkout.at(&self.repository.fork_point()?));
        let (runs, failure) = self.run_on_base(&base, Start::Trial, Checks::All).await?;
        if let Some(failure) = failure.filter(|_| !runs.iter().any(Run::is_check)) {
            inference.drop_all(&failure);
        }
        let Inference {
            file: Some(file),
            not_covered,
            ..
        } = inference
        else {
            return Ok(());
        };
        file.verify.retain(|check| {
            let run = runs
                .iter()
                .find(|it| it.is_check() && it.name() == check.name);
            let has_ran = |it: &Run| {
                it.tests
                    .as_ref()
                    .is_some_and(|it| it.failed > 0 && it.passed > 0)
            };
            let works =
                run.is_some_and(|it| it.has_passed() || it.problem.is_none() && has_ran(it));
            not_covered.extend(match run {
                Some(run) if works => run.many_skips(),
                Some(run) => Some(format!(
                    "verify.{}, which fails on the base ({}):\n{}",
                    check.name,
                    run.cause(),
                    output::end_of(run.output(), ERROR_BYTES / 2)
                )),
                None => Some(format!(
                    "verify.{}, which did not run on the base",
                    check.name
                )),
            });
            works
        });
        inference.file.take_if(|it| it.verify.is_empty());
        self.base_runs = inference.file.is_some().then_some(runs);
        Ok(())
    }

    /// The database fixes the commands for the turn, and shows them to the approver.
    async fn report_commands(&self, inference: Inference) -> Result<()> {
        let mut notes = Vec::new();
        for note in inference.not_covered.iter().take(MOST_NOTES) {
            let note = output::readable(note.as_bytes(), &self.shell.secrets);
            self.attempt
                .log(&format!(
                    "not covered: {}",
                    note.lines().next().unwrap_or_default()
                ))
                .await;
            notes.push(format!("{note:.NOTE_CHARACTERS$}"));
        }
        let report = json!({"environment": inference.file, "not_covered": notes});
        let fixed = self.attempt.request_checkout(Some(report)).await?;
        if let Some(file) = fixed.and_then(|it| it.environment) {
            self.repository.checkout.inferred.get_or_init(|| file);
        }
        Ok(())
    }
}

fn infer_in(repository: &Repository<'_>, work: &std::path::Path) -> Result<Inference> {
    let folder = Folder::open(work)?;
    let read = |path: &str| {
        let mut content = Vec::new();
        folder
            .read(path)?
            .take(MAX_BYTES)
            .read_to_end(&mut content)?;
        Ok(content)
    };
    let tracked = repository.read("tracked")?.unwrap_or_default();
    let paths = tracked
        .split(|it| *it == 0)
        .filter_map(|it| str::from_utf8(it).ok());
    let is_file = |path: &&str| {
        work.join(path)
            .symlink_metadata()
            .is_ok_and(|it| it.is_file())
    };
    let files = Files {
        paths: paths.filter(is_file).map(str::to_owned).collect(),
        read: &read,
    };
    let inferred = detect(&files).and_then(|plan| {
        let file = plan.text().map(|it| RepositoryFile::parse(it.as_bytes()));
        Ok(Inference {
            file: file.transpose()?,
            not_covered: plan.notes,
            coverage: plan.coverage,
        })
    });
    Ok(inferred.unwrap_or_else(|error| Inference {
        not_covered: vec![format!(
            "everything, because no command can be inferred: {error:#}"
        )],
        ..Inference::default()
    }))
}
