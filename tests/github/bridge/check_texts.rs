//! A check completes whatever its texts contain.

use anyhow::Result;
use serde_json::json;

use super::{REPOSITORY, World, answer, check};
use crate::support::github_bridge::{GithubBridge, TOKEN};
use crate::support::outbox::buried;

async fn bridge_with_token(world: &World) -> Result<GithubBridge> {
    let login = [
        ("GITHUB_APP_ID", ""),
        ("GITHUB_APP_PRIVATE_KEY", ""),
        ("GITHUB_BRIDGE_TOKEN", TOKEN),
    ];
    GithubBridge::start_with(&world.db, &world.github.url(), &login).await
}

#[tokio::test]
async fn a_summary_is_cut_to_the_limit_in_bytes() -> Result<()> {
    let world = World::create().await?;
    let _bridge = world.bridge().await?;
    let mut message = check(REPOSITORY, 1, Some("success"));
    message["summary"] = json!("可以申请退款 🎉\n".repeat(5000));
    world.write("check", REPOSITORY, message).await?;
    world.until_all_is_told(0).await;
    let seen = world.seen();
    assert_eq!(seen["checks"][0]["conclusion"], "success");
    let summary = seen["checks"][0]["summary"].as_str().unwrap_or_default();
    assert!(
        (60_000..=65_535).contains(&summary.len()),
        "{}",
        summary.len()
    );
    Ok(())
}

#[tokio::test]
async fn a_commit_status_leaves_out_emoji() -> Result<()> {
    let world = World::create().await?;
    let _bridge = bridge_with_token(&world).await?;
    let mut message = check(REPOSITORY, 1, Some("success"));
    message["title"] = json!("🎉 Gebühr 退款");
    world.write("check", REPOSITORY, message).await?;
    world.until_all_is_told(0).await;
    assert_eq!(world.seen()["checks"][0]["title"], "Gebühr 退款");
    Ok(())
}

#[tokio::test]
async fn a_token_that_may_not_write_statuses_is_told_which_permission_it_needs() -> Result<()> {
    let world = World::create().await?;
    let refused = || answer(403, "Resource not accessible by personal access token");
    world
        .github
        .plan("POST /repos/octo/hello/statuses", [refused(), refused()]);
    let _bridge = bridge_with_token(&world).await?;
    world.check(Some("success")).await?;
    world.until_all_is_told(1).await;
    let rows = buried(&world.db.owner).await?;
    assert!(
        rows[0].last_error.contains("Commit statuses: write"),
        "{rows:?}"
    );
    Ok(())
}
