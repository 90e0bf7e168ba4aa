//! The standing order of a database of 0.12.0 merges its campaign.
//!
//! In `replace-utcnow`, the pull request of `cart` is open, and two diffs wait for approval.

use anyhow::{Context, Result};
use serde_json::json;

use super::campaigns::{CURRENT, campaign, rebuild_github, resume, until_states};
use super::{keeps_each_value, value};
use crate::support::Database;
use crate::support::github_bridge::{GithubBridge, HURRY};
use crate::support::statements::sql;
use crate::support::wait::eventually;

const NAME: &str = "replace-utcnow";
/// The commit that 0.12.0 published in `cart`.
const BRANCH: &str = "devart/task-5fd6abe2";
const COMMIT: &str = "\
tree f3e1aca1a2958c075cb0e18bf6915de3521bff97
parent 5eeb9bab89951d94ce69c116c71ce2e5bf990569
author devart[bot] <1+devart[bot]@users.noreply.github.example> 1799425614 +0000
committer GitHub <noreply@github.example> 1799425614 +0000

Stop using datetime.utcnow()
";

#[tokio::test]
async fn a_standing_order_merges_the_open_pull_request_and_the_waiting_diffs() -> Result<()> {
    let db = keeps_each_value("0.12.0").await?;
    let general = "select count(*) from devart.agents
        where takes_general_tasks and capabilities <> '{}'";
    assert_eq!(value(&db, general).await?, 0);
    // The demo's issue has no record of its base.
    let verdicts = "select jsonb_agg(p.judgment -> 'verdict' order by p.judgment ->> 'verdict')
        from devart_private.proposals p";
    assert_eq!(
        value(&db, verdicts).await?,
        json!(["unproven", "verified", "verified", "verified"])
    );
    let unmarked = "select count(*) from devart.approvals
        where status = 'PENDING' and detail ? 'proposal' and not detail -> 'proposal' ? 'verdict'";
    assert_eq!(value(&db, unmarked).await?, 0);
    let hosted = resume(&db).await?;
    let imports = |name: &str| match name {
        "billing" => "datetime",
        _ => "datetime, timezone",
    };
    rebuild_github(&hosted, imports, "cart", BRANCH, COMMIT)?;
    let settings = [("GITHUB_PULLS_INTERVAL_MS", "200")];
    let _bridge = GithubBridge::start_with(&db, &hosted.github.url(), &settings).await?;

    until_merged(&db, 1).await;
    let (waits, rest) = ("needs_approval", "not_needed");
    let rows = until_states(&db, NAME, &[waits, "merged", rest, waits, rest]).await;
    for row in [&rows[0], &rows[3]] {
        let approval = row["approval_id"].as_str().context("an approval")?;
        let approve = format!("select devart.decide_approval('{approval}', 'approve')");
        sql(&db, &approve).await?;
    }
    until_merged(&db, 3).await;
    for repository in ["billing", "cart", "search"] {
        let repository = format!("devart-shop/{repository}");
        let code = hosted.github.git(&repository, &["show", "main:clock.py"])?;
        assert!(code.contains(CURRENT), "{code}");
    }
    Ok(())
}

async fn until_merged(db: &Database, count: usize) {
    eventually(&format!("{count} are merged"), async || {
        sql(db, HURRY).await.ok()?;
        db.maintain().await.ok()?;
        let rows = campaign(db, NAME).await.ok()?["assignments"].take();
        let merged = rows.as_array()?.iter().filter(|it| it["state"] == "merged");
        (merged.count() == count).then_some(())
    })
    .await;
}
