//! Why a task is not done, and which ones are stuck.

use std::panic::{AssertUnwindSafe, catch_unwind};

use anyhow::{Context, Result};
use devart_stack::cluster::ClusterOptions;
use serde_json::{Value, json};
use sqlx::PgPool;
use uuid::Uuid;

use super::{at_work, begin, complete, wait_for};
use crate::support::budget::{claim_funded, costly_task, service};
use crate::support::cluster::{self, DATABASE};
use crate::support::queue::{claim, claim_batch, create, create_many, expire_lease, fail, status};
use crate::support::{Database, run_sql};

async fn why(pool: &PgPool, task_id: Uuid) -> Result<Value> {
    Ok(sqlx::query_scalar("select devart.why($1)")
        .bind(task_id)
        .fetch_one(pool)
        .await?)
}

/// What the answer says, and the kinds of those who can move the task on.
async fn says(pool: &PgPool, task_id: Uuid) -> Result<(String, Vec<String>)> {
    let answer = why(pool, task_id).await?;
    let movers = answer["movers"].as_array().into_iter().flatten();
    let kinds = movers.map(|mover| mover["kind"].as_str().unwrap_or_default().to_owned());
    Ok((
        answer["why"].as_str().unwrap_or_default().to_owned(),
        kinds.collect(),
    ))
}

/// As no function and no statement does it: constraints keep them.
const FORGET_QUESTIONS: &str =
    "set session_replication_role = replica; delete from devart.approvals";

async fn cancel(pool: &PgPool, task_id: Uuid) -> Result<()> {
    sqlx::query("select devart.cancel_task($1)")
        .bind(task_id)
        .execute(pool)
        .await?;
    Ok(())
}

#[tokio::test]
async fn wait_cycle_outside_dependencies_is_reported() -> Result<()> {
    let (db, _, held) = at_work().await?;
    let task = async |title: &str, parent: Option<Uuid>, depends_on: Uuid| {
        let task = json!({"title": title, "parent_task_id": parent, "depends_on": [depends_on]});
        create(&db.owner, task).await
    };
    let between = task("between", None, held.task_id).await?;
    let child = task("child", Some(held.task_id), between).await?;
    wait_for(&db.owner, &held, "await_children", "step => null").await?;
    let stuck: Vec<(Uuid, String)> = sqlx::query_as("select task_id, problem from devart.stuck")
        .fetch_all(&db.owner)
        .await?;
    let problem = "it is waiting for a child task that depends on it";
    assert_eq!(stuck, [(held.task_id, problem.to_owned())]);
    for (task_id, words) in [
        (held.task_id, "One of them depends on this task"),
        (between, "This is a deadlock"),
        (child, "This is a deadlock"),
    ] {
        let (sentence, _) = says(&db.owner, task_id).await?;
        assert!(sentence.contains(words), "{sentence}");
    }
    // People open it. That its child ends with it does not wake the task.
    cancel(&db.owner, held.task_id).await?;
    for task_id in [held.task_id, between, child] {
        assert_eq!(status(&db.owner, task_id).await?, "CANCELLED");
    }
    Ok(())
}

