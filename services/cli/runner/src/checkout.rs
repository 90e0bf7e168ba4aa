//! The checkout of a task's repository, for a turn or for a review.

mod branch;
mod change;
mod goal;
mod plan;
mod repository;

use std::sync::OnceLock;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use devart_repository_file::{PATH, RepositoryFile};
use reqwest::Method;
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};
use uuid::Uuid;

use crate::api::Api;
use crate::leases::Lease;
use crate::obstacle::Obstacle;
pub use change::{BLOBS_FILE, Change, PATCH_FILE};
pub use goal::Goal;
pub use plan::{AgentUse, Plan};
pub use repository::{GitFailed, Remote, Repository, Stage};

pub const INSTRUCTIONS: &str = include_str!("checkout/instructions.txt");
/// How long an attempt waits for the bridge to choose the commit.
const COMMIT_TIMEOUT: Duration = Duration::from_secs(20);
/// The bridge is often done within milliseconds, so the pause between two requests starts short.
const PAUSES: [Duration; 2] = [Duration::from_millis(10), Duration::from_millis(250)];

#[derive(Default, Deserialize)]
pub struct Checkout {
    pub repository: String,
    pub commit: String,
    pub branch: Option<String>,
    pub is_turn: bool,
    pub can_propose: bool,
    pub prompt: Option<String>,
    pub patch: Option<Patch>,
    pub max_files: usize,
    pub max_bytes: u64,
    /// The base branch, and its head when the turn began.
    pub base_ref: Option<String>,
    pub base_commit: Option<String>,
    /// The pull request's base and its head, if a maintainer has chosen another branch.
    pub pull_base_ref: Option<String>,
    pub pull_base_commit: Option<String>,
    /// Whether `environment` is the requester's, because the repository has no file.
    pub has_given_environment: Option<bool>,
    /// Otherwise, these two are from `base_commit`.
    pub environment: Option<RepositoryFile>,
    pub submodules: Option<Vec<Submodule>>,
    /// The commit of the base branch with which the pull request conflicts.
    pub merge_commit: Option<String>,
    pub pull_request_title: Option<String>,
    pub goal: Option<Goal>,
    #[serde(default)]
    pub plan: Plan,
    /// The commands that this attempt has inferred and reported.
    #[serde(skip)]
    pub inferred: OnceLock<RepositoryFile>,
}

#[derive(Clone, Deserialize)]
pub struct Submodule {
    pub path: String,
    /// Why the git proxy does not serve it.
    pub problem: Option<String>,
}

/// The unpublished change of an earlier turn.
#[derive(Deserialize)]
pub struct Patch {
    task_id: Uuid,
    file_id: Uuid,
    parent: String,
}

impl Checkout {
    /// The repository's file, or an empty one.
    pub fn file(&self) -> &RepositoryFile {
        static EMPTY: RepositoryFile = RepositoryFile {
            setup: None,
            services: None,
            verify: Vec::new(),
            reports: Vec::new(),
        };
        self.scripts().unwrap_or(&EMPTY)
    }

    pub fn scripts(&self) -> Option<&RepositoryFile> {
        self.environment.as_ref().or(self.inferred.get())
    }

    /// Whether its scripts are neither the requester's nor inferred.
    pub fn has_own_file(&self) -> bool {
        self.origin_of_file() == PATH
    }

    pub fn is_inferred(&self) -> bool {
        self.plan.is_inferred || self.inferred.get().is_some()
    }

    /// Whether the change must meet a goal.
    pub fn requires_goal(&self) -> bool {
        self.goal.as_ref().is_some_and(|it| it.is_required)
    }

