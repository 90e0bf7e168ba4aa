//! `github.publish`: turns an approved proposal into one commit and a draft pull request.
//!
//! Each attempt first reads what earlier ones have done. The commit's id is stored before the branch
//! moves, because a second commit would get another id.

use serde::Deserialize;
use serde_json::json;

use super::work::{Stage, Work};
use crate::markdown::{self, LONGEST};
use crate::proposal::{Branch, Proposal, upload};
use crate::refs;
use crate::refusal::Refusal;
use crate::remote::{Object, Remote};
use crate::repository::encoded;
use crate::store::Store;

#[derive(Default)]
pub struct Publish {
    /// Whether the branch has the commit. `None` until GitHub has said so.
    is_pushed: Option<bool>,
}

#[derive(Deserialize)]
struct Pull {
    number: i32,
    html_url: String,
    state: String,
}

enum Outcome {
    Finished(String, Option<Pull>),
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
            match self.publish(store, remote, work, &proposal).await? {
                Outcome::Finished(commit, pull) => {
                    let pull = pull.as_ref().map(|it| (it.number, it.html_url.as_str()));
                    return store.finish_proposal(id, &commit, pull).await;
                }
                Outcome::Abandoned(outcome, problem) => {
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
            .is_some_and(|it| it.commit.is_some());
        let problem = match self.is_pushed {
            None if has_commit => format!("Check the branch, which may have the commit. {problem}"),
            _ => problem.to_owned(),
        };
        store
            .abandon_proposal(work.id(), "refused", &problem, self.is_pushed)
            .await
    }
}

impl Publish {
    async fn publish(
        &mut self,
        store: &Store,
        remote: &Remote<'_>,
        work: &Work,
        proposal: &Proposal,
    ) -> Result<Outcome, Refusal> {
        let branch = proposal.locate(remote, proposal.commit.as_deref()).await?;
        self.is_pushed = Some(matches!(branch, Branch::Pushed(_)));
        let pull = find_pull(remote, proposal).await?;
        let closed = work
            .closed(remote, pull.as_ref().map(|it| it.number))
            .await?;
        let is_withdrawn = proposal.state == "withdrawn";
        let commit = match (branch, closed) {
            (Branch::Pushed(commit), _) if is_withdrawn => {
                return Ok(Outcome::Finished(commit, pull));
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
            (Branch::Missing | Branch::AtParent, _) => {
                self.push(store, remote, work, proposal).await?
            }
        };
        let Some(commit) = commit else {
            return Ok(Outcome::Changed);
        };
        let pull = match pull {
            Some(pull) => pull,
            None => open_pull(remote, work, proposal).await?,
        };
        Ok(Outcome::Finished(commit, Some(pull)))
    }

    /// Moves the branch and returns the commit, unless something changed during the upload.
    async fn push(
        &mut self,
        store: &Store,
        remote: &Remote<'_>,
        work: &Work,
        proposal: &Proposal,
    ) -> Result<Option<String>, Refusal> {
        let commit = match &proposal.commit {
            Some(commit) => commit.clone(),
            None => create_commit(remote, work, proposal).await?,
        };
        let Some(commit) = store.keep_commit(work.id(), &commit).await? else {
            return Ok(None);
        };
        let repository_id = remote.text("", "/node_id").await?;
        // The last checks come after all waiting.
        let _writing = remote.access.lock_writes().await;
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
        outcome
            .map(|()| Some(commit))
            .map_err(|it| it.needs("Contents", "write"))
    }
}

async fn create_commit(
    remote: &Remote<'_>,
    work: &Work,
    proposal: &Proposal,
) -> Result<String, Refusal> {
    let tree = upload::tree(remote, &proposal.verify(remote).await?).await?;
    if tree != proposal.tree {
        return Err(Refusal::invalid(format!(
            "GitHub built the tree {tree} instead of the approved {}, so nothing was published. \
             Download the patch and apply it with git.",
            proposal.tree
        )));
    }
    let title = proposal.title.as_deref().unwrap_or_default();
    let message = format!("{title}\n\nRefs #{}", work.issue_number);
    // GitHub signs an App's commit only if it names no author.
    let body = json!({"message": message, "tree": tree, "parents": [proposal.parent]});
    Ok(remote.post::<Object>("/git/commits", &body).await?.sha)
}

/// Also finds a closed pull request, so that one whose response was lost is never opened again.
async fn find_pull(remote: &Remote<'_>, proposal: &Proposal) -> Result<Option<Pull>, Refusal> {
    if let Some(number) = proposal.pull_number {
        return remote.get(&format!("/pulls/{number}")).await.map(Some);
    }
    // The owner may have been renamed, and GitHub does not apply a filter that it cannot resolve.
    let owner = remote.text("", "/owner/login").await?;
    let head = encoded(&format!("{owner}:{}", proposal.branch));
    let pulls: Vec<Pull> = remote.get(&format!("/pulls?state=all&head={head}")).await?;
    Ok(pulls.into_iter().min_by_key(|it| it.state != "open"))
}

async fn open_pull(remote: &Remote<'_>, work: &Work, proposal: &Proposal) -> Result<Pull, Refusal> {
    let reference = format!("\n\nCloses #{}", work.issue_number);
    let text = markdown::closed(proposal.body.as_deref().unwrap_or_default());
    let text = markdown::cut(&text, LONGEST - reference.len()) + &reference;
    let mut body = json!({
        "title": proposal.title, "body": text.trim_start_matches('\n'), "head": proposal.branch,
        "base": proposal.base_ref, "draft": true,
    });
    match remote.post("/pulls", &body).await {
        Err(refusal)
            if refusal
                .words
                .contains("Draft pull requests are not supported") =>
        {
            body["draft"] = json!(false);
            remote.post("/pulls", &body).await
        }
        outcome => outcome,
    }
}