#[tokio::test]
async fn each_state_says_what_it_waits_for_and_who_moves_it() -> Result<()> {
    let (db, agent, held) = at_work().await?;
    let expect = async |task_id: Uuid, words: &str, movers: &[&str]| -> Result<()> {
        let (sentence, kinds) = says(&db.owner, task_id).await?;
        assert!(
            sentence.contains(words),
            "{sentence:?} does not say {words:?}"
        );
        assert_eq!(kinds, movers, "{sentence}");
        Ok(())
    };
    begin(&db.owner, &held, "read", "pure").await?;
    expect(
        held.task_id,
        "is running it, attempt 1, step read",
        &["agent"],
    )
    .await?;
    let blocked = create(
        &db.owner,
        json!({"title": "b", "depends_on": [held.task_id]}),
    )
    .await?;
    expect(blocked, "Waiting for a task to finish.", &["task"]).await?;
    let asking = create(&db.owner, json!({"title": "a", "needs_approval": true})).await?;
    expect(asking, "Waiting for approval: 0 of 1 votes", &["people"]).await?;
    let later = json!({"title": "l", "run_at": "2999-01-01T00:00:00Z"});
    let later = create(&db.owner, later).await?;
    expect(
        later,
        "Scheduled to start at 2999-01-01 00:00 UTC",
        &["time"],
    )
    .await?;
    let mut session = db.session_as(agent.caller()).await?;
    sqlx::query("select devart.agent_heartbeat()")
        .execute(&mut session)
        .await?;
    let ready = create(&db.owner, json!({"title": "r"})).await?;
    expect(ready, "next available agent", &["agent"]).await?;
    let odd = json!({"title": "o", "required_capabilities": ["magic"]});
    let odd = create(&db.owner, odd).await?;
    expect(
        odd,
        "no online agent has the required capabilities: magic",
        &[],
    )
    .await?;
    let model = service(&db.owner, "model", "1").await?;
    let costly = costly_task(&db.owner, "costly", model, "5").await?;
    sqlx::query("update devart.tasks set priority = 'CRITICAL' where id = $1")
        .bind(costly)
        .execute(&db.owner)
        .await?;
    claim_funded(&db.owner, agent.id, 1).await?;
    expect(costly, "Waiting for budget", &["people", "money"]).await?;
    complete(&db.owner, &held, "read", json!(1)).await?;
    wait_for(&db.owner, &held, "await_event", "'paid', '2999-01-01', '7'").await?;
    expect(
        held.task_id,
        "the event paid 7, until 2999-01-01 00:00 UTC",
        &["event", "time"],
    )
    .await?;
    sqlx::query("select devart.pause('task', $1, 'not now')")
        .bind(held.task_id)
        .execute(&db.owner)
        .await?;
    expect(
        held.task_id,
        "It is paused: not now. Waiting for",
        &["people", "event", "time"],
    )
    .await?;
    sqlx::query("select devart.cancel_task($1, 'done with it')")
        .bind(held.task_id)
        .execute(&db.owner)
        .await?;
    expect(held.task_id, "It was cancelled: done with it.", &["people"]).await?;
    Ok(())
}

#[tokio::test]
async fn task_that_only_paused_agents_can_claim_waits_for_a_user() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let task = create(&db.owner, json!({"title": "t"})).await?;
    let says_after = async |sql: &'static str| -> Result<(String, Vec<String>)> {
        let query = sqlx::query(sql).bind(agent.id);
        query.execute(&db.owner).await?;
        says(&db.owner, task).await
    };
    let free = "Queued for the next available agent.";
    let paused = "Queued, but every agent that could claim it is paused.";
    for (change, sentence, mover) in [
        ("select devart.agent_heartbeat($1)", free, "agent"),
        ("select devart.pause('agent', $1)", paused, "people"),
        ("select devart.resume('agent', $1)", free, "agent"),
    ] {
        let expected = (sentence.to_owned(), vec![mover.to_owned()]);
        assert_eq!(says_after(change).await?, expected, "{change}");
    }
    assert_eq!(why(&db.owner, task).await?["starved_since"], Value::Null);
    Ok(())
}

#[tokio::test]
async fn task_declined_by_all_online_agents_waits_for_its_next_offer() -> Result<()> {
    let db = Database::create().await?;
    let (agent, away) = (db.agent(&[]).await?, db.agent(&[]).await?);
    let is_there = "select devart.agent_heartbeat($1)";
    sqlx::query(is_there)
        .bind(agent.id)
        .execute(&db.owner)
        .await?;
    let task = create(&db.owner, json!({"title": "t"})).await?;
    let held = claim(&db.owner, agent.id).await?.expect("a task");
    sqlx::query("select devart.decline_task($1, $2, 'busy', for_now => true)")
        .bind(task)
        .bind(held.lease_token)
        .execute(&db.owner)
        .await?;
    // So that it is not over while this looks.
    sqlx::query("update devart_private.declined_tasks set until = now() + interval '1 hour'")
        .execute(&db.owner)
        .await?;
    let (sentence, movers) = says(&db.owner, task).await?;
    let expected =
        "Queued, but every agent that could claim it has declined it. It will be offered again at ";
    assert!(sentence.starts_with(expected), "{sentence}");
    assert_eq!(movers, ["time"]);
    sqlx::query(is_there)
        .bind(away.id)
        .execute(&db.owner)
        .await?;
    let free = "Queued for the next available agent.";
    let expected = (free.to_owned(), vec!["agent".to_owned()]);
    assert_eq!(says(&db.owner, task).await?, expected);
    Ok(())
}

const AT_LIMIT: &str =
    "Queued, but every agent that could claim it is at the limit of running tasks";
const RAISE_IT: &str = "An admin can raise the limit in the console's Settings, or with: \
    devart settings set max_tasks_in_hand NUMBER";

