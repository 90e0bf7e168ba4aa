//! Closes a pull request with a comment, and deletes its branch if that has only devart's commits.

use std::time::Duration;

use devart_changes::host::Host;
use serde::Deserialize;
use serde_json::{Value, json};

use super::{Attempt, deferral};
use crate::refs;
use crate::refusal::Refusal;
use crate::repository::encoded;
use crate::topics::{find, marker};

const COMMENT: &str = "devart has closed this pull request, because a user cancelled its work.";
const NO_COMMIT: &str = "0000000000000000000000000000000000000000";

#[derive(Deserialize)]
struct Repository {
    id: u64,
    node_id: String,
    owner: Value,
}

#[derive(Deserialize)]
struct Pull {
    number: i32,
    html_url: String,
    state: String,
    merged_at: Option<String>,
}

impl Attempt<'_> {
    pub(super) async fn close(&self) -> Result<(), Refusal> {
        if self.action.is_resumed {
            let problem = "Its assignment was retried.";
            return self.finish("refused", Some(problem)).await;
        }
        if self.action.awaits_publication {
            let reason = "a publication in flight may still open its pull request";
            return Err(deferral(reason, Duration::from_secs(2)));
        }
        let repository: Repository = self.remote.get("").await?;
        if repository.id.to_string() != self.action.repository_key {
            return Err(Refusal::invalid(format!(
                "{} is no longer the repository in which this work began.",
                self.remote.repository
            )));
        }
        let pull = self.find_pull(&repository).await?;
        let found = pull.as_ref().map(|it| (it.number, it.html_url.as_str()));
        let (outcome, problem) = match &pull {
            Some(it) if it.merged_at.is_some() => ("refused", Some("It was already merged.")),
            open => {
                if let Some(it) = open.as_ref().filter(|it| it.state == "open") {
                    self.close_pull(it.number).await?;
                }
                ("done", None)
            }
        };
        let kept = match problem {
            None => self.delete_branch(&repository).await?,
            Some(_) => None,
        };
        self.store
            .finish_pull_action(self.id, outcome, problem.or(kept.as_deref()), found)
            .await
    }

    /// A publication may have opened one whose response was lost.
    async fn find_pull(&self, repository: &Repository) -> Result<Option<Pull>, Refusal> {
        if let Some(number) = self.action.pull_number {
            return self.remote.get(&format!("/pulls/{number}")).await.map(Some);
        }
        let owner = repository.owner["login"].as_str().unwrap_or_default();
        let head = encoded(&format!("{owner}:{}", self.action.branch));
        let path = format!("/pulls?state=all&head={head}");
        let pulls: Vec<Pull> = self.remote.get(&path).await?;
        Ok(pulls.into_iter().min_by_key(|it| it.state != "open"))
    }

    async fn close_pull(&self, number: i32) -> Result<(), Refusal> {
        let (remote, marker) = (self.remote, marker("close", self.id));
        let comments = format!("/issues/{number}/comments");
        let path = remote.path(&comments);
        let written = find(remote.github, &remote.access, &path, &marker).await?;
        if written.is_none() {
            let body = json!({"body": format!("{marker}\n{COMMENT}")});
            match remote.post::<Value>(&comments, &body).await {
                // A locked conversation takes no comment.
                Err(it) if it.is_permanent() => tracing::warn!("could not comment: {it}"),
                outcome => drop(outcome?),
            }
        }
        let path = format!("/pulls/{number}");
        remote.patch(&path, &json!({"state": "closed"})).await
    }

    /// Returns why the branch stays. A push that races with this makes the deletion fail.
    async fn delete_branch(&self, repository: &Repository) -> Result<Option<String>, Refusal> {
        let (remote, branch) = (self.remote, &self.action.branch);
        let _writing = remote.access.lock_writes().await;
        let Some(head) = remote.head(branch).await? else {
            return Ok(None);
        };
        if !self.action.own_heads.contains(&head) {
            return Ok(Some(
                "Its branch stays, because it has a user's commit.".to_owned(),
            ));
        }
        match refs::advance(remote, &repository.node_id, branch, &head, NO_COMMIT).await {
            Err(it) if it.is_permanent() => Ok(Some(format!("Its branch stays. {it}"))),
            outcome => outcome.map(|()| None),
        }
    }
}
