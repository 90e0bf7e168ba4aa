//! A call whose caller gives no estimate is held at what such calls cost lately
//! (sql/idempotent/money/money_estimates.sql).

use anyhow::Result;
use rust_decimal::Decimal;
use serde_json::{Value, json};
use sqlx::Connection;
use uuid::Uuid;

use crate::support::api::Api;
use crate::support::budget::add_up;
use crate::support::budget::{
    amount, audit, charge, charge_spent, expire, hold_of, reserve, reserve_with, service, settle,
    usd,
};
use crate::support::queue::{claim, create};
use crate::support::{Database, sqlstate};
use crate::workflows::{World, template};

/// What is held for a call of the service, for a task or none, that nobody estimated.
async fn unestimated(db: &Database, id: Uuid, task_id: Option<Uuid>) -> Result<Value> {
    Ok(reserve_with(&db.owner, id, json!({"task_id": task_id})).await?)
}

/// Lets the next maintain() reckon again, with all of the ledger.
async fn reckon(db: &Database) -> Result<()> {
    add_up(&db.owner).await;
    sqlx::query("delete from devart_private.estimate_runs")
        .execute(&db.owner)
        .await?;
    assert!(db.maintain().await?["estimates_reckoned"].as_i64() > Some(0));
    Ok(())
}

async fn set_floor(db: &Database, id: Uuid, floor: Value) -> sqlx::Result<()> {
    sqlx::query("select devart.update_service($1, $2)")
        .bind(id)
        .bind(json!({"estimate_floor_usd": floor}))
        .execute(&db.owner)
        .await
        .map(drop)
}

#[tokio::test]
async fn request_without_history_or_floor_is_refused_without_approval() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let id = service(&db.owner, "model", "100").await?;
    db.maintain().await?;
    let refused = unestimated(&db, id, None).await?;
    assert_eq!(
        (&refused["admitted"], &refused["code"]),
        (&json!(false), &json!("no_estimate"))
    );
    assert_eq!(amount(&refused, "remaining_usd"), usd("100"));
    let unknown = unestimated(&db, Uuid::now_v7(), None).await;
    assert!(unknown.is_err(), "no such service");

    let task = create(&db.owner, json!({"title": "t"})).await?;
    claim(&db.owner, agent.id).await?;
    let api = Api::start(&db).await?;
    let dispatch = json!({"service_id": id, "task_id": task});
    let answer = api
        .client(agent.caller())
        .post("/api/tasks/dispatch", dispatch)
        .await?;
    assert_eq!(answer.problem(402), "no_estimate");
    assert_eq!(answer.body["task_status"], Value::Null);

    for (floor, expected) in [(0.5, "0.5"), (1e-7, "0.000001")] {
        set_floor(&db, id, json!(floor)).await?;
        let held = unestimated(&db, id, Some(task)).await?;
        assert_eq!(amount(&held, "held_usd"), usd(expected));
    }
    for floor in [json!("NaN"), json!(1e12)] {
        assert_eq!(sqlstate(&set_floor(&db, id, floor).await), "22023");
    }
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn estimate_covers_the_p95_cost() -> Result<()> {
    let db = Database::create().await?;
    let id = service(&db.owner, "model", "1000").await?;
    for cost in 1..=20 {
        charge(&db.owner, id, &cost.to_string(), None).await?;
    }
    reckon(&db).await?;
    let held = unestimated(&db, id, None).await?;
    assert_eq!(amount(&held, "held_usd"), usd("19"));
    set_floor(&db, id, json!(25)).await?;
    let held = unestimated(&db, id, None).await?;
    assert_eq!(amount(&held, "held_usd"), usd("25"), "at least the floor");
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn each_kind_of_task_has_its_own_history_and_a_new_one_the_floor() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&["draw", "write"]).await?;
    let id = service(&db.owner, "model", "1000").await?;
    let mut tasks = Vec::new();
    for capability in ["draw", "write"] {
        let task = json!({"title": "t", "required_capabilities": [capability]});
        tasks.push(create(&db.owner, task).await?);
        claim(&db.owner, agent.id).await?;
    }
    // Held at 3 and really 7, as one call: what it came to counts, and what is only held does not.
    let request = json!({"estimate_usd": 3, "task_id": tasks[0]});
    let hold = hold_of(&reserve_with(&db.owner, id, request).await?);
    sqlx::query("select devart.settle_charge($1, 7)")
        .bind(hold)
        .execute(&db.owner)
        .await?;
    let request = json!({"estimate_usd": 90, "task_id": tasks[1]});
    reserve_with(&db.owner, id, request).await?;
    charge(&db.owner, id, "9", None).await?;
    reckon(&db).await?;
    let held = unestimated(&db, id, Some(tasks[0])).await?;
    assert_eq!(amount(&held, "held_usd"), usd("7"));
    let held = unestimated(&db, id, None).await?;
    assert_eq!(amount(&held, "held_usd"), usd("9"), "that of all");
    let refused = unestimated(&db, id, Some(tasks[1])).await?;
    assert_eq!(refused["code"], "no_estimate", "others tell nothing of it");
    set_floor(&db, id, json!(2)).await?;
    let held = unestimated(&db, id, Some(tasks[1])).await?;
    assert_eq!(amount(&held, "held_usd"), usd("2"));
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn new_template_uses_the_history_of_its_required_capabilities() -> Result<()> {
    let world = World::create().await?;
    let db = &world.db;
    let id = service(&db.owner, "model", "1000").await?;
    let templates = json!([template("a", json!({})), template("b", json!({}))]);
    world.run(templates).await?;
    let (old, new) = (world.take().await?.task_id, world.take().await?.task_id);
    charge_spent(&db.owner, id, "5", Some(old)).await?;
    reckon(db).await?;
    let held = unestimated(db, id, Some(new)).await?;
    assert_eq!(amount(&held, "held_usd"), usd("5"));
    charge_spent(&db.owner, id, "3", Some(new)).await?;
    reckon(db).await?;
    for (task, expected) in [(old, "5"), (new, "3")] {
        let held = unestimated(db, id, Some(task)).await?;
        assert_eq!(amount(&held, "held_usd"), usd(expected), "its own");
    }
    Ok(())
}

