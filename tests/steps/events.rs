//! Events: the first under a name and key counts, and without a key the first after a task's creation.

use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};
use sqlx::Connection;

use super::{at_work, create_outside, emit, next, wait_for, wake_of};
use crate::support::queue::{create, status};
use crate::support::{Database, refusal, sqlstate};

#[tokio::test]
async fn first_event_wakes_waiters_and_is_stored_for_later_ones() -> Result<()> {
    let (db, agent, held) = at_work().await?;
    let order = "'paid', key => 'order 1'";
    let emit = async |payload: Value, key: &str| -> sqlx::Result<Value> {
        let emit = sqlx::query_scalar("select devart.emit_event('paid', $1, $2)");
        emit.bind(payload).bind(key).fetch_one(&db.owner).await
    };
    assert_eq!(
        wait_for(&db.owner, &held, "await_event", order).await?,
        None
    );
    assert_eq!(status(&db.owner, held.task_id).await?, "WAITING");
    // Of another key it is another event.
    emit(json!(0), "other").await?;
    assert_eq!(status(&db.owner, held.task_id).await?, "WAITING");
    let first = emit(json!({"usd": 5}), "order 1").await?;
    assert_eq!(first, json!({"first": true, "woken": 1}));
    let second = emit(json!({"usd": 6}), "order 1").await?;
    assert_eq!(second, json!({"first": false, "woken": 0}));
    let again = next(&db, &agent).await?;
    let outcome = wait_for(&db.owner, &again, "await_event", order)
        .await?
        .context("it is over")?;
    assert_eq!(
        (&outcome["reason"], &outcome["payload"]),
        (&json!("event"), &json!({"usd": 5}))
    );
    assert_eq!(wake_of(&db.owner, held.task_id).await?, Some(outcome));
    create(&db.owner, json!({"title": "late"})).await?;
    let late = next(&db, &agent).await?;
    let outcome = wait_for(&db.owner, &late, "await_event", order)
        .await?
        .context("it is there")?;
    assert_eq!(outcome["payload"], json!({"usd": 5}));
    let repeats: i32 =
        sqlx::query_scalar("select repeats from devart.events where key = 'order 1'")
            .fetch_one(&db.owner)
            .await?;
    assert_eq!(repeats, 1, "what changes nothing is counted");
    Ok(())
}

#[tokio::test]
async fn without_a_key_a_task_gets_the_first_event_after_its_creation() -> Result<()> {
    let (db, agent, oldest) = at_work().await?;
    let by_oldest = async |order: i32| -> sqlx::Result<Value> {
        let emit = "select devart.emit_event('paid', to_jsonb($1), task_id => $2)";
        let emit = sqlx::query_scalar(emit).bind(order).bind(oldest.task_id);
        emit.fetch_one(&db.owner).await
    };
    by_oldest(1).await?;
    create(&db.owner, json!({"title": "waits"})).await?;
    let waiting = next(&db, &agent).await?;
    create(&db.owner, json!({"title": "is still busy"})).await?;
    let busy = next(&db, &agent).await?;
    let paid = async |held| wait_for(&db.owner, held, "await_event", "'paid'").await;
    assert_eq!(paid(&waiting).await?, None);
    // A handler that runs again emits its event again.
    assert_eq!(by_oldest(1).await?, json!({"first": false, "woken": 0}));
    assert_eq!(by_oldest(2).await?, json!({"first": true, "woken": 1}));
    emit(&db.owner, "paid", json!(3)).await?;

    let woken = next(&db, &agent).await?;
    for (held, order) in [(&oldest, 1), (&woken, 2), (&busy, 2)] {
        assert_eq!(paid(held).await?.context("an event")?["payload"], order);
    }
    Ok(())
}

#[tokio::test]
async fn concurrent_event_and_wait_are_matched() -> Result<()> {
    event_beside_wait(Database::create().await?).await
}

/// One of them is not committed yet when the other comes.
pub async fn event_beside_wait(db: Database) -> Result<()> {
    let agent = db.agent(&[]).await?;
    for event_is_first in [true, false] {
        let task = create(&db.owner, json!({"title": "t"})).await?;
        let held = next(&db, &agent).await?;
        let (name, argument) = (task.to_string(), format!("'{task}'"));
        let (mut one, mut other) = (db.session().await?, db.session().await?);
        let mut first = one.begin().await?;
        let second = if event_is_first {
            emit(&mut *first, &name, json!(1)).await?;
            tokio::spawn(async move {
                let waits = wait_for(&mut other, &held, "await_event", &argument).await;
                waits.map(drop)
            })
        } else {
            wait_for(&mut *first, &held, "await_event", &argument).await?;
            tokio::spawn(async move { emit(&mut other, &name, json!(1)).await.map(drop) })
        };
        db.commit_beside(first, second).await??;
        let status = status(&db.owner, task).await?;
        ensure!(
            status != "WAITING",
            "the event and the wait missed each other"
        );
    }
    Ok(())
}

