//! Unmodified coding agents review a pull request under the runner.

use anyhow::Result;
use devart_mocks::github::StandIn;
use serde_json::json;

use super::coding_agents::{CODEX, GEMINI, OPENCODE, install};
use crate::runner::World;
use crate::support::gateway::add_model;
use crate::support::github_bridge::GithubBridge;
use crate::support::pull_request::reviewed;

/// The mock model's reply is scripted in the diff, so it replies only if the diff reaches it.
async fn reviews_a_pull_request(preset: &str, package: &str) -> Result<()> {
    let programs = install(preset, package).await?;
    let (world, github) = (World::start().await?, StandIn::start().await?);
    add_model(
        &world.db.owner,
        "smart",
        json!({"upstream": "mock:tokens=3"}),
    )
    .await?;
    let comments = json!([{"path": "a.py", "line": 1, "side": "RIGHT", "body": "A password"}]);
    let reply = json!({
        "review": {"body": "Do not merge", "comments": comments},
        "check": {"conclusion": "failure", "title": "One defect"},
    });
    let patch = format!("@@ -0,0 +1,2 @@\n+PASSWORD = 'letmein'\n+# mock:say={reply}mock:end");
    let file = json!({"filename": "a.py", "status": "added", "additions": 2, "deletions": 0, "patch": patch});
    let id = world
        .open_pull_request(&github, Some(json!([file])))
        .await?;
    let _bridge = GithubBridge::start(&world.db, &github.url()).await?;
    let path = format!("{}:{}", programs.display(), std::env::var("PATH")?);
    let mut command = world.command(&["--preset", preset, "--allow-untrusted"])?;
    let _runner = command.env("PATH", path).spawn()?;

    world.reaches(id, "DONE").await;
    let seen = reviewed(&github.url(), "Codertocat/Hello-World#2").await;
    assert_eq!(seen["reviews"][0]["comments"], comments, "{seen}");
    assert_eq!(seen["checks"][0]["conclusion"], "failure");
    assert_eq!(seen["checks"][0]["title"], "One defect");
    Ok(())
}

#[tokio::test]
async fn codex_posts_line_comments_and_a_red_check() -> Result<()> {
    reviews_a_pull_request("codex", CODEX).await
}

#[tokio::test]
async fn opencode_posts_line_comments_and_a_red_check() -> Result<()> {
    reviews_a_pull_request("opencode", OPENCODE).await
}

#[tokio::test]
async fn gemini_cli_posts_line_comments_and_a_red_check() -> Result<()> {
    reviews_a_pull_request("gemini", GEMINI).await
}
