//! Assignments, whose conversations have no issue and may get no webhook.

use anyhow::{Context, Result};
use devart_mocks::github::Trouble;
use serde_json::{Value, json};
use uuid::Uuid;

use super::crashes::{COMMIT, OPEN_PULL};
use super::{Work, assert_has};
use crate::support::github_bridge::ONLY_TOKEN;
use crate::support::http::Http;
use crate::support::queue;
use crate::support::wait::eventually;

const PROMPT: &str = "'Greet the secret customer', 'acme/app'";

impl Work {
    async fn with_only_a_token() -> Result<Self> {
        let often = [("GITHUB_PULLS_INTERVAL_MS", "200")];
        Self::for_assignments(&[&ONLY_TOKEN[..], &often].concat()).await
    }

    async fn assignment_with_pull(&self) -> Result<Uuid> {
        let (id, turn) = self.assign(PROMPT).await?;
        self.publish(&turn, &self.greeting(&turn)?).await?;
        Ok(id)
    }

    /// Waits until a member of the assignment is set, or is no longer.
    async fn until_assignment(&self, id: Uuid, member: &str, is_set: bool) -> Value {
        eventually(member, async || {
            let assignment = self.assignment(id).await.expect("an assignment");
            (assignment[member].is_null() != is_set).then_some(assignment)
        })
        .await
    }
}

#[tokio::test]
async fn with_only_a_token_a_prompt_becomes_one_pull_request_into_its_base() -> Result<()> {
    let work = Work::with_only_a_token().await?;
    let files = json!({".github/devart.yml": "setup: make check\n"});
    work.act("push", json!({"branch": "release/2", "files": files}))?;
    let base = work.git(&["rev-parse", "release/2"])?;
    let (id, turn) = work
        .assign(&format!("{PROMPT}, base => 'release/2'"))
        .await?;
    let checkout = work.checkout_of(&turn).await?;
    assert_eq!(
        (&turn.parent, &checkout["base_ref"]),
        (&base, &json!("release/2"))
    );
    assert_has(&checkout["environment"], "make check");

    let task = turn.claim.task_id;
    let ticket =
        format!("select devart_private.ticket_of_task(t) from devart.tasks t where id = '{task}'");
    let ticket = work.read(&ticket).await?;
    let proxy = Http::new(work.bridge.as_ref().context("a bridge")?.url());
    let proxy = proxy.with_token(ticket.as_str().context("a ticket")?);
    assert_has(
        proxy.get("/git-upload-pack").await?.text,
        &format!("{base} refs/heads/release/2"),
    );
    assert_eq!(work.writes(), 0);

    let change = work.greeting(&turn)?;
    let proposal = work
        .propose_with(&turn, &change, "body => 'Fixes #1.'")
        .await?;
    work.assert_published(&turn, &change, &work.outcome(&proposal).await?)
        .await?;
    let pulls = work.pulls(&turn);
    assert_eq!(pulls.len(), 1);
    assert_eq!(
        (&pulls[0]["base"], &pulls[0]["body"]),
        (&json!("release/2"), &json!("Fixes issue #1."))
    );
    assert!(
        !work
            .git(&["log", "-1", "--format=%B", &turn.branch])?
            .contains("Refs")
    );
    for request in work.github.received() {
        assert!(
            !request.body.to_string().contains("secret customer"),
            "{request:?}"
        );
    }

    eventually("unchanged checks cost no request", async || {
        let mut requests = work.github.received().into_iter();
        requests.find(|it| it.what.contains("/actions/runs") && it.status == Some(304))
    })
    .await;
    assert_eq!(work.assignment(id).await?["outcome"], Value::Null);
    work.act("merge", json!({"number": 1}))?;
    let assignment = work.until_assignment(id, "outcome", true).await;
    assert_eq!(
        (&assignment["status"], &assignment["outcome"]),
        (&json!("DONE"), &json!("merged"))
    );
    assert_eq!(work.tree_of("release/2")?, change.tree);
    Ok(())
}

