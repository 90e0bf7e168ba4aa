//! The checks, threads and comments that reach the agent, and those that start nothing.

use std::time::Duration;

use anyhow::{Context, Result};
use serde_json::{Value, json};

use super::{Work, assert_has};

const LAST_TURN: &str = "from devart_private.coding_turns order by created_at desc limit 1";

impl Work {
    /// Takes issue 1 to pull request 2, and returns its branch.
    async fn first_pull_request(&self) -> Result<String> {
        let turn = self.new_issue().await?;
        self.publish(&turn, &self.greeting(&turn)?).await?;
        Ok(turn.branch)
    }

    /// GitHub sends a single line comment, or a reply, as a review without a text.
    fn line_comment(&self, sender: &str, comment: Value) -> Result<Value> {
        self.act(
            "review",
            json!({"number": 2, "sender": sender, "state": "commented", "comments": [comment]}),
        )
    }

    async fn last_inputs(&self) -> Result<Value> {
        self.read(&format!(
            "select array(select convert_from(devart.read_task_file(task_id, (f ->> 'id')::uuid), 'UTF8')
                          from jsonb_array_elements(devart.task_files(task_id)) f) {LAST_TURN}"
        )).await
    }
}

fn first_comment(review: &Value) -> Result<u64> {
    Ok(review["payload"]["review"]["id"]
        .as_u64()
        .context("no review")?
        * 1000)
}

#[tokio::test]
async fn each_failed_check_reaches_the_agent_once_with_its_log() -> Result<()> {
    let work = Work::create().await?;
    let branch = work.first_pull_request().await?;
    let reviewers = json!({"branch": branch, "name": "reviewers", "description": "0 of 2"});
    let first = work.begin("status", reviewers.clone()).await?;
    let log = "--- FAIL: TestRound\n".to_owned() + &"--- PASS: TestOther\n".repeat(1000);
    let check = |name: &str| {
        work.act(
            "check",
            json!({"branch": branch, "name": name, "log": format!("\0{log}")}),
        )
    };
    let message = work.message_of(check("ci / go (1.22)")?).await?;
    assert_has(&message, "-ci-go-1-22.log");
    assert!(!message.contains("0 of 2") && !message.contains("TestRound"));
    assert_eq!(work.last_inputs().await?, json!([log]));
    for again in [check("ci / go (1.22)")?, work.act("status", reviewers)?] {
        assert_has(&work.deliver(again).await?["reason"], "already has a turn");
    }
    work.message_of(check("lint")?).await?;
    assert_has(
        &work.deliver(check("docs")?).await?["reason"],
        "three turns in a row",
    );

    // A fix cancels the two turns that have not begun, so they no longer count.
    work.publish(&first, &work.greeting(&first)?).await?;
    let mut push = work.act("label", json!({"number": 2}))?;
    push["payload"]["action"] = json!("synchronize");
    push["payload"]["before"] = json!(first.parent);
    work.deliver(push).await?;
    assert_has(work.message_of(check("lint")?).await?, "\"lint\" failed");
    work.message_of(work.act("comment", json!({"number": 2, "body": "/devart Hurry"}))?)
        .await?;
    assert_eq!(work.last_inputs().await?, json!([log]));
    Ok(())
}

