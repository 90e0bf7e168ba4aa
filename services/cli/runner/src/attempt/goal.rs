//! Runs a turn's goal before any change, and before anything that only an agent needs.

use anyhow::{Context, Error};
use reqwest::Method;
use serde_json::json;
use tokio::sync::oneshot::Receiver;

use super::{Attempt, Outcome};
use crate::checkout::{Checkout, Repository};
use crate::directory::{self, Directory};
use crate::launch::Launcher;
use crate::obstacle::Interruption;
use crate::scripts::{Checks, Start};

impl Attempt<'_> {
    /// Succeeds if the agent is to start. It then gets a new checkout, so nothing that the goal has
    /// written can be proposed.
    pub(super) async fn check_goal_on_base(
        &self,
        checkout: &Checkout,
        interrupted: &mut Receiver<Interruption>,
    ) -> Result<(), Outcome> {
        let (api, lease, keep) = (self.api, self.lease, self.options.keep);
        let path = std::path::absolute(directory::path_of(lease.task_id)).map_err(Error::from)?;
        let own = Directory::for_workspace(&path, keep).await?;
        let launcher = Launcher::new(
            api,
            self.program,
            lease,
            &self.task,
            &own.path,
            None,
            Some(checkout),
        )
        .await?;
        let base = Directory::for_verification(&own.path, "base", keep)?;
        let shell = &mut self.shell(&base.path, &launcher, interrupted);
        let repository = Repository::create(checkout, &base.path)?;
        self.check_out(shell, &launcher, &repository).await?;
        let (runs, failure) = self
            .run_scripts(
                shell,
                &launcher,
                &repository,
                Start::Clean,
                Checks::OnlyGoal,
                self.cache(checkout),
            )
            .await?;
        if let Some(failure) = failure {
            return Err(Outcome::FailedPermanently(failure.to_string()));
        }
        let body = json!({"run": runs.last()});
        let outcome = self.change(Method::POST, "goal", body).await;
        let outcome = outcome.context("reporting the goal")?;
        match outcome["message"].as_str().unwrap_or_default() {
            message if outcome["ends_turn"] == true => Err(Outcome::Ended(message.to_owned())),
            _ => Ok(()),
        }
    }
}
