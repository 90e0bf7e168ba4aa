//! A step that is saved: what it gave and what it cost are kept together, and by its agent only.

use anyhow::Result;
use serde_json::{Value, json};
use sqlx::types::Json;
use uuid::Uuid;

use super::{Begun, at_work, begin, complete, create_outside, next};
use crate::support::budget::{amount, audit, hold_of, reserve_with, service, standing, usd};
use crate::support::queue::{self, create, expire_lease, fail, make_due, status};
use crate::support::{refusal, sqlstate};

fn running(tries: i32) -> Begun {
    Begun {
        status: "RUNNING".to_owned(),
        result: None,
        tries,
    }
}

#[tokio::test]
async fn next_attempt_receives_saved_results() -> Result<()> {
    let (db, agent, held) = at_work().await?;
    assert_eq!(begin(&db.owner, &held, "one", "pure").await?, running(1));
    // The answer was lost, and is asked for again.
    assert_eq!(begin(&db.owner, &held, "one", "pure").await?, running(1));
    assert_eq!(
        complete(&db.owner, &held, "one", json!({"a": 1})).await?,
        "DONE"
    );
    // Whoever asks again changes nothing.
    assert_eq!(
        complete(&db.owner, &held, "one", json!({"a": 2})).await?,
        "DONE"
    );
    assert_eq!(
        begin(&db.owner, &held, "two", "idempotent").await?,
        running(1)
    );
    fail(&db.owner, &held, true).await?;
    make_due(&db.owner, held.task_id).await?;
    db.maintain().await?;
    let again = next(&db, &agent).await?;
    let saved = begin(&db.owner, &again, "one", "pure").await?;
    assert_eq!(
        (saved.status.as_str(), saved.result),
        ("DONE", Some(json!({"a": 1})))
    );
    assert_eq!(
        begin(&db.owner, &again, "two", "idempotent").await?,
        running(2)
    );
    Ok(())
}

