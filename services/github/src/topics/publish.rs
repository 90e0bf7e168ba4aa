//! `github.publish`: turns an approved proposal into one commit and a pull request.
//!
//! Each attempt first reads what earlier ones have done. The commit's id is stored before the branch
//! moves, because a second commit would get another id.

mod commit;
mod pull;
mod upload;

use std::time::Instant;

use super::work::{Stage, Work};
use crate::agent_text::Destination;
use crate::proposal::{Branch, Proposal};
use crate::refs;
use crate::refusal::{Kind, Refusal};
use crate::remote::Remote;
use crate::store::Store;
use devart_changes::host::Host;
use pull::Pull;

#[derive(Default)]
pub struct Publish {
    /// Whether the branch has the commit. `None` until GitHub has said so.
    is_pushed: Option<bool>,
    /// The branch and its pull request, once that is found or opened.
    pull: Option<(String, Pull)>,
}

enum Outcome {
    Finished(String),
    Abandoned(&'static str, String),
    /// The proposal or its branch has changed, so both must be read again.
    Changed,
}

impl Stage for Publish {
    const TOPIC: &'static str = "github.publish";

    async fn run(
        &mut self,
        store: &Store,
        remote: &Remote<'_>,
        work: &Work,
    ) -> Result<(), Refusal> {
        let id = work.id();
        for _ in 0..2 {
            let is_due = |it: &Proposal| matches!(it.state.as_str(), "publishing" | "withdrawn");
            let Some(proposal) = store.proposal(id).await?.filter(is_due) else {
                return Ok(());
            };
            require_its_time(remote, id, &proposal)?;
            match self.publish(store, remote, work, &proposal).await? {
                Outcome::Finished(commit) => {
                    let pull = self.pull.as_ref().map(|it| &it.1);
                    let (number, url) = pull.map(|it| (it.number, it.html_url.as_str())).unzip();
                    store.finish_proposal(id, &commit, number, url).await?;
                    return self.record_pull(store, id).await;
                }
                Outcome::Abandoned(outcome, problem) => {
                    self.record_pull(store, id).await?;
                    return store
                        .abandon_proposal(id, outcome, &problem, self.is_pushed)
                        .await;
                }
                Outcome::Changed => {}
            }
        }
        Err(Refusal::temporary(
            "The proposal or its branch changed during publishing.",
        ))
    }

    async fn report(&self, store: &Store, work: &Work, problem: &str) -> Result<(), Refusal> {
        let has_commit = store
            .proposal(work.id())
            .await?
            .is_some_and(|it| it.commit.is_some() && !it.is_only_title());
        let problem = match self.is_pushed {
            None if has_commit => format!("Check the branch, which may have the commit. {problem}"),
            _ => problem.to_owned(),
        };
        self.record_pull(store, work.id()).await?;
        store
            .abandon_proposal(work.id(), "refused", &problem, self.is_pushed)
            .await
    }
}

impl Publish {
    /// However publishing ends, the database must know the pull request and whether it is open.
    async fn record_pull(&self, store: &Store, id: &str) -> Result<(), Refusal> {
        match &self.pull {
            Some((branch, pull)) => record(store, id, branch, pull).await,
            None => Ok(()),
        }
    }

