//! The demo's campaign in a released database, and the GitHub that it worked on.

use anyhow::Result;
use serde_json::{Value, json};

use super::from_0_7::RENEW_REQUESTS;
use super::value;
use crate::support::Database;
use crate::support::proposals::Hosted;
use crate::support::statements::sql;
use crate::support::wait::eventually;

const OUTDATED: &str = "datetime.utcnow()";
pub const CURRENT: &str = "datetime.now(timezone.utc)";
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

/// Like the requests, the runs must not time out as the dump grows older.
const RENEW_RUNS: &str = "
    set local session_replication_role = replica;
    update devart.workflow_runs set timeout_at = now() + interval '1 day'
    where timeout_at is not null";

/// Prepares an upgraded database for a bridge to an empty GitHub.
pub async fn resume(db: &Database) -> Result<Hosted> {
    // No bridge to Telegram runs, so updates of its messages would stay in the outbox.
    sql(db, "delete from devart_private.telegram_questions").await?;
    sql(db, RENEW_REQUESTS).await?;
    sql(db, RENEW_RUNS).await?;
    let hosted = Hosted::create(&db.url(), db.agent(&["demo-coding"]).await?.id).await?;
    // Nor does one to RabbitMQ, for the task that `keeps_each_value` has created.
    sql(
        db,
        "delete from devart_private.outbox where topic = 'rabbitmq.task'",
    )
    .await?;
    Ok(hosted)
}

pub fn act(hosted: &Hosted, name: &str, mut action: Value) -> Result<Value> {
    action["repository"] = json!(format!("devart-shop/{name}"));
    hosted.github.act(action)
}

/// GitHub as the release left it, with the same commits: `published` has a pull request for `commit`
/// on `branch`. `imports` gives the names that a repository's clock.py imports.
pub fn rebuild_github(
    hosted: &Hosted,
    imports: impl Fn(&str) -> &'static str,
    published: &str,
    branch: &str,
    commit: &str,
) -> Result<()> {
    for (name, expression) in REPOSITORIES {
        let clock = format!(
            "from datetime import {}\n\n\ndef now() -> datetime:\n    return {expression}\n",
            imports(name)
        );
        let files = json!({
            "clock.py": clock, "test_clock.py": TEST,
            ".github/devart.yml": "verify:\n  tests: python3 -m unittest\n",
        });
        act(hosted, name, json!({"action": "push", "files": files}))?;
        if name == published {
            // The push only supplies the commit's tree.
            let files = json!({"clock.py": clock.replace(OUTDATED, CURRENT)});
            let push = json!({"action": "push", "branch": branch, "files": files});
            act(hosted, name, push)?;
        }
    }
    let (github, repository) = (&hosted.github, format!("devart-shop/{published}"));
    let write = ["hash-object", "-t", "commit", "-w", "--stdin"];
    let id = String::from_utf8(github.git_with_input(&repository, &write, commit.as_bytes())?)?;
    let reference = format!("refs/heads/{branch}");
    github.git(&repository, &["update-ref", &reference, id.trim()])?;
    let pull = json!({
        "action": "open_pull", "title": "Replace", "branch": branch, "sender": "devart[bot]",
    });
    act(hosted, published, pull).map(drop)
}

pub async fn campaign(db: &Database, name: &str) -> Result<Value> {
    let query = format!(
        "select devart.campaign(r.id) from devart.workflow_runs r
         join devart.workflows w on w.id = r.workflow_id where w.name = '{name}'"
    );
    value(db, &query).await
}

pub async fn until_states(db: &Database, name: &str, states: &[&str]) -> Value {
    eventually(&format!("the states are {states:?}"), async || {
        db.maintain().await.ok()?;
        let rows = campaign(db, name).await.ok()?["assignments"].take();
        let found = Vec::from_iter(rows.as_array()?.iter().map(|it| it["state"].clone()));
        (found == states).then_some(rows)
    })
    .await
}
