//! `github.inspect`: verifies a proposal and stores its diff. It writes nothing to GitHub.

use super::work::{Stage, Work};
use crate::github::Identity;
use crate::proposal::{Branch, diff};
use crate::refusal::Refusal;
use crate::remote::Remote;
use crate::rulesets::Rules;
use crate::store::Store;

#[derive(Default)]
pub struct Inspect;

impl Stage for Inspect {
    const TOPIC: &'static str = "github.inspect";

    async fn run(
        &mut self,
        store: &Store,
        remote: &Remote<'_>,
        work: &Work,
    ) -> Result<(), Refusal> {
        let id = work.id();
        let Some(proposal) = store
            .proposal(id)
            .await?
            .filter(|it| it.state == "inspecting")
        else {
            return Ok(());
        };
        work.confirmed_repository(store, remote).await?;
        if let Some(problem) = work.closed(remote, proposal.pull_number).await? {
            return store
                .abandon_proposal(id, "closed", &problem, Some(false))
                .await;
        }
        if let Branch::Outdated(problem) =
            proposal.locate(remote, proposal.commit.as_deref()).await?
        {
            return store
                .abandon_proposal(id, "outdated", &problem, Some(false))
                .await;
        }
        let files = diff::derive(remote, &proposal.verify(remote).await?).await?;
        let dropped = proposal.dropped_paths(remote).await?;
        let lacks_signature = remote.github.identity == Identity::Token
            && proposal.pull_number.is_none()
            && Rules::of(remote, &proposal.base_ref)
                .await
                .require_signatures();
        store
            .store_proposal_diff(id, &files, &dropped, lacks_signature)
            .await
    }

    async fn report(&self, store: &Store, work: &Work, problem: &str) -> Result<(), Refusal> {
        store
            .abandon_proposal(work.id(), "refused", problem, Some(false))
            .await
    }
}
