//! A task that waits holds nothing, and every wait ends.

use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};
use sqlx::{Connection, PgExecutor, PgPool};
use uuid::Uuid;

use super::{at_work, begin, create_outside, emit, next, wait_for, wake_of};
use crate::support::budget::{audit, costly_task, service, standing, usd};
use crate::support::queue::{
    Claim, claim, claim_batch, complete, create, create_many, fail, history, make_due, status, task,
};
use crate::support::{Database, refusal, sqlstate};

async fn let_time_pass(db: &Database) -> Result<()> {
    sqlx::query("update devart.task_waits set expires_at = now(), look_at = now()")
        .execute(&db.owner)
        .await?;
    db.maintain().await?;
    Ok(())
}

async fn is_stuck(pool: &PgPool) -> Result<bool> {
    Ok(
        sqlx::query_scalar("select exists (select from devart.stuck)")
            .fetch_one(pool)
            .await?,
    )
}

#[tokio::test]
async fn unanswered_wait_times_out() -> Result<()> {
    let (db, agent, held) = at_work().await?;
    let event = "'never', now() + interval '1 hour', otherwise => '{\"late\": true}'";
    assert_eq!(
        wait_for(&db.owner, &held, "await_event", event).await?,
        None
    );
    db.maintain().await?;
    assert_eq!(status(&db.owner, held.task_id).await?, "WAITING");
    let_time_pass(&db).await?;
    let again = next(&db, &agent).await?;
    let outcome = wait_for(&db.owner, &again, "await_event", event)
        .await?
        .context("it is over")?;
    let expected = json!({"reason": "expired", "of": "event", "payload": {"late": true}});
    assert_eq!(outcome, expected);
    // Late, it changes nothing: the outcome stands.
    emit(&db.owner, "never", json!(1)).await?;
    assert_eq!(
        wait_for(&db.owner, &again, "await_event", event).await?,
        Some(expected)
    );
    Ok(())
}

#[tokio::test]
async fn a_task_sleeps_until_its_time_and_once_for_each_name() -> Result<()> {
    let (db, agent, held) = at_work().await?;
    let hour = "now() + interval '1 hour'";
    assert_eq!(wait_for(&db.owner, &held, "sleep_until", hour).await?, None);
    let_time_pass(&db).await?;
    let again = next(&db, &agent).await?;
    let outcome = wait_for(&db.owner, &again, "sleep_until", hour)
        .await?
        .context("it slept")?;
    assert_eq!(outcome["reason"], "time");
    let past = wait_for(&db.owner, &again, "sleep_until", "'2020-01-01', 'past'").await?;
    assert_eq!(past.context("it is past")?["reason"], "time");
    let second = format!("{hour}, 'second'");
    assert_eq!(
        wait_for(&db.owner, &again, "sleep_until", &second).await?,
        None
    );
    Ok(())
}

/// Else what the step gives, and was perhaps paid for, could not be kept.
#[tokio::test]
async fn a_task_does_not_wait_while_one_of_its_steps_runs() -> Result<()> {
    let (db, agent, held) = at_work().await?;
    begin(&db.owner, &held, "summary", "pure").await?;
    for (function, arguments) in [
        ("await_event", "'e'"),
        ("sleep_until", "now() + interval '1 hour'"),
        ("request_approval", "'ls'"),
    ] {
        let sql = format!("select devart.{function}($1, $2, {arguments})");
        let refused = sqlx::query(sqlx::AssertSqlSafe(sql))
            .bind(held.task_id)
            .bind(held.lease_token)
            .execute(&db.owner)
            .await;
        assert_eq!(sqlstate(&refused), "55000", "{function}");
        assert!(refusal(refused).contains("step summary is still running"));
    }
    // What is over already costs nothing to ask.
    emit(&db.owner, "told", json!(1)).await?;
    let told = wait_for(&db.owner, &held, "await_event", "'told'").await?;
    assert_eq!(told.context("it is known")?["payload"], json!(1));
    super::complete(&db.owner, &held, "summary", json!("short")).await?;
    let waits = wait_for(&db.owner, &held, "await_event", "'e'").await?;
    assert_eq!(waits, None);
    // Nor does it leave for people who are to allow another step.
    let outside = create_outside(&db).await?;
    let held = next(&db, &agent).await?;
    assert_eq!(held.task_id, outside);
    begin(&db.owner, &held, "summary", "pure").await?;
    let refused = begin(&db.owner, &held, "mail", "once").await;
    assert_eq!(sqlstate(&refused), "55000");
    assert_eq!(status(&db.owner, outside).await?, "IN_PROGRESS");
    Ok(())
}

/// Each way in which an agent leaves a task for long.
const WAYS_TO_LEAVE: [(&str, &str); 3] = [
    ("sleep_until", "now() + interval '300 days'"),
    ("await_event", "'go', now() + interval '300 days'"),
    ("request_approval", "'ls'"),
];

