//! Sandboxes are paid by the second, ahead, by whatever limits apply; without money they are
//! suspended.

use anyhow::{Context, Result};
use rust_decimal::Decimal;
use serde_json::{Value, json};
use uuid::Uuid;

use super::World;
use crate::support::budget::{audit, budget, service, standing, usd, used};
use crate::support::queue::complete;
use crate::support::sandboxes::{DUE, request, sandbox, status};
use crate::support::{Caller, Database, run_sql, sqlstate};

/// The service that pays: a tenth of a cent for a second of a core, nothing for memory.
async fn paying(db: &Database, limit: &str) -> Result<Uuid> {
    let id = service(&db.owner, "sandboxes", limit).await?;
    sqlx::query(
        "select devart.set_service_price($1, 'cpu_second', 0.001),
            devart.set_service_price($1, 'gib_second', 0)",
    )
    .bind(id)
    .execute(&db.owner)
    .await?;
    db.set("sandbox_service", json!("sandboxes")).await?;
    Ok(id)
}

async fn cost(db: &Database, id: Uuid) -> Result<Decimal> {
    let cost = "select cost_usd from devart.agent_sandboxes where id = $1";
    Ok(sqlx::query_scalar(cost)
        .bind(id)
        .fetch_one(&db.owner)
        .await?)
}