#[tokio::test]
async fn a_closed_pull_request_is_noticed_while_another_cannot_be_read() -> Result<()> {
    let work = Work::with_only_a_token().await?;
    let (hidden, closed) = (
        work.assignment_with_pull().await?,
        work.assignment_with_pull().await?,
    );
    let trouble = Trouble::Answer {
        status: 500,
        message: "No".to_owned(),
    };
    work.github.plan("POST /graphql", vec![trouble.clone(); 2]);
    let head = work.git(&["rev-parse", "refs/pull/1/head"])?;
    work.github
        .plan(&format!("/commits/{head}/status"), vec![trouble; 10_000]);
    work.act("close", json!({"number": 2}))?;
    let assignment = work.until_assignment(closed, "outcome", true).await;
    assert_eq!(
        (&assignment["status"], &assignment["outcome"]),
        (&json!("CANCELLED"), &json!("declined"))
    );
    assert_eq!(
        work.assignment(hidden).await?["needs_attention"],
        Value::Null
    );
    work.act("edit_pull", json!({"number": 1, "hidden": true}))?;
    let assignment = work.until_assignment(hidden, "needs_attention", true).await;
    work.act("reopen", json!({"number": 2}))?;
    work.until_assignment(closed, "outcome", false).await;
    assert_eq!(assignment["outcome"], Value::Null);
    work.act("edit_pull", json!({"number": 1}))?;
    work.until_assignment(hidden, "needs_attention", false)
        .await;
    Ok(())
}

#[tokio::test]
async fn reviews_comments_checks_and_conflicts_continue_an_assignment() -> Result<()> {
    let work = Work::for_assignments(&[]).await?;
    let id = work.assignment_with_pull().await?;
    let turn = work
        .begin("review", json!({"number": 1, "body": "Louder."}))
        .await?;
    assert_has(&work.checkout_of(&turn).await?["prompt"], "Louder.");
    let change = work.greeting(&turn)?;
    let proposal = work
        .propose_with(&turn, &change, "reply => 'Closes #1 for @acme/all'")
        .await?;
    work.assert_published(&turn, &change, &work.outcome(&proposal).await?)
        .await?;
    assert_has(
        &work.github.seen()["acme/app#1"]["comments"],
        "Closes issue #1 for @\u{200b}acme/all",
    );

    let turn = work
        .begin("check", json!({"branch": turn.branch, "log": "Too loud."}))
        .await?;
    assert_has(&work.checkout_of(&turn).await?["prompt"], "Too loud.");
    work.publish(&turn, &work.greeting(&turn)?).await?;

    work.act("push", json!({"files": {"README.md": "A user's"}}))?;
    work.act("comment", json!({"number": 1, "body": "Keep both."}))?;
    let turn = work.ask_on(1).await?;
    let checkout = work.checkout_of(&turn).await?;
    assert_has(&checkout["prompt"], "Keep both.");
    assert_eq!(checkout["merge_commit"], work.git(&["rev-parse", "main"])?);
    assert_eq!(checkout["pull_base_ref"], Value::Null);
    queue::complete(&work.pool, &turn.claim).await?;

    work.act("push", json!({"branch": "next", "files": {"c": "c"}}))?;
    work.act("set_base", json!({"number": 1, "base": "next"}))?;
    let checkout = work.checkout_of(&work.ask_on(1).await?).await?;
    assert_eq!(
        (&checkout["base_ref"], &checkout["pull_base_ref"]),
        (&json!("main"), &json!("next"))
    );
    assert_eq!(
        checkout["pull_base_commit"],
        work.git(&["rev-parse", "next"])?
    );
    assert_eq!(
        work.assignment(id).await?["turns"].as_array().map(Vec::len),
        Some(5)
    );
    assert_eq!(work.pulls(&turn).len(), 1);
    Ok(())
}

