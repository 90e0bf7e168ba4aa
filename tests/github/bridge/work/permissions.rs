//! An installation that has not accepted the permissions for work.

use anyhow::{Context, Result};
use serde_json::{Value, json};
use tokio::process::Command;

use super::{Work, assert_has};
use crate::support::{program, queue};

impl Work {
    pub(super) async fn devart(&self, arguments: &str) -> Result<String> {
        let mut command = Command::new(program::path("devart")?);
        command
            .args(arguments.split(' '))
            .current_dir("/")
            .env_clear()
            .env("DATABASE_URL", self.db.url());
        if arguments != "doctor" {
            command.envs(self.db.clone_variables()?);
        }
        Ok(String::from_utf8(command.output().await?.stdout)?)
    }
}

#[tokio::test]
async fn app_with_old_permissions_still_reviews_and_missing_ones_are_named() -> Result<()> {
    let work = Work::create().await?;
    let old = json!({"contents": null, "actions": null, "statuses": null, "issues": "read"});
    work.act("permissions", json!({"permissions": old}))?;
    work.act("push", json!({"branch": "fix", "files": {"a": "a"}}))?;
    work.deliver(work.act("open_pull", json!({"branch": "fix", "title": "Fix"}))?)
        .await?;
    let reviewer = work.db.agent(&["code-review"]).await?;
    queue::claim(&work.pool, reviewer.id)
        .await?
        .context("no review")?;
    work.settle().await;
    assert_eq!(work.requests("POST /repos/acme/app/check-runs"), 1);
    assert!(
        work.github
            .received()
            .iter()
            .all(|it| it.status < Some(300))
    );
    assert_has(
        work.new_issue().await.err().context("a checkout")?,
        "Contents: write",
    );
    assert_has(
        work.devart("doctor").await?,
        "acme lacks the permission actions: read, the permission contents: write",
    );

    let manifest = work
        .devart("github app-manifest --work --json --url https://devart.example.org")
        .await?;
    let manifest: Value = serde_json::from_str(&manifest)?;
    assert_has(&manifest["default_events"], "pull_request_review");
    work.deliver(work.act(
        "permissions",
        json!({"permissions": manifest["default_permissions"]}),
    )?)
    .await?;
    assert!(!work.devart("doctor").await?.contains("GitHub App"));
    // The bridge still has a token with the old permissions.
    let turn = work.second_turn().await?;

    work.act("permissions", json!({"permissions": {"contents": "read"}}))?;
    let id = work.propose(&turn, &work.greeting(&turn)?).await?;
    assert_has(&work.outcome(&id).await?["error"], "Contents: write");
    Ok(())
}

#[tokio::test]
async fn only_moving_a_ref_uses_the_permission_for_workflows() -> Result<()> {
    let work = Work::create().await?;
    let (first, second) = (work.new_issue().await?, work.new_issue().await?);
    work.act(
        "push",
        json!({"files": {".github/workflows/ci.yml": "on: push"}}),
    )?;
    work.publish(&first, &work.greeting(&first)?).await?;
    let requests = work.github.received();
    let moved = requests
        .iter()
        .find(|it| it.what.contains("/git/refs"))
        .context("no ref")?;
    assert_eq!(
        requests
            .iter()
            .filter(|it| it.authorization == moved.authorization)
            .count(),
        1
    );
    let scope = requests
        .iter()
        .find_map(|it| it.body.get("permissions"))
        .context("no scope")?;
    assert!(
        scope["contents"] == "write" && scope["workflows"].is_null(),
        "{scope}"
    );

    work.act("permissions", json!({"permissions": {"workflows": null}}))?;
    let id = work.propose(&second, &work.greeting(&second)?).await?;
    assert_has(&work.outcome(&id).await?["error"], "Workflows: write");
    Ok(())
}