async fn leave(
    executor: impl PgExecutor<'_>,
    held: &Claim,
    (function, arguments): (&str, &str),
) -> sqlx::Result<()> {
    let sql = format!("select devart.{function}($1, $2, {arguments})");
    sqlx::query(sqlx::AssertSqlSafe(sql))
        .bind(held.task_id)
        .bind(held.lease_token)
        .execute(executor)
        .await
        .map(drop)
}

/// Else one that may have few tasks in hand takes them all, and puts them to sleep.
#[tokio::test]
async fn waiting_tasks_are_limited_per_agent() -> Result<()> {
    let db = Database::create().await?;
    db.set("max_tasks_waiting_per_agent", json!(3)).await?;
    create_many(&db.owner, 10).await?;
    let (greedy, other) = (db.agent(&[]).await?, db.agent(&[]).await?);
    let mut session = db.session_as(greedy.caller()).await?;
    for way in WAYS_TO_LEAVE {
        let held = claim(&mut session, greedy.id).await?.context("a task")?;
        leave(&mut session, &held, way).await?;
    }
    let held = claim(&mut session, greedy.id).await?.context("a fourth")?;
    for way in WAYS_TO_LEAVE {
        let refused = leave(&mut session, &held, way).await;
        assert_eq!(sqlstate(&refused), "53400", "{way:?}");
        assert!(refusal(refused).contains("max_tasks_waiting_per_agent"));
    }
    // Nothing is lost, and it binds nobody else.
    assert_eq!(status(&db.owner, held.task_id).await?, "IN_PROGRESS");
    let theirs = next(&db, &other).await?;
    let mut others = db.session_as(other.caller()).await?;
    leave(&mut others, &theirs, WAYS_TO_LEAVE[0]).await?;
    // One that comes back makes room for one.
    emit(&db.owner, "go", json!(1)).await?;
    leave(&mut session, &held, WAYS_TO_LEAVE[0]).await?;
    let held = claim(&mut session, greedy.id).await?.context("a fifth")?;
    let refused = leave(&mut session, &held, WAYS_TO_LEAVE[0]).await;
    assert_eq!(sqlstate(&refused), "53400");
    leave(&db.owner, &held, WAYS_TO_LEAVE[0]).await?;
    assert_eq!(status(&db.owner, held.task_id).await?, "WAITING");
    Ok(())
}

/// Asks for more money than there is.
async fn dispatch(
    executor: impl PgExecutor<'_>,
    service_id: Uuid,
    held: &Claim,
) -> sqlx::Result<Value> {
    sqlx::query_scalar("select devart.dispatch_task($1, 20, task_id => $2, lease_token => $3)")
        .bind(service_id)
        .bind(held.task_id)
        .bind(held.lease_token)
        .fetch_one(executor)
        .await
}

/// Fails, to be tried again in 300 days; gives in how many days that is.
async fn fail_for_long(executor: impl PgExecutor<'_>, held: &Claim) -> sqlx::Result<f64> {
    sqlx::query_scalar(
        "select (extract(epoch from run_at - now()) / 86400)::float8
         from devart.report_task_failure($1, $2, 'later', true, interval '300 days')",
    )
    .bind(held.task_id)
    .bind(held.lease_token)
    .fetch_one(executor)
    .await
}

/// Else the limit on waits binds nobody.
#[tokio::test]
async fn budget_waits_and_long_retries_count_toward_the_waiting_limit() -> Result<()> {
    let db = Database::create().await?;
    db.set("max_tasks_waiting_per_agent", json!(2)).await?;
    let model = service(&db.owner, "model", "10").await?;
    create_many(&db.owner, 4).await?;
    let agent = db.agent(&[]).await?;
    let mut session = db.session_as(agent.caller()).await?;
    let held = next(&db, &agent).await?;
    let asked = dispatch(&mut session, model, &held).await?;
    assert_eq!(asked["task_status"], "AWAITING_APPROVAL");
    let late = next(&db, &agent).await?;
    assert!(fail_for_long(&mut session, &late).await? > 299.0);
    // Now it has left two. The next ones come back soon, whatever it says of them.
    let held = next(&db, &agent).await?;
    for way in WAYS_TO_LEAVE {
        let refused = leave(&mut session, &held, way).await;
        assert_eq!(sqlstate(&refused), "53400", "{way:?}");
    }
    let put_off = dispatch(&mut session, model, &held).await?;
    assert_eq!(put_off["task_status"], "SCHEDULED", "{put_off}");
    assert_eq!(put_off["approval_id"], Value::Null);
    let now = task(&db.owner, held.task_id).await?;
    assert_eq!((now.status.as_str(), now.retry_count), ("SCHEDULED", 0));
    let held = next(&db, &agent).await?;
    assert!(fail_for_long(&mut session, &held).await? < 0.1);
    // Somebody has one of them done earlier, which makes room for one.
    make_due(&db.owner, late.task_id).await?;
    let late = next(&db, &agent).await?;
    leave(&mut session, &late, WAYS_TO_LEAVE[0]).await?;
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn a_waiting_task_holds_no_money_lease_or_agent() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let model = service(&db.owner, "model", "10").await?;
    let task = costly_task(&db.owner, "costly", model, "4").await?;
    let held = next(&db, &agent).await?;
    assert_eq!(standing(&db.owner, model).await?.held_usd, usd("4"));
    wait_for(&db.owner, &held, "await_event", "'e'").await?;
    db.maintain().await?;
    assert_eq!(standing(&db.owner, model).await?.held_usd, usd("0"));
    let (holder, lease): (Option<Uuid>, Option<Uuid>) =
        sqlx::query_as("select agent_id, lease_token from devart.tasks where id = $1")
            .bind(task)
            .fetch_one(&db.owner)
            .await?;
    assert_eq!((holder, lease), (None, None));
    assert_eq!(sqlstate(&complete(&db.owner, &held).await), "55P03");
    assert!(!is_stuck(&db.owner).await?);
    audit(&db.owner).await;
    Ok(())
}

