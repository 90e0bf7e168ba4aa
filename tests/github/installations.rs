//! Where the App is installed: nothing is written where it is not active, and what was missed there
//! is told later.

use anyhow::Result;
use serde_json::{Value, json};
use sqlx::Connection;

use super::intake::comment;
use super::{World, event};
use crate::support::queue::{complete, create, status};

/// What GitHub says of the installation that the example delivery comes from.
fn installation(action: &str, minute: u32) -> Value {
    json!({"action": action, "installation": {
        "id": 1, "account": {"login": "Codertocat"},
        "updated_at": format!("2026-01-01T00:{minute:02}:00Z"),
    }})
}

impl World {
    async fn installation(&self, action: &str, minute: u32) -> Result<String> {
        let event = installation(action, minute);
        let answer = self.deliver("installation", event).await?;
        Ok(answer["status"].as_str().unwrap_or_default().to_owned())
    }
}

#[tokio::test]
async fn outcome_during_a_suspension_is_posted_afterwards() -> Result<()> {
    let world = World::create().await?;
    let claim = world.under_review(1, "a").await?;
    assert_eq!(world.checks().await?, ["in_progress"]);
    assert_eq!(world.installation("suspend", 1).await?, "accepted");
    complete(&world.db.owner, &claim).await?;
    world.db.maintain().await?;
    let open = world.open().await?;
    assert!(open.iter().all(|(what, _)| what != "check"), "{open:?}");
    assert_eq!(world.installation("unsuspend", 3).await?, "accepted");
    world.db.maintain().await?;
    assert_eq!(world.checks().await?, ["success"]);
    // Too late.
    assert_eq!(world.installation("suspend", 2).await?, "ignored");
    let next = world.under_review(2, "a").await?;
    assert_eq!(world.checks().await?, ["in_progress"]);
    complete(&world.db.owner, &next).await?;
    Ok(())
}

#[tokio::test]
async fn extra_check_during_a_suspension_is_posted_unchanged() -> Result<()> {
    let world = World::create().await?;
    let claim = world.under_review(1, "a").await?;
    let say = async |check: Value| {
        sqlx::query("select devart.github_feedback(null, null, null, $1, null, $2, $3)")
            .bind(check)
            .bind(claim.task_id)
            .bind(claim.lease_token)
            .execute(&world.db.owner)
            .await
    };
    say(json!({"kind": "devart/security", "status": "in_progress"})).await?;
    assert_eq!(world.checks().await?, ["in_progress", "in_progress"]);
    world.installation("suspend", 1).await?;
    say(json!({"kind": "devart/security", "conclusion": "failure"})).await?;
    complete(&world.db.owner, &claim).await?;
    world.installation("unsuspend", 3).await?;
    world.db.maintain().await?;
    assert_eq!(world.checks().await?, ["failure", "success"]);
    Ok(())
}

#[tokio::test]
async fn check_dead_lettered_before_the_suspend_event_is_posted_afterwards() -> Result<()> {
    let world = World::create().await?;
    let claim = world.under_review(1, "a").await?;
    complete(&world.db.owner, &claim).await?;
    let given_up =
        "update devart_private.outbox set buried_at = now() where topic = 'github.check'";
    sqlx::query(given_up).execute(&world.db.owner).await?;
    assert_eq!(world.installation("suspend", 1).await?, "accepted");
    assert_eq!(world.installation("unsuspend", 3).await?, "accepted");
    world.db.maintain().await?;
    assert_eq!(world.checks().await?, ["success"], "and not that it began");
    Ok(())
}

#[tokio::test]
async fn restored_repository_gets_its_reviews_outcome() -> Result<()> {
    let world = World::create().await?;
    world.under_review(1, "a").await?;
    assert_eq!(world.checks().await?, ["in_progress"]);
    let repository = event(1, "opened", "a", 1)?["repository"]["id"].clone();
    let moves = async |action: &str, minute: u32| -> Result<()> {
        let mut moved = installation(action, minute);
        moved[format!("repositories_{action}")] = json!([{"id": repository}]);
        let answer = world.deliver("installation_repositories", moved).await?;
        assert_eq!(answer["status"], "accepted", "{answer}");
        world.db.maintain().await?;
        Ok(())
    };
    moves("removed", 1).await?;
    let refused = "update devart_private.outbox set buried_at = now() where topic = 'github.check'";
    sqlx::query(refused).execute(&world.db.owner).await?;
    let is_told = async || -> Result<bool> {
        let open = world.open().await?;
        Ok(open.contains(&("check".to_owned(), Some("cancelled".to_owned()))))
    };
    world.db.maintain().await?;
    assert!(!is_told().await?, "GitHub would refuse it again");
    moves("added", 2).await?;
    assert!(is_told().await?);
    Ok(())
}

#[tokio::test]
async fn check_open_at_uninstall_concludes_after_reinstall() -> Result<()> {
    let world = World::create().await?;
    world.under_review(1, "a").await?;
    assert_eq!(world.installation("deleted", 1).await?, "accepted");
    // Nobody needs to remember the task.
    sqlx::query("delete from devart.tasks where status = 'CANCELLED'")
        .execute(&world.db.owner)
        .await?;
    world.db.maintain().await?;
    assert_eq!(world.checks().await?, ["in_progress"]);
    let mut again = installation("created", 2);
    again["installation"]["id"] = json!(2);
    world.deliver("installation", again).await?;
    world.db.maintain().await?;
    let told = world.messages("check").await?;
    assert_eq!(told.len(), 1, "{told:?}");
    let end = (&told[0]["conclusion"], &told[0]["installation_id"]);
    assert_eq!(end, (&json!("cancelled"), &json!(2)));
    let links = "select count(*) from devart_private.github_links";
    let links: i64 = sqlx::query_scalar(links).fetch_one(&world.db.owner).await?;
    assert_eq!(links, 0, "nothing is left to be told");
    Ok(())
}

