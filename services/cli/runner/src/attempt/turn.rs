//! The stages of a turn: check out, examine the base, set up, run, verify, repair, and propose.

mod base;
mod checks;
mod draft;
mod outputs;
mod progress;
mod proposal;
mod script;
mod verification;

use anyhow::Context;

use super::checkout::CheckedOut;
use super::execution::Workspace;
use super::setup::{Ready, SetUp};
use super::{Attempt, Outcome};
use crate::checkout::{AgentUse, Repository};
use crate::detection::Coverage;
use crate::launch::Launcher;
use crate::scripts::{Run, Scripts};
use crate::shell::Shell;
use crate::summary;
use crate::workspace::Saved;
use checks::Evidence;
use draft::{Draft, Maker};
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
    /// What the agent's next prompt must say about that setup.
    instructions: Option<String>,
    script_run: Option<Run>,
    has_run_agent: bool,
    /// The scripts' runs without the change. A later attempt repeats them, because its runner may
    /// have a tool or a host that this one lacks.
    base_runs: Option<Vec<Run>>,
    /// The setup that the base's runs have left in the turn's own checkout.
    early_setup: Option<SetUp>,
    /// Set if the commands are inferred.
    coverage: Option<Coverage>,
    /// What the last verification has found beside its runs.
    evidence: Evidence,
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
    turn.examine_base().await?;
    turn.workspace.may_run_again = turn.verifies();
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
    let misses_goal = runs.iter().any(|it| it.is_goal() && !it.has_passed());
    let is_unmet = misses_goal || turn.lacks_change(&draft) && turn.has_failed(&runs);
    if is_unmet && turn.is_empty(&draft) && !draft.repairs.has_had_agent() {
        return Err(script::unmet_goal());
    } else if turn.lacks_change(&draft) {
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
        Ok(Self {
            checked_out: attempt.check_out(shell, &launcher, repository).await?,
            workspace: Workspace {
                saved,
                saver: None,
                may_run_again: false,
            },
            scripts: None,
            attempt,
            shell,
            launcher,
            repository,
            instructions: None,
            script_run: None,
            has_run_agent: false,
            base_runs: None,
            early_setup: None,
            coverage: None,
            evidence: Evidence::default(),
            uses_cache: true,
        })
    }

    /// Without a sandbox, the agent's code could read the runner's key and report any result.
    fn verifies(&self) -> bool {
        let checkout = self.repository.checkout;
        self.attempt.sandbox.is_some()
            && (!checkout.file().verify.is_empty() || checkout.goal.is_some())
    }

    /// Makes the first draft.
    async fn work(&mut self) -> Result<Draft, Outcome> {
        let draft = match self.work_without_agent().await? {
            Some(draft) => draft,
            None => self.work_with_agent().await?,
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

    /// The agent's first run. Its patch is stored even after a failure, for the next turn.
    async fn work_with_agent(&mut self) -> Result<Draft, Outcome> {
        let ready = self.set_up().await?;
        let summary = match self.run_agent(ready, &self.first_prompt()).await {
            Ok(summary) => summary,
            Err(outcome) => return Err(self.keep_unfinished(outcome).await),
        };
        let mut draft = match self.collect(summary).await {
            Err(refusal @ Outcome::FailedPermanently(_)) => {
                return Err(self.keep_unfinished(refusal).await);
            }
            draft => draft?,
        };
        if self.script_run.is_some() {
            draft.repairs.maker = Maker::Both;
        }
        Ok(draft)
    }

    fn first_prompt(&self) -> String {
        self.launcher.task_text(&self.attempt.task)
            + &self.checked_out.instructions
            + &self.about_script()
    }

    /// Runs `setup` and the script, once in an attempt. Each attempt has a new checkout, so the
    /// script's edit is never there twice. Returns the services if the agent is to follow at once.
    async fn prepare(&mut self) -> Result<Option<Ready>, Outcome> {
        if self.scripts.is_some() {
            return Ok(None);
        }
        let (attempt, plan) = (self.attempt, &self.repository.checkout.plan);
        let done = self.early_setup.take();
        let (ready, scripts) = attempt
            .set_up_turn(self.shell, &self.launcher, self.repository, done)
            .await?;
        self.scripts = Some(scripts);
        if plan.script.is_none() && plan.agent == AgentUse::First {
            return Ok(Some(ready));
        }
        ready.group.end().await;
        self.instructions = Some(ready.instructions);
        self.script_run = self.run_script().await?;
        Ok(None)
    }

    /// Prepares each run of the agent, and starts `services` for it.
    async fn set_up(&mut self) -> Result<Ready, Outcome> {
        self.launcher
            .connect_gateway(self.attempt.api, self.attempt.lease)
            .await?;
        self.shell.secrets = self.launcher.secrets();
        if std::mem::replace(&mut self.has_run_agent, true) {
            self.launcher.continue_session();
        }
        if let Some(ready) = self.prepare().await? {
            return Ok(ready);
        }
        let scripts = self
            .scripts
            .as_mut()
            .context("the checkout is not set up")?;
        scripts.rewind();
        Ok(Ready {
            group: scripts
                .start_services(self.shell, &self.launcher.access())
                .await?,
            variables: scripts.variables.clone(),
            instructions: self.instructions.take().unwrap_or_else(|| scripts.prompt()),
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
