//! Opens an attempt's directory, and runs the command in it.

use std::path::Path;

use anyhow::Result;
use devart_common::say;
use serde_json::{Value, json};
use tokio::sync::oneshot::Receiver;

use super::setup::Ready;
use super::{Attempt, Outcome, turn};
use crate::checkout::{AgentUse, Checkout, Plan, Repository};
use crate::directory::Directory;
use crate::launch::Launcher;
use crate::obstacle::Interruption;
use crate::output::{self, Log};
use crate::shell::Shell;
use crate::workspace::{Saved, Saver};

/// The saved files are restored before the command's first run in an attempt.
pub struct Workspace {
    pub saved: Option<Saved>,
    pub saver: Option<Saver>,
    pub may_run_again: bool,
}

impl Attempt<'_> {
    /// The error is the outcome of an attempt that ended early.
    pub(super) async fn execute(
        &self,
        interrupted: &mut Receiver<Interruption>,
    ) -> Result<Outcome, Outcome> {
        let (api, program, lease) = (self.api, self.program, self.lease);
        let mut checkout = tokio::select! {
            checkout = self.request_checkout(None) => checkout?,
            Ok(interruption) = &mut *interrupted => return Err(Outcome::Interrupted(interruption)),
        };
        let is_turn = *self
            .is_turn
            .get_or_init(|| checkout.as_ref().is_some_and(|it| it.is_turn));
        if is_turn && let Some(problem) = &program.sandbox_problem {
            return Err(Outcome::Deferred(problem.clone()));
        }
        if let Some(checkout) = checkout.as_mut().filter(|it| it.is_turn) {
            self.screen(checkout, interrupted).await?;
        }
        let needs_agent = |plan: &Plan| {
            plan.agent == AgentUse::First || plan.awaits_agent && plan.has_other_agent
        };
        if !program.has_agent && checkout.as_ref().is_none_or(|it| needs_agent(&it.plan)) {
            return Err(Outcome::needs_agent());
        }
        let checkout = checkout.as_ref();
        let saved = match self.options.workspace.is_enabled || is_turn {
            true => Some(Saved::open(api, lease, &program.preset, is_turn).await?),
            false => None,
        };
        // A checkout needs an empty directory.
        let resumes = self.options.resume && checkout.is_none();
        let directory = self.directory(saved.as_ref(), resumes).await?;
        let launcher = Launcher::new(
            api,
            program,
            lease,
            &self.task,
            &directory.path,
            saved.as_ref(),
            checkout,
        )
        .await?;
        if resumes {
            self.resume(&directory, launcher.continues_session).await?;
        }
        let shell = &mut self.shell(&directory.path, launcher.secrets(), interrupted);
        let repository = checkout.map(|it| Repository::create(it, &directory.path));
        let outcome = match &repository.transpose()? {
            Some(repository) if is_turn => {
                turn::run(self, shell, launcher, repository, saved).await
            }
            repository => {
                self.run_task(shell, &launcher, repository.as_ref(), saved)
                    .await
            }
        };
        outcome.map_err(|outcome| match outcome {
            Outcome::Unsaved(problem) => {
                Outcome::Unsaved(match directory.keep_work(lease.task_id) {
                    Ok(path) => format!(
                        "{problem}\nThe runner keeps the files in {}",
                        path.display()
                    ),
                    Err(error) => {
                        format!("{problem}\nThe runner could not keep the files: {error}")
                    }
                })
            }
            outcome => outcome,
        })
    }

    /// `inferred` reports the turn's commands.
    pub(super) async fn request_checkout(
        &self,
        inferred: Option<Value>,
    ) -> Result<Option<Checkout>> {
        let features = ["scripts", "no_agent"];
        let body = json!({
            "runs_goals": self.sandbox.is_some(), "inferred": inferred,
            "features": features[..if self.program.has_agent { 1 } else { 2 }],
        });
        Checkout::of(self.api, self.lease, &self.task, body).await
    }

    pub(super) fn shell<'s>(
        &'s self,
        directory: &'s Path,
        secrets: Vec<String>,
        interrupted: &'s mut Receiver<Interruption>,
    ) -> Shell<'s> {
        Shell {
            sandbox: self.sandbox,
            directory,
            timeout: self.options.timeout,
            log: Log::Task(self.api.clone(), self.lease),
            secrets,
            interrupted,
        }
    }

    /// A task that is no turn. A review can have a checkout.
    async fn run_task(
        &self,
        shell: &mut Shell<'_>,
        launcher: &Launcher<'_>,
        repository: Option<&Repository<'_>>,
        saved: Option<Saved>,
    ) -> Result<Outcome, Outcome> {
        let mut prompt = launcher.task_text(&self.task);
        if let Some(repository) = repository {
            prompt += &self
                .check_out(shell, launcher, repository)
                .await?
                .instructions;
        }
        let ready = self.set_up(shell, launcher).await?;
        let workspace = &mut Workspace {
            saved,
            saver: None,
            may_run_again: false,
        };
        self.run_command(shell, launcher, ready, &prompt, workspace)
            .await
            .map(Outcome::Completed)
    }

    /// Returns the output of a command that has succeeded.
    pub(super) async fn run_command(
        &self,
        shell: &mut Shell<'_>,
        launcher: &Launcher<'_>,
        ready: Ready,
        prompt: &str,
        workspace: &mut Workspace,
    ) -> Result<String, Outcome> {
        let prompt = prompt.to_owned() + &ready.instructions;
        let launch = launcher
            .prepare(self.api, self.lease, &self.task, &prompt, ready.variables)
            .await?;
        if let Some(saved) = workspace.saved.take() {
            let saver = saved
                .restore(&self.options.workspace, launcher.secrets())
                .await?;
            workspace.saver.insert(saver).may_run_again = workspace.may_run_again;
        }
        let leftovers = (workspace.saver.is_none() && !self.options.keep)
            .then(|| self.watch_leftovers(launcher))
            .transpose()?;
        let ended = shell
            .run_last(
                ready.group,
                launch.command,
                launch.input,
                workspace.saver.as_mut(),
            )
            .await?;
        let hints = ended.hints();
        let failed = |error| Outcome::Failed([vec![error], hints].concat().join("\n"));
        let (status, mut printed) = match ended.status {
            Ok(status) => (status, ended.printed),
            Err(timeout) => return Err(failed(timeout)),
        };
        if let Some(events) = launcher.events()
            && let Some(message) = events.last_message(&printed.result)
            && (status.success() || !message.is_empty())
        {
            printed.result = output::readable(message.as_bytes(), &shell.secrets);
            printed.whole = None;
        }
        let outcome = self.conclude(
            status,
            printed,
            launcher,
            launch.needs_reply,
            shell.interrupted,
        );
        match outcome.await? {
            Outcome::Completed(result) => {
                if let Some(leftovers) = leftovers {
                    self.store_leftovers(launcher, leftovers).await?;
                }
                Ok(result)
            }
            Outcome::Failed(error) => Err(failed(error)),
            outcome => Err(outcome),
        }
    }

    async fn directory(&self, saved: Option<&Saved>, resumes: bool) -> Result<Directory> {
        let (id, is_kept) = (self.lease.task_id, self.options.keep);
        let owner = resumes.then(|| self.program.owner(self.api));
        let directory = match saved {
            Some(saved) => Directory::for_workspace(saved.path(), is_kept).await?,
            None => Directory::create(id, is_kept, owner.as_deref()).await?,
        };
        if is_kept {
            say!("task {id}: its files are in {}", directory.path.display());
        }
        Ok(directory)
    }

    /// An approval was given for the files of the previous attempt, so it is void without them.
    async fn resume(&self, directory: &Directory, continues_session: bool) -> Result<()> {
        let attempt = self.task["attempt"].as_u64().unwrap_or(1);
        if attempt > 1 {
            let note = match (continues_session, directory.is_resumed) {
                (true, _) => "continuing the session of an earlier attempt",
                (false, true) => "starting again with the files of an earlier attempt",
                (false, false) => {
                    "starting afresh: this machine has no files of an earlier attempt"
                }
            };
            self.log(note).await;
            if directory.last_attempt() != Some(attempt - 1) {
                self.lease.void_approvals(self.api).await?;
                let note = "the previous attempt's files are not here, so any unused approval is \
                    void. With several runners, use --workspace instead of --resume";
                self.log(note).await;
            }
        }
        directory.set_last_attempt(attempt)
    }
}
