//! What GitHub refuses is buried with its words, and takes nothing else along.

use anyhow::Result;
use devart_mocks::github::Trouble;
use serde_json::json;

use super::{HEAD, KIND, REPOSITORY, World, answer, check};
use crate::support::outbox::buried;

#[tokio::test]
async fn refused_message_is_dead_lettered_with_its_reason_and_others_continue() -> Result<()> {
    let world = World::create().await?;
    let refusals = [
        (404, "Not Found"),
        (410, "This issue was deleted"),
        (422, "No commit found for SHA: 1c2"),
        (403, "Resource not accessible by integration"),
    ];
    for (number, (status, words)) in refusals.iter().enumerate() {
        let repository = format!("octo/refused-{number}");
        // What is new may be unknown for a moment, so GitHub is asked twice at the one attempt.
        let refused = || answer(*status, words);
        let request = format!("POST /repos/{repository}/check-runs");
        world.github.plan(&request, [refused(), refused()]);
        world
            .write("check", &repository, check(&repository, 1, None))
            .await?;
    }
    world.check(Some("success")).await?;
    let bridge = world.bridge().await?;
    world.until_all_is_told(4).await;
    let reasons = buried(&world.db.owner).await?;
    for (_, words) in refusals {
        let is_told = reasons.iter().any(|it| it.last_error.contains(words));
        assert!(is_told, "{words}: {reasons:?}");
    }
    assert!(reasons.iter().all(|it| it.attempt == 1), "{reasons:?}");
    assert_eq!(world.seen()["checks"][0]["conclusion"], "success");
    assert_eq!(bridge.readiness().await?, "ok", "a refusal is an answer");
    Ok(())
}

#[tokio::test]
async fn check_for_a_commit_unknown_to_github_is_retried() -> Result<()> {
    let world = World::create().await?;
    let request = "POST /repos/octo/hello/check-runs";
    world.github.plan(request, [answer(422, "No commit found")]);
    let _bridge = world.bridge().await?;
    world.check(Some("neutral")).await?;
    world.until_all_is_told(0).await;
    assert_eq!(world.seen()["checks"][0]["conclusion"], "neutral");
    Ok(())
}

#[tokio::test]
async fn a_repository_with_a_new_name_is_followed() -> Result<()> {
    let world = World::create().await?;
    let moved = |path: &str| Trouble::Moved {
        to: format!("/repos/{REPOSITORY}/{path}"),
    };
    let list = format!("commits/{HEAD}/check-runs");
    world.github.plan("GET /repos/octo/old", [moved(&list)]);
    world
        .github
        .plan("POST /repos/octo/old", [moved("check-runs")]);
    let _bridge = world.bridge().await?;
    let old = check("octo/old", 1, Some("success"));
    world.write("check", "old", old).await?;
    world.until_all_is_told(0).await;
    assert_eq!(world.seen()["checks"][0]["conclusion"], "success");
    Ok(())
}

#[tokio::test]
async fn malformed_message_is_dead_lettered_alone() -> Result<()> {
    let world = World::create().await?;
    for message in [
        json!({}),
        json!([]),
        json!({"repository": "../../user", "head_sha": "a", "kind": KIND, "status": "completed"}),
    ] {
        world.write("check", "nonsense", message).await?;
    }
    world.comment("summary", "sense").await?;
    let _bridge = world.bridge().await?;
    world.until_all_is_told(3).await;
    assert_eq!(world.seen()["comments"][0]["body"], "sense");
    Ok(())
}
