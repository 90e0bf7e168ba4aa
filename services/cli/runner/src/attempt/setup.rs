//! Prepares the directory for the command, with `--setup` or the repository's own scripts.

use std::path::Path;

use anyhow::Result;
use devart_snapshot::Folder;
use serde_json::json;

use super::{Attempt, Outcome};
use crate::access::Access;
use crate::cache::Cache;
use crate::checkout::{Checkout, Repository, Stage};
use crate::crashes;
use crate::directory::OWN_FOLDER;
use crate::environment::{self, Variables};
use crate::launch::Launcher;
use crate::scripts::{Checks, Run, ScriptFailed, Scripts, Start};
use crate::secrets;
use crate::shell::{Group, Shell};

/// What the command starts with.
pub struct Ready {
    /// The repository's services are running in it.
    pub group: Group,
    pub variables: Variables,
    pub instructions: String,
}

/// What `setup` has left in a checkout, in which the other scripts can then run several times.
#[derive(Clone)]
pub struct SetUp {
    variables: Variables,
    pub runs: Vec<Run>,
}

/// The runs of some scripts, and the error that has ended them early.
pub type Ran = (Vec<Run>, Option<ScriptFailed>);

impl Attempt<'_> {
    pub(super) async fn set_up(
        &self,
        shell: &mut Shell<'_>,
        launcher: &Launcher<'_>,
    ) -> Result<Ready, Outcome> {
        if let Some(error) = self.run_setup_option(shell, launcher).await? {
            return Err(Outcome::Failed(error));
        }
        Ok(Ready {
            group: shell.open(&launcher.access()).await?,
            variables: environment::with(&self.program.passed),
            instructions: String::new(),
        })
    }

    pub(super) fn cache(&self, checkout: &Checkout) -> Option<Cache<'_>> {
        let variables = environment::with(&self.program.passed);
        let inputs = json!([self.api.fingerprint(), checkout.cache_inputs(), variables]);
        self.caches.map(|it| it.of(&inputs))
    }

    /// Also returns the scripts, whose services start again before a repair. `done` is the setup
    /// that the checkout already has.
    pub(super) async fn set_up_turn<'r>(
        &self,
        shell: &mut Shell<'_>,
        launcher: &Launcher<'_>,
        repository: &'r Repository<'r>,
        done: Option<SetUp>,
    ) -> Result<(Ready, Scripts<'r>), Outcome> {
        let (checkout, file) = (repository.checkout, repository.checkout.file());
        let has_patch = checkout.patch.is_some();
        let carries = checkout.carries_change();
        let start = match starts_clean(checkout, launcher) {
            true => Start::Clean,
            false => Start::Changed,
        };
        let mut scripts = Scripts::new(
            file,
            repository,
            start,
            environment::with(&self.program.passed),
        );
        if file.setup.is_none() && self.options.setup.is_some() {
            let error = self.run_setup_option(shell, launcher).await?;
            scripts.conclude(shell, "--setup", error).await?;
        }
        // Without a sandbox, scripts must not run the unapproved code of a patch, which could read
        // the runner's key.
        let is_confined = self.sandbox.is_some();
        if carries && is_confined {
            repository.run(shell, Stage::Carry).await?;
        }
        match done {
            Some(it) => (scripts.variables, scripts.runs) = (it.variables, it.runs),
            None => scripts.set_up(shell, self.cache(checkout)).await?,
        }
        let group = scripts.start_services(shell, &launcher.access()).await?;
        if carries && !is_confined {
            repository.run(shell, Stage::Carry).await?;
        }
        let mut secrets = launcher.secrets();
        secrets.extend(secrets::suspected(&scripts.variables));
        let paths = repository.begin(shell, &secrets).await?;
        let mut instructions = scripts.prompt()
            + &about_generated(&paths)
            + &about_edited(&repository.listed("edited")?);
        if has_patch {
            let note = about_patch(
                repository,
                shell.directory,
                is_confined && file.setup.is_some(),
            )?;
            self.log(&note).await;
            instructions += &format!("\n{note}\n");
        }
        let variables = scripts.variables.clone();
        Ok((
            Ready {
                group,
                variables,
                instructions,
            },
            scripts,
        ))
    }

    /// Runs `setup` for scripts whose result counts. The inner error is its failure.
    pub(super) async fn set_up_for_checks(
        &self,
        shell: &mut Shell<'_>,
        launcher: &Launcher<'_>,
        fresh: &Repository<'_>,
        start: Start,
        cache: Option<Cache<'_>>,
    ) -> Result<Result<SetUp, Ran>> {
        let (file, variables) = (
            fresh.checkout.file(),
            environment::with(&self.program.passed),
        );
        let mut scripts = Scripts::new(file, fresh, start, variables);
        let cache = cache.map(Cache::with_only_downloads);
        let running = async {
            if let (None, Some(script)) = (&file.setup, &self.program.setup) {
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
            scripts.set_up(shell, cache).await
        };
        let failure = failure_of(running.await)?;
        let (variables, runs) = (scripts.variables, scripts.runs);
        Ok(match failure {
            None => Ok(SetUp { variables, runs }),
            failure => Err((runs, failure)),
        })
    }

    /// Runs `--setup`, and returns its error.
    async fn run_setup_option(
        &self,
        shell: &mut Shell<'_>,
        launcher: &Launcher<'_>,
    ) -> Result<Option<String>, Outcome> {
        let Some(script) = &self.program.setup else {
            return Ok(None);
        };
        let ended = shell
            .run(&launcher.access(), launcher.setup(script))
            .await?;
        if let Ok(status) = ended.status
            && crashes::signal(status).is_some()
        {
            let printed = format!("in --setup\n{}", ended.printed.ends());
            return Err(self.diagnose(status, String::new(), &printed).await);
        }
        Ok(ended.error("--setup"))
    }
}