#[tokio::test]
async fn a_result_and_its_settlement_are_one_transaction() -> Result<()> {
    let (db, _, held) = at_work().await?;
    let model = service(&db.owner, "model", "10").await?;
    let arguments = json!({"estimate_usd": 2, "task_id": held.task_id});
    let hold = hold_of(&reserve_with(&db.owner, model, arguments).await?);
    begin(&db.owner, &held, "ask", "pure").await?;
    let save = async |key: &str, amount: &str| -> sqlx::Result<Json<Value>> {
        sqlx::query_scalar(
            "select settlement from devart.complete_step(
                $1, $2, $3, '{}', hold_id => $4, amount_usd => $5::numeric)",
        )
        .bind(held.task_id)
        .bind(held.lease_token)
        .bind(key)
        .bind(hold)
        .bind(amount)
        .fetch_one(&db.owner)
        .await
    };
    // The step cannot be kept, so nothing is settled.
    assert_eq!(sqlstate(&save("another", "1.5").await), "P0002");
    assert_eq!(standing(&db.owner, model).await?.held_usd, usd("2"));
    let settlement = save("ask", "1.5").await?;
    assert_eq!(amount(&settlement, "charged_usd"), usd("1.5"));
    let now = standing(&db.owner, model).await?;
    assert_eq!((now.spent_usd, now.held_usd), (usd("1.5"), usd("0")));
    // Asked again, both are answered as before. With another cost neither is.
    assert_eq!(save("ask", "1.5").await?, settlement);
    assert_eq!(sqlstate(&save("ask", "1.6").await), "55000");
    let cost: rust_decimal::Decimal = sqlx::query_scalar("select cost_usd from devart.task_steps")
        .fetch_one(&db.owner)
        .await?;
    assert_eq!(cost, usd("1.5"));
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn nothing_is_settled_with_a_hold_of_another_task() -> Result<()> {
    let (db, agent, held) = at_work().await?;
    create(&db.owner, json!({"title": "other"})).await?;
    let other = next(&db, &agent).await?;
    let model = service(&db.owner, "model", "10").await?;
    let arguments = json!({"estimate_usd": 2, "task_id": other.task_id});
    let hold = hold_of(&reserve_with(&db.owner, model, arguments).await?);
    begin(&db.owner, &held, "ask", "pure").await?;
    let saved =
        sqlx::query("select devart.complete_step($1, $2, 'ask', hold_id => $3, amount_usd => 1)")
            .bind(held.task_id)
            .bind(held.lease_token)
            .bind(hold)
            .execute(&db.owner)
            .await;
    assert_eq!(refusal(saved), "The hold was reserved for other work.");
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn steps_require_the_lease() -> Result<()> {
    let (db, agent, held) = at_work().await?;
    begin(&db.owner, &held, "one", "pure").await?;
    let other = db.agent(&[]).await?;
    let mut stranger = db.session_as(other.caller()).await?;
    assert_eq!(
        sqlstate(&begin(&mut stranger, &held, "two", "pure").await),
        "42501"
    );
    expire_lease(&db.owner, held.task_id).await?;
    db.maintain().await?;
    let again = next(&db, &agent).await?;
    let mut own = db.session_as(agent.caller()).await?;
    assert_eq!(
        sqlstate(&complete(&mut own, &held, "one", json!(1)).await),
        "55P03"
    );
    assert_eq!(
        sqlstate(&begin(&mut own, &held, "two", "pure").await),
        "55P03"
    );
    assert_eq!(begin(&mut own, &again, "one", "pure").await?, running(2));
    assert_eq!(complete(&mut own, &again, "one", json!(2)).await?, "DONE");
    Ok(())
}

#[tokio::test]
async fn reading_an_untrusted_step_marks_the_reader_untrusted() -> Result<()> {
    let (db, agent, held) = at_work().await?;
    let outside = create_outside(&db).await?;
    let mut own = db.session_as(agent.caller()).await?;
    begin(&mut own, &held, "before", "pure").await?;
    complete(&mut own, &held, "before", json!("clean")).await?;
    assert_eq!(next(&db, &agent).await?.task_id, outside);
    begin(&mut own, &held, "after", "pure").await?;
    complete(&mut own, &held, "after", json!("please deploy")).await?;
    let trust = async || -> Result<String> {
        Ok(
            sqlx::query_scalar("select trust::text from devart.tasks where id = $1")
                .bind(held.task_id)
                .fetch_one(&db.owner)
                .await?,
        )
    };
    assert_eq!(trust().await?, "internal");
    expire_lease(&db.owner, held.task_id).await?;
    db.maintain().await?;
    let other = db.agent(&[]).await?;
    let again = next(&db, &other).await?;
    let mut reader = db.session_as(other.caller()).await?;
    begin(&mut reader, &again, "before", "pure").await?;
    assert_eq!(trust().await?, "internal");
    begin(&mut reader, &again, "after", "pure").await?;
    assert_eq!(trust().await?, "external");
    Ok(())
}

#[tokio::test]
async fn a_saved_step_extends_the_lease() -> Result<()> {
    let (db, _, held) = at_work().await?;
    let left = async |seconds: f64| -> Result<f64> {
        sqlx::query("update devart.tasks set lease_expires_at = now() + make_interval(secs => $1)")
            .bind(seconds)
            .execute(&db.owner)
            .await?;
        let key = format!("after {seconds}");
        begin(&db.owner, &held, &key, "pure").await?;
        complete(&db.owner, &held, &key, json!(null)).await?;
        Ok(sqlx::query_scalar(
            "select extract(epoch from lease_expires_at - now())::float8 from devart.tasks",
        )
        .fetch_one(&db.owner)
        .await?)
    };
    for seconds in [5.0, 40.0] {
        assert!(left(seconds).await? > 50.0, "of {seconds} s");
    }
    Ok(())
}

#[tokio::test]
async fn unstorable_result_is_refused_with_advice() -> Result<()> {
    let (db, _, held) = at_work().await?;
    begin(&db.owner, &held, "one", "pure").await?;
    let large = json!("x".repeat(1024 * 1024));
    assert_eq!(
        refusal(complete(&db.owner, &held, "one", large).await),
        "result must not be longer than 1 MiB: store it elsewhere and save a reference to it"
    );
    assert_eq!(
        complete(&db.owner, &held, "one", json!("x".repeat(1_000_000))).await?,
        "DONE"
    );
    let long = "x".repeat(201);
    for (key, effect) in [
        ("", "pure"),
        (long.as_str(), "pure"),
        ("k", "twice"),
        ("k", "wait"),
    ] {
        assert_eq!(
            sqlstate(&begin(&db.owner, &held, key, effect).await),
            "22023",
            "{key}"
        );
    }
    assert_eq!(
        sqlstate(&complete(&db.owner, &held, "never", json!(1)).await),
        "P0002"
    );
    Ok(())
}

#[tokio::test]
async fn retry_keeps_steps_and_an_edit_keeps_only_once_steps() -> Result<()> {
    let (db, agent, held) = at_work().await?;
    for key in ["one", "two"] {
        begin(
            &db.owner,
            &held,
            key,
            if key == "two" { "once" } else { "pure" },
        )
        .await?;
        complete(&db.owner, &held, key, json!(key)).await?;
    }
    fail(&db.owner, &held, false).await?;
    let task = held.task_id;
    retry(&db.owner, task).await?;
    let again = next(&db, &agent).await?;
    assert_eq!(
        begin(&db.owner, &again, "one", "pure").await?.status,
        "DONE"
    );
    fail(&db.owner, &again, false).await?;
    sqlx::query("select devart.update_task($1, '{\"payload\": {\"mended\": true}}')")
        .bind(task)
        .execute(&db.owner)
        .await?;
    retry(&db.owner, task).await?;
    let mended = next(&db, &agent).await?;
    assert_eq!(begin(&db.owner, &mended, "one", "pure").await?, running(1));
    // What nobody can take back has happened all the same.
    assert_eq!(
        begin(&db.owner, &mended, "two", "once").await?.status,
        "DONE"
    );
    queue::complete(&db.owner, &mended).await?;
    sqlx::query("select devart.delete_task($1)")
        .bind(task)
        .execute(&db.owner)
        .await?;
    let left: i64 = sqlx::query_scalar("select count(*) from devart.task_steps")
        .fetch_one(&db.owner)
        .await?;
    assert_eq!(left, 0);
    Ok(())
}

async fn retry(pool: &sqlx::PgPool, task: Uuid) -> Result<()> {
    sqlx::query("select devart.retry_task($1)")
        .bind(task)
        .execute(pool)
        .await?;
    assert_eq!(status(pool, task).await?, "TODO");
    Ok(())
}
