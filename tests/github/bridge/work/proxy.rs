//! Real git against the read-only proxy.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use serde_json::json;
use tokio::process::Command;

use super::{Work, assert_has};
use crate::support::api::Api;
use crate::support::http::Http;
use crate::support::proposals::{APP, CLONE};
use crate::support::queue;

#[tokio::test]
async fn a_task_fetches_its_own_repository_and_nothing_more() -> Result<()> {
    let mut work = Work::create().await?;
    let bridge = work.bridge.as_ref().context("a bridge")?.url();
    let api = Api::start_with(
        &work.db.authenticator_url(),
        &[("API_GITHUB_BRIDGE_URL", &bridge)],
    )
    .await?;
    let turn = work.new_issue().await?;
    // git compresses a request that wants this many commits.
    let commits: String = (10..50)
        .map(|it| format!("commit refs/heads/b{it}\ncommitter a <a> 1 +0000\ndata 2\n{it}\n"))
        .collect();
    work.github
        .git_with_input(APP, &["fast-import"], commits.as_bytes())?;
    let (task, lease) = (
        turn.claim.task_id,
        json!({"lease_token": turn.claim.lease_token}),
    );
    let issued = api
        .agent(&work.agent)
        .post(&format!("/api/tasks/{task}/token"), lease)
        .await?;
    let token = issued.body["token"].as_str().context(issued.text)?;
    let (folder, key) = (tempfile::tempdir()?, work.agent.key.clone());
    let git = async |token: &str, arguments: String| {
        let mut git = Command::new("git");
        git.env_clear()
            .env("PATH", std::env::var("PATH")?)
            .env("GIT_TERMINAL_PROMPT", "0");
        git.args([
            "-c",
            &format!("http.extraHeader=Authorization: Bearer {token}"),
        ]);
        let output = git
            .args(arguments.split(' '))
            .current_dir(folder.path())
            .output()
            .await?;
        ensure!(
            output.status.success(),
            "{}",
            String::from_utf8_lossy(&output.stderr)
        );
        anyhow::Ok(())
    };
    let refused =
        async |token: &str, arguments| git(token, arguments).await.expect_err("a refusal");
    let remote = format!("{}/api/tasks/{task}/git", api.url);
    for (version, credential) in [(0, token), (2, &key)] {
        git(
            credential,
            format!("-c protocol.version={version} clone {remote} {version}"),
        )
        .await?;
        assert_eq!(
            std::fs::read(folder.path().join(format!("{version}/README.md")))?,
            b"Hello\n"
        );
    }
    git(
        token,
        format!("-C 2 fetch --depth=1 origin {}", turn.parent),
    )
    .await?;
    let scope = json!({"repositories": ["app"], "permissions": {"contents": "read"}});
    assert_eq!(
        work.github
            .received()
            .iter()
            .filter(|it| it.body == scope)
            .count(),
        1
    );

    assert_has(
        refused(token, "-C 0 push origin HEAD:new".to_owned()).await,
        "read-only",
    );
    let http = Http::new(remote.clone()).with_token(token);
    assert_eq!(http.post("/git-receive-pack", json!({})).await?.status, 403);
    let foreign = work
        .github
        .git(CLONE, &["commit-tree", "main^{tree}", "-m", "Private"])?;
    refused(token, format!("-C 2 fetch origin {foreign}")).await;
    let (other, list) = (work.db.generalist(&["coding"]).await?, || {
        format!("ls-remote {remote}")
    });
    assert_has(refused(&other.key, list()).await, "Only the agent");
    refused("wrong", list()).await;
    let plain = queue::create(&work.pool, json!({"title": "No checkout"})).await?;
    queue::start(&work.pool, plain, other.id).await?;
    let elsewhere = || format!("ls-remote {}/api/tasks/{plain}/git", api.url);
    assert_has(refused(&other.key, elsewhere()).await, "no checkout");
    assert_has(refused(token, elsewhere()).await, "Only the agent");
    let direct = Http::new(bridge);
    for caller in [direct.with_token(&format!("{task}.00")), direct] {
        assert_eq!(caller.get("/git-upload-pack").await?.status, 403);
    }

    work.act("permissions", json!({"permissions": {"contents": null}}))?;
    assert_has(refused(token, list()).await, "Contents: read");
    work.bridge = None;
    assert_has(refused(token, list()).await, "API_GITHUB_BRIDGE_URL");
    queue::complete(&work.pool, &turn.claim).await?;
    assert_has(refused(&key, list()).await, "Only the agent");
    Ok(())
}

#[tokio::test]
async fn a_new_token_that_gets_404_is_tried_again() -> Result<()> {
    let work = Work::create().await?;
    work.github.delay_tokens(Duration::from_millis(1500));
    let task = work.new_issue().await?.claim.task_id;
    let ticket: String = sqlx::query_scalar("select devart.git_ticket($1)")
        .bind(task)
        .fetch_one(&mut work.db.session_as(work.agent.caller()).await?)
        .await?;
    let bridge = Http::new(work.bridge.as_ref().context("a bridge")?.url()).with_token(&ticket);
    assert_has(
        bridge.get("/git-upload-pack").await?.text,
        "refs/heads/main",
    );
    assert_eq!(
        work.requests("access_tokens"),
        3,
        "two for the API, and one for git"
    );
    Ok(())
}
