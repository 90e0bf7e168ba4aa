//! `github.pull`: marks an assignment's pull request ready, merges it or closes it.
//!
//! Each attempt first reads the pull request, which shows what earlier ones have done. The database
//! decides on that reading right before a request is sent.

mod close;
mod merge;

use std::time::{Duration, Instant};

use serde_json::json;

use super::work::{Stage, Work};
use crate::graphql;
use crate::pull_facts::{self, Facts, Place};
use crate::refusal::{Kind, OfGithub, Refusal};
use crate::remote::Remote;
use crate::store::{PullAction, Store};
use crate::transport::GRAPHQL;

const MARK_READY: &str = "mutation ($input: MarkPullRequestReadyForReviewInput!) \
    { markPullRequestReadyForReview(input: $input) { clientMutationId } }";

#[derive(Default)]
pub struct Act;

struct Attempt<'a> {
    store: &'a Store,
    remote: &'a Remote<'a>,
    id: &'a str,
    action: PullAction,
}

impl Stage for Act {
    const TOPIC: &'static str = "github.pull";

    async fn run(
        &mut self,
        store: &Store,
        remote: &Remote<'_>,
        work: &Work,
    ) -> Result<(), Refusal> {
        let id = work.id();
        let Some(action) = store.pull_action(id).await? else {
            return Ok(());
        };
        let (pace, installation) = (&remote.github.action_pace, remote.access.installation_id());
        if let Some(delay) = pace.delay(installation, id, Instant::now()) {
            let reason = "merges and closes are paced to stay below GitHub's limits";
            return Err(deferral(reason, delay));
        }
        let attempt = Attempt {
            store,
            remote,
            id,
            action,
        };
        match attempt.action.action.as_str() {
            "ready" => attempt.mark_ready().await,
            "merge" => attempt.merge().await,
            "close" => attempt.close().await,
            other => Err(Refusal::invalid(format!("The action {other} is unknown."))),
        }
    }

    async fn report(&self, store: &Store, work: &Work, problem: &str) -> Result<(), Refusal> {
        store
            .finish_pull_action(work.id(), "failed", Some(problem), None)
            .await
    }
}

impl Attempt<'_> {
    async fn read(&self) -> Result<Facts, Refusal> {
        let number = self.action.pull_number;
        let place = Place {
            repository: self.remote.repository,
            repository_key: &self.action.repository_key,
            number: number.ok_or_else(|| Refusal::invalid("There is no pull request."))?,
        };
        pull_facts::read_one(&self.remote.access, place).await
    }

    async fn read_and_report(&self) -> Result<Facts, Refusal> {
        let facts = self.read().await?;
        let issue = &self.action.issue_id;
        self.store.report_pull(issue, &facts).await?;
        Ok(facts)
    }

    async fn finish(&self, outcome: &str, problem: Option<&str>) -> Result<(), Refusal> {
        self.store
            .finish_pull_action(self.id, outcome, problem, None)
            .await
    }

    async fn mark_ready(&self) -> Result<(), Refusal> {
        let access = &self.remote.access;
        let _writing = access.lock_writes().await;
        let facts = self.read().await?;
        if facts.is_draft {
            let clearance = self.store.begin_pull_action(self.id, &facts, None);
            if clearance.await?.is_none() {
                return Ok(());
            }
            let input = json!({"pullRequestId": facts.node_id});
            let body = json!({"query": MARK_READY, "variables": {"input": input}});
            let response = access.send(hyper::Method::POST, GRAPHQL, Some(&body));
            graphql::outcome(&response.await?.json()?, "markPullRequestReadyForReview")
                .map_err(|it| it.needs("Contents", "write"))?;
            self.read_and_report().await?;
        }
        self.finish("done", None).await
    }
}

/// Makes the message wait without using up an attempt.
fn deferral(reason: &str, delay: Duration) -> Refusal {
    Refusal {
        words: reason.to_owned(),
        kind: Kind::Limited(Some(delay)),
    }
}
