//! What a pull request changes: asked for when a review begins, and shown to who sees the task.

use anyhow::Result;
use serde_json::{Value, json};
use sqlx::PgExecutor;
use uuid::Uuid;

use super::{World, event};
use crate::support::queue::create;
use crate::support::sqlstate;

/// Keeps what the bridge brings.
async fn store(world: &World, head: &str, files: Value, failure: Option<&str>) -> sqlx::Result<()> {
    sqlx::query(
        "select devart_private.store_github_files('codertocat/hello-world', 1, $1, $2, false, $3)",
    )
    .bind(head)
    .bind(files)
    .bind(failure)
    .execute(&world.db.owner)
    .await
    .map(drop)
}

async fn pull_request(session: impl PgExecutor<'_>, task_id: Uuid) -> sqlx::Result<Option<Value>> {
    sqlx::query_scalar("select devart.task_pull_request($1)")
        .bind(task_id)
        .fetch_one(session)
        .await
}

#[tokio::test]
async fn files_are_fetched_once_and_read_with_the_task() -> Result<()> {
    let world = World::create().await?;
    let claim = world.under_review(1, "a").await?;
    let asked = world.messages("diff").await?;
    assert_eq!(
        (asked.len(), &asked[0]["head_sha"], &asked[0]["pull_number"]),
        (1, &json!("a"), &json!(1))
    );
    let mut agent = world.db.session_as(world.agent.caller()).await?;
    let seen = pull_request(&mut agent, claim.task_id).await?;
    let seen = seen.expect("a pull request");
    assert_eq!(
        (&seen["repository"], &seen["files"]),
        (&json!("Codertocat/Hello-World"), &json!(null))
    );
    store(&world, "a", json!(null), Some("GitHub was away")).await?;
    let files = json!([{"path": "a.py", "status": "added", "patch": "@@ -0,0 +1 @@\n+x"}]);
    store(&world, "a", files.clone(), None).await?;
    let seen = pull_request(&mut agent, claim.task_id).await?;
    let seen = seen.expect("a pull request");
    assert_eq!((&seen["files"], &seen["failure"]), (&files, &json!(null)));
    // The same head again.
    world.tell(event(1, "closed", "a", 2)?).await?;
    world.tell(event(1, "reopened", "a", 3)?).await?;
    assert!(world.messages("diff").await?.is_empty());
    Ok(())
}

#[tokio::test]
async fn starting_a_task_retries_a_failed_file_fetch() -> Result<()> {
    let world = World::create().await?;
    world.db.set("outbox_topics", json!([])).await?;
    world.tell(event(1, "opened", "a", 1)?).await?;
    world
        .db
        .set("outbox_topics", json!(["github.diff", "github.check"]))
        .await?;
    let task: Uuid = sqlx::query_scalar("select id from devart.tasks")
        .fetch_one(&world.db.owner)
        .await?;
    let seen = pull_request(&world.db.owner, task).await?.expect("one");
    assert!(seen["failure"].is_string(), "nobody could be asked: {seen}");
    world.take().await?;
    assert_eq!(world.messages("diff").await?.len(), 1);
    let seen = pull_request(&world.db.owner, task).await?.expect("one");
    assert_eq!(seen["failure"], json!(null), "it is on its way");
    Ok(())
}

#[tokio::test]
async fn files_require_access_to_the_task() -> Result<()> {
    let world = World::create().await?;
    let claim = world.under_review(1, "a").await?;
    let stranger = world.db.agent(&[]).await?.caller();
    for (caller, expected) in [
        (stranger, "42501"),
        (world.db.newcomer().await?, "42501"),
        (world.db.person("viewer").await?, "ok"),
    ] {
        let mut session = world.db.session_as(caller).await?;
        let seen = pull_request(&mut session, claim.task_id).await;
        assert_eq!(sqlstate(&seen), expected, "{caller:?}");
    }
    let other = create(&world.db.owner, json!({"title": "about nothing"})).await?;
    assert_eq!(pull_request(&world.db.owner, other).await?, None);
    let none = pull_request(&world.db.owner, Uuid::new_v4()).await;
    assert_eq!(sqlstate(&none), "P0002");
    Ok(())
}

#[tokio::test]
async fn malformed_file_list_is_refused() -> Result<()> {
    let world = World::create().await?;
    world.under_review(1, "a").await?;
    for files in [
        json!({}),
        json!([{"path": "a.py"}]),
        json!([{"path": 1, "status": "added"}]),
        json!(vec![json!({"path": "a", "status": "added"}); 301]),
    ] {
        let refused = store(&world, "a", files, None).await;
        assert_eq!(sqlstate(&refused), "22023");
    }
    Ok(())
}