/// Makes children, and gives what the parent is told when it comes back.
async fn after_children(db: &Database, parent: Uuid, count: i32) -> Result<()> {
    for page in 0..count {
        let title = format!("part {page}");
        create(&db.owner, json!({"title": title, "parent_task_id": parent})).await?;
    }
    Ok(())
}

#[tokio::test]
async fn parent_resumes_when_its_last_child_ends() -> Result<()> {
    let (db, agent, parent) = at_work().await?;
    let over = wait_for(&db.owner, &parent, "await_children", "step => 'none'").await?;
    assert_eq!(over.context("it has none")?["children"], json!([]));
    after_children(&db, parent.task_id, 3).await?;
    assert_eq!(
        wait_for(&db.owner, &parent, "await_children", "step => 'all'").await?,
        None
    );
    let parts = claim_batch(&db.owner, agent.id, 3).await?;
    complete(&db.owner, &parts[0]).await?;
    fail(&db.owner, &parts[2], false).await?;
    assert_eq!(status(&db.owner, parent.task_id).await?, "WAITING");
    complete(&db.owner, &parts[1]).await?;
    // In the same transaction, without maintain().
    assert_eq!(status(&db.owner, parent.task_id).await?, "TODO");
    assert_eq!(
        wake_of(&db.owner, parent.task_id).await?,
        Some(json!({"reason": "children"}))
    );
    let again = next(&db, &agent).await?;
    let outcome = wait_for(&db.owner, &again, "await_children", "step => 'all'").await?;
    let outcome = outcome.context("it is over")?;
    let children: Vec<(&Value, &Value)> = outcome["children"]
        .as_array()
        .context("a list")?
        .iter()
        .map(|child| (&child["status"], &child["result"]))
        .collect();
    let done = json!({"done": true});
    let expected = [
        (&json!("DONE"), &done),
        (&json!("DONE"), &done),
        (&json!("FAILED"), &Value::Null),
    ];
    assert_eq!(children, expected);
    Ok(())
}

#[tokio::test]
async fn outcome_says_when_it_leaves_children_out() -> Result<()> {
    let (db, _, parent) = at_work().await?;
    let add = "insert into devart.tasks (title, parent_task_id)
               select 'part ' || n, $1 from generate_series(1, $2) n";
    let summary = "select jsonb_array_length(it -> 'children'), it ? 'is_truncated'
                   from devart_private.children_in_short($1) it";
    for (more, is_truncated) in [(1000, false), (1, true)] {
        let adding = sqlx::query(add).bind(parent.task_id).bind(more);
        adding.execute(&db.owner).await?;
        let found: (i32, bool) = sqlx::query_as(summary)
            .bind(parent.task_id)
            .fetch_one(&db.owner)
            .await?;
        assert_eq!(found, (1000, is_truncated));
    }
    Ok(())
}

#[tokio::test]
async fn parent_gets_the_revision_note_of_its_child() -> Result<()> {
    let (db, agent, parent) = at_work().await?;
    let child = json!({
        "title": "deploy", "parent_task_id": parent.task_id, "needs_approval": true});
    let child = create(&db.owner, child).await?;
    wait_for(&db.owner, &parent, "await_children", "step => 'all'").await?;
    sqlx::query(
        "select devart.decide_approval(a.id, 'revise', 'say where') from devart.approvals a
         where a.subject_id = $1",
    )
    .bind(child)
    .execute(&db.owner)
    .await?;
    let again = next(&db, &agent).await?;
    assert_eq!(again.task_id, parent.task_id);
    let outcome = wait_for(&db.owner, &again, "await_children", "step => 'all'").await?;
    let told = &outcome.context("it is over")?["children"][0];
    assert_eq!(told["last_error"], "sent back: say where");
    Ok(())
}