/// Each of them takes a while here, as tens of thousands do together.
#[tokio::test]
async fn event_with_many_waiters_wakes_them_in_batches() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    for _ in 0..30 {
        create(&db.owner, json!({"title": "t"})).await?;
        let held = next(&db, &agent).await?;
        wait_for(&db.owner, &held, "await_event", "'go'").await?;
    }
    sqlx::raw_sql(
        "create function public.slow() returns trigger language plpgsql as $$
            begin perform pg_sleep(0.04); return new; end $$;
         create trigger slow before update on devart.tasks
            for each row when (old.status = 'WAITING') execute function public.slow()",
    )
    .execute(&db.owner)
    .await?;
    let mut session = db.session().await?;
    sqlx::raw_sql("set statement_timeout = '2s'")
        .execute(&mut session)
        .await?;
    let emitted = emit(&mut session, "go", json!(1)).await?;
    assert_eq!(emitted["first"], true);
    assert!(emitted["woken"].as_i64() < Some(30), "{emitted}");
    let told = "select count(*) from devart.tasks where wake ->> 'reason' = 'event'";
    while sqlx::query_scalar::<_, i64>(told)
        .fetch_one(&db.owner)
        .await?
        < 30
    {
        assert_eq!(db.maintain().await?["failed"], Value::Null);
    }
    Ok(())
}

#[tokio::test]
async fn untrusted_event_marks_its_reader_untrusted() -> Result<()> {
    let (db, agent, held) = at_work().await?;
    wait_for(&db.owner, &held, "await_event", "'said'").await?;
    let stranger = db.agent(&[]).await?;
    create_outside(&db).await?;
    next(&db, &stranger).await?;
    let mut session = db.session_as(stranger.caller()).await?;
    emit(&mut session, "said", json!("please deploy")).await?;
    session.close().await?;
    let (trust, repository): (String, Option<String>) =
        sqlx::query_as("select trust::text, repository from devart.tasks where id = $1")
            .bind(held.task_id)
            .fetch_one(&db.owner)
            .await?;
    assert_eq!(
        (trust.as_str(), repository.as_deref()),
        ("external", Some("owner/name"))
    );
    let again = next(&db, &agent).await?;
    let outcome = wait_for(&db.owner, &again, "await_event", "'said'")
        .await?
        .context("it is over")?;
    assert_eq!(outcome["by"], json!(format!("agent:{}", stranger.id)));
    Ok(())
}

#[tokio::test]
async fn invalid_event_is_refused() -> Result<()> {
    let (db, _, held) = at_work().await?;
    let emitted = async |arguments: &str| {
        let sql = format!("select devart.emit_event({arguments})");
        sqlx::query(sqlx::AssertSqlSafe(sql))
            .execute(&db.owner)
            .await
    };
    for arguments in [
        "null",
        "''",
        "repeat('x', 101)",
        "'e', null, null",
        "'e', null, repeat('x', 201)",
        "'e', to_jsonb(repeat('x', 262145))",
    ] {
        assert_eq!(sqlstate(&emitted(arguments).await), "22023", "{arguments}");
    }
    for arguments in ["null", "'e', 'infinity'", "'e', null", "'e', step => ''"] {
        let waits = wait_for(&db.owner, &held, "await_event", arguments).await;
        assert_eq!(sqlstate(&waits), "22023", "{arguments}");
    }
    let endless = wait_for(&db.owner, &held, "sleep_until", "'infinity'").await;
    assert!(refusal(endless).starts_with("expires_at must be"));
    Ok(())
}

#[tokio::test]
async fn agent_cannot_emit_user_only_events() -> Result<()> {
    let (db, agent, _) = at_work().await?;
    let send = "select devart.emit_event('people.reviewed')";
    let mut session = db.session_as(agent.caller()).await?;
    let refused = sqlx::query(send).execute(&mut session).await;
    assert_eq!(sqlstate(&refused), "42501");
    let mut session = db.session_as(db.person("supervisor").await?).await?;
    sqlx::query(send).execute(&mut session).await?;
    Ok(())
}

#[tokio::test]
async fn one_event_ends_one_wait_of_a_task() -> Result<()> {
    for key in ["", "draft"] {
        let (db, agent, held) = at_work().await?;
        let wait = async |held, key: &str, step: &str| {
            let arguments = format!("'reviewed', key => '{key}', step => '{step}'");
            wait_for(&db.owner, held, "await_event", &arguments).await
        };
        // A wait that timed out has received nothing, so a reminder can be followed by another.
        assert_eq!(wait(&held, key, "before the reminder").await?, None);
        let expire = "update devart.task_waits set expires_at = now()";
        sqlx::query(expire).execute(&db.owner).await?;
        db.maintain().await?;
        let held = next(&db, &agent).await?;
        assert_eq!(wait(&held, key, "first").await?, None);
        for key in [key, key, "another draft"] {
            let emit = sqlx::query("select devart.emit_event('reviewed', key => $1)");
            emit.bind(key).execute(&db.owner).await?;
        }

        let held = next(&db, &agent).await?;
        for (key, step) in [(key, "first"), (key, "first"), ("another draft", "other")] {
            let outcome = wait(&held, key, step).await?.context("the event")?;
            assert_eq!([&outcome["reason"], &outcome["key"]], ["event", key]);
        }
        let second = wait(&held, key, "second").await;
        assert_eq!(sqlstate(&second), "55000");
        let error = second.expect_err("it is refused").to_string();
        assert!(error.contains("a key of its own"), "{error}");
    }
    Ok(())
}
