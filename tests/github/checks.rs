//! A check run says how the work on its pull request stands, and none is left without a conclusion.

use anyhow::Result;
use serde_json::{Value, json};

use super::{World, event};
use crate::support::maintenance::maintain;
use crate::support::queue::{
    Claim, claim_batch, complete, complete_batch, create_many, end_runs, expire_lease, fail,
};
use crate::support::run_sql;

/// Ways in which a task that an agent has in hand comes to an end, and what its check run says then.
const ENDS: &[(&str, &str)] = &[
    (
        "select devart.complete_task('{task}', '{lease}', '{}')",
        "success",
    ),
    (
        "select devart.report_task_failure('{task}', '{lease}', 'it broke', false)",
        "failure",
    ),
    ("select devart.cancel_task('{task}', 'why not')", "cancelled"),
    ("delete from devart.tasks where id = '{task}'", "cancelled"),
    // What time causes.
    (
        "update devart.tasks set max_retries = 0, timeout_seconds = 1,
             claimed_at = now() - interval '1 minute' where id = '{task}'",
        "timed_out",
    ),
    (
        "update devart.tasks set rescue_count = 1000, lease_expires_at = now() - interval '1 minute'
         where id = '{task}'",
        "failure",
    ),
];

#[tokio::test]
async fn check_concludes_however_its_task_ends() -> Result<()> {
    let world = World::create().await?;
    let mut operator = world.db.session().await?;
    for (number, (end, conclusion)) in (1..).zip(ENDS) {
        let claim = world.under_review(number, "a").await?;
        assert_eq!(world.checks().await?, ["in_progress"], "{end}");
        let sql = end
            .replace("{task}", &claim.task_id.to_string())
            .replace("{lease}", &claim.lease_token.to_string());
        run_sql(&mut operator, sql).await?;
        world.db.maintain().await?;
        assert_eq!(world.checks().await?, [*conclusion], "{end}");
    }
    Ok(())
}

#[tokio::test]
async fn check_follows_a_task_claimed_and_completed_in_a_batch() -> Result<()> {
    let world = World::create().await?;
    let (db, agent) = (&world.db.owner, &world.agent);
    create_many(db, 2).await?;
    world.tell(event(1, "opened", "a", 1)?).await?;
    create_many(db, 2).await?;
    let batch = claim_batch(db, agent.id, 5).await?;
    assert_eq!(batch.len(), 5);
    assert_eq!(world.checks().await?, ["in_progress"]);
    complete_batch(db, &batch).await?;
    assert_eq!(world.checks().await?, ["success"]);
    Ok(())
}

#[tokio::test]
async fn review_that_never_started_has_no_check() -> Result<()> {
    let world = World::create().await?;
    world.tell(event(1, "opened", "a", 1)?).await?;
    world.tell(event(1, "closed", "a", 2)?).await?;
    assert!(world.checks().await?.is_empty());
    Ok(())
}

#[tokio::test]
async fn outsider_with_the_same_commit_cannot_change_other_checks() -> Result<()> {
    let world = World::create().await?;
    let own = world.under_review(1, "a").await?;
    complete(&world.db.owner, &own).await?;
    let mut copy = event(2, "opened", "a", 1)?;
    copy["pull_request"]["head"]["repo"]["full_name"] = json!("stranger/Hello-World");
    world.tell(copy).await?;
    let claim = world.take().await?;
    // Nor does its agent, whatever it is talked into.
    let check = json!({"conclusion": "success", "kind": "devart/code-review"});
    sqlx::query("select devart.github_feedback(null, null, null, $1, null, $2, $3)")
        .bind(check)
        .bind(claim.task_id)
        .bind(claim.lease_token)
        .execute(&world.db.owner)
        .await?;
    fail(&world.db.owner, &claim, false).await?;
    let checks = world.messages("check").await?;
    let kinds: Vec<&Value> = checks.iter().map(|it| &it["kind"]).collect();
    let (theirs, strange) = ("devart/code-review", "devart/code-review/2");
    assert_eq!(kinds, [theirs, theirs, strange, strange, strange]);
    // Each keeps its own when it is run again.
    for name in [theirs, strange] {
        let again = json!({
            "action": "rerequested", "repository": event(1, "opened", "a", 1)?["repository"],
            "check_run": {"name": name, "head_sha": "a"},
        });
        world.deliver("check_run", again).await?;
        complete(&world.db.owner, &world.take().await?).await?;
        let checks = world.messages("check").await?;
        assert!(checks.iter().all(|it| it["kind"] == name), "{checks:?}");
    }
    Ok(())
}

