//! The open campaigns of a database of 0.11.0 continue to their ends.
//!
//! In `replace-utcnow`, one pull request is open and two diffs wait. In `document`, which has one
//! place, the first turn is queued and the second assignment waits for that place.

use anyhow::{Context, Result};
use serde_json::{Value, json};

use super::from_0_7::RENEW_REQUESTS;
use super::{keeps_each_value, value};
use crate::support::Database;
use crate::support::github_bridge::GithubBridge;
use crate::support::proposals::Hosted;
use crate::support::statements::sql;
use crate::support::wait::eventually;

const OUTDATED: &str = "datetime.utcnow()";
const CURRENT: &str = "datetime.now(timezone.utc)";
/// The demo's repositories, and the expression in the clock.py of each.
const REPOSITORIES: [(&str, &str); 5] = [
    ("billing", "datetime.utcnow().replace(microsecond=0)"),
    ("cart", OUTDATED),
    ("login", CURRENT),
    ("search", OUTDATED),
    ("stock", CURRENT),
];
const TEST: &str = "import unittest\n\nfrom clock import now\n\n\n\
    class ClockTest(unittest.TestCase):\n    def test_it_is_this_century(self) -> None:\n        \
    self.assertGreater(now().year, 2000)\n";

/// The commit that 0.11.0 published in `billing`.
const BRANCH: &str = "devart/task-72774dce";
const COMMIT: &str = "\
tree 4b7643449c3710179f58bf48d3421d17bb93ed1d
parent ad7f2329dfda51122fa23528e7598fef1792351a
author devart[bot] <1+devart[bot]@users.noreply.github.example> 1799100929 +0000
committer GitHub <noreply@github.example> 1799100929 +0000

Change clock.py
";

/// Like the requests, the runs must not time out as the dump grows older.
const RENEW_RUNS: &str = "
    set local session_replication_role = replica;
    update devart.workflow_runs set timeout_at = now() + interval '1 day'
    where timeout_at is not null";

#[tokio::test]
async fn open_campaigns_continue_to_their_ends() -> Result<()> {
    let db = keeps_each_value("0.11.0").await?;
    let misnamed = "select count(*) from devart.tasks t where t.kind::text <> case
        when t.required_capabilities = '{devart:assignment}' then 'assignment'
        when t.payload ->> 'event' = 'work' then 'turn' else 'task' end";
    assert_eq!(value(&db, misnamed).await?, 0);
    // No bridge to Telegram runs, so updates of its messages would stay in the outbox.
    sql(&db, "delete from devart_private.telegram_questions").await?;
    sql(&db, RENEW_REQUESTS).await?;
    sql(&db, RENEW_RUNS).await?;
    let hosted = Hosted::create(&db.url(), db.agent(&["demo-coding"]).await?.id).await?;
    // Nor does one to RabbitMQ, for the task that `keeps_each_value` has created.
    sql(
        &db,
        "delete from devart_private.outbox where topic = 'rabbitmq.task'",
    )
    .await?;
    rebuild_github(&hosted)?;
    let _bridge = GithubBridge::start(&db, &hosted.github.url()).await?;

    the_waiting_diffs_are_published_and_all_are_merged(&db, &hosted).await?;
    the_queued_assignments_get_their_turns(&db, &hosted).await
}

fn clock(expression: &str) -> String {
    format!(
        "from datetime import datetime, timezone\n\n\n\
         def now() -> datetime:\n    return {expression}\n"
    )
}

fn act(hosted: &Hosted, name: &str, mut action: Value) -> Result<Value> {
    action["repository"] = json!(format!("devart-shop/{name}"));
    hosted.github.act(action)
}

/// GitHub as 0.11.0 left it, with the same commits.
fn rebuild_github(hosted: &Hosted) -> Result<()> {
    for (name, expression) in REPOSITORIES {
        let files = json!({
            "clock.py": clock(expression), "test_clock.py": TEST,
            ".github/devart.yml": "verify:\n  tests: python3 -m unittest\n",
        });
        act(hosted, name, json!({"action": "push", "files": files}))?;
    }
    // The push only supplies the commit's tree.
    let files = json!({"clock.py": clock(&REPOSITORIES[0].1.replace(OUTDATED, CURRENT))});
    let push = json!({"action": "push", "branch": BRANCH, "files": files});
    act(hosted, "billing", push)?;
    let (github, billing) = (&hosted.github, "devart-shop/billing");
    let write = ["hash-object", "-t", "commit", "-w", "--stdin"];
    let commit = String::from_utf8(github.git_with_input(billing, &write, COMMIT.as_bytes())?)?;
    let reference = format!("refs/heads/{BRANCH}");
    github.git(billing, &["update-ref", &reference, commit.trim()])?;
    let pull = json!({
        "action": "open_pull", "title": "Replace", "branch": BRANCH, "sender": "devart[bot]",
    });
    act(hosted, "billing", pull).map(drop)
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

async fn campaign(db: &Database, name: &str) -> Result<Value> {
    let query = format!(
        "select devart.campaign(r.id) from devart.workflow_runs r
         join devart.workflows w on w.id = r.workflow_id where w.name = '{name}'"
    );
    value(db, &query).await
}

async fn until_states(db: &Database, name: &str, states: &[&str]) -> Value {
    eventually(&format!("the states are {states:?}"), async || {
        db.maintain().await.ok()?;
        let rows = campaign(db, name).await.ok()?["assignments"].take();
        let found = Vec::from_iter(rows.as_array()?.iter().map(|it| it["state"].clone()));
        (found == states).then_some(rows)
    })
    .await
}
