//! Rules a repository out on one fetched commit, without `setup`, a network or the history.

use anyhow::{Context, Error};
use devart_core::coding::tracked_search::reads_only_tracked_files;
use reqwest::Method;
use serde_json::json;
use tokio::sync::oneshot::Receiver;

use super::{Attempt, Outcome};
use crate::access::Access;
use crate::checkout::{Checkout, Goal, Repository};
use crate::directory::{self, Directory};
use crate::obstacle::Interruption;
use crate::scripts::{Run, Scripts, Start};
use crate::{environment, launch};

impl Attempt<'_> {
    /// Runs the condition, and the goal if it only searches tracked files. Succeeds if there is work.
    pub(super) async fn screen(
        &self,
        checkout: &mut Checkout,
        interrupted: &mut Receiver<Interruption>,
    ) -> Result<(), Outcome> {
        let is_cheap = |it: &Checkout| {
            it.goal
                .iter()
                .all(|it| reads_only_tracked_files(&it.command))
        };
        let base = checkout.for_goal().filter(is_cheap);
        let goal = base.as_ref().and_then(|it| it.goal.clone());
        let is_recheck = goal.as_ref().is_some_and(|it| it.recheck_commit.is_some());
        if let Some(goal) = checkout.goal.as_mut().filter(|_| goal.is_some()) {
            (goal.checks_base, goal.recheck_commit) = (false, None);
        }
        let checks = Vec::from_iter(checkout.plan.condition().into_iter().chain(goal));
        if checks.is_empty() {
            return Ok(());
        }
        let base = base.unwrap_or_else(|| checkout.at(&checkout.commit));
        let outcome = self.search(&base, &checks, interrupted).await;
        self.unless_recheck(is_recheck, outcome).await
    }

    async fn search(
        &self,
        base: &Checkout,
        checks: &[Goal],
        interrupted: &mut Receiver<Interruption>,
    ) -> Result<(), Outcome> {
        let path =
            std::path::absolute(directory::path_of(self.lease.task_id)).map_err(Error::from)?;
        let directory = Directory::for_workspace(&path, self.options.keep).await?;
        let mut access = launch::api_access(self.api, self.lease).await?;
        let token = access.remove("DEVART_TASK_TOKEN").unwrap_or_default();
        let remote = self.remote(&token, "git");
        let secrets = [token].into_iter().chain(self.program.secrets.clone());
        let shell = &mut self.shell(&directory.path, secrets.collect(), interrupted);
        let repository = Repository::create(base, &directory.path)?;
        let variables = environment::with(&self.program.passed);
        let scripts = Scripts::new(base.file(), &repository, Start::Clean, variables);
        // A sandbox takes longer to start than most searches take, so the fetch shares theirs.
        let access = Access {
            services: vec![remote.url.clone()],
            ..Access::for_scripts()
        };
        let mut group = shell.open(&access).await?;
        let searching = async {
            if let Err(error) = repository.fetch_one(shell, &mut group, &remote).await {
                return Err(self.failed_fetch(&remote, error).await);
            }
            group.disconnect().await;
            for check in checks {
                let run = scripts.run_goal(shell, &mut group, check).await?;
                self.report_on_base(&run).await?;
            }
            Ok(())
        };
        let outcome = searching.await;
        group.end().await;
        outcome
    }

    /// Reports a run before any change. The error is the outcome of a turn that it has ended.
    pub(super) async fn report_on_base(&self, run: &Run) -> Result<(), Outcome> {
        let outcome = self.change(Method::POST, "goal", json!({"run": run})).await;
        let outcome = outcome.context("reporting the goal")?;
        match outcome["message"].as_str().unwrap_or_default() {
            message if outcome["ends_turn"] == true => Err(Outcome::Ended(message.to_owned())),
            message => {
                self.log(message).await;
                Ok(())
            }
        }
    }

    /// A failure on a newer head of the base does not affect the turn's own commit.
    pub(super) async fn unless_recheck(
        &self,
        is_recheck: bool,
        outcome: Result<(), Outcome>,
    ) -> Result<(), Outcome> {
        match outcome {
            Err(Outcome::Failed(_) | Outcome::FailedPermanently(_) | Outcome::Caused(..))
                if is_recheck =>
            {
                self.log("the goal could not be checked on the base's new head")
                    .await;
                Ok(())
            }
            outcome => outcome,
        }
    }
}
