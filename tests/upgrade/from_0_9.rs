//! What 0.9.0 added to a database still works: workspaces, issues and proposals.
//!
//! The task "Edit the notes" has changed its workspace, and waits for an approval. In `acme/app`,
//! the proposal for issue 1 was published as pull request 2, and the one for issue 3 is pending.

use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};

use super::from_0_7::RENEW_REQUESTS;
use super::{keeps_each_value, value};
use crate::support::Database;
use crate::support::api::Api;
use crate::support::github_bridge::GithubBridge;
use crate::support::proposals::Hosted;
use crate::support::python::python;
use crate::support::statements::sql;
use crate::support::wait::{TIMEOUT, ends_within};

#[tokio::test]
async fn a_workspace_a_pending_proposal_and_a_published_one_survive() -> Result<()> {
    let db = keeps_each_value("0.9.0").await?;
    sql(&db, RENEW_REQUESTS).await?;
    the_workspace_is_replayed(&db).await?;
    the_issues_continue(&db).await
}

async fn the_workspace_is_replayed(db: &Database) -> Result<()> {
    let approve = "select devart.decide_approval(a.id, 'approve')
        from devart.approvals a join devart.tasks t on t.id = a.subject_id
        where t.title = 'Edit the notes'";
    sql(db, approve).await?;
    // Maintenance would delete rows as the dump grows older.
    let settings = [("API_MAINTAIN_INTERVAL_MS", "0")];
    let api = Api::start_with(&db.authenticator_url(), &settings).await?;
    let agent = db.agent(&["editing"]).await?;
    let mut attempt = python("..")?;
    attempt
        .arg("tests/upgrade/workspace_agent.py")
        .args([api.url.as_str(), agent.key.as_str(), "Written again."])
        .env("NO_PROXY", "127.0.0.1");
    let output = ends_within(TIMEOUT, "the attempt ends", attempt.output()).await?;
    let errors = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "{errors}");
    let task = "select t from devart.tasks t where t.title = 'Edit the notes'";
    let task = value(db, task).await?;
    assert_eq!(task["status"], "DONE", "{errors}");
    assert_eq!(task["result"], "Written by 0.9.0.");
    Ok(())
}

async fn the_issues_continue(db: &Database) -> Result<()> {
    let published = proposal(db, "published").await?;
    assert_eq!(published["issue"]["pull_number"], 2);
    assert_eq!(published["files"][0]["path"], "README.md");
    let pending = proposal(db, "pending").await?;
    let approve = "select devart.decide_approval(approval_id, 'approve')
        from devart_private.proposals where state = 'pending'";
    sql(db, approve).await?;

    // GitHub as 0.9.0 left it. The mock's first commit always has the same id.
    let hosted = Hosted::create(&db.url(), db.agent(&["coding"]).await?.id).await?;
    let branch = &published["issue"]["branch"];
    let files = json!({"README.md": "Hello, world\n"});
    hosted.act("open_issue", json!({"title": "Greet"}))?;
    hosted.act("push", json!({"branch": branch, "files": files}))?;
    hosted.act("open_pull", json!({"title": "Greet", "branch": branch}))?;
    hosted.act("open_issue", json!({"title": "Say goodbye"}))?;
    let _bridge = GithubBridge::start(db, &hosted.github.url()).await?;

    let id = pending["id"].as_str().context("an id")?;
    let approved = hosted.outcome(id).await?;
    assert_eq!(approved["state"], "published", "{approved}");
    assert_eq!(approved["issue"]["pull_number"], 4);
    let pushed = pending["issue"]["branch"].as_str().context("a branch")?;
    let file = format!("{pushed}:README.md");
    assert_eq!(hosted.git(&["show", file.as_str()])?, "Goodbye");

    let review = json!({"number": 2, "body": "Louder."});
    let turn = hosted.begin("review", review).await?;
    let change = hosted.edit(&turn, &[("README.md", "100644", "HELLO\n".as_bytes())])?;
    let revised = hosted.publish(&turn, &change).await?;
    assert_eq!(revised["issue"]["pull_number"], 2);
    assert_eq!(revised["issue"]["turns"][0]["proposal_id"], published["id"]);
    Ok(())
}

/// The only proposal in this state.
async fn proposal(db: &Database, state: &str) -> Result<Value> {
    let query =
        format!("select devart.proposal(id) from devart_private.proposals where state = '{state}'");
    value(db, &query).await
}