#[tokio::test]
async fn check_follows_requeues_and_retries() -> Result<()> {
    let world = World::create().await?;
    let lost = world.under_review(1, "a").await?;
    expire_lease(&world.db.owner, lost.task_id).await?;
    world.db.maintain().await?;
    let second = world.take().await?;
    let told = world.checks().await?;
    assert_eq!(told, ["in_progress", "queued", "in_progress"]);
    fail(&world.db.owner, &second, false).await?;
    sqlx::query("select devart.retry_task($1)")
        .bind(second.task_id)
        .execute(&world.db.owner)
        .await?;
    assert_eq!(world.checks().await?, ["failure", "queued"]);
    complete(&world.db.owner, &world.take().await?).await?;
    assert_eq!(world.checks().await?, ["in_progress", "success"]);
    Ok(())
}

#[tokio::test]
async fn check_reveals_no_error_details() -> Result<()> {
    let world = World::create().await?;
    let claim = world.under_review(1, "a").await?;
    fail(&world.db.owner, &claim, false).await?;
    let messages = world.messages("check").await?;
    let told = json!(messages).to_string();
    assert!(!told.contains("it broke"), "{told}");
    let last = messages.last().expect("a message");
    assert_eq!(last["external_id"], json!(claim.task_id));
    assert_eq!(last["repository"], "Codertocat/Hello-World");
    Ok(())
}

/// Completes a task with a result, and its run if that is through.
pub async fn finish(world: &World, claim: &Claim, result: Value) -> Result<()> {
    sqlx::query("select devart.complete_task($1, $2, $3)")
        .bind(claim.task_id)
        .bind(claim.lease_token)
        .bind(result)
        .execute(&world.db.owner)
        .await?;
    Ok(end_runs(&world.db.owner).await?)
}

#[tokio::test]
async fn check_has_the_result_summary() -> Result<()> {
    let world = World::create().await?;
    let summary = async || -> Result<String> {
        let messages = world.messages("check").await?;
        let last = messages.last().expect("a message");
        assert_eq!(last["conclusion"], "action_required");
        Ok(last["summary"].as_str().expect("a text").to_owned())
    };
    let claim = world.under_review(1, "a").await?;
    finish(&world, &claim, json!({"summary": "Two remarks."})).await?;
    assert!(summary().await?.ends_with("\n\nTwo remarks."));
    // Of a run, that of its last task: what is kept back there was for people here.
    start_runs(&world, false).await?;
    let claim = world.under_review(2, "a").await?;
    finish(&world, &claim, json!({"summary": "A secret."})).await?;
    finish(&world, &world.take().await?, json!({"published": false})).await?;
    let told = summary().await?;
    assert!(!told.contains("A secret."), "{told}");
    Ok(())
}

#[tokio::test]
async fn result_fields_become_a_comment_review_and_check() -> Result<()> {
    let world = World::create().await?;
    let claim = world.under_review(1, "a").await?;
    let review = json!({"body": "Look.", "event": "REQUEST_CHANGES",
                        "comments": [{"path": "a.py", "line": 3, "body": "Why?"}]});
    let result = json!({
        "summary": "All of it", "comment": {"body": "Two remarks."}, "review": review,
        "check": {"conclusion": "failure", "title": "Two faults"},
    });
    finish(&world, &claim, result).await?;
    let comments = world.messages("comment").await?;
    assert_eq!(
        (comments.len(), &comments[0]["body"]),
        (1, &json!("Two remarks."))
    );
    let reviews = world.messages("review").await?;
    assert_eq!(reviews.len(), 1);
    assert_eq!(reviews[0]["event"], "REQUEST_CHANGES");
    assert_eq!(reviews[0]["comments"][0]["body"], "Why?");
    let checks = world.messages("check").await?;
    let check = checks.last().expect("a message");
    for (member, value) in [
        ("conclusion", "failure"),
        ("title", "Two faults"),
        ("summary", "All of it"),
    ] {
        assert_eq!(check[member], value);
    }
    Ok(())
}

#[tokio::test]
async fn a_result_approves_nothing_and_repeats_nothing() -> Result<()> {
    let world = World::create().await?;
    let claim = world.under_review(1, "a").await?;
    let said = json!({"body": "Read it."});
    sqlx::query("select devart.github_feedback(null, null, $1, null, null, $2, $3)")
        .bind(&said)
        .bind(claim.task_id)
        .bind(claim.lease_token)
        .execute(&world.db.owner)
        .await?;
    let review = json!({"body": "Fine.", "event": "APPROVE"});
    finish(&world, &claim, json!({"comment": said, "review": review})).await?;
    assert_eq!(world.messages("comment").await?.len(), 1);
    assert_eq!(world.messages("review").await?[0]["event"], "COMMENT");
    Ok(())
}