    /// Where those scripts come from, for messages.
    pub fn origin_of_file(&self) -> &'static str {
        match self.has_given_environment {
            Some(true) => "the assignment's environment",
            _ if self.is_inferred() => "the inferred commands",
            _ => PATH,
        }
    }

    /// Everything of the checkout on which the content of its cache depends.
    pub fn cache_inputs(&self) -> Value {
        let given = self.has_given_environment.unwrap_or_default();
        let given = given.then(|| self.file());
        json!([self.repository, self.base_ref, self.file().setup, given])
    }

    /// The name and the head of the pull request's base, if that is not `base_ref`.
    pub fn pull_base(&self) -> Option<(&String, &String)> {
        let name = self.pull_base_ref.as_ref();
        name.zip(self.pull_base_commit.as_ref())
    }

    /// Another commit with the same scripts. It has no goal, and no change.
    pub fn at(&self, commit: &str) -> Self {
        Self {
            repository: self.repository.clone(),
            commit: commit.to_owned(),
            branch: self.branch.clone(),
            base_ref: self.base_ref.clone(),
            base_commit: self.base_commit.clone(),
            pull_base_ref: self.pull_base_ref.clone(),
            pull_base_commit: self.pull_base_commit.clone(),
            has_given_environment: self.has_given_environment,
            environment: self.scripts().cloned(),
            plan: Plan::only_inferred(self.is_inferred()),
            ..Self::default()
        }
    }

    /// The base branch's head, for the scripts alone.
    pub fn at_base(&self) -> Self {
        self.at(self.base_commit.as_ref().unwrap_or(&self.commit))
    }

    /// The commit on which the goal has yet to run before any change, with that goal. No model may
    /// be called until then.
    pub fn for_goal(&self) -> Option<Self> {
        let goal = self.goal.clone()?;
        let mut base = match &goal.recheck_commit {
            Some(newer) => Self {
                base_commit: Some(newer.clone()),
                ..self.at(newer)
            },
            None => goal.checks_base.then(|| self.at(&self.commit))?,
        };
        base.goal = Some(goal);
        Some(base)
    }

    /// Whether the turn starts from other files than those of its commit.
    pub fn carries_change(&self) -> bool {
        self.patch.is_some() || self.merge_commit.is_some() || self.plan.replaces_change
    }

    /// Whether it is the base branch's head, or has no base.
    pub fn is_at_base(&self) -> bool {
        self.base_commit
            .as_ref()
            .is_none_or(|it| *it == self.commit)
    }

    /// Returns `None` if the task has no checkout. `body` says what the runner can do, and the API
    /// declines a turn that needs more.
    pub async fn of(
        api: &Api,
        lease: Lease,
        task: &Value,
        mut body: Value,
    ) -> Result<Option<Self>> {
        let path = format!("/api/tasks/{}/checkout", lease.task_id);
        body["lease_token"] = json!(lease.lease_token);
        let [mut pause, longest_pause] = PAUSES;
        let deadline = Instant::now() + COMMIT_TIMEOUT;
        while Instant::now() < deadline {
            let request = || api.send(Method::POST, &path, Some(&body), None);
            let found = match api.retrying(request).await {
                Err(failure) if failure.code == "lease_lost" => {
                    return Err(Obstacle::Ended(failure.to_string()).into());
                }
                Err(failure) if failure.status == Some(404) => {
                    ensure!(
                        task["payload"]["source"] != "github" || task["payload"]["event"] != "work",
                        "the task is a coding agent's turn, but the API has no checkout for it. \
                         Start a new turn"
                    );
                    return Ok(None);
                }
                found => found.context("requesting the checkout")?,
            };
            if !found["commit"].is_null() {
                return Ok(Some(serde_json::from_value(found)?));
            }
            sleep(pause).await;
            pause = longest_pause.min(pause * 5 / 4);
        }
        let reason = "the GitHub bridge has not chosen the commit yet; see `devart outbox list`";
        Err(Obstacle::Temporary(reason.to_owned()).into())
    }
}

impl Patch {
    /// Returns `None` if it has been deleted.
    pub async fn download(&self, api: &Api) -> Result<Option<Vec<u8>>> {
        let path = format!("/api/tasks/{}/files/{}", self.task_id, self.file_id);
        let request = || api.bytes(api.request(Method::GET, &path));
        match api.retrying(request).await {
            Err(failure) if failure.status == Some(404) => Ok(None),
            found => Ok(Some(found.context("downloading the earlier change")?)),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::HashSet;

    use super::*;

    fn turn(changes: &Value) -> Result<Checkout> {
        let mut turn = json!({
            "repository": "acme/app", "commit": "a", "is_turn": true, "can_propose": true,
            "issue_number": null, "branch": "bots/devart/task-1a2b3c4d", "base_ref": "main",
            "environment": {"setup": "npm ci"}, "max_files": 1, "max_bytes": 1,
        });
        for (key, value) in changes.as_object().context("an object")? {
            turn[key] = value.clone();
        }
        Ok(serde_json::from_value(turn)?)
    }

    #[test]
    fn each_base_and_each_given_environment_has_its_own_cache() -> Result<()> {
        let more = json!({"setup": "npm ci", "services": "./serve"});
        let mut keys = HashSet::new();
        for changes in [
            json!({}),
            json!({"repository": "acme/other"}),
            json!({"base_ref": "develop"}),
            json!({"environment": {"setup": "make"}}),
            json!({"has_given_environment": true}),
            json!({"has_given_environment": true, "environment": more}),
        ] {
            let turn = turn(&changes)?;
            assert!(keys.insert(turn.cache_inputs()), "{changes}");
            assert_eq!(turn.at_base().cache_inputs(), turn.cache_inputs());
        }
        for changes in [
            json!({"has_given_environment": false, "environment": more}),
            json!({"has_given_environment": null, "commit": "b", "branch": "other"}),
        ] {
            let same = turn(&json!({}))?.cache_inputs();
            assert_eq!(turn(&changes)?.cache_inputs(), same, "{changes}");
        }
        Ok(())
    }
}
