//! The stages of a turn: check out, set up, run, verify, repair, and propose.

mod draft;
mod outputs;
mod progress;
mod proposal;
mod verification;

use super::checkout::CheckedOut;
use super::execution::Workspace;
use super::setup::Ready;
use super::{Attempt, Outcome};
use crate::checkout::Repository;
use crate::launch::Launcher;
use crate::scripts::Scripts;
use crate::shell::Shell;
use crate::summary;
use crate::workspace::Saved;
use draft::Draft;
use verification::Repair;

struct Turn<'t, 's> {
    attempt: &'t Attempt<'t>,
    shell: &'t mut Shell<'s>,
    launcher: Launcher<'t>,
    repository: &'t Repository<'t>,
    checked_out: CheckedOut,
    workspace: Workspace,
    /// `None` until the agent's directory is set up. An attempt that only verifies never needs it.
    scripts: Option<Scripts<'t>>,
    verifies: bool,
    /// Whether verifications start with the cache.
    uses_cache: bool,
}

/// The error is the outcome of a turn that proposes nothing.
pub(super) async fn run(
    attempt: &Attempt<'_>,
    shell: &mut Shell<'_>,
    launcher: Launcher<'_>,
    repository: &Repository<'_>,
    saved: Option<Saved>,
) -> Result<Outcome, Outcome> {
    let mut turn = Turn::check_out(attempt, shell, launcher, repository, saved).await?;
    let mut draft = match turn.load_progress().await? {
        Some(draft) => draft,
        None => turn.work().await?,
    };
    let mut runs = turn.verify(&mut draft).await?;
    loop {
        match turn.repair(&mut draft, &runs).await? {
            Repair::Changed => runs = turn.verify(&mut draft).await?,
            Repair::Declined => {
                runs = turn.verify_again(&mut draft, &runs).await?.unwrap_or(runs);
                break;
            }
            Repair::None => break,
        }
    }
    if turn.lacks_change(&draft) {
        return Ok(turn.end_without_change(draft.text.summary).await?);
    }
    Ok(turn.propose(draft, &runs).await?)
}

impl<'t, 's> Turn<'t, 's> {
    async fn check_out(
        attempt: &'t Attempt<'t>,
        shell: &'t mut Shell<'s>,
        launcher: Launcher<'t>,
        repository: &'t Repository<'t>,
        saved: Option<Saved>,
    ) -> Result<Self, Outcome> {
        let checkout = repository.checkout;
        // Without a sandbox, the agent's code could read the runner's key and report any result.
        let verifies = attempt.sandbox.is_some()
            && (!checkout.file().verify.is_empty() || checkout.goal.is_some());
        Ok(Self {
            checked_out: attempt.check_out(shell, &launcher, repository).await?,
            workspace: Workspace {
                saved,
                saver: None,
                may_run_again: verifies,
            },
            scripts: None,
            attempt,
            shell,
            launcher,
            repository,
            verifies,
            uses_cache: true,
        })
    }

    /// The agent's first run. Its patch is stored even after a failure, for the next turn.
    async fn work(&mut self) -> Result<Draft, Outcome> {
        let prompt = self.launcher.task_text(&self.attempt.task) + &self.checked_out.instructions;
        let ready = self.set_up().await?;
        let summary = match self.run_agent(ready, &prompt).await {
            Ok(summary) => summary,
            Err(outcome) => return Err(self.keep_unfinished(outcome).await),
        };
        let draft = match self.collect(summary).await {
            Err(refusal @ Outcome::FailedPermanently(_)) => {
                return Err(self.keep_unfinished(refusal).await);
            }
            draft => draft?,
        };
        self.store_patch(&draft.change).await?;
        if !self.repository.checkout.can_propose {
            self.attempt
                .log("a fork or a replay proposes nothing")
                .await;
            return Err(Outcome::Completed(draft.text.summary));
        }
        self.check(&draft.change)?;
        self.store_progress(&draft).await?;
        Ok(draft)
    }

    /// Runs `setup` once in an attempt, and `services` before each run of the agent.
    async fn set_up(&mut self) -> Result<Ready, Outcome> {
        let Some(scripts) = &mut self.scripts else {
            let (ready, scripts) = self
                .attempt
                .set_up_turn(self.shell, &self.launcher, self.repository)
                .await?;
            self.scripts = Some(scripts);
            return Ok(ready);
        };
        self.launcher.continue_session();
        scripts.rewind();
        Ok(Ready {
            group: scripts
                .start_services(self.shell, &self.launcher.access())
                .await?,
            variables: scripts.variables.clone(),
            instructions: scripts.prompt(),
        })
    }

    /// Returns the agent's last message.
    async fn run_agent(&mut self, ready: Ready, prompt: &str) -> Result<String, Outcome> {
        let running = self.attempt.run_command(
            self.shell,
            &self.launcher,
            ready,
            prompt,
            &mut self.workspace,
        );
        let message = running.await?;
        Ok(summary::with_relative_paths(
            &message,
            &self.shell.directory.join("work"),
        ))
    }
}