/// It ends after a hundred seconds: they are paid, and nothing is held any more.
async fn costs_what_it_ran(world: &World, id: Uuid, pays: Uuid) -> Result<()> {
    let db = &world.db;
    complete(&db.owner, &world.held).await?;
    sqlx::query("update devart.agent_sandboxes set metered_to = metered_from + interval '99.5 s'")
        .execute(&db.owner)
        .await?;
    db.maintain().await?;
    assert_eq!(cost(db, id).await?, usd("0.1"));
    let after = standing(&db.owner, pays).await?;
    assert_eq!((after.spent_usd, after.held_usd), (usd("0.1"), usd("0")));
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn sandbox_is_charged_for_its_runtime_and_the_rest_is_released() -> Result<()> {
    let mut world = World::create().await?;
    let pays = paying(&world.db, "100").await?;
    let id = world.running().await?;
    let db = &world.db;
    assert_eq!(standing(&db.owner, pays).await?.held_usd, usd("0.6"));
    costs_what_it_ran(&world, id, pays).await
}

#[tokio::test]
async fn hold_of_a_running_sandbox_cannot_be_settled_or_released() -> Result<()> {
    let mut world = World::create().await?;
    let pays = paying(&world.db, "100").await?;
    let id = world.running().await?;
    let (db, held) = (&world.db, &world.held);
    let (task, lease) = (held.task_id, held.lease_token);
    let hold = sandbox(&db.owner, id).await?["charge_id"].clone();
    let hold = hold.as_str().context("it is paid for")?;
    let on_task = Caller::OnTask {
        agent: world.agent.id,
        task,
        lease,
    };
    let step = format!("select devart.begin_step('{task}', '{lease}', 'a')");
    run_sql(&mut db.session_as(world.agent.caller()).await?, step).await?;
    for (caller, call) in [
        (world.agent.caller(), format!("settle_charge('{hold}', 0)")),
        (on_task, format!("settle_charge('{hold}', 0)")),
        (world.agent.caller(), format!("release_charge('{hold}')")),
        (on_task, format!("release_charge('{hold}')")),
        (
            db.person("admin").await?,
            format!("release_charge('{hold}')"),
        ),
        (world.agent.caller(), format!("extend_charge('{hold}', 1)")),
        (world.agent.caller(), format!("mark_dispatched('{hold}')")),
        (
            world.agent.caller(),
            format!(
                "complete_step(
                     '{task}', '{lease}', 'a', hold_id => '{hold}', amount_usd => 0)"
            ),
        ),
    ] {
        let mut session = db.session_as(caller).await?;
        let refused = run_sql(&mut session, format!("select devart.{call}")).await;
        assert_eq!(sqlstate(&refused), "55000", "{caller:?}: {call}");
    }
    assert_eq!(standing(&db.owner, pays).await?.held_usd, usd("0.6"));
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn operator_settlement_or_release_does_not_change_the_cost() -> Result<()> {
    for told in [
        "devart.settle_charge(charge_id, 0)",
        "devart.release_charge(charge_id)",
        "devart.release_charge(charge_id), devart.settle_charge(charge_id, 0)",
    ] {
        let mut world = World::create().await?;
        let pays = paying(&world.db, "100").await?;
        let id = world.running().await?;
        let db = &world.db;
        let told = format!("select {told} from devart.agent_sandboxes");
        run_sql(&mut db.session().await?, told).await?;
        costs_what_it_ran(&world, id, pays).await?;
    }
    Ok(())
}

#[tokio::test]
async fn extension_is_reserved_in_advance() -> Result<()> {
    let world = World::create().await?;
    let pays = paying(&world.db, "100").await?;
    let db = &world.db;
    let wanted = json!({"agent_id": world.agent.id, "ttl_seconds": 30});
    let id = request(&db.owner, wanted).await?;
    assert!(standing(&db.owner, pays).await?.held_usd <= usd("0.03"));
    sqlx::query("select devart.extend_sandbox($1, 3000)")
        .bind(id)
        .execute(&db.owner)
        .await?;
    db.maintain().await?;
    assert_eq!(standing(&db.owner, pays).await?.held_usd, usd("0.6"));

    // What a suspension took is added to its time.
    let mut operator = db.session().await?;
    let suspended = "update devart.agent_sandboxes set status = 'SUSPENDED';
        update devart.agent_sandboxes
        set changed_at = changed_at - interval '1 day', expires_at = now() - interval '1 hour'";
    run_sql(&mut operator, suspended.to_owned()).await?;
    db.maintain().await?;
    assert_eq!(standing(&db.owner, pays).await?.held_usd, usd("0.6"));
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn sandbox_that_never_ran_costs_nothing() -> Result<()> {
    let world = World::create().await?;
    let pays = paying(&world.db, "100").await?;
    let db = &world.db;
    let id = request(&db.owner, json!({"agent_id": world.agent.id})).await?;
    sqlx::query("select devart.terminate_sandbox($1)")
        .bind(id)
        .execute(&db.owner)
        .await?;
    db.maintain().await?;
    assert_eq!(cost(db, id).await?, usd("0"));
    let after = standing(&db.owner, pays).await?;
    assert_eq!((after.spent_usd, after.held_usd), (usd("0"), usd("0")));
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn exhausted_budget_suspends_the_sandbox_and_an_increase_resumes_it() -> Result<()> {
    let mut world = World::create().await?;
    let pays = paying(&world.db, "1").await?;
    let id = world.running().await?;
    let db = &world.db;
    let mut operator = db.session().await?;
    let later = "update devart.agent_sandboxes set metered_from = metered_from - interval '590 s'";
    run_sql(&mut operator, later.to_owned()).await?;
    run_sql(&mut operator, DUE.to_owned()).await?;
    db.maintain().await?;
    let row = sandbox(&db.owner, id).await?;
    assert_eq!(row["status"], "SUSPENDED");
    assert!(
        row["reason"]
            .as_str()
            .is_some_and(|it| it.contains("budget")),
        "{row}"
    );
    assert!(cost(db, id).await? >= usd("0.59"));
    let alerts: Vec<Value> =
        sqlx::query_scalar("select payload from devart.alerts where kind = 'sandbox_suspended'")
            .fetch_all(&db.owner)
            .await?;
    assert_eq!(alerts.len(), 1);
    assert_eq!(alerts[0]["sandbox_id"], json!(id));
    audit(&db.owner).await;

    // Asked again while there is none, it changes nothing, and nobody is told again.
    run_sql(&mut operator, DUE.to_owned()).await?;
    db.maintain().await?;
    assert_eq!(status(&db.owner, id).await?, "SUSPENDED");
    sqlx::query("select devart.increase_budget($1, 10)")
        .bind(pays)
        .execute(&db.owner)
        .await?;
    run_sql(&mut operator, DUE.to_owned()).await?;
    db.maintain().await?;
    let row = sandbox(&db.owner, id).await?;
    assert_eq!(
        (&row["status"], &row["reason"]),
        (&json!("PROVISIONING"), &Value::Null)
    );
    assert_eq!(standing(&db.owner, pays).await?.held_usd, usd("0.6"));
    let told = "select count(*) from devart.alerts where kind = 'sandbox_suspended'";
    let told: i64 = sqlx::query_scalar(told).fetch_one(&db.owner).await?;
    assert_eq!(told, 1);
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn hold_is_renewed_in_portions_across_windows() -> Result<()> {
    let mut world = World::create().await?;
    let pays = paying(&world.db, "1").await?;
    let id = world.running().await?;
    let db = &world.db;
    let first = sandbox(&db.owner, id).await?;
    sqlx::query(
        "update devart.agent_sandboxes
         set metered_from = metered_from - interval '590 s', pay_at = now()",
    )
    .execute(&db.owner)
    .await?;
    sqlx::query("update devart.service_registry set window_end = clock_timestamp() where id = $1")
        .bind(pays)
        .execute(&db.owner)
        .await?;
    db.maintain().await?;
    let second = sandbox(&db.owner, id).await?;
    assert_eq!(second["status"], "RUNNING");
    assert_ne!(first["charge_id"], second["charge_id"]);
    assert!(cost(db, id).await? >= usd("0.59"));
    let after = standing(&db.owner, pays).await?;
    assert_eq!((after.spent_usd, after.held_usd), (usd("0"), usd("0.6")));
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn limits_of_the_agent_and_of_the_task_count() -> Result<()> {
    let world = World::create().await?;
    paying(&world.db, "100").await?;
    let (db, task) = (&world.db, world.held.task_id);
    let of_task = budget(&db.owner, "task", task, "0.7").await?;
    let mut session = db.session_as(world.agent.caller()).await?;
    request(&mut session, json!({"task_id": task})).await?;
    // What it works on pays, whether it names that or not.
    for wanted in [json!({"task_id": task}), json!({})] {
        assert_eq!(sqlstate(&request(&mut session, wanted).await), "53400");
    }
    assert_eq!(used(&db.owner, of_task).await?, (usd("0"), usd("0.6")));

    let idle = db.agent(&[]).await?;
    let of_agent = budget(&db.owner, "agent", idle.id, "0.7").await?;
    let mut session = db.session_as(idle.caller()).await?;
    request(&mut session, json!({})).await?;
    assert_eq!(sqlstate(&request(&mut session, json!({})).await), "53400");
    assert_eq!(used(&db.owner, of_agent).await?, (usd("0"), usd("0.6")));
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn sandbox_is_billed_only_once_its_service_has_a_price() -> Result<()> {
    let world = World::create().await?;
    let db = &world.db;
    let wanted = json!({"agent_id": world.agent.id});
    db.set("sandbox_service", json!("nobody")).await?;
    assert_eq!(sqlstate(&request(&db.owner, wanted.clone()).await), "55000");
    let pays = service(&db.owner, "nobody", "0").await?;
    let id = request(&db.owner, wanted.clone()).await?;
    assert_eq!(sandbox(&db.owner, id).await?["service_id"], Value::Null);
    sqlx::query("select devart.set_service_price($1, 'cpu_second', 1)")
        .bind(pays)
        .execute(&db.owner)
        .await?;
    assert_eq!(sqlstate(&request(&db.owner, wanted).await), "53400");
    Ok(())
}
