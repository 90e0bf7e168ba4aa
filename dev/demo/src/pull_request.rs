//! What people see on the demo's pull request, read from the stand-in for GitHub that the
//! installation runs as long as it has no App.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use devart_common::installation::Installation;
use devart_common::layout::Layout;
use serde::Deserialize;
use serde_json::Value;

use super::delivery::Delivery;
use super::github::MockGithub;

/// How long the last word may be under way.
const TIMEOUT: Duration = Duration::from_secs(30);

/// The pull request at the stand-in.
pub struct PullRequest {
    github: MockGithub,
    /// Repository and number.
    name: String,
}

/// What is on it.
#[derive(Debug, Default, Deserialize)]
pub struct Seen {
    #[serde(default)]
    pub reviews: Vec<Review>,
    #[serde(default)]
    pub checks: Vec<Check>,
}

/// A review with its remarks.
#[derive(Debug, Deserialize)]
pub struct Review {
    pub body: String,
    pub comments: Vec<Remark>,
}

/// A remark on a line.
#[derive(Debug, Deserialize)]
pub struct Remark {
    pub path: String,
    pub line: u32,
    pub body: String,
}

/// A check run beside the commit.
#[derive(Debug, Deserialize)]
pub struct Check {
    pub name: String,
    pub status: String,
    pub conclusion: Option<String>,
    pub title: Option<String>,
}

impl PullRequest {
    /// Opens the one that is delivered; none where devart speaks to GitHub itself, which knows
    /// nothing of it.
    pub async fn open(
        layout: &Layout,
        installation: &Installation,
        delivery: &Delivery,
    ) -> Result<Option<Self>> {
        let Some(github) = MockGithub::find(layout, installation)? else {
            return Ok(None);
        };
        github
            .post("_deliveries", &serde_json::from_slice(&delivery.body)?)
            .await?;
        Ok(Some(Self {
            github,
            name: delivery.subject.clone(),
        }))
    }

    /// Waits until it has a review, and its check has ended; gives all that is there then.
    pub async fn reviewed(&self) -> Result<Seen> {
        let started = Instant::now();
        loop {
            let seen = self.look().await?;
            let has_ended = seen.checks.iter().any(|it| it.status == "completed");
            if has_ended && !seen.reviews.is_empty() {
                return Ok(seen);
            }
            ensure!(
                started.elapsed() < TIMEOUT,
                "GitHub did not receive the review within {TIMEOUT:?}; see: devart outbox list, \
                 devart logs github. It shows {seen:?}"
            );
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    }

    async fn look(&self) -> Result<Seen> {
        match self.github.seen().await?[&self.name].take() {
            Value::Null => Ok(Seen::default()),
            seen => serde_json::from_value(seen).context("reading the pull request"),
        }
    }
}
