//! `git.publish`: turns an approved proposal into one commit on devart's own branch.
//!
//! Each attempt first reads what earlier ones have done, and the commit's id is stored before the
//! branch moves.

use devart_changes::proposal::{Branch, Proposal};
use devart_changes::refusal::Refusal;
use sqlx::query;

use super::inspect::open_for;
use super::{Stage, Work, deferral};
use crate::Bridge;
use crate::mirror::{Mirror, Pushed};

pub struct Publish;

impl Stage for Publish {
    const TOPIC: &'static str = "git.publish";

    async fn run(bridge: &Bridge, work: &Work) -> Result<(), Refusal> {
        let (store, id) = (&bridge.store, &work.id);
        let is_due = |it: &Proposal| matches!(it.state.as_str(), "publishing" | "withdrawn");
        let Some(proposal) = store.proposal(id).await?.filter(is_due) else {
            return Ok(());
        };
        let mirror = open_for(bridge, work, &proposal).await?;
        let (outcome, problem) = match proposal.locate(&mirror, proposal.commit.as_deref()).await? {
            Branch::Pushed(commit) => return store.finish_proposal(id, &commit, None, None).await,
            _ if proposal.state == "withdrawn" => ("refused", "The task was cancelled.".to_owned()),
            Branch::Outdated(problem) => ("outdated", problem),
            branch => match proposal.objection(&mirror, true).await? {
                Some((outcome, problem)) => (outcome, problem.to_owned()),
                None => return push(bridge, work, &mirror, &proposal, &branch).await,
            },
        };
        store
            .abandon_proposal(id, outcome, &problem, Some(false))
            .await
    }

    /// Whether a failed push has arrived is unknown.
    async fn report(bridge: &Bridge, work: &Work, problem: &str) -> Result<(), Refusal> {
        bridge
            .store
            .abandon_proposal(&work.id, "refused", problem, None)
            .await
    }
}

async fn push(
    bridge: &Bridge,
    work: &Work,
    mirror: &Mirror<'_>,
    proposal: &Proposal,
    branch: &Branch,
) -> Result<(), Refusal> {
    let (store, id) = (&bridge.store, &work.id);
    let commit = mirror.create_commit(proposal).await?;
    if !store.may_push(id, &commit).await? {
        return Err(deferral("the proposal changed during publishing"));
    }
    let expected = matches!(branch, Branch::AtParent).then_some(proposal.parent.as_str());
    match mirror
        .push(&proposal.branch, expected, Some(&commit))
        .await?
    {
        Pushed::Done { link } => {
            store
                .finish_proposal(id, &commit, None, link.as_deref())
                .await
        }
        Pushed::Moved => Err(deferral("the branch moved during publishing")),
        Pushed::CheckedOut => {
            let reason = format!(
                "The branch {} is checked out, and devart never changes a working tree. Switch to \
                 another branch.",
                proposal.branch
            );
            let call = || {
                query("select devart_private.note_obstacle($1::uuid, $2)")
                    .bind(id)
                    .bind(&reason)
            };
            store.call(&call).await?;
            Err(deferral(&reason))
        }
    }
}