#[tokio::test]
async fn concurrently_ending_children_still_wake_the_parent() -> Result<()> {
    last_children(Database::create().await?).await
}

/// The ends of the last two do not see each other: periodic work does.
pub async fn last_children(db: Database) -> Result<()> {
    let agent = db.agent(&[]).await?;
    let parent = create(&db.owner, json!({"title": "parent"})).await?;
    let held = next(&db, &agent).await?;
    after_children(&db, parent, 2).await?;
    wait_for(&db.owner, &held, "await_children", "step => null").await?;
    let (left, right) = (next(&db, &agent).await?, next(&db, &agent).await?);
    let (mut one, mut other) = (db.session().await?, db.session().await?);
    let mut first = one.begin().await?;
    complete(&mut *first, &left).await?;
    let second = tokio::spawn(async move { complete(&mut other, &right).await });
    db.commit_beside(first, second).await??;
    sqlx::query("update devart.task_waits set look_at = now()")
        .execute(&db.owner)
        .await?;
    db.maintain().await?;
    let status = status(&db.owner, parent).await?;
    ensure!(status == "TODO", "the parent was left behind: {status}");
    Ok(())
}

#[tokio::test]
async fn task_cannot_be_set_to_waiting_directly() -> Result<()> {
    let (db, _, held) = at_work().await?;
    let by_hand = sqlx::query("update devart.tasks set status = 'WAITING'")
        .execute(&db.owner)
        .await;
    assert!(refusal(by_hand).starts_with("A task cannot be set to WAITING directly"));
    let made = sqlx::query("insert into devart.tasks (title, status) values ('t', 'WAITING')")
        .execute(&db.owner)
        .await;
    assert_eq!(sqlstate(&made), "55000");
    let asked = sqlx::query("select devart_private.wake_task($1, '{}')").bind(held.task_id);
    asked.execute(&db.owner).await?;
    assert_eq!(
        status(&db.owner, held.task_id).await?,
        "IN_PROGRESS",
        "it did not wait"
    );
    Ok(())
}

#[tokio::test]
async fn waiting_task_can_be_cancelled_deleted_or_requeued() -> Result<()> {
    for (change, ends) in [
        ("select devart.cancel_task($1)", Some("CANCELLED")),
        (
            "update devart.tasks set status = 'TODO' where id = $1",
            Some("TODO"),
        ),
        ("select devart.delete_task($1)", None),
    ] {
        let (db, _, held) = at_work().await?;
        wait_for(&db.owner, &held, "await_event", "'e'").await?;
        sqlx::query(change)
            .bind(held.task_id)
            .execute(&db.owner)
            .await?;
        let waits: i64 = sqlx::query_scalar("select count(*) from devart.task_waits")
            .fetch_one(&db.owner)
            .await?;
        assert_eq!(waits, 0, "{change}");
        if let Some(ends) = ends {
            assert_eq!(status(&db.owner, held.task_id).await?, ends);
            let expected = ["TODO", "IN_PROGRESS", "WAITING", ends];
            assert_eq!(history(&db.owner, held.task_id).await?, expected);
        }
        assert_eq!(emit(&db.owner, "e", json!(1)).await?["woken"], 0);
    }
    Ok(())
}

/// Else each maintain() would try it again, and it would hold up the waits of others.
#[tokio::test]
async fn task_whose_voter_left_needs_approval_after_its_wait() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let task = create(&db.owner, json!({"title": "t", "needs_approval": true})).await?;
    let voter = db.person("supervisor").await?;
    sqlx::query("select devart.decide_approval(id, 'approve') from devart.approvals")
        .execute(&mut db.session_as(voter).await?)
        .await?;
    let held = next(&db, &agent).await?;
    sqlx::query("select devart.request_approval($1, $2, 'ls')")
        .bind(task)
        .bind(held.lease_token)
        .execute(&db.owner)
        .await?;
    sqlx::query("delete from devart.user_roles where user_id = $1")
        .bind(voter.id())
        .execute(&db.owner)
        .await?;
    sqlx::query("update devart.approvals set expires_at = now() where status = 'PENDING'")
        .execute(&db.owner)
        .await?;
    db.maintain().await?;
    assert_eq!(status(&db.owner, task).await?, "AWAITING_APPROVAL");
    let asked: Vec<String> =
        sqlx::query_scalar("select subject::text from devart.approvals where status = 'PENDING'")
            .fetch_all(&db.owner)
            .await?;
    assert_eq!(asked, ["task"]);
    assert!(!is_stuck(&db.owner).await?);
    Ok(())
}
