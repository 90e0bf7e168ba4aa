//! What a pull request changes, as agents read it.

use anyhow::Result;
use serde_json::{Value, json};

use super::way_round::{open_pull, pull_request};
use super::{World, answer};
use crate::support::wait::eventually;

const PATH: &str = "octo/world/pulls/7";

fn file(path: &str, patch_bytes: usize) -> Value {
    let patch = format!("@@ -0,0 +1 @@\n+{}", "x".repeat(patch_bytes));
    json!({"filename": path, "status": "added", "additions": 1, "deletions": 0, "changes": 1,
           "sha": null, "patch": patch})
}

/// What is known once something is.
async fn known(world: &World, head: &str) -> Result<Value> {
    let task = open_pull(world, 7, head).await?;
    Ok(eventually("the bridge has looked", async || {
        let known = pull_request(world, task).await.ok()?;
        (known["files"].is_array() || known["failure"].is_string()).then_some(known)
    })
    .await)
}

#[tokio::test]
async fn a_large_pull_request_is_kept_as_far_as_an_agent_can_read_it() -> Result<()> {
    let world = World::create().await?;
    let head = "a".repeat(40);
    let mut files: Vec<Value> = (0..310).map(|it| file(&format!("{it:03}"), 1000)).collect();
    files[0] = file("000", 600 << 10);
    world
        .github
        .open_pull("octo/world", 7, &head, Some(json!(files)));
    let _bridge = world.bridge().await?;
    let known = known(&world, &head).await?;
    let files = known["files"].as_array().expect("a list");
    assert_eq!(files.len(), 300);
    assert_eq!(known["is_truncated"], true);
    assert!(files[0]["patch"].is_null(), "too large");
    assert!(
        files[1..].iter().all(|it| it["patch"].is_string()),
        "the others have their place"
    );
    Ok(())
}

#[tokio::test]
async fn waiter_learns_why_files_cannot_be_fetched() -> Result<()> {
    let world = World::create().await?;
    let refused = || answer(403, "Resource not accessible by integration");
    world.github.plan(PATH, [refused()]);
    let _bridge = world.bridge().await?;
    let known = known(&world, &"a".repeat(40)).await?;
    let failure = known["failure"].as_str().expect("a reason");
    assert!(failure.contains("not accessible"), "{failure}");
    world.until_all_is_told(1).await;
    Ok(())
}

#[tokio::test]
async fn waiter_learns_why_files_cannot_be_stored() -> Result<()> {
    let world = World::create().await?;
    let head = "a".repeat(40);
    let folder = "x".repeat(4000);
    let files: Vec<Value> = (0..300)
        .map(|it| file(&format!("{folder}/{it}"), 10))
        .collect();
    world
        .github
        .open_pull("octo/world", 7, &head, Some(json!(files)));
    let _bridge = world.bridge().await?;
    let known = known(&world, &head).await?;
    let failure = known["failure"].as_str().expect("a reason");
    assert!(failure.contains("files"), "{failure}");
    world.until_all_is_told(1).await;
    Ok(())
}

#[tokio::test]
async fn files_of_newer_commits_are_not_taken_for_the_requested_head() -> Result<()> {
    let world = World::create().await?;
    let task = open_pull(&world, 7, &"a".repeat(40)).await?;
    // GitHub has not told of it yet.
    world
        .github
        .open_pull("octo/world", 7, &"b".repeat(40), None);
    let _bridge = world.bridge().await?;
    let failure: String = eventually("the bridge has looked", async || {
        let known = pull_request(&world, task).await.ok()?;
        known["failure"].as_str().map(str::to_owned)
    })
    .await;
    assert!(failure.contains("head has moved to bbbb"), "{failure}");
    Ok(())
}

#[tokio::test]
async fn transient_errors_only_delay_the_fetch() -> Result<()> {
    let world = World::create().await?;
    let trouble = [500, 502, 503].map(|status| answer(status, "later"));
    world.github.plan(PATH, trouble);
    let _bridge = world.bridge().await?;
    let known = known(&world, &"a".repeat(40)).await?;
    assert_eq!(known["files"].as_array().map(Vec::len), Some(3));
    Ok(())
}
