//! Merges that wait: for their base, for a trial, and for the checks after earlier merges.

use anyhow::Result;
use serde_json::json;

use super::{MERGE, ORDER, Row, Work, assert_has};
use crate::support::github_bridge::HURRY;

const OPTIONS: &str = "needs_approval => true, ready => true";
const TRIALS: &str = "array(select t.status from devart_private.coding_turns u
    join devart.tasks t on t.id = u.task_id where u.kind = 'trial' order by u.created_at)";
const BEGUN: &str = "select count(*) from devart_private.pull_actions where action = 'merge'";

impl Work {
    async fn purge_actions(&self) -> Result<()> {
        let purge = "delete from devart_private.outbox where topic = 'github.pull'";
        assert_eq!(
            sqlx::query(purge)
                .execute(&self.pool)
                .await?
                .rows_affected(),
            1
        );
        Ok(())
    }

    async fn until_held(&self, rows: &[Row]) {
        for row in rows {
            self.until_state(row, "ready", "first waits for the merge of acme/app#")
                .await;
        }
    }
}

#[tokio::test]
async fn an_order_widens_after_its_first_merge_has_passed_on_the_base() -> Result<()> {
    let work = Work::for_merges(OPTIONS).await?;
    let rows = work.campaign_with_pulls(4).await?;
    for row in &rows[1..] {
        work.check(row, json!({"running": true}))?;
    }
    work.read(&format!("devart.{ORDER}")).await?;
    work.until_merged(&rows[0]).await;
    work.act("check", json!({"running": true}))?;
    // This run is not the push's, so its failure ends nothing.
    work.act("check", json!({"event": "schedule", "workflow": 2}))?;
    for row in &rows[1..] {
        work.check(row, json!({"conclusion": "success"}))?;
    }
    work.until_held(&rows[1..]).await;
    assert_eq!(work.read(BEGUN).await?, 1);

    // Other checks may still start.
    work.act("check", json!({"conclusion": "success"}))?;
    work.look().await;
    assert_eq!(work.read(BEGUN).await?, 1);

    // Two may follow, but they have one base. The first holds it for its trial.
    sqlx::query(HURRY).execute(&work.pool).await?;
    work.until(&format!("select {TRIALS} = '{{TODO}}'")).await;
    work.look().await;
    assert_eq!(work.read(TRIALS).await?, json!(["TODO"]));
    assert_eq!(work.requests(MERGE), 1);

    // A user's merge does not rest on that of an order which has ended.
    work.read("devart.order_merges('w', stop => true)").await?;
    let waiting = "select a.task_id from devart_private.pull_actions m
        join devart_private.assignments a using (issue_id) where m.trial_id is not null";
    let waiting = serde_json::from_value(work.read(waiting).await?)?;
    work.accept(waiting, "merge").await?;
    work.look().await;
    assert_eq!(work.read(TRIALS).await?, json!(["CANCELLED", "TODO"]));
    Ok(())
}

#[tokio::test]
async fn a_deploy_that_fails_on_the_base_ends_the_order_with_an_alert() -> Result<()> {
    let work = Work::for_merges(OPTIONS).await?;
    let rows = work.campaign_with_pulls(2).await?;
    work.check(&rows[1], json!({"running": true}))?;
    work.read(&format!("devart.{ORDER}")).await?;
    work.until_merged(&rows[0]).await;
    work.act("check", json!({"conclusion": "success"}))?;
    work.check(&rows[1], json!({"conclusion": "success"}))?;
    work.until_held(&rows[1..]).await;

    work.act("check", json!({"event": "workflow_run", "workflow": 2}))?;
    let alert = "select payload from devart.alerts where kind = 'merge_order_ended'";
    work.until(&format!("select exists ({alert})")).await;
    assert_has(work.read(alert).await?, "Checks failed on the base");
    assert_eq!(work.read(BEGUN).await?, 1);
    Ok(())
}

#[tokio::test]
async fn a_merge_or_a_close_whose_message_was_purged_can_be_repeated() -> Result<()> {
    let mut work = Work::for_merges(OPTIONS).await?;
    let rows = work.campaign_with_pulls(2).await?;
    work.until_state(&rows[0], "ready", "").await;
    work.bridge = None;
    work.accept(rows[0].id, "merge").await?;
    work.purge_actions().await?;
    assert_eq!(work.assignment(rows[0].id).await?["shown_state"], "ready");
    work.accept(rows[0].id, "merge").await?;
    work.restart().await?;
    work.until_merged(&rows[0]).await;
    work.settle().await;

    work.bridge = None;
    let is_queued = "select count(*) = 1 from devart_private.outbox where topic = 'github.pull'";
    work.read("devart.close_campaign('w')").await?;
    work.after_maintenance(is_queued).await;
    work.purge_actions().await?;
    work.read("devart.close_campaign('w')").await?;
    work.after_maintenance(is_queued).await;
    work.restart().await?;
    work.settle().await;
    assert_eq!(work.on_github(&rows[1])["issue"]["state"], "closed");
    Ok(())
}

#[tokio::test]
async fn work_that_waits_for_a_reopened_pull_request_starts_unless_a_user_cancelled_it()
-> Result<()> {
    let work = Work::for_merges(OPTIONS).await?;
    let id = work
        .read("devart.assign('Greet', 'acme/app') -> 'id'")
        .await?;
    let row = &work.publish_turn(serde_json::from_value(id)?, 0).await?;
    for (title, earlier) in [("next", "Greet"), ("last", "next"), ("unwanted", "Greet")] {
        work.read(&format!(
            "devart.create_task('{title}', depends_on => array(
                 select id from devart.tasks where title = '{earlier}'))"
        ))
        .await?;
    }
    work.read("select devart.cancel_task(id) from devart.tasks where title = 'unwanted'")
        .await?;
    let are = |statuses: &str| {
        format!(
            "select array_agg(status order by id) = '{{{statuses}}}' from devart.tasks
             where kind = 'task'"
        )
    };
    work.act("close", json!({"number": 1}))?;
    work.after_maintenance(&are("CANCELLED,CANCELLED,CANCELLED"))
        .await;
    work.act("reopen", json!({"number": 1}))?;
    work.after_maintenance(&are("BLOCKED,BLOCKED,CANCELLED"))
        .await;
    work.act("merge", json!({"number": 1}))?;
    work.until_merged(row).await;
    work.after_maintenance(&are("TODO,BLOCKED,CANCELLED")).await;
    Ok(())
}
