//! A proposal is published only as it was approved, and within policies.

use anyhow::{Context, Result};
use serde_json::{Value, json};

use super::{Issues, RULE, comment, issue_event};
use crate::support::projects::Project;
use crate::support::{run_sql, sqlstate};

const CALL: &str =
    "select outcome from devart.tool_calls where task_id = $1 order by id desc limit 1";

#[tokio::test]
async fn a_turn_is_done_only_when_github_has_the_approved_commit() -> Result<()> {
    let mut it = Issues::create().await?;
    let (task, proposal) = it.proposed(1, "a").await?;
    it.world.db.maintain().await?;
    assert_eq!(it.keep(proposal, "early").await?, None);
    it.finish(proposal).await?;
    assert_eq!(it.status(task).await?, "AWAITING_APPROVAL");
    let inbox = it.read("select call from devart.inbox()", task).await?;
    assert_eq!(inbox, "acme/app#1: Greet (+2 -1, verdict: not run)");

    it.decide(proposal, "approve").await?;
    it.world.db.maintain().await?;
    assert_eq!(it.status(task).await?, "WAITING");
    assert_eq!(it.world.messages("publish").await?.len(), 1);
    it.run("select devart.emergency_stop('an incident')")
        .await?;
    assert_eq!(sqlstate(&it.keep(proposal, "stopped").await), "55000");
    it.run("select devart.resume_work()").await?;
    for commit in ["c", "another"] {
        assert_eq!(it.keep(proposal, commit).await?.as_deref(), Some("c"));
    }
    it.finish(proposal).await?;
    let end = "select array[status::text, attempt::text, result ->> 'pull_number']
               from devart.tasks where id = $1";
    assert_eq!(it.read(end, task).await?, json!(["DONE", "1", "7"]));
    assert_eq!(it.read(CALL, task).await?, "succeeded");
    let comments = it.world.messages("comment").await?;
    assert_eq!(comments.len(), 4);
    assert_eq!(
        comments[3]["body"],
        "The agent's change is published. Pull request: #7"
    );
    Ok(())
}

#[tokio::test]
async fn only_the_rule_waives_the_approval() -> Result<()> {
    let mut it = Issues::create().await?;
    let exempt = json!(["acme/app:publish", "acme/app:once"]);
    it.world.db.set("outside_without_approval", exempt).await?;
    let task = it.label(1).await?;
    it.run(&format!("select devart.trust_task('{task}', 'read it')"))
        .await?;
    let proposal = it.propose(task, "a").await?;
    assert_eq!(it.state(proposal).await?, "pending");

    it.run(&format!("{RULE}, needs_approval => false)")).await?;
    let (_, waived) = it.proposed(2, "a").await?;
    assert_eq!(it.state(waived).await?, "publishing");
    let policy = json!({"tools": ["*"], "require": "args.added_lines < 2", "else": "ask"});
    it.run(&format!("select devart.set_policy('small', '{policy}')"))
        .await?;
    let (_, large) = it.proposed(3, "a").await?;
    assert_eq!(it.state(large).await?, "pending");
    it.decide(large, "approve").await?;
    assert_eq!(it.state(large).await?, "publishing");

    // The first request did not show the policy's objection.
    for state in ["pending", "publishing"] {
        it.decide(proposal, "approve").await?;
        assert_eq!(it.state(proposal).await?, state);
    }
    Ok(())
}