#[tokio::test]
async fn all_calls_of_the_last_30_days_count_and_no_older_one() -> Result<()> {
    let db = Database::create().await?;
    db.writes_money();
    let id = service(&db.owner, "model", "1000").await?;
    sqlx::query(
        "insert into devart.charges (service_id, window_id, kind, amount_usd, created_at)
         select s.id, s.window_id, 'settle', c.usd, now() - c.age
         from devart.service_registry s
         cross join (values (11000, 1, interval '0'), (1000, 5, interval '29 days'),
                            (2000, 9, interval '40 days')) c (calls, usd, age)
         cross join generate_series(1, c.calls)
         where s.id = $1",
    )
    .bind(id)
    .execute(&db.owner)
    .await?;
    reckon(&db).await?;
    let held = unestimated(&db, id, None).await?;
    assert_eq!(amount(&held, "held_usd"), usd("5"));
    Ok(())
}

#[tokio::test]
async fn computing_estimates_does_not_block_reservations() -> Result<()> {
    let db = Database::create().await?;
    let id = service(&db.owner, "model", "1000").await?;
    expire(&db.owner, hold_of(&reserve(&db.owner, id, "1").await?)).await?;
    let (mut one, mut session) = (db.session().await?, db.session().await?);
    let mut slow = one.begin().await?;
    sqlx::raw_sql("lock table devart_private.cost_estimates in share mode")
        .execute(&mut *slow)
        .await?;
    let reserving = async {
        db.until_one_waits("the reckoning waits").await;
        sqlx::raw_sql("set lock_timeout = '5s'")
            .execute(&mut session)
            .await?;
        let reserved = reserve(&mut session, id, "1").await;
        slow.commit().await?;
        reserved
    };
    let (maintained, reserved) = tokio::join!(db.maintain(), reserving);
    hold_of(&reserved?);
    assert_eq!(maintained?["holds_expired"], 1);
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn a_repeated_request_without_an_estimate_is_answered_the_same() -> Result<()> {
    let db = Database::create().await?;
    let id = service(&db.owner, "model", "1000").await?;
    set_floor(&db, id, json!(1)).await?;
    let request = json!({"idempotency_key": "k"});
    let first = reserve_with(&db.owner, id, request.clone()).await?;
    set_floor(&db, id, json!(2)).await?;
    assert_eq!(reserve_with(&db.owner, id, request).await?, first);
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn presumed_cost_counts_only_once_the_real_cost_is_known() -> Result<()> {
    let db = Database::create().await?;
    let id = service(&db.owner, "model", "1000").await?;
    charge(&db.owner, id, "2", None).await?;
    let hold = hold_of(&reserve(&db.owner, id, "500").await?);
    expire(&db.owner, hold).await?;
    db.maintain().await?;
    for (cost, held) in [(None, "2"), (Some("3"), "3")] {
        if let Some(cost) = cost {
            settle(&db.owner, hold, cost).await?;
        }
        reckon(&db).await?;
        let usual = unestimated(&db, id, None).await?;
        assert_eq!(amount(&usual, "held_usd"), usd(held));
    }
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn corrected_call_counts_at_its_corrected_cost() -> Result<()> {
    let db = Database::create().await?;
    let id = service(&db.owner, "model", "10000").await?;
    charge(&db.owner, id, "1000", None).await?;
    correct_all(&db, "1").await?;
    reckon(&db).await?;
    let held = unestimated(&db, id, None).await?;
    assert_eq!(amount(&held, "held_usd"), usd("1"));
    Ok(())
}

/// Says what each charge came to.
async fn correct_all(db: &Database, cost: &str) -> Result<()> {
    sqlx::query(
        "select devart.correct_charge(id, $1, 'a point was a comma')
         from devart.charges where kind = 'settle'",
    )
    .bind(usd(cost))
    .execute(&db.owner)
    .await?;
    Ok(())
}

#[tokio::test]
async fn corrected_or_late_settled_call_counts_once_at_its_final_cost() -> Result<()> {
    let db = Database::create().await?;
    let id = service(&db.owner, "model", "10000").await?;
    charge(&db.owner, id, "1000", None).await?;
    add_up(&db.owner).await;
    correct_all(&db, "2").await?;
    let hold = hold_of(&reserve(&db.owner, id, "500").await?);
    expire(&db.owner, hold).await?;
    db.maintain().await?;
    add_up(&db.owner).await;
    settle(&db.owner, hold, "3").await?;
    add_up(&db.owner).await;
    let counted: Vec<(Decimal, i64)> = sqlx::query_as(
        "select most_usd, calls from devart_private.call_cost_days where calls <> 0 order by 1",
    )
    .fetch_all(&db.owner)
    .await?;
    assert_eq!(counted, [(usd("2"), 1), (usd("3"), 1)]);
    Ok(())
}
