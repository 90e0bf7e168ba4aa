//! Closing a campaign and its pull requests.

use anyhow::Result;
use devart_mocks::github::Trouble;
use serde_json::json;

use super::{ORDER, Work, assert_has};
use crate::github::bridge::work::crashes::OPEN_PULL;
use crate::support::wait::eventually;

#[tokio::test]
async fn closing_leaves_only_a_users_branch_and_declines_nothing() -> Result<()> {
    let mut work = Work::for_merges("needs_approval => false").await?;
    let ids = work.start_campaign(4).await?;
    let (own, changed) = (
        work.publish_turn(ids[0], 0).await?,
        work.publish_turn(ids[1], 0).await?,
    );
    let push = json!({"branch": changed.branch, "files": {"u": "u"}});
    work.act("push", push)?;
    work.read("devart.create_schedule('nightly', 'w', '0 3 * * *')")
        .await?;
    work.read(&format!("devart.{ORDER}")).await?;
    // devart does not know this pull request yet.
    work.github.plan(OPEN_PULL, [Trouble::Unanswered]);
    work.propose_turn(ids[2], 0).await?;
    eventually("it is opened", async || {
        (work.requests(OPEN_PULL) == 3).then_some(())
    })
    .await;
    work.bridge = None;

    let closed = json!({"ended_order": true, "paused_schedules": 1, "cancelled_runs": 1});
    assert_eq!(work.read("devart.close_campaign('w')").await?, closed);
    work.db.maintain().await?;
    for id in &ids[..3] {
        work.accept(*id, "close").await?;
    }
    assert_has(work.request(ids[3], "close").await?, "has no branch");
    for request in ["POST /repos/acme/app/issues", "PATCH /repos/acme/app/pulls"] {
        work.github.plan(request, [Trouble::HungUp]);
    }
    work.restart().await?;
    work.settle().await;
    work.db.maintain().await?;
    work.settle().await;

    for pull in work.github.seen().as_object().into_iter().flatten() {
        assert_eq!(pull.1["issue"]["state"], "closed", "{}", pull.0);
        assert_eq!(pull.1["comments"].as_array().map(Vec::len), Some(1));
    }
    assert_has(work.on_github(&own), "devart has closed");
    assert_eq!(work.requests(&format!("{OPEN_PULL}?")), 3);
    let branches = work.git(&["branch", "--format=%(refname:short)"])?;
    assert_eq!(branches, format!("{}\nmain", changed.branch));
    assert_eq!(work.audited("close").await?, 3);
    for id in ids {
        let assignment = work.assignment(id).await?;
        assert_eq!(assignment["status"], "CANCELLED");
        assert!(assignment["outcome"].is_null());
    }
    let due = "update devart.schedules set due_at = now(), next_at = now()";
    sqlx::query(due).execute(&work.pool).await?;
    work.db.maintain().await?;
    let runs = "select count(*) from devart.workflow_runs";
    assert_eq!(work.read(runs).await?, 1);

    // The same work can be proposed again, and one assignment can be closed alone.
    let again = work.start_campaign(1).await?[0];
    let row = work.publish_turn(again, 0).await?;
    work.accept(again, "close").await?;
    work.settle().await;
    assert_eq!(work.on_github(&row)["issue"]["state"], "closed");
    assert_has(work.request(again, "close").await?, "is closed");
    let declined = "select count(*) from devart_private.declined_keys";
    assert_eq!(work.read(declined).await?, 0);
    Ok(())
}
