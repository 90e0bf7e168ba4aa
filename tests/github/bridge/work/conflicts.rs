//! Pull requests that conflict with their base.

use anyhow::Result;
use devart_mocks::github::Trouble;
use serde_json::{Value, json};

use super::{Work, assert_has};
use crate::support::proposals::{File, Turn};
use crate::support::queue;

const WORKFLOW: &str = ".github/workflows/ci.yml";

impl Work {
    /// Opens pull request 2, and returns its branch and a commit of main that conflicts with it.
    async fn conflict(&self) -> Result<(String, String)> {
        let turn = self.new_issue().await?;
        let files: [File; 2] = [("src/a", "100644", b"agent"), ("src/b", "100644", b"agent")];
        self.publish(&turn, &self.edit(&turn, &files)?).await?;
        let files = json!({"src/a": "user", "src/b": "user", WORKFLOW: "on: push"});
        self.act("push", json!({"files": files, "merge_delay": 5}))?;
        Ok((turn.branch, self.git(&["rev-parse", "main"])?))
    }

    async fn propose_merge(
        &self,
        turn: &mut Turn,
        base: &str,
        files: &[File<'_>],
    ) -> Result<Value> {
        let head = std::mem::replace(&mut turn.parent, base.to_owned());
        let change = self.edit(turn, files)?;
        turn.parent = head;
        self.upload(turn, "proposal.patch", "x").await?;
        let id = self
            .propose_with(turn, &change, &format!("merge_commit => '{base}'"))
            .await?;
        self.outcome(&id).await
    }

    async fn claim_after(&self, proposal: &Value) -> Result<Turn> {
        let last = proposal["issue"]["turns"]
            .as_array()
            .and_then(|it| it.last());
        self.claim(serde_json::from_value(json!(last)["task_id"].take())?)
            .await
    }
}

#[tokio::test]
async fn a_merge_is_carried_and_published_with_two_parents() -> Result<()> {
    let work = Work::create().await?;
    let (branch, base) = work.conflict().await?;
    let mut turn = work.ask_on(2).await?;
    assert_eq!(work.checkout_of(&turn).await?["merge_commit"], base);
    work.act("push", json!({"files": {"later": "main"}}))?;
    work.act(
        "push",
        json!({"branch": branch, "files": {"new/c": "user"}}),
    )?;
    let resolved: [File; 1] = [("src/a", "100644", b"both")];
    let outdated = work.propose_merge(&mut turn, &base, &resolved).await?;
    assert_eq!(outdated["state"], "outdated");

    let mut turn = work.claim_after(&outdated).await?;
    let checkout = work.checkout_of(&turn).await?;
    assert_eq!(checkout["merge_commit"], base);
    assert_eq!(checkout["patch"]["merge_commit"], base);
    work.github.plan("POST /graphql", [Trouble::HungUp]);
    let proposal = work.propose_merge(&mut turn, &base, &resolved).await?;
    assert_eq!(proposal["state"], "published", "{}", proposal["error"]);
    assert_eq!(proposal["dropped_paths"], json!(["new/c", "src/b"]));
    assert_has(&proposal["files"][0]["patch"], "-user");
    assert_eq!(
        work.git(&["log", "-1", "--format=%P", &branch])?,
        format!("{} {base}", turn.parent)
    );

    let behind = work.ask_on(2).await?;
    assert_eq!(
        work.checkout_of(&behind).await?["merge_commit"],
        Value::Null
    );
    work.act("merge", json!({"number": 2}))?;
    assert_eq!(
        work.git(&["diff", "--name-only", "main^", "main"])?,
        "src/a"
    );
    Ok(())
}

#[tokio::test]
async fn a_merge_brings_back_no_removed_commit_and_drops_no_users_workflow() -> Result<()> {
    let work = Work::create().await?;
    let (branch, base) = work.conflict().await?;
    let head = work.git(&["rev-parse", &branch])?;
    for files in [
        json!({WORKFLOW: "on: pull_request"}),
        json!({"src/lib": {"commit": head}}),
    ] {
        work.act("push", json!({"branch": branch, "files": files}))?;
        let turn = work.ask_on(2).await?;
        let checkout = work.checkout_of(&turn).await?;
        assert_eq!(checkout["merge_commit"], Value::Null);
        assert_has(&checkout["prompt"], "A user must resolve the conflicts");
        queue::complete(&work.pool, &turn.claim).await?;
        work.settle().await;
        assert_has(
            &work.github.seen()["acme/app#1"]["comments"],
            "changes workflows or submodules",
        );
        work.git(&["branch", "--force", &branch, &head])?;
    }

    work.act("push", json!({"files": {"secret": "hunter2"}}))?;
    let (mut turn, removed) = (work.ask_on(2).await?, work.git(&["rev-parse", "main"])?);
    work.git(&["update-ref", "refs/heads/main", &base])?;
    let outdated = work.propose_merge(&mut turn, &removed, &[]).await?;
    assert_eq!(outdated["state"], "outdated");
    let mut turn = work.claim_after(&outdated).await?;
    assert_eq!(work.checkout_of(&turn).await?["patch"], Value::Null);
    let proposal = work.propose_merge(&mut turn, &base, &[]).await?;
    assert_eq!(proposal["state"], "published", "{}", proposal["error"]);
    assert_eq!(work.tree_of(&branch)?, work.tree_of("main")?);
    Ok(())
}

#[tokio::test]
async fn a_turn_starts_even_if_github_never_checks_for_conflicts() -> Result<()> {
    let work = Work::create().await?;
    let (branch, _) = work.conflict().await?;
    work.act("push", json!({"files": {"a": "1"}, "merge_delay": 1000}))?;
    let checkout = work.checkout_of(&work.ask_on(2).await?).await?;
    assert_eq!(checkout["commit"], work.git(&["rev-parse", &branch])?);
    assert_eq!(checkout["merge_commit"], Value::Null);
    Ok(())
}