#[tokio::test]
async fn unrelated_result_posts_nothing() -> Result<()> {
    let world = World::create().await?;
    for (number, result) in (1..).zip([
        json!({"comment": "a text", "review": {"score": 5}, "check": {"conclusion": "fine"}}),
        json!({"review": {"body": "b", "head_sha": "b".repeat(40)}, "check": {}}),
        json!({"check": {"status": "in_progress"}}),
        json!(["comment"]),
    ]) {
        let claim = world.under_review(number, "a").await?;
        finish(&world, &claim, result.clone()).await?;
        assert_eq!(
            world.checks().await?,
            ["in_progress", "action_required"],
            "{result}"
        );
        for what in ["comment", "review"] {
            assert!(world.messages(what).await?.is_empty(), "{result}");
        }
    }
    Ok(())
}

#[tokio::test]
async fn run_posts_the_results_of_its_final_tasks() -> Result<()> {
    let world = World::create().await?;
    let templates = json!([
        template("first", &[]),
        template("a", &["first"]),
        template("b", &["first"]),
    ]);
    start(&world, templates).await?;
    let first = world.under_review(1, "a").await?;
    let remark = |words: &str| {
        let comments = json!([{"path": "a.py", "line": 3, "body": words}]);
        json!({"review": {"body": "See below.", "comments": comments}})
    };
    finish(&world, &first, remark("for the others")).await?;
    let (one, other) = (world.take().await?, world.take().await?);
    let mut found = remark("a fault");
    found["check"] = json!({"conclusion": "failure"});
    finish(&world, &one, found).await?;
    finish(&world, &other, remark("well written")).await?;
    let reviews = world.messages("review").await?;
    let said = reviews.iter().map(|it| &it["comments"][0]["body"]);
    assert_eq!(said.collect::<Vec<_>>(), ["a fault", "well written"]);
    assert_eq!(world.checks().await?, ["in_progress", "failure"]);
    Ok(())
}

/// On GitHub the last one takes the place of the others.
#[tokio::test]
async fn run_posts_its_last_comment_once() -> Result<()> {
    let world = World::create().await?;
    start(&world, json!([template("a", &[]), template("b", &[])])).await?;
    let first = world.under_review(1, "a").await?;
    let last = world.take().await?;
    for (claim, words) in [(first, "one"), (last, "two")] {
        finish(&world, &claim, json!({"comment": {"body": words}})).await?;
    }
    let comments = world.messages("comment").await?;
    let said = comments.iter().map(|it| &it["body"]);
    assert_eq!(said.collect::<Vec<_>>(), ["two"]);
    world.db.maintain().await?;
    assert!(world.messages("comment").await?.is_empty(), "again");
    Ok(())
}

#[tokio::test]
async fn finished_run_is_not_cancelled_with_its_pull_request() -> Result<()> {
    let world = World::create().await?;
    start(&world, json!([template("a", &[])])).await?;
    complete(&world.db.owner, &world.under_review(1, "a").await?).await?;
    world.tell(event(1, "closed", "a", 2)?).await?;
    assert_eq!(world.checks().await?, ["in_progress", "success"]);
    Ok(())
}

#[tokio::test]
async fn reporting_one_run_does_not_block_the_end_of_another() -> Result<()> {
    let world = World::create().await?;
    start(&world, json!([template("a", &[])])).await?;
    for number in [1, 2] {
        complete(&world.db.owner, &world.under_review(number, "a").await?).await?;
    }
    let (mut telling, mut periodic) = (world.db.session().await?, world.db.session().await?);
    let lock = "begin; select from devart_private.github_links limit 1 for no key update";
    run_sql(&mut telling, lock.to_owned()).await?;
    run_sql(&mut periodic, "set lock_timeout = '2s'".to_owned()).await?;
    let done = maintain(&mut periodic).await?;
    assert_eq!(
        (&done["runs_ended"], &done["failed"]),
        (&json!(1), &Value::Null)
    );
    run_sql(&mut telling, "commit".to_owned()).await?;
    assert_eq!(maintain(&mut periodic).await?["runs_ended"], 1);
    Ok(())
}

pub fn template(key: &str, depends_on: &[&str]) -> Value {
    json!({"key": key, "title_template": key, "required_capabilities": ["code-review"],
           "depends_on": depends_on})
}

/// From now on a pull request begins a run of two tasks, one after the other. Whether people are asked
/// before the second.
async fn start_runs(world: &World, asks: bool) -> Result<()> {
    let templates = json!([
        {"key": "a", "title_template": "A", "required_capabilities": ["code-review"],
         "max_retries": 0},
        {"key": "b", "title_template": "B", "required_capabilities": ["code-review"],
         "depends_on": ["a"], "needs_approval": asks},
    ]);
    start(world, templates).await
}