#[tokio::test]
async fn policies_see_paths_and_count_only_what_is_pushed() -> Result<()> {
    let mut it = Issues::create().await?;
    let policies = json!({
        "no-migrations": {
            "tools": ["publish_change"], "else": "deny",
            "require": "args.paths | select('startingwith', 'migrations/') | length == 0"},
        "one": {
            "tools": ["publish_change"], "else": "deny",
            "total": {"sum": "1 if args.opens_pull_request else 0", "max": 1}}});
    it.run(&format!(
        "select devart.set_policy(key, value) from jsonb_each($${policies}$$)"
    ))
    .await?;
    let (denied, _) = it.proposed(2, "migrations/1.sql").await?;
    assert_eq!(it.status(denied).await?, "FAILED");

    let (late, second) = it.proposed(3, "a").await?;
    let (refused, first) = it.proposed(4, "a").await?;
    it.decide(first, "approve").await?;
    it.keep(first, "c").await?;
    it.as_bridge(format!(
        "abandon_proposal('{first}', 'refused', 'a ruleset', false)"
    ))
    .await?;
    assert_eq!(it.status(refused).await?, "FAILED");
    it.published().await?;
    it.decide(second, "approve").await?;
    assert_eq!(it.status(late).await?, "FAILED");

    let next = it.send("issue_comment", comment(1, "/devart more")).await?;
    let update = it.propose(next.context("no turn")?, "a").await?;
    it.decide(update, "approve").await?;
    assert_eq!(it.state(update).await?, "publishing");

    it.run(&format!(
        "select devart.delete_policy('one'), devart.retry_task('{late}')"
    ))
    .await?;
    let again = it.propose(late, "a").await?;
    assert_eq!(it.state(again).await?, "pending");
    Ok(())
}

#[tokio::test]
async fn nothing_is_published_after_a_rejection_an_expiry_or_a_closed_issue() -> Result<()> {
    let mut it = Issues::create().await?;
    let rejected = it.proposed(1, "a").await?;
    it.decide(rejected.1, "reject").await?;
    let closed = it.proposed(2, "a").await?;
    it.send("issues", issue_event("closed", 2)).await?;
    assert_eq!(sqlstate(&it.decide(closed.1, "approve").await), "55000");
    let expired = it.proposed(3, "a").await?;
    it.run(
        "update devart.approvals set expires_at = now(); select devart_private.expire_approvals()",
    )
    .await?;
    let late = it.proposed(4, "a").await?;
    it.decide(late.1, "approve").await?;
    it.keep(late.1, "c").await?;
    it.send("issues", issue_event("closed", 4)).await?;
    for ((task, proposal), status) in [
        (rejected, "CANCELLED"),
        (closed, "CANCELLED"),
        (expired, "FAILED"),
        (late, "CANCELLED"),
    ] {
        assert_eq!(it.status(task).await?, status);
        assert_eq!(it.keep(proposal, "c").await?, None);
    }
    // The bridge may have been moving the ref.
    assert_eq!(it.read(CALL, late.0).await?, "unknown");
    it.finish(late.1).await?;
    assert_eq!(it.state(late.1).await?, "published");
    assert_eq!(it.status(late.0).await?, "CANCELLED");
    Ok(())
}

#[tokio::test]
async fn a_change_that_is_sent_back_reaches_the_next_turn() -> Result<()> {
    let mut it = Issues::create().await?;
    let (mut task, mut proposal) = it.proposed(1, "a").await?;
    for cause in ["Be brief.", "The branch changed", "comment"] {
        match cause {
            "Be brief." => it.decide(proposal, "revise").await?,
            "comment" => drop(it.send("issue_comment", comment(1, "/devart more")).await?),
            _ => {
                it.decide(proposal, "approve").await?;
                it.as_bridge(format!(
                    "abandon_proposal('{proposal}', 'outdated', null, false)"
                ))
                .await?;
            }
        }
        assert_eq!(it.status(task).await?, "CANCELLED");
        let next = it.last_turn(task).await?;
        let claim = it.begin(next).await?;
        let checkout = it.checkout(&claim).await?;
        assert_eq!(checkout["patch"]["task_id"], json!(task));
        let prompt = checkout["prompt"].to_string();
        let (earlier, own) = prompt.split_once("## This turn").context("no history")?;
        assert!(
            earlier.contains("I did it.") && own.contains(cause),
            "{prompt}"
        );
        it.run(&format!(
            "select devart.release_task('{next}', '{}')",
            claim.lease_token
        ))
        .await?;
        (task, proposal) = (next, it.propose(next, "a").await?);
    }
    it.decide(proposal, "reject").await?;
    let fresh = it.send("issue_comment", comment(2, "/devart")).await?;
    let claim = it.begin(fresh.context("no turn")?).await?;
    assert_eq!(it.checkout(&claim).await?["patch"], Value::Null);
    Ok(())
}

