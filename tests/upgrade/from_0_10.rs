//! What 0.10.0 added to a database still works: verified proposals and their pull requests.
//!
//! In `acme/app`, the proposal for issue 1 was published as pull request 2, and the one for issue 3
//! is pending. The runner of 0.10.0 made and verified both.

use anyhow::{Context, Result};
use serde_json::{Value, json};

use super::from_0_7::RENEW_REQUESTS;
use super::{keeps_each_value, value};
use crate::support::Database;
use crate::support::github_bridge::GithubBridge;
use crate::support::proposals::{APP, Hosted};
use crate::support::statements::sql;

/// The digest that 0.10.0 gave the pending proposal.
const DIGEST: &str = "fb4ad6eab5f8a1ca9d80a878a305aa9f7f603cd73db6e1de1f308efa0b64107b";

/// The commit that 0.10.0 published.
const COMMIT: &str = "\
tree 28efb7ee012ef966f08feb4b9a2be1e480485ef9
parent 9d8750c43fe8b3a7f780e5027e2f5f9816132b67
author devart[bot] <1+devart[bot]@users.noreply.github.example> 1799036559 +0000
committer GitHub <noreply@github.example> 1799036559 +0000

Greet

Refs #1
";

#[tokio::test]
async fn a_verified_proposal_and_an_open_pull_request_survive() -> Result<()> {
    let db = keeps_each_value("0.10.0").await?;
    // No bridge to Telegram runs, so updates of its messages would stay in the outbox.
    sql(&db, "delete from devart_private.telegram_questions").await?;
    sql(&db, RENEW_REQUESTS).await?;
    let (published, pending) = (proposal(&db, 1).await?, proposal(&db, 3).await?);
    let hosted = Hosted::create(&db.url(), db.agent(&["coding"]).await?.id).await?;
    rebuild_github(&hosted, &published)?;
    let _bridge = GithubBridge::start(&db, &hosted.github.url()).await?;

    the_pending_proposal_is_published(&db, &hosted, &pending).await?;
    the_pull_request_is_revised_and_merged(&db, &hosted, &published).await
}

/// GitHub as 0.10.0 left it, with the same commits.
fn rebuild_github(hosted: &Hosted, published: &Value) -> Result<()> {
    // Only a commit without a parent has the same id each time on the mock.
    hosted.git(&["update-ref", "-d", "refs/heads/main"])?;
    let verify = "verify:\n  tests: test -s README.md\n";
    let files = json!({"README.md": "Hello\n", ".github/devart.yml": verify});
    hosted.act("push", json!({"files": files}))?;
    assert_eq!(published["parent"], hosted.git(&["rev-parse", "main"])?);
    hosted.act("open_issue", json!({"title": "Greet"}))?;

    // The push only supplies the commit's tree.
    let branch = published["issue"]["branch"].as_str().context("a branch")?;
    let files = json!({"README.md": "Hello, world\n"});
    hosted.act("push", json!({"branch": branch, "files": files}))?;
    let write = ["hash-object", "-t", "commit", "-w", "--stdin"];
    hosted
        .github
        .git_with_input(APP, &write, COMMIT.as_bytes())?;
    let commit = published["commit"].as_str().context("a commit")?;
    let reference = format!("refs/heads/{branch}");
    hosted.git(&["update-ref", reference.as_str(), commit])?;
    let pull = json!({
        "title": "Greet", "body": verified_text(1, commit), "branch": branch, "draft": true,
        "sender": "devart[bot]",
    });
    hosted.act("open_pull", pull)?;
    hosted.act("open_issue", json!({"title": "Say goodbye"}))?;
    Ok(())
}

async fn the_pending_proposal_is_published(
    db: &Database,
    hosted: &Hosted,
    pending: &Value,
) -> Result<()> {
    // That runner did not run the base.
    let verification = &pending["verification"];
    assert_eq!(
        [&verification["status"], &verification["verdict"]],
        ["passed", "unproven"]
    );
    assert_eq!(pending["digest"], DIGEST);
    let approved = approve(db, hosted, pending["id"].as_str().context("an id")?).await?;
    assert_eq!(approved["digest"], DIGEST);
    assert_eq!(approved["issue"]["pull_number"], 4);
    let commit = approved["commit"].as_str().context("a commit")?;
    assert_eq!(pending["verification"]["tree"], hosted.tree_of(commit)?);
    let unproven = verified_text(3, commit).replace(
        &format!("devart verified commit {commit}."),
        &format!(
            "**devart's verdict on commit {commit}: unproven.** The commands did not run on the base."
        ),
    );
    assert_eq!(text_of_pull(hosted, 4), unproven);
    Ok(())
}

async fn the_pull_request_is_revised_and_merged(
    db: &Database,
    hosted: &Hosted,
    published: &Value,
) -> Result<()> {
    let state = "select state from devart.list_issues('acme/app') where number = 1";
    assert_eq!(value(db, state).await?, "in_review");
    let review = json!({"number": 2, "body": "Louder."});
    let turn = hosted.begin("review", review).await?;
    assert_eq!(published["commit"], turn.parent);
    let change = hosted.edit(&turn, &[("README.md", "100644", "HELLO\n".as_bytes())])?;
    let id = hosted.propose(&turn, &change).await?;
    let revised = approve(db, hosted, &id).await?;
    hosted.assert_published(&turn, &change, &revised).await?;
    assert_eq!(revised["issue"]["pull_number"], 2);
    assert_eq!(revised["issue"]["turns"][0]["proposal_id"], published["id"]);
    // The new commit is not verified, so the note of 0.10.0 is removed.
    assert_eq!(text_of_pull(hosted, 2), "Done.\n\nCloses #1");

    let merged = hosted.act("merge", json!({"number": 2}))?;
    hosted.deliver(merged).await?;
    assert_eq!(hosted.git(&["show", "main:README.md"])?, "HELLO");
    assert_eq!(value(db, state).await?, "merged");
    Ok(())
}

/// The only proposal for this issue of `acme/app`.
async fn proposal(db: &Database, issue: u32) -> Result<Value> {
    let query = format!(
        "select p from devart_private.proposals s, devart.proposal(s.id) p
         where p -> 'issue' ->> 'conversation' = 'github:{APP}#{issue}'"
    );
    value(db, &query).await
}

/// Approves a pending proposal, and returns it once it is published.
async fn approve(db: &Database, hosted: &Hosted, id: &str) -> Result<Value> {
    let pending = hosted.outcome(id).await?;
    assert_eq!(pending["state"], "pending", "{pending}");
    let approval = pending["approval_id"].as_str().context("an approval")?;
    let decide = format!("select devart.decide_approval('{approval}', 'approve')");
    sql(db, &decide).await?;
    let approved = hosted.outcome(id).await?;
    assert_eq!(approved["state"], "published", "{approved}");
    Ok(approved)
}

fn text_of_pull(hosted: &Hosted, number: u32) -> Value {
    hosted.github.seen()[format!("{APP}#{number}")]["issue"]["body"].clone()
}

fn verified_text(issue: u32, commit: &str) -> String {
    format!(
        "Done.\n\nCloses #{issue}\n\n\
         devart verified commit {commit}. Tests were not counted. \
         The commands are the repository's own. Passed: `tests`. <!-- devart:verification -->"
    )
}