/// An agent that has claimed so many new tasks, and has sent no heartbeat.
async fn running(db: &Database, name: &str, tasks: i32) -> Result<Uuid> {
    let id = sqlx::query_scalar("select (devart.register_agent($1) ->> 'id')::uuid")
        .bind(name)
        .fetch_one(&db.owner)
        .await?;
    create_many(&db.owner, tasks).await?;
    claim_batch(&db.owner, id, tasks).await?;
    Ok(id)
}

#[tokio::test]
async fn the_limit_of_running_tasks_is_the_reason_while_no_agent_has_room() -> Result<()> {
    let db = Database::create().await?;
    db.set("max_tasks_in_hand", json!(2)).await?;
    let (full, other) = (
        running(&db, "full", 2).await?,
        running(&db, "other", 1).await?,
    );
    let task = create(&db.owner, json!({"title": "t"})).await?;
    let limited: &str = &format!("{AT_LIMIT} (2 per agent): full has 2. {RAISE_IT}");
    let free = "Queued for the next available agent.";
    let beat = "select devart.agent_heartbeat($1)";
    let pause = "select devart.pause('agent', $1)";
    let resume = "select devart.resume('agent', $1)";
    let go_offline = "update devart.agents set status = 'OFFLINE' where id = $1";
    let decline = "insert into devart_private.declined_tasks
        select id, $1, now() + interval '1 hour' from devart.tasks where status = 'TODO'";
    let paused = "Queued, but every agent that could claim it is paused.";
    assert_eq!(
        says(&db.owner, task).await?.0,
        limited,
        "without heartbeats"
    );
    for (change, agent, sentence, movers) in [
        (beat, full, limited, vec![full]),
        (pause, full, paused, vec![]),
        (resume, full, limited, vec![full]),
        (go_offline, full, "Queued, but no agent is online.", vec![]),
        (beat, full, limited, vec![full]),
        (beat, other, free, vec![other]),
        (pause, other, limited, vec![full]),
        (resume, other, free, vec![other]),
        (decline, other, limited, vec![full]),
    ] {
        sqlx::query(change).bind(agent).execute(&db.owner).await?;
        let answer = why(&db.owner, task).await?;
        assert_eq!(answer["why"], sentence, "{change}");
        let named = answer["movers"].as_array().context("movers")?;
        let named: Vec<&Value> = named.iter().filter_map(|it| it.get("id")).collect();
        assert_eq!(json!(named), json!(movers), "{change}");
    }
    let odd = json!({"title": "o", "required_capabilities": ["magic"]});
    let (sentence, _) = says(&db.owner, create(&db.owner, odd).await?).await?;
    assert!(sentence.contains("required capabilities"), "{sentence}");
    db.set("max_tasks_in_hand", json!(3)).await?;
    assert_eq!(says(&db.owner, task).await?.0, free);
    Ok(())
}

#[tokio::test]
async fn users_learn_which_agents_are_at_the_limit_and_agents_do_not() -> Result<()> {
    let (db, asking, held) = at_work().await?;
    for (name, tasks) in [("a", 2), ("b", 3), ("c", 2)] {
        running(&db, name, tasks).await?;
    }
    db.set("max_tasks_in_hand", json!(1)).await?;
    let mut agent = db.session_as(asking.caller()).await?;
    let create_child = "select (devart.create_task('child', parent_task_id => $1)).id";
    let child: Uuid = sqlx::query_scalar(create_child)
        .bind(held.task_id)
        .fetch_one(&mut agent)
        .await?;
    let ask = || sqlx::query_scalar::<_, Value>("select devart.why($1)").bind(child);

    let mut viewer = db.session_as(db.person("viewer").await?).await?;
    let answer = ask().fetch_one(&mut viewer).await?;
    let agents = "(1 per agent): b has 3, a has 2, c has 2, and 1 more";
    assert_eq!(answer["why"], format!("{AT_LIMIT} {agents}. {RAISE_IT}"));
    assert_eq!(answer["movers"].as_array().map(Vec::len), Some(4));

    let answer = ask().fetch_one(&mut agent).await?;
    assert_eq!(answer["why"], format!("{AT_LIMIT}. {RAISE_IT}"));
    assert_eq!(answer["movers"].as_array().map(Vec::len), Some(1));
    assert_eq!(answer["movers"][0]["id"], json!(asking.id));
    Ok(())
}

