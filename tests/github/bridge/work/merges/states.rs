//! What a pull request waits for, and the turns that polling starts.

use anyhow::Result;
use serde_json::json;

use super::{MERGE, Work};
use crate::support::queue;

const OPTIONS: &str = "needs_approval => false";
const TURNS: &str = "array(select kind from devart_private.coding_turns order by created_at)";

#[tokio::test]
async fn each_obstacle_is_named_and_prevents_the_merge() -> Result<()> {
    let work = Work::for_merges(OPTIONS).await?;
    let row = &work.campaign_with_pulls(1).await?[0];
    let refused = async |state: &str, reason: &str| {
        let status = work.until_state(row, state, reason).await;
        work.assert_no_merge(row, reason).await.map(|()| status)
    };
    refused("draft", "It is a draft").await?;
    work.accept(row.id, "ready").await?;
    work.settle().await;
    work.look().await;
    work.assert_no_merge(row, "five minutes").await?;

    work.check(row, json!({"running": true}))?;
    refused("checks_running", "running: CI").await?;
    work.check(row, json!({"conclusion": "cancelled"}))?;
    refused("checks_failed", "CI (cancelled)").await?;
    work.check(row, json!({"conclusion": "success"}))?;
    for (permission, name) in [("actions", "Actions"), ("statuses", "Commit statuses")] {
        work.act("permissions", json!({"permissions": {permission: null}}))?;
        refused("checks_unreadable", &format!("{name}: read")).await?;
        work.act("permissions", json!({"permissions": {permission: "read"}}))?;
    }

    work.act("protect", json!({"required_reviews": 1, "bypass": true}))?;
    work.act("edit_pull", json!({"number": 1, "reviewer": "alice"}))?;
    work.look().await;
    let status = refused("review_required", "review").await?;
    assert_eq!(status["waits_for"], "alice");
    work.act(
        "protect",
        json!({"required_checks": ["e2e"], "bypass": true}),
    )?;
    refused("blocked", "A rule").await?;
    work.act("protect", json!({"strict": true}))?;
    work.act("push", json!({"files": {"other": "a"}}))?;
    refused("behind", "up to date").await?;
    work.act("protect", json!({}))?;
    work.act("push", json!({"files": {&row.path: "A user's"}}))?;
    refused("conflict", "conflicts with main").await?;
    work.act("push", json!({"files": {&row.path: null}}))?;

    work.act("push", json!({"branch": "next", "files": {"c": "c"}}))?;
    work.act("set_base", json!({"number": 1, "base": "next"}))?;
    refused("changed_by_user", "its base to next").await?;
    work.act("set_base", json!({"number": 1}))?;
    work.until_state(row, "ready", "").await;

    // A later commit of devart does not make a user's commit its own.
    work.act("push", json!({"branch": row.branch, "files": {"u": "u"}}))?;
    refused("changed_by_user", "did not publish").await?;
    work.read(&format!("devart.continue_assignment('{}', 'More')", row.id))
        .await?;
    work.publish_turn(row.id, 0).await?;
    refused("changed_by_user", "did not publish").await?;
    assert_eq!(work.requests(MERGE), 0);
    assert_eq!(work.requests("check-runs"), 0);
    Ok(())
}

#[tokio::test]
async fn a_failed_check_and_a_request_for_changes_each_start_one_turn() -> Result<()> {
    let work = Work::for_merges(OPTIONS).await?;
    let row = &work.campaign_with_pulls(1).await?[0];
    let turns = async |kinds: &[&str]| {
        work.look().await;
        assert_eq!(work.read(TURNS).await?, json!(kinds));
        anyhow::Ok(())
    };
    let since = async |time: &str| {
        let update =
            format!("update devart_private.coding_conversations set polled_since = {time}");
        let update = sqlx::query(sqlx::AssertSqlSafe(update));
        update.execute(&work.pool).await
    };
    let review = |sender: &str| {
        let review = json!({"number": 1, "sender": sender, "body": "Louder."});
        work.act("review", review)
    };

    // From before the upgrade, from a user without write access, and a failure of the base.
    since("now() + interval '1 hour'").await?;
    review("bob")?;
    work.check(row, json!({"name": "lint"}))?;
    turns(&["prompt"]).await?;
    work.until_state(row, "changes_requested", "by bob").await;
    let approval = json!({"number": 1, "sender": "bob", "state": "approved"});
    work.act("review", approval)?;
    review("stranger")?;
    work.act("check", json!({"name": "lint"}))?;
    work.look().await;
    since("null").await?;
    turns(&["prompt"]).await?;

    let webhook = work.check(row, json!({"workflow": 2, "log": "Too loud."}))?;
    turns(&["prompt", "checks"]).await?;
    work.deliver(webhook).await?;
    let status = work.until_state(row, "checks_failed", "CI").await;
    assert_eq!(status["waits_for"], "the agent");
    let turn = work.last_turn(row.id).await?;
    let prompt = work.checkout_of(&turn).await?["prompt"].to_string();
    assert!(prompt.contains("Too loud.") && !prompt.contains("lint"));
    queue::complete(&work.pool, &turn.claim).await?;

    work.deliver(review("alice")?).await?;
    turns(&["prompt", "checks", "review"]).await?;
    review("carol")?;
    turns(&["prompt", "checks", "review", "review"]).await?;
    turns(&["prompt", "checks", "review", "review"]).await
}
