//! The standing order to merge a campaign's pull requests.

use anyhow::Result;
use serde_json::{Value, json};

use super::{MERGE, ORDER, Work, assert_has};
use crate::support::queue;

const STANDING: &str = "devart_private.merge_order_of(devart.default_project(), 'w')";
const OPTIONS: &str = "needs_approval => true";

#[tokio::test]
async fn an_order_merges_verified_and_approved_changes_until_the_base_fails() -> Result<()> {
    let work = Work::for_merges(OPTIONS).await?;
    let lead = work.db.person("supervisor").await?;
    let ids = work.start_campaign(5).await?;
    let (good, late, failed) = (
        work.publish_turn(ids[0], 0).await?,
        work.publish_turn(ids[1], 0).await?,
        work.publish_turn(ids[2], 1).await?,
    );
    work.propose_turn(ids[3], 0).await?;
    work.settle().await;
    work.set_rule("mergeable => true, needs_approval => false")
        .await?;
    let unapproved = work.publish_turn(ids[4], 0).await?;
    work.check(&late, json!({"running": true}))?;

    let listed = work
        .call(lead, "order_merges('w', dry_run => true)")
        .await?;
    assert_eq!(listed["order"], Value::Null);
    assert_eq!(listed["never"].as_array().map(Vec::len), Some(2));
    let ordered = work.call(lead, ORDER).await?;
    assert_has(&ordered["order"]["ordered_by"], "@");
    let request = "select summary from devart.approvals where status = 'PENDING'";
    assert_has(work.read(request).await?, "also merges it");
    work.until_merged(&good).await;
    work.until_state(&failed, "draft", "not verified").await;
    work.until_state(&unapproved, "draft", "without approval")
        .await;
    work.until_state(&late, "checks_running", "CI").await;

    work.act("check", json!({}))?;
    work.until(&format!("{STANDING} is null")).await;
    work.check(&late, json!({"conclusion": "success"}))?;
    work.until_state(&late, "ready", "Checks failed on the base")
        .await;
    assert!(!work.read(request).await?.to_string().contains("merges"));
    assert_eq!(work.requests(MERGE), 1);
    Ok(())
}

#[tokio::test]
async fn an_order_enqueues_a_head_once_and_ends_with_its_authors_role() -> Result<()> {
    let work = Work::for_merges(OPTIONS).await?;
    let lead = work.db.person("supervisor").await?;
    let row = &work.campaign_with_pulls(1).await?[0];
    work.act("protect", json!({"merge_queue": true, "bypass": true}))?;
    work.read("devart.emergency_stop('A drill')").await?;
    work.call(lead, ORDER).await?;
    work.until_state(row, "draft", "A drill").await;
    work.read("select true from devart.resume_work()").await?;
    work.until_state(row, "in_merge_queue", "").await;
    work.settle().await;
    work.act("leave_queue", json!({"number": 1}))?;
    work.until_state(row, "ready", "each commit once").await;
    work.act("edit_pull", json!({"number": 1, "draft": true}))?;
    work.until_state(row, "draft", "only once").await;
    work.act("edit_pull", json!({"number": 1, "draft": false}))?;

    work.act("protect", json!({"merge_queue": true, "strict": true}))?;
    work.act("push", json!({"files": {"other": "a"}}))?;
    for updates in 1..=3 {
        work.until(&format!(
            "select count(*) = {updates} from devart_private.pull_actions where action = 'update'"
        ))
        .await;
        queue::complete(&work.pool, &work.last_turn(row.id).await?.claim).await?;
    }
    work.until_state(row, "behind", "at most three times").await;

    let demote = sqlx::query("update devart.user_roles set role = 'viewer' where user_id = $1");
    demote.bind(lead.id()).execute(&work.pool).await?;
    work.until_state(row, "behind", "no longer a supervisor")
        .await;
    assert_eq!(work.requests(MERGE), 1);

    // A user may enqueue it again.
    work.act("protect", json!({"merge_queue": true}))?;
    work.until_state(row, "ready", "").await;
    work.accept(row.id, "merge").await?;
    work.settle().await;
    work.act("leave_queue", json!({"number": 1, "merged": true}))?;
    work.until_merged(row).await;
    work.until("select count(*) = 1 from devart.audit_log where action = 'merge'")
        .await;

    for end in [
        "devart.order_merges('w', stop => true)",
        "devart_private.begin_recovery()",
    ] {
        work.read(&format!("devart.{ORDER}")).await?;
        work.read(&format!("select true from {end}")).await?;
        assert_eq!(work.read(STANDING).await?, Value::Null, "{end}");
    }
    Ok(())
}