#[tokio::test]
async fn a_pull_request_that_ends_while_the_bridge_is_down_gives_its_outcome() -> Result<()> {
    let mut work = Work::for_assignments(&ONLY_TOKEN).await?;
    for (number, action, outcome) in [(1, "merge", "merged"), (2, "close", "declined")] {
        let (id, turn) = work.assign(PROMPT).await?;
        let (_, proposal) = work.crash_at(OPEN_PULL, &turn).await?;
        work.act(action, json!({"number": number}))?;
        work.git(&["branch", "-D", &turn.branch])?;
        work.restart().await?;
        assert_eq!(work.outcome(&proposal).await?["state"], "published");
        let assignment = work.until_assignment(id, "finished_at", true).await;
        assert_eq!(assignment["outcome"], outcome);
        assert_eq!(assignment["pull_request"]["number"], number);
    }
    Ok(())
}

#[tokio::test]
async fn a_token_notices_a_reopening_an_archive_and_a_reused_name() -> Result<()> {
    let work = Work::with_only_a_token().await?;
    let id = work.assignment_with_pull().await?;
    let (one, archived) = (json!({"number": 1}), json!({"archived": true}));
    for (ends, fields, resumes, cause) in [
        ("close", &one, "reopen", "was closed"),
        ("settings", &archived, "settings", "was archived"),
    ] {
        work.act(ends, fields.clone())?;
        let ended = work.until_assignment(id, "outcome", true).await;
        assert_eq!(ended["outcome"], "declined");
        assert_has(&ended["error"], cause);
        work.act(resumes, one.clone())?;
        let resumed = work.until_assignment(id, "outcome", false).await;
        assert_eq!(resumed["state"], "in_review");
    }

    // Another repository gets the name, and a merged pull request with the same number.
    work.act("rename", json!({"name": "acme/new"}))?;
    work.act("push", json!({"files": {"a": "a"}}))?;
    work.act("push", json!({"branch": "b", "files": {"a": "b"}}))?;
    work.act("open_pull", json!({"title": "Other", "branch": "b"}))?;
    work.act("merge", one)?;
    let other_was_read = work.requests("/graphql") + 2;
    eventually("the bridge looks again", async || {
        (work.requests("/graphql") > other_was_read).then_some(())
    })
    .await;
    let assignment = work.until_assignment(id, "needs_attention", true).await;
    assert_eq!(assignment["outcome"], Value::Null);
    let list = |name| {
        format!(
            "select devart_private.report_repositories(jsonb_build_array(jsonb_build_object(
                 'id', repository::bigint, 'name', '{name}'))) is null from devart_private.coding_conversations"
        )
    };
    work.read(&list("acme/app")).await?;
    // A list skips the conversation while a look at its pull request has locked it.
    eventually("a list brings the new name", async || {
        work.read(&list("acme/new")).await.expect("a report");
        let name = work.read("select name from devart_private.coding_conversations");
        (name.await.expect("a name") == "acme/new").then_some(())
    })
    .await;
    let merge = json!({"action": "merge", "repository": "acme/new", "number": 1});
    work.github.act(merge)?;
    let assignment = work.until_assignment(id, "outcome", true).await;
    assert_eq!(assignment["outcome"], "merged");
    Ok(())
}

#[tokio::test]
async fn a_change_follows_its_repository_only_where_a_rule_covers_it() -> Result<()> {
    let mut work = Work::for_assignments(&[]).await?;
    for (is_issue, name, problem) in [
        (false, "acme/new", None),
        (false, "rival/app", Some("acme/app is now rival/app")),
        (true, "rival/app", Some("No work rule of this project")),
    ] {
        let turn = match is_issue {
            true => work.new_issue().await?,
            false => work.assign(PROMPT).await?.1,
        };
        let (_, id) = work.crash_at(COMMIT, &turn).await?;
        work.act("rename", json!({"name": name}))?;
        work.restart().await?;
        let proposal = work.outcome(&id).await?;
        let back = json!({"action": "rename", "repository": name, "name": "acme/app"});
        work.github.act(back)?;
        assert_has(&proposal["error"], problem.unwrap_or("null"));
        assert_eq!(work.head(&turn).is_some(), problem.is_none(), "{name}");
    }
    Ok(())
}
