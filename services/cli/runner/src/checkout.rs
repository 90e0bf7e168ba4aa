//! The checkout of a task's repository, for a turn of an issue or for a review.

mod change;
mod repository;

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use devart_repository_file::RepositoryFile;
use reqwest::Method;
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};
use uuid::Uuid;

use crate::api::Api;
use crate::leases::Lease;
use crate::obstacle::Obstacle;
pub use change::{BLOBS_FILE, Change, PATCH_FILE};
pub use repository::{GitFailed, Remote, Repository, Stage};

pub const INSTRUCTIONS: &str = include_str!("checkout/instructions.txt");
/// How long an attempt waits for the bridge to choose the commit.
const COMMIT_TIMEOUT: Duration = Duration::from_secs(20);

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
    /// The default branch, and its head when the turn began.
    pub base_ref: Option<String>,
    pub base_commit: Option<String>,
    /// These two are from that commit.
    pub environment: Option<RepositoryFile>,
    pub submodules: Option<Vec<Submodule>>,
    /// The commit of the base branch with which the pull request conflicts.
    pub merge_commit: Option<String>,
    pub pull_request_title: Option<String>,
    /// False if the server takes only the arguments of 0.9.0 for a proposal.
    #[serde(default)]
    pub accepts_verification: bool,
}

#[derive(Deserialize)]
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
        };
        self.environment.as_ref().unwrap_or(&EMPTY)
    }

    /// The commit against which a proposal lists its files.
    pub fn without_change(&self) -> Self {
        Self {
            repository: self.repository.clone(),
            commit: self.merge_commit.as_ref().unwrap_or(&self.commit).clone(),
            branch: self.branch.clone(),
            base_ref: self.base_ref.clone(),
            base_commit: self.base_commit.clone(),
            environment: self.environment.clone(),
            ..Self::default()
        }
    }

    /// Whether it is the default branch's head. An older server does not say, and has no cache.
    pub fn is_at_base(&self) -> bool {
        self.base_commit
            .as_ref()
            .is_none_or(|it| *it == self.commit)
    }

    /// Returns `None` if the task has no checkout.
    pub async fn of(api: &Api, lease: Lease, task: &Value) -> Result<Option<Self>> {
        let path = format!("/api/tasks/{}/checkout", lease.task_id);
        let body = json!({"lease_token": lease.lease_token});
        let request = || api.send(Method::POST, &path, Some(&body), None);
        let deadline = Instant::now() + COMMIT_TIMEOUT;
        while Instant::now() < deadline {
            let found = match api.retrying(request).await {
                // An older API lacks the route.
                Err(failure) if matches!(failure.status, Some(404 | 405)) => {
                    let payload = &task["payload"];
                    ensure!(
                        payload["source"] != "github" || payload["event"] != "work",
                        "the task is work on an issue, but the API has no checkout for it. Upgrade \
                         the API if it is older than the runner, or label the issue again"
                    );
                    return Ok(None);
                }
                found => found.context("requesting the checkout")?,
            };
            if !found["commit"].is_null() {
                return Ok(Some(serde_json::from_value(found)?));
            }
            sleep(Duration::from_millis(250)).await;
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
