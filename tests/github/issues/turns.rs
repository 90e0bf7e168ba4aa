//! The events that start and end turns, and what a turn may fetch.

use anyhow::{Context, Result};
use serde_json::{Value, json};

use super::{Issues, RULE, comment, event, issue_event};
use crate::support::budget::service;
use crate::support::queue::complete;
use crate::support::sqlstate;

fn pull_event(action: &str, branch: &Value, head: &str) -> Value {
    let head = json!({"sha": head, "ref": branch, "repo": {"full_name": "acme/app"}});
    event(
        action,
        json!({"pull_request": {"number": 7, "head": head, "merged": true}}),
    )
}

fn failed_checks(branch: &Value, head: &str) -> Value {
    let suite = json!({"head_branch": branch, "head_sha": head, "conclusion": "failure"});
    event("completed", json!({"check_suite": suite}))
}

#[tokio::test]
async fn a_label_or_a_command_starts_one_turn_and_other_rules_still_apply() -> Result<()> {
    let mut it = Issues::create().await?;
    let (mut by_bot, mut other_label) = (issue_event("labeled", 1), issue_event("labeled", 1));
    by_bot["sender"]["type"] = json!("Bot");
    other_label["label"]["name"] = json!("bug");
    let mut on_users_pull = comment(1, "/devart");
    on_users_pull["issue"]["pull_request"] = json!({});
    for (name, event) in [
        ("issues", by_bot),
        ("issues", other_label),
        ("issues", issue_event("opened", 1)),
        ("issue_comment", comment(1, "Try /devart")),
        ("issue_comment", comment(1, "/devartist")),
        ("issue_comment", on_users_pull),
    ] {
        assert_eq!(it.send(name, event.clone()).await?, None, "{event}");
    }
    it.run("select devart.set_github_rule('*', 'issues.labeled', null, '{triage}')")
        .await?;
    let triage = it.label(1).await?;
    let turn = "select array[title, priority::text, trust::text, trim_scale(budget_usd)::text]
                from devart.tasks t left join devart.budgets b on b.scope_id = t.id where t.id <> $1";
    assert_eq!(
        it.read(turn, triage).await?,
        json!(["acme/app#1: Greet", "MEDIUM", "external", "5"])
    );
    for arguments in ["trust => 'internal'", "budget_usd => -1", "label => ''"] {
        assert_eq!(
            sqlstate(&it.run(&format!("{RULE}, {arguments})")).await),
            "22023"
        );
    }
    Ok(())
}

#[tokio::test]
async fn a_message_during_a_turn_is_answered_before_an_approver_is_asked() -> Result<()> {
    let mut it = Issues::create().await?;
    let first = it.label(1).await?;
    let second = it
        .send("issue_comment", comment(1, "/devart Why?"))
        .await?
        .context("no turn")?;
    let proposal = it.propose(first, "a").await?;
    assert_eq!(it.state(proposal).await?, "returned");
    let token = it.begin(second).await?.lease_token;
    it.world.messages("comment").await?;
    let result = json!("Private.\n{\"comment\": {\"body\": \"Because.\"}}");
    it.run(&format!(
        "select devart.complete_task('{second}', '{token}', '{result}')"
    ))
    .await?;
    let comments = it.world.messages("comment").await?;
    let bodies: Vec<_> = comments.iter().map(|it| &it["body"]).collect();
    let state = "The agent finished without a change. \
                 Comment `/devart` to continue with its earlier, unpublished change.";
    assert_eq!(bodies, [state, "Because."]);

    let third = it.send("issue_comment", comment(2, "/devart")).await?;
    let claim = it.begin(third.context("no turn")?).await?;
    assert_eq!(it.checkout(&claim).await?["patch"]["task_id"], json!(first));
    let retry = format!("select devart.retry_task('{first}')");
    assert_eq!(sqlstate(&it.run(&retry).await), "55000");
    Ok(())
}

#[tokio::test]
async fn a_turn_is_no_review_and_its_branch_is_never_trusted() -> Result<()> {
    let mut it = Issues::create().await?;
    let (first, branch) = it.published().await?;
    it.run(
        "select devart.set_github_rule('*', e, null, '{r}', trust => 'internal')
            from unnest('{pull_request,push}'::text[]) e",
    )
    .await?;
    let mut review = pull_event("submitted", &branch, "c");
    review["review"] = json!({"id": 1, "state": "approved"});
    assert_eq!(it.send("pull_request_review", review.clone()).await?, None);
    review["review"]["state"] = json!("commented");
    review["review"]["body"] = json!("<!-- devart:review:1 -->");
    assert_eq!(it.send("pull_request_review", review.clone()).await?, None);
    review["review"]["body"] = Value::Null;
    let turn = it
        .send("pull_request_review", review)
        .await?
        .context("no turn")?;
    it.begin(turn).await?;
    assert!(it.world.checks().await?.is_empty());

    let push = |name: &str| event("pushed", json!({"ref": format!("refs/heads/{name}")}));
    for (name, event, trust) in [
        (
            "pull_request",
            pull_event("synchronize", &branch, "d"),
            "external",
        ),
        (
            "push",
            push(branch.as_str().context("no branch")?),
            "external",
        ),
        ("push", push("devart/issue-1"), "internal"),
    ] {
        let task = it.send(name, event).await?.context("no task")?;
        assert_eq!(
            it.read("select trust from devart.tasks where id = $1", task)
                .await?,
            trust
        );
    }
    assert_eq!(it.status(turn).await?, "IN_PROGRESS");

    it.send("pull_request", pull_event("closed", &branch, "d"))
        .await?;
    assert_eq!(it.status(turn).await?, "CANCELLED");
    assert_eq!(
        it.read("devart.task_issue($1) -> 'pull_state'", first)
            .await?,
        "merged"
    );
    let next = it
        .send("issue_comment", comment(1, "/devart"))
        .await?
        .context("no turn")?;
    assert_ne!(
        it.read("devart.task_issue($1) -> 'branch'", next).await?,
        branch
    );
    Ok(())
}