/// From now on a pull request begins a run of these templates.
pub async fn start(world: &World, templates: Value) -> Result<()> {
    let workflow = json!({
        "name": "reviews", "templates": templates,
        "variables_schema": {"properties": {"pull_request": {"type": "object"}}},
    });
    sqlx::query("select devart.create_workflow($1)")
        .bind(workflow)
        .execute(&world.db.owner)
        .await?;
    sqlx::query("select devart.set_github_rule('*', workflow => 'reviews')")
        .execute(&world.db.owner)
        .await?;
    Ok(())
}

#[tokio::test]
async fn workflow_check_follows_the_run_not_its_tasks() -> Result<()> {
    let world = World::create().await?;
    start_runs(&world, false).await?;
    world.tell(event(1, "opened", "a", 1)?).await?;
    world.db.maintain().await?;
    assert!(world.checks().await?.is_empty(), "nobody has taken it");
    let first = world.take().await?;
    assert_eq!(world.checks().await?, ["in_progress"], "at once");
    world.db.maintain().await?;
    assert!(world.checks().await?.is_empty(), "once");
    complete(&world.db.owner, &first).await?;
    let second = world.take().await?;
    world.db.maintain().await?;
    assert!(world.checks().await?.is_empty(), "an agent is at it still");
    complete(&world.db.owner, &second).await?;
    world.db.maintain().await?;
    assert_eq!(world.checks().await?, ["success"]);

    let failing = world.under_review(2, "a").await?;
    fail(&world.db.owner, &failing, false).await?;
    assert_eq!(world.checks().await?, ["in_progress", "failure"]);
    let run = "select workflow_run_id from devart.tasks where id = $1";
    for change in ["retry_run", "cancel_run"] {
        let sql = format!("select devart.{change}(({run}))");
        sqlx::query(sqlx::AssertSqlSafe(sql))
            .bind(failing.task_id)
            .execute(&world.db.owner)
            .await?;
    }
    assert_eq!(world.checks().await?, ["queued", "cancelled"]);
    world.db.maintain().await?;
    assert!(world.checks().await?.is_empty(), "it has ended");
    Ok(())
}

/// What check runs came to be titled since it was last asked, once maintain() has looked.
async fn titles(world: &World) -> Result<Vec<Value>> {
    world.db.maintain().await?;
    let messages = world.messages("check").await?;
    Ok(messages.iter().map(|it| it["title"].clone()).collect())
}

#[tokio::test]
async fn workflow_check_says_what_the_run_waits_for() -> Result<()> {
    let world = World::create().await?;
    start_runs(&world, true).await?;
    let first = world.under_review(1, "a").await?;
    assert_eq!(titles(&world).await?, ["Under review"]);
    complete(&world.db.owner, &first).await?;
    assert_eq!(titles(&world).await?, ["Waiting for approval"]);
    let approve = "select devart.decide_approval(id, 'approve') from devart.approvals";
    sqlx::query(approve).execute(&world.db.owner).await?;
    assert_eq!(titles(&world).await?, ["Waiting for an agent"]);
    world.take().await?;
    assert_eq!(titles(&world).await?, ["Under review"]);
    Ok(())
}

#[tokio::test]
async fn workflow_gets_a_check_however_fast_it_finishes() -> Result<()> {
    let world = World::create().await?;
    start_runs(&world, true).await?;
    let fast = world.under_review(1, "a").await?;
    complete(&world.db.owner, &fast).await?;
    let expected = ["Under review", "Waiting for approval"];
    assert_eq!(titles(&world).await?, expected);
    Ok(())
}

#[tokio::test]
async fn agents_progress_title_stays_while_its_task_runs() -> Result<()> {
    let world = World::create().await?;
    start_runs(&world, false).await?;
    let claim = world.under_review(1, "a").await?;
    let half_way = json!({"status": "in_progress", "title": "Half way"});
    sqlx::query("select devart.github_feedback(null, null, null, $1, null, $2, $3)")
        .bind(half_way)
        .bind(claim.task_id)
        .bind(claim.lease_token)
        .execute(&world.db.owner)
        .await?;
    assert_eq!(titles(&world).await?, ["Under review", "Half way"]);
    complete(&world.db.owner, &claim).await?;
    assert_eq!(titles(&world).await?, ["Waiting for an agent"]);
    Ok(())
}

#[tokio::test]
async fn replayed_work_reports_to_the_same_pull_request() -> Result<()> {
    let world = World::create().await?;
    let first = world.under_review(1, "a").await?;
    complete(&world.db.owner, &first).await?;
    world.checks().await?;
    sqlx::query("select devart.replay_task($1)")
        .bind(first.task_id)
        .execute(&world.db.owner)
        .await?;
    let again = world.take().await?;
    let messages: Vec<Value> = world.messages("check").await?;
    assert_eq!(messages.len(), 1);
    assert_eq!(messages[0]["external_id"], json!(again.task_id));
    assert_eq!(messages[0]["head_sha"], "a");
    Ok(())
}