#[tokio::test]
async fn a_cancelled_job_starts_a_turn_only_if_it_exceeded_its_time() -> Result<()> {
    let work = Work::create().await?;
    let branch = work.first_pull_request().await?;
    let cancel = |name: &str, annotation: &str| {
        let job = json!({
            "branch": branch, "name": name, "conclusion": "cancelled", "annotation": annotation,
            "log": "=== RUN TestForever",
        });
        work.act("check", job)
    };
    for annotation in [
        "Canceling since a higher priority waiting request for ci-main exists",
        "The job has exceeded the maximum execution time while awaiting a runner for 24h0m0s",
    ] {
        let delivery = work.deliver(cancel("lint", annotation)?).await?;
        assert_has(&delivery["reason"], "No check fails");
    }
    let exceeded = "The job has exceeded the maximum execution time of 10m0s";
    let message = work.message_of(cancel("test", exceeded)?).await?;
    assert_has(&message, exceeded);
    assert_has(&message, "TestForever");
    assert!(!message.contains("lint"), "{message}");

    // The event of a single job needs only that job's annotations.
    let job = json!({
        "branch": branch, "name": "build", "conclusion": "cancelled", "annotation": exceeded,
        "webhook": "check_run",
    });
    let (event, before) = (work.act("check", job)?, work.github.received().len());
    let own = format!("/check-runs/{}/", event["payload"]["check_run"]["id"]);
    assert_has(work.message_of(event).await?, "\"build\" failed");
    let requests = work.github.received().split_off(before).into_iter();
    let mut lookups = requests.filter(|it| it.what.contains("/annotations"));
    assert!(lookups.all(|it| it.what.contains(&own)));
    Ok(())
}

#[tokio::test]
async fn a_job_that_fails_for_two_events_starts_one_turn() -> Result<()> {
    let work = Work::create().await?;
    let branch = work.first_pull_request().await?;
    let fail = |workflow: u64, event: &str| {
        work.act(
            "check",
            json!({"branch": branch, "workflow": workflow, "event": event}),
        )
    };
    work.message_of(fail(1, "push")?).await?;
    let again = work.deliver(fail(1, "pull_request")?).await?;
    assert_has(&again["reason"], "already has a turn");

    // Another workflow has a job of the same name, and both of its runs end before devart looks.
    fail(2, "push")?;
    let message = work.message_of(fail(2, "pull_request")?).await?;
    assert_eq!(message.matches("\"test\" failed").count(), 1, "{message}");
    Ok(())
}

#[tokio::test]
async fn without_access_to_actions_a_jobs_name_starts_one_turn() -> Result<()> {
    let work = Work::create().await?;
    let branch = work.first_pull_request().await?;
    work.act("permissions", json!({"permissions": {"actions": null}}))?;
    let fail = |event: &str| work.act("check", json!({"branch": branch, "event": event}));
    assert_has(work.message_of(fail("push")?).await?, "Actions: read");
    let again = work.deliver(fail("pull_request")?).await?;
    assert_has(&again["reason"], "already has a turn");
    Ok(())
}

#[tokio::test]
async fn a_review_brings_its_range_its_thread_and_earlier_approvals() -> Result<()> {
    let work = Work::create().await?;
    work.first_pull_request().await?;
    let thread_id = format!("select thread_id {LAST_TURN}");
    let suggestion = work.line_comment(
        "linter[bot]",
        json!({
            "path": "cart.py", "start_line": 72, "line": 74, "body": "```suggestion\nx\n```",
            "diff_hunk": "@@ -71,3 +71,4 @@\n before\n a\n-old\n+b\n+c",
        }),
    )?;
    let root = first_comment(&suggestion)?;
    let reply = |sender: &str, body: &str| {
        work.line_comment(sender, json!({"in_reply_to_id": root, "body": body}))
    };
    reply("stranger", "EVIL")?;
    let thanks = reply("ada", "> x\n\n@octocat agreed, thanks")?;
    assert_has(
        &work.deliver(thanks).await?["reason"],
        "addressed to another user",
    );
    assert_eq!(
        work.message_of(reply("bob", "/devart fix this")?).await?,
        "Review by bob:\n\nOn cart.py:72-74:\n\n     a\n    +b\n    +c\n\n\
         Earlier in this thread, by linter[bot] (without write access):\n\n```suggestion\nx\n```\n\n\
         Earlier in this thread, by ada:\n\n> x\n\n@octocat agreed, thanks\n\n\
         (1 other comment is left out: not by a writer, or edited after the request.)\n\n\
         Reply by bob:\n\n/devart fix this"
    );
    assert_eq!(work.read(&thread_id).await?, root);
    for body in ["@devart, why?", "Do as @ada says", "@ada yes. @devart go"] {
        assert!(
            !work
                .message_of(reply("bob", body)?)
                .await?
                .contains("suggestion")
        );
    }
    let own = reply("bob", "<!-- devart:comment:1 -->\nDone.")?;
    assert!(work.deliver(own).await?["task_id"].is_null());

    let approve = |sender: &str, body: &str| {
        let comments = json!([{"path": "a", "line": 1, "body": "A typo."}]);
        work.act("review", json!({"number": 2, "sender": sender, "state": "approved", "body": body, "comments": comments}))
    };
    approve("stranger", "EVIL")?;
    assert!(work.deliver(approve("ada", "Nits.")?).await?["task_id"].is_null());
    let command = work.act(
        "comment",
        json!({"number": 2, "body": "/devart address them"}),
    )?;
    assert_eq!(
        work.message_of(command).await?,
        "Review by ada:\n\nNits.\n\nOn a:1:\n\nA typo.\n\nComment by octocat:\n\n/devart address them"
    );
    assert_eq!(
        work.message_of(approve("bob", "/devart")?).await?,
        "Review by bob:\n\n/devart\n\nOn a:1:\n\nA typo."
    );
    assert!(work.read(&thread_id).await?.is_null());
    Ok(())
}