#[tokio::test]
async fn failed_checks_start_one_turn_for_a_head_and_three_in_a_row() -> Result<()> {
    let mut it = Issues::create().await?;
    let (_, branch) = it.published().await?;
    assert_eq!(
        it.send("check_suite", failed_checks(&json!("main"), "m"))
            .await?,
        None
    );
    let old = it
        .send("check_suite", failed_checks(&branch, "old"))
        .await?
        .context("no turn")?;
    let token = it.begin(old).await?.lease_token;
    assert_eq!(it.status(old).await?, "CANCELLED");
    it.run(&format!("select devart.free_slot('{old}', '{token}')"))
        .await?;

    let current = it
        .send("check_suite", failed_checks(&branch, "head"))
        .await?
        .context("no turn")?;
    let status = json!({"sha": "head", "state": "error", "branches": [{"name": branch}]});
    let mut status = event("", status);
    status["action"] = Value::Null;
    assert_eq!(it.send("status", status.clone()).await?, None);
    let proposal = it.propose(current, "a").await?;
    let mut push = pull_event("synchronize", &branch, "new");
    push["before"] = json!("head");
    it.send("pull_request", push).await?;
    assert_eq!(it.state(proposal).await?, "withdrawn");

    status["sha"] = json!("new");
    assert!(it.send("status", status).await?.is_some());
    assert_eq!(
        it.send("check_suite", failed_checks(&branch, "4")).await?,
        None
    );
    it.send("issue_comment", comment(1, "/devart")).await?;
    assert!(
        it.send("check_suite", failed_checks(&branch, "4"))
            .await?
            .is_some()
    );
    Ok(())
}

#[tokio::test]
async fn a_checkout_is_fixed_and_is_served_only_to_its_own_running_task() -> Result<()> {
    let mut it = Issues::create().await?;
    let task = it.label(1).await?;
    let claim = it.world.take().await?;
    for _ in 0..2 {
        assert_eq!(it.checkout(&claim).await?["commit"], Value::Null);
    }
    assert_eq!(it.world.messages("checkout").await?.len(), 1);
    for head in ["first", "second"] {
        it.as_bridge(format!(
            "set_turn_commit('{task}', '{head}', 'main', false, null, false)"
        ))
        .await?;
        assert_eq!(it.checkout(&claim).await?["commit"], "first");
    }
    let mut agent = it.world.db.session_as(it.world.agent.caller()).await?;
    let ticket_of = |id| sqlx::query_scalar::<_, String>("select devart.git_ticket($1)").bind(id);
    let source = format!(
        "git_source('{}')",
        ticket_of(task).fetch_one(&mut agent).await?
    );
    assert!(
        it.as_bridge(source.clone())
            .await?
            .is_some_and(|it| it.contains("acme/app"))
    );
    assert_eq!(it.as_bridge(format!("git_source('{task}.0')")).await?, None);
    complete(&it.world.db.owner, &claim).await?;
    assert_eq!(it.as_bridge(source).await?, None);

    it.run(&format!("select devart.replay_task('{task}')"))
        .await?;
    let copy = it.world.take().await?;
    let checkout = it.checkout(&copy).await?;
    assert_eq!(
        (&checkout["commit"], &checkout["can_propose"]),
        (&json!("first"), &json!(false))
    );
    complete(&it.world.db.owner, &copy).await?;

    let review = it.world.under_review(9, "a").await?;
    assert_eq!(
        sqlstate(&ticket_of(review.task_id).fetch_one(&mut agent).await),
        "42501"
    );
    it.run("select devart.set_github_rule('*', null, null, '{r}', checkout => true)")
        .await?;
    assert_eq!(it.checkout(&review).await?["commit"], "a");
    Ok(())
}

#[tokio::test]
async fn a_patch_outlives_a_refused_budget_but_not_a_cancellation() -> Result<()> {
    let mut it = Issues::create().await?;
    let model = service(&it.world.db.owner, "model", "100").await?;
    for (number, end) in [(1, "reject"), (2, "expire"), (3, "cancel")] {
        let task = it.label(number).await?;
        let token = it.begin(task).await?.lease_token;
        it.run(&format!(
            "select devart.upload_file('proposal.patch', 'x', null, '{task}', '{token}');
             select devart.dispatch_task('{model}', 6, task_id => '{task}')"
        ))
        .await?;
        it.run(&match end {
            "reject" => format!(
                "select devart.decide_approval(id, 'reject', 'No.') from devart.approvals
                 where subject_id = '{task}'"
            ),
            "expire" => format!(
                "update devart.approvals set expires_at = now() where subject_id = '{task}'"
            ),
            _ => format!("select devart.cancel_task('{task}')"),
        })
        .await?;
        it.world.db.maintain().await?;
        assert_eq!(it.status(task).await?, "CANCELLED");
        let mut again = comment(number, "/devart");
        again["issue"]["number"] = json!(number);
        let next = it.send("issue_comment", again).await?;
        let claim = it.begin(next.context("no turn")?).await?;
        let is_carried = it.checkout(&claim).await?["patch"]["task_id"] == json!(task);
        assert_eq!(is_carried, end != "cancel", "{end}");
    }
    Ok(())
}
