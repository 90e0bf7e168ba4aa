//! The open campaigns of a database of 0.11.0 continue to their ends.
//!
//! In `replace-utcnow`, one pull request is open and two diffs wait. In `document`, which has one
//! place, the first turn is queued and the second assignment waits for that place.

use anyhow::{Context, Result};
use serde_json::json;

use super::campaigns::{CURRENT, act, campaign, rebuild_github, resume, until_states};
use super::{keeps_each_value, value};
use crate::support::Database;
use crate::support::github_bridge::GithubBridge;
use crate::support::proposals::Hosted;
use crate::support::statements::sql;
use crate::support::wait::eventually;

/// The commit that 0.11.0 published in `billing`.
const BRANCH: &str = "devart/task-72774dce";
const COMMIT: &str = "\
tree 4b7643449c3710179f58bf48d3421d17bb93ed1d
parent ad7f2329dfda51122fa23528e7598fef1792351a
author devart[bot] <1+devart[bot]@users.noreply.github.example> 1799100929 +0000
committer GitHub <noreply@github.example> 1799100929 +0000

Change clock.py
";

#[tokio::test]
async fn open_campaigns_continue_to_their_ends() -> Result<()> {
    let db = keeps_each_value("0.11.0").await?;
    let misnamed = "select count(*) from devart.tasks t where t.kind::text <> case
        when t.required_capabilities = '{devart:assignment}' then 'assignment'
        when t.payload ->> 'event' = 'work' then 'turn' else 'task' end";
    assert_eq!(value(&db, misnamed).await?, 0);
    let hosted = resume(&db).await?;
    let imports = |_: &str| "datetime, timezone";
    rebuild_github(&hosted, imports, "billing", BRANCH, COMMIT)?;
    let _bridge = GithubBridge::start(&db, &hosted.github.url()).await?;

    the_waiting_diffs_are_published_and_all_are_merged(&db, &hosted).await?;
    the_queued_assignments_get_their_turns(&db, &hosted).await
}

async fn the_waiting_diffs_are_published_and_all_are_merged(
    db: &Database,
    hosted: &Hosted,
) -> Result<()> {
    let (name, rest) = ("replace-utcnow", "not_needed");
    let waiting = ["in_review", "needs_approval", rest, "needs_approval", rest];
    let rows = until_states(db, name, &waiting).await;
    for row in [&rows[1], &rows[3]] {
        assert_eq!([&row["verification"], &row["goal"]], ["passed", "met"]);
        let approval = row["approval_id"].as_str().context("an approval")?;
        let approve = format!("select devart.decide_approval('{approval}', 'approve')");
        sql(db, &approve).await?;
    }
    until_states(
        db,
        name,
        &["in_review", "in_review", rest, "in_review", rest],
    )
    .await;
    for repository in ["billing", "cart", "search"] {
        let merged = act(hosted, repository, json!({"action": "merge", "number": 1}))?;
        hosted.deliver(merged).await?;
        let repository = format!("devart-shop/{repository}");
        let code = hosted.github.git(&repository, &["show", "main:clock.py"])?;
        assert!(code.contains(CURRENT), "{code}");
    }
    until_states(db, name, &["merged", "merged", rest, "merged", rest]).await;
    eventually("the run is completed", async || {
        db.maintain().await.ok()?;
        (campaign(db, name).await.ok()?["status"] == "COMPLETED").then_some(())
    })
    .await;
    Ok(())
}

async fn the_queued_assignments_get_their_turns(db: &Database, hosted: &Hosted) -> Result<()> {
    for (place, name) in ["login", "stock"].into_iter().enumerate() {
        let row = eventually("the assignment has a turn", async || {
            db.maintain().await.ok()?;
            let row = campaign(db, "document").await.ok()?["assignments"][place].take();
            row["turn_id"].is_string().then_some(row)
        })
        .await;
        let turn = serde_json::from_value(row["turn_id"].clone())?;
        let turn = hosted.claim(turn).await?;
        let repository = format!("devart-shop/{name}");
        let main = hosted.github.git(&repository, &["rev-parse", "main"])?;
        assert_eq!(turn.parent, main);
        let id = row["id"].as_str().context("an id")?;
        sql(db, &format!("select devart.cancel_task('{id}')")).await?;
    }
    Ok(())
}