#[tokio::test]
async fn pending_state_is_deleted_a_month_after_uninstall() -> Result<()> {
    let world = World::create().await?;
    world.under_review(1, "a").await?;
    assert_eq!(world.installation("deleted", 1).await?, "accepted");
    let forget = "delete from devart.tasks where status = 'CANCELLED'";
    sqlx::query(forget).execute(&world.db.owner).await?;
    let links = async || -> Result<i64> {
        world.db.maintain().await?;
        let links = "select count(*) from devart_private.github_links";
        Ok(sqlx::query_scalar(links).fetch_one(&world.db.owner).await?)
    };
    assert_eq!(links().await?, 1, "it may come back");
    let later = "update devart_private.github_said set at = at - interval '31 days'";
    sqlx::query(later).execute(&world.db.owner).await?;
    assert_eq!(links().await?, 0);
    Ok(())
}

#[tokio::test]
async fn check_concludes_when_the_reinstall_event_arrives_first() -> Result<()> {
    let world = World::create().await?;
    world.under_review(1, "a").await?;
    world.checks().await?;
    let mut later = installation("created", 3);
    later["installation"]["id"] = json!(2);
    world.deliver("installation", later).await?;
    assert_eq!(world.installation("deleted", 2).await?, "accepted");
    world.db.maintain().await?;
    let told = world.messages("check").await?;
    assert_eq!(told.len(), 1, "{told:?}");
    let end = (&told[0]["conclusion"], &told[0]["installation_id"]);
    assert_eq!(end, (&json!("cancelled"), &json!(2)));
    Ok(())
}

#[tokio::test]
async fn feedback_during_a_suspension_is_posted_afterwards() -> Result<()> {
    let world = World::create().await?;
    let claim = world.under_review(1, "a").await?;
    world.installation("suspend", 1).await?;
    sqlx::query("select devart.github_feedback(null, null, $1, null, $1, $2, $3)")
        .bind(json!({"body": "Read it."}))
        .bind(claim.task_id)
        .bind(claim.lease_token)
        .execute(&world.db.owner)
        .await?;
    let said = async || -> Result<Vec<String>> {
        let open = world.open().await?.into_iter().map(|(what, _)| what);
        let said = open.filter(|what| ["comment", "review"].contains(&what.as_str()));
        Ok(said.collect())
    };
    world.db.maintain().await?;
    assert!(said().await?.is_empty(), "GitHub would refuse it");
    world.installation("unsuspend", 3).await?;
    world.db.maintain().await?;
    assert_eq!(said().await?, ["comment", "review"]);
    Ok(())
}

#[tokio::test]
async fn uninstall_cancels_reviews() -> Result<()> {
    let world = World::create().await?;
    let claim = world.under_review(1, "a").await?;
    assert_eq!(world.installation("deleted", 1).await?, "accepted");
    assert_eq!(status(&world.db.owner, claim.task_id).await?, "CANCELLED");
    // Nobody could write it there.
    assert_eq!(world.checks().await?, ["in_progress"]);
    assert_eq!(world.installation("created", 2).await?, "ignored");
    Ok(())
}

#[tokio::test]
async fn reinstall_reviews_known_pull_requests() -> Result<()> {
    let world = World::create().await?;
    world.under_review(1, "a").await?;
    world.installation("deleted", 1).await?;
    world.messages("check").await?;
    let mut again = installation("created", 2);
    again["installation"]["id"] = json!(2);
    world.deliver("installation", again).await?;
    let asked = world.deliver("issue_comment", comment("/review", "OWNER")?);
    assert_eq!(asked.await?["status"], "accepted");
    world.take().await?;
    assert_eq!(world.messages("check").await?[0]["installation_id"], 2);
    Ok(())
}

#[tokio::test]
async fn reviews_and_dependents_are_locked_in_the_global_order() -> Result<()> {
    let world = World::create().await?;
    let db = &world.db;
    let first = world.under_review(1, "a").await?;
    let between = json!({"title": "waits for the first", "depends_on": [first.task_id]});
    let between = create(&db.owner, between).await?;
    let last = world.under_review(2, "a").await?;
    let mut session = db.session().await?;
    let mut other = session.begin().await?;
    let lock = "select from devart.tasks where id = $1 for no key update nowait";
    sqlx::query(lock).bind(between).execute(&mut *other).await?;
    let beside = async {
        db.until_one_waits("who cancels the reviews, for what depends on the first")
            .await;
        let locked = sqlx::query(lock)
            .bind(last.task_id)
            .execute(&mut *other)
            .await;
        other.rollback().await?;
        locked
    };
    let (removed, locked) = tokio::join!(world.installation("deleted", 1), beside);
    assert_eq!(removed?, "accepted");
    locked?;
    assert_eq!(status(&db.owner, between).await?, "CANCELLED");
    Ok(())
}
