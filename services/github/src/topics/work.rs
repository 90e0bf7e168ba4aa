//! The common part of the topics that work on an issue or an assignment. A task waits for each of
//! their messages, so a message that fails for the last time reports the cause to the database.

use std::sync::Arc;
use std::time::Duration;

use devart_changes::host::Host;
use devart_kit::outbox::{Delivery, HandlerError, OutboxHandler};
use serde::Deserialize;
use serde_json::Value;
use time::OffsetDateTime;

use super::{Bridge, CONSISTENCY_DELAY};
use crate::github::{Github, NOT_CONFIGURED};
use crate::refusal::{Kind, Refusal};
use crate::remote::Remote;
use crate::repository::Repository;
use crate::store::Store;

/// A rate limit uses up no attempt until the message is this old. A limit that never ends must
/// still fail the task.
const LONGEST_DEFERRAL: Duration = Duration::from_hours(72);

#[derive(Deserialize)]
pub struct Work {
    installation_id: Option<u64>,
    repository: Repository,
    /// `None` for an assignment.
    pub issue_number: Option<i32>,
    pub branch: Option<String>,
    pub pull_number: Option<i32>,
    /// The whole message.
    #[serde(skip)]
    pub message: Value,
    /// The number of this delivery, from 1.
    #[serde(skip)]
    pub attempt: u32,
}

/// What GitHub says about the repository that a name leads to.
#[derive(Deserialize)]
pub struct Reached {
    id: i64,
    full_name: String,
    pub node_id: String,
    pub html_url: String,
}

/// One delivery of a message. It must be safe to repeat.
pub trait Stage: Default + Send + Sync + 'static {
    const TOPIC: &'static str;

    fn run(
        &mut self,
        store: &Store,
        remote: &Remote<'_>,
        work: &Work,
    ) -> impl Future<Output = Result<(), Refusal>> + Send;

    fn report(
        &self,
        store: &Store,
        work: &Work,
        problem: &str,
    ) -> impl Future<Output = Result<(), Refusal>> + Send;
}

pub struct Handler<S>(Arc<Bridge>, std::marker::PhantomData<S>);

impl<S: Stage> OutboxHandler for Handler<S> {
    const TOPIC: &'static str = S::TOPIC;
    type Message = Value;

    async fn handle(&self, delivery: Delivery<Value>) -> Result<(), HandlerError> {
        let mut work = Work::deserialize(&delivery.message).map_err(invalid_message)?;
        work.message = delivery.message;
        work.attempt = delivery.attempt;
        let mut stage = S::default();
        let may_wait = OffsetDateTime::now_utc() < delivery.created_at + LONGEST_DEFERRAL;
        match self.run(&mut stage, &work).await {
            Err(Refusal {
                words: reason,
                kind: Kind::Limited(Some(after)),
            }) if may_wait => Err(HandlerError::Deferred { reason, after }),
            Err(refusal) if refusal.is_permanent() || delivery.attempt >= self.0.max_attempts => {
                tracing::warn!(
                    topic = S::TOPIC,
                    issue = work.issue_number,
                    branch = work.branch,
                    "{}: {refusal}",
                    work.repository
                );
                Ok(stage.report(&self.0.store, &work, &refusal.words).await?)
            }
            outcome => Ok(outcome?),
        }
    }
}

impl<S: Stage> Handler<S> {
    pub fn new(bridge: Arc<Bridge>) -> Self {
        Self(bridge, std::marker::PhantomData)
    }

    /// Repeats once after a 403, 404 or 422. A token may be older than a permission, GitHub may lag,
    /// and a ref or pull request may have appeared since it was read.
    async fn run(&self, stage: &mut S, work: &Work) -> Result<(), Refusal> {
        let github = self
            .0
            .github
            .as_ref()
            .ok_or_else(|| Refusal::invalid(NOT_CONFIGURED))?;
        let remote = work.remote(github).await?;
        let is_new = remote.access.has_new_tokens().await;
        match stage.run(&self.0.store, &remote, work).await {
            Err(it) if it.is_missing() && is_new => {}
            Err(it) if it.is_forbidden() || it.is_missing() => github.log_out(&remote.access),
            Err(it) if it.is_unprocessable() => {}
            outcome => return outcome,
        }
        tokio::time::sleep(CONSISTENCY_DELAY).await;
        stage
            .run(&self.0.store, &work.remote(github).await?, work)
            .await
    }
}

impl Work {
    /// The id of the task or proposal.
    pub fn id(&self) -> &str {
        self.message["id"].as_str().unwrap_or_default()
    }

    async fn remote<'a>(&'a self, github: &'a Github) -> Result<Remote<'a>, Refusal> {
        let repository = &self.repository;
        let access = github
            .access(repository, self.installation_id)
            .await
            .map_err(|mut it| {
                if it.is_permanent() {
                    it.words += &format!(
                        ". Check that {repository} exists, and that the App is installed on it \
                         and is not suspended."
                    );
                }
                it
            })?;
        Ok(Remote {
            github,
            access,
            repository,
        })
    }

    /// Fails unless the proposal may go to the repository that its name leads to now. That may have
    /// moved to another owner, or be a new one with the old name.
    pub async fn confirmed_repository(
        &self,
        store: &Store,
        remote: &Remote<'_>,
    ) -> Result<Reached, Refusal> {
        let it: Reached = remote.get("").await?;
        let problem = store.confirm_repository(self.id(), it.id, &it.full_name);
        match problem.await? {
            Some(problem) => Err(Refusal::invalid(problem)),
            None => Ok(it),
        }
    }

    /// Says which of the issue and its pull request is closed on GitHub, if either is.
    pub async fn closed(
        &self,
        remote: &Remote<'_>,
        pull_number: Option<i32>,
    ) -> Result<Option<String>, Refusal> {
        for (name, route, number) in [
            ("Issue", "issues", self.issue_number),
            ("Pull request", "pulls", pull_number),
        ] {
            if let Some(number) = number
                && remote.text(&format!("/{route}/{number}"), "/state").await? != "open"
            {
                return Ok(Some(format!("{name} #{number} is closed.")));
            }
        }
        Ok(None)
    }

    /// The head of the conversation's branch, if that exists.
    pub async fn head(&self, remote: &Remote<'_>) -> Result<Option<String>, Refusal> {
        match &self.branch {
            Some(branch) => remote.head(branch).await,
            None => Ok(None),
        }
    }
}

pub fn invalid_message(error: serde_json::Error) -> Refusal {
    Refusal::invalid(format!("the payload is invalid for this topic: {error}"))
}
