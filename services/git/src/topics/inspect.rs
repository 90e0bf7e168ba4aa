//! `git.inspect`: verifies a proposal and stores its diff. It writes nothing to the repository.

use devart_changes::proposal::{Branch, Proposal, diff};
use devart_changes::refusal::Refusal;

use super::{Stage, Work};
use crate::Bridge;
use crate::mirror::Mirror;

pub struct Inspect;

impl Stage for Inspect {
    const TOPIC: &'static str = "git.inspect";

    async fn run(bridge: &Bridge, work: &Work) -> Result<(), Refusal> {
        let (store, id) = (&bridge.store, &work.id);
        let Some(proposal) = store
            .proposal(id)
            .await?
            .filter(|it| it.state == "inspecting")
        else {
            return Ok(());
        };
        let mirror = open_for(bridge, work, &proposal).await?;
        if let Branch::Outdated(problem) =
            proposal.locate(&mirror, proposal.commit.as_deref()).await?
        {
            return store
                .abandon_proposal(id, "outdated", &problem, Some(false))
                .await;
        }
        let files = diff::derive(&mirror, &proposal.verify(&mirror).await?).await?;
        let dropped = proposal.dropped_paths(&mirror).await?;
        store.store_proposal_diff(id, &files, &dropped, false).await
    }

    async fn report(bridge: &Bridge, work: &Work, problem: &str) -> Result<(), Refusal> {
        bridge
            .store
            .abandon_proposal(&work.id, "refused", problem, Some(false))
            .await
    }
}

/// The mirror with a proposal's branches. Fails if its work rule no longer covers the repository.
pub async fn open_for<'a>(
    bridge: &Bridge,
    work: &'a Work,
    proposal: &Proposal,
) -> Result<Mirror<'a>, Refusal> {
    let source = &work.source;
    if let Some(problem) = bridge
        .store
        .confirm_repository(&work.id, source.id, &source.name)
        .await?
    {
        return Err(Refusal::invalid(problem));
    }
    let mut mirror = bridge.mirrors.open(source).await?;
    mirror
        .fetch(&[&proposal.base_ref, &proposal.branch])
        .await?;
    Ok(mirror)
}