impl SetUp {
    /// Runs `services` and the checks. Their runs follow those of the setup.
    pub(super) async fn check(
        &self,
        shell: &mut Shell<'_>,
        repository: &Repository<'_>,
        start: Start,
        checks: Checks,
    ) -> Result<Ran> {
        let (file, variables) = (repository.checkout.file(), self.variables.clone());
        let mut scripts = Scripts::new(file, repository, start, variables);
        scripts.runs.clone_from(&self.runs);
        let failure = failure_of(scripts.run_checks(shell, checks).await)?;
        Ok((scripts.runs, failure))
    }
}

/// Separates the error of a script from one of the runner.
fn failure_of(result: Result<()>) -> Result<Option<ScriptFailed>> {
    result.err().map(anyhow::Error::downcast).transpose()
}

/// Whether the turn's checkout has only the base branch's code.
pub(super) fn starts_clean(checkout: &Checkout, launcher: &Launcher<'_>) -> bool {
    checkout.is_at_base() && !checkout.carries_change() && !launcher.continues_session
}

/// Only the agent knows whether a lock file or generated code belongs to its change.
fn about_generated(paths: &[String]) -> String {
    if paths.is_empty() {
        return String::new();
    }
    format!(
        "\nThe setup made or changed these files ({} in all), so they are left out. Use `git add \
         --force` for those that belong to your change, such as a lock file or generated code, but \
         not for local settings: {}\n",
        paths.len(),
        paths[..paths.len().min(30)].join(", ")
    )
}

fn about_edited(paths: &[String]) -> String {
    if paths.is_empty() {
        return String::new();
    }
    format!(
        "\nThe setup edited these tracked files ({} in all). Its edits are never proposed, even if \
         you commit them. Your own edits there are, unless they touch or adjoin its lines, which \
         fails the turn: {}\n",
        paths.len(),
        paths[..paths.len().min(30)].join(", ")
    )
}

/// Says what became of the earlier turn's change. A patch that does not apply is given to the command.
fn about_patch(repository: &Repository, directory: &Path, precedes_setup: bool) -> Result<String> {
    let conflicts = repository.text("conflicts")?;
    let state = if !repository.has("earlier.patch") {
        "is no longer stored. Make it again, and say so in your last message.".to_owned()
    } else if repository.has("unapplied") {
        let path = format!("{OWN_FOLDER}/earlier.patch");
        let patch = repository.read("earlier.patch")?.unwrap_or_default();
        Folder::open(&directory.join("work"))?.write(&path, patch)?;
        format!("does not apply to this commit. Read it in {path}, and make it again.")
    } else if conflicts.is_empty() && repository.checkout.merge_commit.is_some() {
        "is part of the commit HEAD, and is proposed with yours. Check it for conflict markers."
            .to_owned()
    } else if conflicts.is_empty() && precedes_setup {
        "is in the working tree (`git diff HEAD`), and is proposed with yours.".to_owned()
    } else if conflicts.is_empty() {
        "is in the working tree (`git diff HEAD`), and is proposed with yours. Dependencies that it \
         adds are not installed."
            .to_owned()
    } else {
        format!(
            "is in the working tree, but conflicts with newer commits. Resolve the conflicts in \
             these files. One without conflict markers is binary, or one side has deleted or \
             moved it:\n{conflicts}"
        )
    };
    Ok(format!("The unpublished change of an earlier turn {state}"))
}
