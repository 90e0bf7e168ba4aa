//! All the way round: GitHub tells of a pull request, an agent reads what it changes and says what it
//! thinks, and people see that on the pull request.

use anyhow::{Context, Result};
use serde_json::{Value, json};
use uuid::Uuid;

use super::World;
use crate::support::github::PAYLOAD;
use crate::support::queue::{claim, complete, fail};
use crate::support::wait::eventually;

const REPOSITORY: &str = "octo/world";

/// GitHub tells devart, and the stand-in, of a pull request; gives the task that reviews it.
pub async fn open_pull(world: &World, number: u64, head: &str) -> Result<Uuid> {
    let mut payload: Value = serde_json::from_str(PAYLOAD)?;
    payload["number"] = json!(number);
    payload["repository"]["full_name"] = json!(REPOSITORY);
    payload["pull_request"]["number"] = json!(number);
    payload["pull_request"]["head"]["sha"] = json!(head);
    world.github.open_pull(REPOSITORY, number, head, None);
    let answer: Value =
        sqlx::query_scalar("select devart_private.receive_github_delivery($1, 'pull_request', $2)")
            .bind(format!("{number} {head}"))
            .bind(payload)
            .fetch_one(&world.db.owner)
            .await?;
    let task = answer["task_id"].as_str();
    task.with_context(|| answer.to_string())?
        .parse()
        .context("no id")
}

/// What devart knows of the pull request of a task.
pub async fn pull_request(world: &World, task: Uuid) -> Result<Value> {
    let known = sqlx::query_scalar("select devart.task_pull_request($1)").bind(task);
    Ok(known.fetch_one(&world.db.owner).await?)
}

#[tokio::test]
async fn pull_request_gets_a_visible_review() -> Result<()> {
    let world = World::create().await?;
    let agent = world.db.agent(&["code-review"]).await?;
    let _bridge = world.bridge().await?;
    let head = "a".repeat(40);
    let task = open_pull(&world, 7, &head).await?;
    let known = eventually("the agent can read the diff", async || {
        let known = pull_request(&world, task).await.ok()?;
        known["files"].is_array().then_some(known)
    })
    .await;
    assert_eq!(known["files"][0]["path"], "app/orders.py");
    let lease = claim(&world.db.owner, agent.id)
        .await?
        .context("the task")?;
    let seen = || world.github.seen()[format!("{REPOSITORY}#7")].take();
    eventually("people see that it is under review", async || {
        (seen()["checks"][0]["status"] == "in_progress").then_some(())
    })
    .await;
    let mut session = world.db.session_as(agent.caller()).await?;
    let review = json!({"event": "REQUEST_CHANGES", "body": "Not yet.", "comments": [
        {"path": "app/settings.py", "line": 7, "body": "a password"},
    ]});
    let conclusion = json!({"conclusion": "failure", "title": "1 remark"});
    sqlx::query("select devart.github_feedback($1, 7, null, $2, $3, $4, $5)")
        .bind(REPOSITORY)
        .bind(conclusion)
        .bind(review)
        .bind(task)
        .bind(lease.lease_token)
        .execute(&mut session)
        .await?;
    complete(&world.db.owner, &lease).await?;
    world.until_all_is_told(0).await;
    let seen = seen();
    assert_eq!(seen["reviews"][0]["comments"][0]["body"], "a password");
    assert_eq!(seen["checks"].as_array().map(Vec::len), Some(1), "{seen}");
    assert_eq!(seen["checks"][0]["conclusion"], "failure");
    assert_eq!(seen["checks"][0]["title"], "1 remark");
    Ok(())
}

#[tokio::test]
async fn a_member_who_may_write_gets_another_review_by_a_comment() -> Result<()> {
    let world = World::create().await?;
    let agent = world.db.agent(&["code-review"]).await?;
    let _bridge = world.bridge().await?;
    world.github.only_reads("reader");
    open_pull(&world, 7, &"a".repeat(40)).await?;
    let first = claim(&world.db.owner, agent.id).await?.context("a task")?;
    complete(&world.db.owner, &first).await?;
    let mut payload: Value = serde_json::from_str(PAYLOAD)?;
    payload["repository"]["full_name"] = json!(REPOSITORY);
    for (login, status) in [("reader", "ignored"), ("writer", "accepted")] {
        let comment = json!({
            "action": "created", "repository": payload["repository"],
            "issue": {"number": 7, "pull_request": {}},
            "comment": {"body": "/review", "author_association": "MEMBER", "user": {"login": login}},
        });
        sqlx::query("select devart_private.receive_github_delivery($1, 'issue_comment', $2)")
            .bind(login)
            .bind(comment)
            .execute(&world.db.owner)
            .await?;
        world.until_all_is_told(0).await;
        let found: String = sqlx::query_scalar(
            "select status from devart_private.webhook_deliveries where delivery_id = $1",
        )
        .bind(login)
        .fetch_one(&world.db.owner)
        .await?;
        assert_eq!(found, status, "{login}");
    }
    let again = claim(&world.db.owner, agent.id).await?;
    assert!(again.is_some(), "there is another review");
    Ok(())
}

#[tokio::test]
async fn failed_review_leaves_no_check_in_progress() -> Result<()> {
    let world = World::create().await?;
    let agent = world.db.agent(&["code-review"]).await?;
    let _bridge = world.bridge().await?;
    open_pull(&world, 7, &"a".repeat(40)).await?;
    let lease = claim(&world.db.owner, agent.id)
        .await?
        .context("the task")?;
    fail(&world.db.owner, &lease, false).await?;
    world.until_all_is_told(0).await;
    let checks = world.github.seen()[format!("{REPOSITORY}#7")]["checks"].take();
    assert_eq!(checks.as_array().map(Vec::len), Some(1), "{checks}");
    assert_eq!(checks[0]["status"], "completed");
    Ok(())
}
