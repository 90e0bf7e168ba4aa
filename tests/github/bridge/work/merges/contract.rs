//! What GitHub's rules, states and limits mean for a merge.

use anyhow::Result;
use devart_mocks::github::Trouble;
use serde_json::json;

use super::{MERGE, Work, assert_has};
use crate::support::wait::eventually;

const OPTIONS: &str = "needs_approval => false, ready => true";
const GRAPHQL: &str = "POST /graphql";

#[tokio::test]
async fn a_merge_follows_hooks_and_rulesets_and_its_obstacles_have_their_names() -> Result<()> {
    let work = Work::for_merges(OPTIONS).await?;
    let row = &work.campaign_with_pulls(1).await?[0];
    work.act("protect", json!({"required_reviews": 1}))?;
    work.act(
        "edit_pull",
        json!({"number": 1, "reviewer": "copilot[bot]"}),
    )?;
    work.look().await;
    let status = work.until_state(row, "review_required", "").await;
    assert_eq!(status["waits_for"], "copilot");

    work.act("protect", json!({"has_hooks": true}))?;
    work.check(row, json!({"conclusion": "success"}))?;
    work.check(row, json!({"name": "nightly", "continue_on_error": true}))?;
    work.until_state(row, "blocked", "continue-on-error: nightly")
        .await;
    work.check(row, json!({"name": "nightly", "conclusion": "success"}))?;
    work.until_state(row, "ready", "").await;

    let ruleset = json!({
        "name": "Main", "prefix": "main", "rules": ["pull_request", "required_linear_history"],
        "allowed_merge_methods": ["merge", "rebase"],
    });
    work.act("settings", json!({"rulesets": [ruleset]}))?;
    work.accept(row.id, "merge").await?;
    work.until_merged(row).await;
    let method = "select method from devart_private.pull_actions";
    assert_eq!(work.read(method).await?, "rebase");
    assert_eq!(work.requests(MERGE), 1);
    Ok(())
}

#[tokio::test]
async fn partial_data_is_not_read_and_used_up_points_do_not_pause_rest() -> Result<()> {
    let work = Work::for_merges(OPTIONS).await?;
    let ids = work.start_campaign(2).await?;
    work.act(
        "protect",
        json!({"required_reviews": 1, "pulls_in_query": 0}),
    )?;
    let row = &work.publish_turn(ids[0], 0).await?;
    work.look().await;
    assert_eq!(work.status(row).await?["state"], "in_review");
    work.act("protect", json!({"required_reviews": 1}))?;
    work.until_state(row, "review_required", "").await;

    let secondary = Trouble::Limited {
        status: 200,
        retry_after: 1,
    };
    for trouble in [secondary, Trouble::OutOfPoints { seconds: 600 }] {
        let before = work.requests(GRAPHQL);
        work.github.plan(GRAPHQL, [trouble]);
        eventually("the limit is met", async || {
            (work.requests(GRAPHQL) > before).then_some(())
        })
        .await;
    }
    work.publish_turn(ids[1], 0).await?;
    let queries = work.requests(GRAPHQL);
    work.until(
        "select bool_and(pull_checked_at is not null) from devart_private.coding_conversations",
    )
    .await;
    assert_eq!(work.requests(GRAPHQL), queries);
    Ok(())
}

#[tokio::test]
async fn a_base_that_needs_signatures_is_named_before_the_approval() -> Result<()> {
    let work = Work::for_merges("needs_approval => true").await?;
    let ruleset = json!({"name": "Main", "prefix": "main", "rules": ["required_signatures"]});
    work.act("settings", json!({"rulesets": [ruleset]}))?;
    work.propose_turn(work.start_campaign(1).await?[0], 0)
        .await?;
    work.settle().await;
    let request = "select summary from devart.approvals where status = 'PENDING'";
    assert_has(work.read(request).await?, "only signed commits");
    Ok(())
}