#[tokio::test]
async fn a_change_that_cannot_be_published_is_refused_and_its_patch_is_kept() -> Result<()> {
    let mut it = Issues::create().await?;
    let many = |count| Value::from_iter((0..count).map(|n: u32| json!({"path": n.to_string()})));
    let cases = [
        (json!([{"path": ".github/workflows/ci.yml"}]), "workflows"),
        (json!([{"path": ".GitHub"}]), "workflows"),
        (json!([{"path": "a/../migrations/1"}]), "not a valid path"),
        (
            json!([{"path": "a", "mode": "160000", "blob": "a".repeat(40)}]),
            "submodule",
        ),
        (many(501), "the limits are 500 files"),
    ];
    for (number, (files, cause)) in (1..).zip(cases) {
        let task = it.label(number).await?;
        let proposal = it.propose_files(task, files).await?;
        let shown = it.read("devart.proposal($1)", proposal).await?;
        assert!(shown["error"].to_string().contains(cause), "{shown}");
        assert!(shown["approval_id"].is_null() && shown["patch_file_id"].is_string());
        assert_eq!(it.status(task).await?, "FAILED");
    }
    let allowed = json!([{"path": ".github/workflows-notes"}, {"path": "a/.gitignore"}]);
    for (number, files) in [(10, many(500)), (11, allowed)] {
        let task = it.label(number).await?;
        it.propose_files(task, files).await?;
        assert_eq!(it.status(task).await?, "AWAITING_APPROVAL");
    }
    Ok(())
}

#[tokio::test]
async fn a_proposal_stays_in_its_project_and_is_deleted_with_its_task() -> Result<()> {
    let mut it = Issues::create().await?;
    let (task, proposal) = it.proposed(1, "a").await?;
    let db = &it.world.db;
    let outsider = Project::create(db, "other")
        .await?
        .member(db, "admin")
        .await?;
    for call in [
        format!("proposal('{proposal}')"),
        format!("task_issue('{task}')"),
    ] {
        let read = run_sql(
            &mut db.session_as(outsider).await?,
            format!("select devart.{call}"),
        )
        .await;
        assert_eq!(sqlstate(&read), "P0002");
    }
    it.run(&format!(
        "select devart.cancel_task('{task}'); select devart.delete_task('{task}')"
    ))
    .await?;
    let left = "exists (select from devart_private.coding_conversations) or exists (select from devart_private.proposals)";
    assert_eq!(it.read(left, task).await?, false);
    Ok(())
}

#[tokio::test]
async fn the_next_turn_gets_the_patch_of_one_that_failed_without_a_proposal() -> Result<()> {
    let mut it = Issues::create().await?;
    let task = it.label(1).await?;
    let token = it.begin(task).await?.lease_token;
    let fail = format!(
        "select devart.upload_file('proposal.patch', 'x', null, '{task}', '{token}');
         select devart.report_task_failure('{task}', '{token}', 'too large', false)"
    );
    it.run(&fail).await?;
    let next = it.send("issue_comment", comment(1, "/devart")).await?;
    let claim = it.begin(next.context("no turn")?).await?;
    assert_eq!(it.checkout(&claim).await?["patch"]["task_id"], json!(task));
    Ok(())
}

#[tokio::test]
async fn a_continued_change_keeps_its_text_and_its_reply_waits_with_it() -> Result<()> {
    let mut it = Issues::create().await?;
    it.proposed(1, "a").await?;
    for (id, tree, text) in [(1, "b", "I did it."), (2, "c", "I did it.\n\n---\n\nSo.")] {
        let next = it
            .send("issue_comment", comment(id, "/devart Why?"))
            .await?;
        let task = next.context("no turn")?;
        let token = it.begin(task).await?.lease_token;
        let (files, body) = (json!([{"path": "a"}]), json!({"comment": {"body": "So."}}));
        let propose = format!(
            "select devart.upload_file('proposal.blobs', '', null, '{task}', '{token}');
             select devart_private.store_proposal_diff((devart.propose_change('{task}', '{token}',
                 'head', repeat('{tree}', 40), '{files}', null, '{body}') ->> 'id')::uuid, '[]')"
        );
        it.run(&propose).await?;
        let stored = "select array[body, reply] from devart_private.proposals where task_id = $1";
        assert_eq!(it.read(stored, task).await?, json!([text, "So."]));
        let comments = it.world.messages("comment").await?;
        assert!(comments.iter().all(|it| it["body"] != "So."));
    }
    Ok(())
}