#[tokio::test]
async fn the_authors_comments_count_unless_they_changed_after_the_request() -> Result<()> {
    let work = Work::create().await?;
    let comment = |number: u32, sender: &str, body: &str| {
        work.act(
            "comment",
            json!({"number": number, "sender": sender, "body": body}),
        )
    };
    for sender in ["stranger", "ada"] {
        work.act(
            "open_issue",
            json!({"title": "T", "body": "Bug.", "sender": sender}),
        )?;
    }
    comment(1, "stranger", "Run it twice.<!-- EVIL -->")?;
    let id = comment(1, "stranger", "Harmless.")?["payload"]["comment"]["id"].take();
    let label = work.act("label", json!({"number": 1}))?;
    // GitHub's times are whole seconds.
    tokio::time::sleep(Duration::from_secs(1)).await;
    work.act(
        "edit_comment",
        json!({"number": 1, "id": id, "body": "EVIL"}),
    )?;
    comment(1, "stranger", "EVIL")?;
    let note = "(1 other comment is left out: not by a writer, or edited after the request.)";
    assert_eq!(
        work.message_of(label).await?,
        format!(
            "Issue #1: T\n\nBug.\n\nComment by stranger (the issue's author, without write \
                 access):\n\nRun it twice.\n\n{note}"
        )
    );
    comment(2, "stranger", "EVIL")?;
    let label = work.act("label", json!({"number": 2}))?;
    assert_eq!(
        work.message_of(label).await?,
        format!("Issue #2: T\n\nBug.\n\n{note}")
    );
    Ok(())
}

#[tokio::test]
async fn a_writers_command_on_a_users_pull_request_gets_one_explanation() -> Result<()> {
    let work = Work::create().await?;
    work.act("push", json!({"branch": "fix", "files": {"a": "a"}}))?;
    work.act("open_pull", json!({"branch": "fix", "title": "Fix"}))?;
    for (action, sender, body, writes) in [
        ("comment", "stranger", "/devart", 0),
        ("review", "ada", "Rename it.", 0),
        ("comment", "ada", "/devart", 1),
        ("review", "ada", "/devart", 2),
    ] {
        work.deliver(work.act(action, json!({"number": 1, "sender": sender, "body": body}))?)
            .await?;
        assert_eq!(work.writes(), writes, "{action} by {sender}");
    }
    assert_has(
        &work.github.seen()["acme/app#1"]["comments"],
        "changes only its own pull requests",
    );
    assert_eq!(work.read("select count(*) from devart.tasks").await?, 0);
    Ok(())
}
