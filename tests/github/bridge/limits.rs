//! GitHub's limits, which count for one installation.

use std::time::{Duration, Instant};

use anyhow::Result;
use devart_mocks::github::{Received, Trouble};

use super::{World, check};
use crate::support::wait::eventually;

const OTHER: &str = "other/repository";

impl World {
    /// When requests about a repository came, and whether they were answered properly.
    fn requests_about(&self, repository: &str) -> Vec<Received> {
        let received = self.github.received().into_iter();
        received.filter(|it| it.what.contains(repository)).collect()
    }
}

/// One installation is limited in this way, while another is not.
async fn is_left_alone(trouble: Trouble, silence: Duration) -> Result<()> {
    let world = World::create().await?;
    world
        .github
        .plan("POST /repos/octo/hello/check-runs", [trouble]);
    let _bridge = world.bridge().await?;
    world.check(None).await?;
    let limited_at: Instant = eventually("the limit is met", async || {
        let requests = world.requests_about("octo/hello/check-runs");
        requests.first().map(|it| it.at)
    })
    .await;
    // Of the same installation, and of another one.
    world.comment("summary", "later").await?;
    world
        .write("check", "another", check(OTHER, 2, None))
        .await?;
    eventually("the other installation goes on", async || {
        (world.done(&format!("POST /repos/{OTHER}/check-runs")) == 1).then_some(())
    })
    .await;
    world.until_all_is_told(0).await;
    let next = world.requests_about("octo/hello").into_iter();
    let next = next.map(|it| it.at).find(|at| *at > limited_at);
    let gap = next.expect("it is tried again") - limited_at;
    assert!(gap >= silence, "only {gap:?}");
    assert_eq!(world.done("POST /repos/octo/hello/check-runs"), 1);
    Ok(())
}

#[tokio::test]
async fn secondary_rate_limit_pauses_requests() -> Result<()> {
    for status in [403, 429] {
        let trouble = Trouble::Limited {
            status,
            retry_after: 3,
        };
        is_left_alone(trouble, Duration::from_secs(3)).await?;
    }
    Ok(())
}

#[tokio::test]
async fn exhausted_rate_limit_waits_for_its_reset() -> Result<()> {
    // GitHub says when by the second.
    is_left_alone(Trouble::Spent { seconds: 4 }, Duration::from_secs(3)).await
}
