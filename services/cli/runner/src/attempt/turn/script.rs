//! The part of a turn that calls no model: the assignment's script, or a merge of the base.

use super::draft::Maker;
use super::{Draft, Turn};
use crate::attempt::Outcome;
use crate::checkout::{AgentUse, Stage};
use crate::scripts::{Run, indented};
use crate::{files, secrets};

pub(super) fn unmet_goal() -> Outcome {
    Outcome::FailedPermanently("The script changed nothing, and the goal is not met.".to_owned())
}

fn failure(run: &Run, advice: &str) -> Outcome {
    let text = format!(
        "The script failed ({}).{advice}\n{}",
        run.cause(),
        run.output()
    );
    Outcome::FailedPermanently(text.trim_end().to_owned())
}

impl Turn<'_, '_> {
    /// Returns `None` if the agent is to start.
    pub(super) async fn work_without_agent(&mut self) -> Result<Option<Draft>, Outcome> {
        let (repository, checkout) = (self.repository, self.repository.checkout);
        if checkout.plan.agent == AgentUse::First {
            return Ok(None);
        } else if repository.has_conflicts()? {
            let problem =
                "The change conflicts with the base branch, and no agent can resolve that.";
            return self
                .leave_to_agent(Outcome::FailedPermanently(problem.to_owned()))
                .await;
        }
        self.test_base_before_script().await?;
        self.prepare().await?;
        if let Some(run) = self.script_run.clone().filter(|it| !it.has_passed()) {
            return self.leave_to_agent(failure(&run, "")).await;
        }
        let mut draft = self.read_draft(String::new()).await?;
        draft.repairs.maker = self
            .script_run
            .as_ref()
            .map_or(Maker::Nobody, |_| Maker::Script);
        let is_first = self
            .script_run
            .clone()
            .filter(|_| !checkout.plan.replaces_change);
        if !self.is_empty(&draft) {
            return Ok(Some(draft));
        } else if let Some(failure) = self.find_lost_work().await? {
            return self.leave_to_agent(failure).await;
        }
        match is_first {
            Some(_) if checkout.goal.is_some() => self.leave_to_agent(unmet_goal()).await,
            Some(run) => {
                self.attempt.report_on_base(&run).await?;
                Err(self.end_without_change(String::new()).await?)
            }
            // The branch already has the change, which must pass the revised tests and goal.
            None if checkout.requires_goal() || checkout.plan.checks_head => Ok(Some(draft)),
            None => Err(self.end_without_change(String::new()).await?),
        }
    }

    /// A script whose work cannot be proposed must not pass for one that had nothing to do.
    async fn find_lost_work(&mut self) -> Result<Option<Outcome>, Outcome> {
        if self.script_run.is_none() || !self.repository.has("untouched") {
            return Ok(None);
        }
        self.repository.run(self.shell, Stage::ListLost).await?;
        let paths = self.repository.text("lost")?.replace('\n', ", ");
        let paths = secrets::masked(&paths, &self.shell.secrets);
        Ok((!paths.is_empty()).then(|| {
            Outcome::FailedPermanently(format!(
                "The script changed only ignored files or git's index, which are not proposed: \
                 {paths:.900}. End it with `git add --force FILE` to propose such a file, or with \
                 `rm FILE` if it is temporary."
            ))
        }))
    }

    async fn leave_to_agent(&self, otherwise: Outcome) -> Result<Option<Draft>, Outcome> {
        match self.may_start_agent().await? {
            true => Ok(None),
            false => Err(otherwise),
        }
    }

    /// A runner without an agent leaves the turn to another that is online.
    pub(super) async fn may_start_agent(&self) -> Result<bool, Outcome> {
        let is_wanted = self.repository.checkout.plan.agent != AgentUse::Never;
        if !is_wanted || self.attempt.program.has_agent {
            return Ok(is_wanted);
        }
        let now = self.attempt.request_checkout(None).await?;
        if now.is_some_and(|it| it.plan.has_other_agent) {
            return Err(Outcome::needs_agent());
        }
        self.attempt
            .log("no runner with a coding agent is online")
            .await;
        Ok(false)
    }

    /// A script that cannot run here would have a model paid in every repository, so it ends the turn.
    pub(super) async fn run_script(&mut self) -> Result<Option<Run>, Outcome> {
        let (attempt, script) = (self.attempt, &self.repository.checkout.plan.script);
        let (Some(script), Some(scripts)) = (script, &self.scripts) else {
            return Ok(None);
        };
        let (work, folder) = (
            self.shell.directory.join("work"),
            self.launcher.own_folder(),
        );
        files::download_inputs(attempt.api, attempt.lease, &work, folder).await?;
        let run = scripts.run_codemod(self.shell, script).await?;
        match run.exit_code {
            Some(126 | 127) => Err(failure(
                &run,
                " Its interpreter or one of its programs is missing. Install it on the runner's \
                 machine, or show it to the sandbox with --mount PATH.",
            )),
            None => Err(failure(&run, "")),
            Some(_) => Ok(Some(run)),
        }
    }

    /// What the agent must know about the script.
    pub(super) fn about_script(&self) -> String {
        let (Some(script), Some(run)) = (&self.repository.checkout.plan.script, &self.script_run)
        else {
            return String::new();
        };
        let result = match run.has_passed() {
            true => String::new(),
            false => format!("\nThe {}", run.report()),
        };
        format!(
            "\nThis script has already run, and any changes of it are in the working tree. They are \
             proposed with yours, so do not run it again, and finish what it has left:\n\n{}{result}",
            indented(script)
        )
    }
}
