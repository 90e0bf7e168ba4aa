//! What belongs to a published commit: its instructions, its paths and its size.

use anyhow::Result;
use serde_json::json;

use super::{MERGE, ORDER, Work, assert_has};
use crate::support::run_sql;

impl Work {
    async fn decide_waiting_diff(&self, decision: &str) -> Result<()> {
        self.settle().await;
        let approver = self.db.person("supervisor").await?;
        let vote = format!(
            "select devart.decide_approval(id, '{decision}', 'No.') from devart.approvals
             where status = 'PENDING'"
        );
        Ok(run_sql(&mut self.db.session_as(approver).await?, vote)
            .await
            .map(drop)?)
    }
}

#[tokio::test]
async fn a_diff_that_never_reached_the_branch_changes_nothing_about_its_head() -> Result<()> {
    let work = Work::for_merges("needs_approval => true, ready => true").await?;
    let row = &work.campaign_with_pulls(1).await?[0];
    let redo = format!("devart.redo_assignment('{}')", row.id);
    work.read(r#"devart.revise_campaign('w', '{"note": "Louder."}')"#)
        .await?;
    assert_eq!(work.assignment(row.id).await?["next_action"], "redo");
    work.read(&redo).await?;
    let queued = work.assignment(row.id).await?;
    assert_eq!(queued["waiting"]["waits_for"], "a runner");
    assert!(queued["next_action"].is_null());
    let turn = queued["turns"][1]["task_id"].as_str().unwrap_or_default();
    work.read(&format!("devart.pause('task', '{turn}', 'A drill')"))
        .await?;
    assert_has(&work.assignment(row.id).await?["waiting"], "A drill");
    work.read(&format!("select true from devart.resume('task', '{turn}')"))
        .await?;

    for decision in ["revise", "reject"] {
        work.propose_turn(row.id, 0).await?;
        work.decide_waiting_diff(decision).await?;
    }
    work.read(&format!("devart.{ORDER}")).await?;
    work.until_state(row, "ready", "earlier instructions").await;
    work.assert_no_merge(row, "earlier instructions").await?;
    assert_eq!(work.requests(MERGE), 0);

    // The second commit replaces the one line of the first.
    work.read(&redo).await?;
    work.publish_turn(row.id, 0).await?;
    work.until_merged(row).await;
    let merged = work.assignment(row.id).await?;
    let size = ["files", "additions", "deletions"].map(|it| &merged[it]);
    assert_eq!(json!(size), json!([1, 1, 0]));
    Ok(())
}