#[tokio::test]
async fn a_failed_task_says_its_error_and_a_retry_its_time() -> Result<()> {
    let (db, _, held) = at_work().await?;
    fail(&db.owner, &held, true).await?;
    assert!(
        says(&db.owner, held.task_id)
            .await?
            .0
            .starts_with("The last attempt failed. Next retry at")
    );
    let (db, _, held) = at_work().await?;
    fail(&db.owner, &held, false).await?;
    let expected = "It failed permanently: it broke. You can retry it.";
    assert_eq!(says(&db.owner, held.task_id).await?.0, expected);
    Ok(())
}

#[tokio::test]
async fn tasks_that_no_online_agent_can_claim_alert_once() -> Result<()> {
    let db = Database::create().await?;
    db.set("outbox_topics", json!(["telegram.alert"])).await?;
    let odd = json!({"title": "o", "required_capabilities": ["magic"]});
    let task = create(&db.owner, odd).await?;
    sqlx::query("update devart.tasks set ready_at = now() - interval '11 minutes'")
        .execute(&db.owner)
        .await?;
    for _ in 0..2 {
        sqlx::query("update devart_private.lanes set used_at = now() - interval '2 minutes'")
            .execute(&db.owner)
            .await?;
        db.maintain().await?;
    }
    assert!(why(&db.owner, task).await?["starved_since"].is_string());
    let told: Vec<Value> = sqlx::query_scalar(
        "select payload from devart_private.outbox where payload ->> 'kind' = 'tasks_starve'",
    )
    .fetch_all(&db.owner)
    .await?;
    assert_eq!(told.len(), 1);
    assert_eq!(told[0]["capabilities"], json!(["magic"]));
    Ok(())
}

#[tokio::test]
async fn task_that_nothing_can_advance_is_stuck() -> Result<()> {
    let (db, _, held) = at_work().await?;
    let problems = async || -> Result<Vec<String>> {
        Ok(
            sqlx::query_scalar("select problem from devart.stuck order by problem")
                .fetch_all(&db.owner)
                .await?,
        )
    };
    let asking = create(&db.owner, json!({"title": "a", "needs_approval": true})).await?;
    assert_eq!(problems().await?, [""; 0]);
    run_sql(&mut db.session().await?, FORGET_QUESTIONS.to_owned()).await?;
    expire_lease(&db.owner, held.task_id).await?;
    assert_eq!(
        problems().await?,
        ["it is awaiting approval, but has no pending request"]
    );
    sqlx::query(
        "update devart.tasks set lease_expires_at = now() - interval '1 hour' where id = $1",
    )
    .bind(held.task_id)
    .execute(&db.owner)
    .await?;
    assert_eq!(problems().await?.len(), 2);
    db.maintain().await?;
    assert_eq!(problems().await?.len(), 1, "maintain() takes it back");
    cancel(&db.owner, asking).await?;
    assert_eq!(problems().await?, [""; 0], "people can end the other");
    Ok(())
}

#[tokio::test]
async fn overdue_approval_that_is_still_open_is_stuck() -> Result<()> {
    let db = Database::create().await?;
    create(&db.owner, json!({"title": "asks", "needs_approval": true})).await?;
    sqlx::query("update devart.approvals set expires_at = now() - interval '10 minutes'")
        .execute(&db.owner)
        .await?;
    let stuck: Vec<String> = sqlx::query_scalar("select problem from devart.stuck")
        .fetch_all(&db.owner)
        .await?;
    assert_eq!(
        stuck,
        ["its approval request expired, but it is still waiting"]
    );
    Ok(())
}

/// Each database of a test is asked when it goes, and each server that a test has to itself.
#[tokio::test]
async fn a_test_that_leaves_a_stuck_task_fails() -> Result<()> {
    let db = Database::create().await?;
    create(&db.owner, json!({"title": "asks", "needs_approval": true})).await?;
    run_sql(&mut db.session().await?, FORGET_QUESTIONS.to_owned()).await?;
    fails_as_it_goes(db)?;
    let server = cluster::own(ClusterOptions::for_tests())?;
    let ask = "select devart.create_task('asks', needs_approval => true)";
    server.psql(DATABASE, &format!("{ask}; {FORGET_QUESTIONS}"))?;
    fails_as_it_goes(server)
}

fn fails_as_it_goes<T>(left: T) -> Result<()> {
    let failed = catch_unwind(AssertUnwindSafe(|| drop(left)));
    let told = failed.expect_err("it is stuck");
    let told = told.downcast_ref::<String>().context("words")?;
    let expected = "asks, AWAITING_APPROVAL: it is awaiting approval, but has no pending request";
    assert!(told.contains(expected), "{told}");
    Ok(())
}
