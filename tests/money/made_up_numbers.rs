//! What an agent says without having asked is charged, whatever the limit, but for what no call can
//! have cost (pg_devart/src/money/unreserved.rs).

use anyhow::Result;
use serde_json::json;
use sqlx::PgConnection;
use uuid::Uuid;

use crate::support::api::Api;
use crate::support::budget::{
    alerts, amount, audit, charge_spent, expire, hold_of, reserve_with, service, settle, standing,
    usd,
};
use crate::support::{Agent, Database, refusal, run_sql, sqlstate};

/// Every way to say that a call has cost, or can cost, a fortune, and the argument that says so.
const FORTUNES: [(&str, &str); 7] = [
    (
        "select devart.charge_service('{service}', 999999999999)",
        "amount_usd",
    ),
    (
        "select devart.charge_service('{service}', 1000000.000001)",
        "amount_usd",
    ),
    (
        "select devart.settle_charge('{hold}', 999999999999)",
        "amount_usd",
    ),
    (
        "select devart.settle_charge('{hold}', usage => '{\"token\": 99999999999}')",
        "usage",
    ),
    (
        "select devart.reserve_charge('{service}', 1, '{\"token\": 99999999999}')",
        "usage",
    ),
    (
        "select devart.dispatch_task('{service}', 1, '{\"token\": 99999999999}')",
        "usage",
    ),
    (
        "select devart.extend_charge('{hold}', 1, '{\"token\": 99999999999}')",
        "usage",
    ),
];

/// A service of 100 dollars whose tokens cost one each.
async fn model(db: &Database) -> Result<Uuid> {
    let id = service(&db.owner, "model", "100").await?;
    sqlx::query("select devart.set_service_price($1, 'token', 1)")
        .bind(id)
        .execute(&db.owner)
        .await?;
    Ok(id)
}

async fn hold(session: &mut PgConnection, service_id: Uuid) -> Result<Uuid> {
    let held = reserve_with(session, service_id, json!({"estimate_usd": 1})).await?;
    Ok(hold_of(&held))
}

async fn can_pay(db: &Database, agent: &Agent, service_id: Uuid) -> Result<()> {
    let mut session = db.session_as(agent.caller()).await?;
    let hold = hold(&mut session, service_id).await?;
    settle(&mut session, hold, "1").await?;
    Ok(())
}

#[tokio::test]
async fn implausible_cost_is_refused_and_suspends_nothing() -> Result<()> {
    let db = Database::create().await?;
    let (agent, other) = (db.agent(&[]).await?, db.agent(&[]).await?);
    let id = model(&db).await?;
    let mut session = db.session_as(agent.caller()).await?;
    let hold = hold(&mut session, id).await?;
    for (way, field) in FORTUNES {
        let sql = way
            .replace("{service}", &id.to_string())
            .replace("{hold}", &hold.to_string());
        let refused = run_sql(&mut session, sql).await;
        assert_eq!(sqlstate(&refused), "22023", "{way}");
        let text = refusal(refused);
        let expected =
            format!("{field} must not exceed the reserved amount by more than a million");
        assert!(text.starts_with(&expected), "{way}: {text}");
        can_pay(&db, &other, id).await?;
    }
    let now = standing(&db.owner, id).await?;
    assert_eq!((now.status.as_str(), now.held_usd), ("ACTIVE", usd("1")));
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn real_cost_is_charged_however_far_over_budget() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let id = model(&db).await?;
    let mut session = db.session_as(agent.caller()).await?;
    let hold = hold(&mut session, id).await?;
    let settled = settle(&mut session, hold, "1000001").await?;
    assert_eq!(amount(&settled, "charged_usd"), usd("1000001"));
    assert_eq!(settled["suspended"], true, "{settled}");
    sqlx::query(
        "select devart.correct_charge(id, 49, 'cents') from devart.charges where kind = 'overage'",
    )
    .execute(&db.owner)
    .await?;
    assert_eq!(standing(&db.owner, id).await?.status, "ACTIVE");
    let charged = charge_spent(&db.owner, id, "5000000", None).await?;
    assert_eq!(charged["success"], true, "operators are believed");
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn over_http_the_refusal_names_the_amount() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let id = model(&db).await?;
    let hold = hold(&mut db.session_as(agent.caller()).await?, id).await?;
    let api = Api::start(&db).await?;
    let http = api.agent(&agent);
    let fortune = json!({"amount_usd": 999_999_999_999_i64});
    for path in [
        format!("/api/services/{id}/charges"),
        format!("/api/charges/{hold}/settle"),
    ] {
        let refused = http.post(&path, fortune.clone()).await?;
        assert_eq!(refused.problem(422), "invalid_argument", "{path}");
        assert_eq!(refused.body["field"], "amount_usd", "{path}");
    }
    assert_eq!(standing(&db.owner, id).await?.status, "ACTIVE");
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn suspension_alert_names_who_caused_it() -> Result<()> {
    for way in [
        "select devart.charge_service('{service}', 999999)",
        "select devart.settle_charge('{hold}', 999999)",
        "select devart.extend_charge('{hold}', 0, '{\"token\": 999999}')",
    ] {
        let db = Database::create().await?;
        db.set("outbox_topics", json!(["telegram.alert"])).await?;
        let (other, agent) = (db.agent(&[]).await?, db.agent(&[]).await?);
        let id = model(&db).await?;
        let cheap = hold(&mut db.session_as(other.caller()).await?, id).await?;
        let mut session = db.session_as(agent.caller()).await?;
        let dear = hold(&mut session, id).await?;
        let sql = way
            .replace("{service}", &id.to_string())
            .replace("{hold}", &dear.to_string());
        run_sql(&mut session, sql).await?;
        for hold in [cheap, dear] {
            expire(&db.owner, hold).await?;
        }
        db.maintain().await?;
        let name: String = sqlx::query_scalar("select name from devart.agents where id = $1")
            .bind(agent.id)
            .fetch_one(&db.owner)
            .await?;
        let told = &alerts(&db.owner).await?[0];
        assert_eq!(told["kind"], "service_suspended", "{way}");
        assert_eq!(told["agent"], name, "{way}");
    }
    Ok(())
}