    async fn publish(
        &mut self,
        store: &Store,
        remote: &Remote<'_>,
        work: &Work,
        proposal: &Proposal,
    ) -> Result<Outcome, Refusal> {
        let repository = work.confirmed_repository(store, remote).await?;
        let to = Destination {
            url: repository.html_url,
            issue_number: work.issue_number,
        };
        let branch = locate(remote, &to, proposal).await?;
        self.is_pushed = Some(matches!(branch, Branch::Pushed(_)));
        let pull = pull::find(remote, proposal).await?;
        self.pull = pull.clone().map(|it| (proposal.branch.clone(), it));
        // A user has merged or closed it since an earlier attempt. Its branch may be deleted.
        if let (Some(pull), Some(commit)) = (&pull, &proposal.commit)
            && pull.state() != "open"
            && !proposal.is_only_title()
            && remote.contains(&pull.head.sha, commit).await?
        {
            return Ok(Outcome::Finished(commit.clone()));
        }
        let closed = work
            .closed(remote, pull.as_ref().map(|it| it.number))
            .await?;
        let is_withdrawn = proposal.state == "withdrawn";
        // The database refuses to store the commit if one of these makes it a second pull request.
        for rival in proposal.rival_branches.iter().filter(|_| !is_withdrawn) {
            if let Some(found) = pull::from_branch(remote, rival).await? {
                record(store, work.id(), rival, &found).await?;
            }
        }
        let commit = match (branch, closed) {
            (Branch::Pushed(commit), _) if is_withdrawn => {
                return Ok(Outcome::Finished(commit));
            }
            _ if is_withdrawn => {
                return Ok(Outcome::Abandoned(
                    "refused",
                    "The task was cancelled.".to_owned(),
                ));
            }
            (_, Some(problem)) => return Ok(Outcome::Abandoned("closed", problem)),
            (Branch::Outdated(problem), _) => return Ok(Outcome::Abandoned("outdated", problem)),
            (Branch::Pushed(commit), _) => {
                store.keep_commit(work.id(), &commit).await?.map(|_| commit)
            }
            _ if proposal.is_only_title() => {
                self.is_pushed = None;
                store.keep_commit(work.id(), &proposal.parent).await?
            }
            (Branch::Missing | Branch::AtParent, _) => {
                let is_assigned = work.issue_number.is_none();
                if let Some((outcome, problem)) = proposal.objection(remote, is_assigned).await? {
                    return Ok(Outcome::Abandoned(outcome, problem.to_owned()));
                }
                self.push(store, remote, work, &to, proposal).await?
            }
        };
        let Some(commit) = commit else {
            return Ok(Outcome::Changed);
        };
        let pull = match pull {
            Some(pull) => pull::update(remote, &to, proposal, &commit, pull.number).await?,
            None => pull::open(remote, &to, proposal, &commit).await?,
        };
        self.pull = Some((proposal.branch.clone(), pull.clone()));
        if let (None, Some(login)) = (proposal.pull_number, &proposal.reviewer) {
            pull::request_review(remote, &pull, login).await?;
        }
        pull::triage(remote, &pull, &proposal.triage).await?;
        Ok(Outcome::Finished(commit))
    }

    /// Moves the branch and returns the commit, unless something changed during the upload.
    async fn push(
        &mut self,
        store: &Store,
        remote: &Remote<'_>,
        work: &Work,
        to: &Destination,
        proposal: &Proposal,
    ) -> Result<Option<String>, Refusal> {
        let commit = match &proposal.commit {
            Some(commit) => commit.clone(),
            None => commit::create(remote, to, proposal).await?,
        };
        let Some(commit) = store.keep_commit(work.id(), &commit).await? else {
            return Ok(None);
        };
        // The last checks come after all waiting.
        let _writing = remote.access.lock_writes().await;
        let repository_id = work.confirmed_repository(store, remote).await?.node_id;
        if work.closed(remote, proposal.pull_number).await?.is_some() {
            return Ok(None);
        }
        let exists = match proposal.locate(remote, Some(&commit)).await? {
            Branch::Missing => false,
            Branch::AtParent => true,
            Branch::Pushed(_) | Branch::Outdated(_) => return Ok(None),
        };
        if !store.may_push(work.id(), &commit).await? {
            return Ok(None);
        }
        let (branch, parent) = (&proposal.branch, &proposal.parent);
        let outcome = match exists {
            true => refs::advance(remote, &repository_id, branch, parent, &commit).await,
            false => refs::create(remote, branch, &commit).await,
        };
        self.is_pushed = match &outcome {
            Ok(()) => Some(true),
            Err(refusal) => refusal.is_permanent().then_some(false),
        };
        // GitHub documents no error for a branch that has moved.
        if exists && outcome.is_err() && remote.head(branch).await?.as_ref() != Some(parent) {
            return Ok(None);
        }
        outcome.map(|()| Some(commit))
    }
}

async fn record(store: &Store, id: &str, branch: &str, pull: &Pull) -> Result<(), Refusal> {
    let found = (pull.number, pull.html_url.as_str());
    store.record_pull(id, branch, found, pull.state()).await
}

/// Defers a proposal that would open a pull request too soon after others. One that has a commit
/// has had its time.
fn require_its_time(remote: &Remote<'_>, id: &str, proposal: &Proposal) -> Result<(), Refusal> {
    if proposal.pull_number.is_some() || proposal.commit.is_some() {
        return Ok(());
    }
    let (pace, installation) = (&remote.github.pace, remote.access.installation_id());
    match pace.delay(installation, id, Instant::now()) {
        None => Ok(()),
        delay => Err(Refusal {
            words: "new pull requests are paced to stay below GitHub's limits".to_owned(),
            kind: Kind::Limited(delay),
        }),
    }
}

/// A change of only the title counts as pushed once the pull request has that title.
async fn locate(
    remote: &Remote<'_>,
    to: &Destination,
    proposal: &Proposal,
) -> Result<Branch, Refusal> {
    if !proposal.is_only_title() {
        return proposal.locate(remote, proposal.commit.as_deref()).await;
    }
    match pull::find(remote, proposal).await? {
        Some(it) if it.title == pull::title(to, proposal) => {
            Ok(Branch::Pushed(proposal.parent.clone()))
        }
        _ => proposal.locate(remote, None).await,
    }
}
