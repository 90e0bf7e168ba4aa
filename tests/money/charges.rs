//! `charge_service`: refusals are answers, limits hold, substitutes stand in, the ledger adds up.

use anyhow::Result;
use serde_json::json;
use uuid::Uuid;

use crate::support::api::Api;
use crate::support::budget::{
    alerts, amount, audit, budget, charge, charge_spent, service, service_with, standing, usd, used,
};
use crate::support::queue::{claim, create};
use crate::support::{Database, sqlstate};

#[tokio::test]
async fn a_charge_above_the_limit_is_refused_and_one_that_reaches_it_suspends() -> Result<()> {
    let db = Database::create().await?;
    let id = service(&db.owner, "model", "1").await?;
    let refused = charge(&db.owner, id, "1.000001", None).await?;
    assert_eq!(
        (&refused["success"], &refused["reason"]),
        (&json!(false), &json!("budget exceeded"))
    );
    let last = charge(&db.owner, id, "1", None).await?;
    assert_eq!(
        (&last["success"], &last["suspended"]),
        (&json!(true), &json!(true))
    );
    let after = charge(&db.owner, id, "0.000001", None).await?;
    assert_eq!(after["reason"], "service is suspended");
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn suspension_writes_an_alert_for_an_enabled_topic() -> Result<()> {
    let db = Database::create().await?;
    for (topics, count) in [(json!([]), 0), (json!(["telegram.alert"]), 1)] {
        db.set("outbox_topics", topics).await?;
        let id = service(&db.owner, &format!("model {count}"), "1").await?;
        charge(&db.owner, id, "1", None).await?;
        assert_eq!(alerts(&db.owner).await?.len(), count);
    }
    assert_eq!(alerts(&db.owner).await?[0]["kind"], "service_suspended");
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn suspended_service_uses_its_fallback_and_reports_it() -> Result<()> {
    let db = Database::create().await?;
    let cheap = service(&db.owner, "cheap", "5").await?;
    let columns = json!({"name": "dear", "budget_usd": 1, "substitute_service_id": cheap});
    let dear = service_with(&db.owner, columns).await?;
    charge(&db.owner, dear, "1", None).await?;
    let delegated = charge(&db.owner, dear, "2", None).await?;
    assert_eq!(
        (&delegated["delegated"], &delegated["charged_service_id"]),
        (&json!(true), &json!(cheap))
    );
    assert_eq!(delegated["reason"], "service is suspended");
    let from: Option<Uuid> =
        sqlx::query_scalar("select delegated_from from devart.charges where service_id = $1")
            .bind(cheap)
            .fetch_one(&db.owner)
            .await?;
    assert_eq!(from, Some(dear));
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn fallback_chain_skips_over_budget_services_and_refuses_if_all_are() -> Result<()> {
    let db = Database::create().await?;
    let mut next = None;
    let mut ids = Vec::new();
    for (name, limit) in [("last", 9), ("disabled", 9), ("exhausted", 1), ("first", 1)] {
        let columns = json!({"name": name, "budget_usd": limit, "substitute_service_id": next});
        next = Some(service_with(&db.owner, columns).await?);
        ids.extend(next);
    }
    let (last, disabled, first) = (ids[0], ids[1], ids[3]);
    sqlx::query("update devart.service_registry set status = 'DISABLED' where id = $1")
        .bind(disabled)
        .execute(&db.owner)
        .await?;
    let billed = charge(&db.owner, first, "2", None).await?;
    assert_eq!(
        (&billed["charged_service_id"], &billed["reason"]),
        (&json!(last), &json!("budget exceeded"))
    );
    let refused = charge(&db.owner, first, "8", None).await?;
    assert_eq!(
        (&refused["success"], amount(&refused, "remaining_usd")),
        (&json!(false), usd("7")),
        "the most that anybody in the chain could pay"
    );
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn fallback_chains_are_acyclic_and_have_at_most_five_fallbacks() -> Result<()> {
    let db = Database::create().await?;
    let mut ids: Vec<Uuid> = Vec::new();
    for n in 0..6 {
        let columns = json!({"name": n.to_string(), "substitute_service_id": ids.last()});
        ids.push(service_with(&db.owner, columns).await?);
    }
    let lead = async |from: Uuid, to: Uuid| {
        sqlx::query("update devart.service_registry set substitute_service_id = $2 where id = $1")
            .bind(from)
            .bind(to)
            .execute(&db.owner)
            .await
    };
    assert_eq!(sqlstate(&lead(ids[0], ids[5]).await), "22023", "a circle");
    let own =
        sqlx::query("update devart.service_registry set id = substitute_service_id where id = $1");
    let own = own.bind(ids[5]).execute(&db.owner).await;
    assert_eq!(sqlstate(&own), "22023", "its own substitute");
    let seventh = json!({"name": "above", "substitute_service_id": ids[5]});
    let above = service_with(&db.owner, seventh).await;
    assert_eq!(sqlstate(&above), "22023", "one too many at the top");
    let below = service(&db.owner, "below", "1").await?;
    assert_eq!(
        sqlstate(&lead(ids[0], below).await),
        "22023",
        "one too many at the bottom"
    );
    Ok(())
}

#[tokio::test]
async fn one_key_charges_once_however_often_it_is_sent() -> Result<()> {
    let db = Database::create().await?;
    let id = service(&db.owner, "model", "100").await?;
    let answers =
        futures::future::try_join_all((0..100).map(|_| charge(&db.owner, id, "3", Some("k"))))
            .await?;
    assert!(answers.iter().all(|answer| answer == &answers[0]));
    assert_eq!(answers[0]["success"], true);
    let other = charge(&db.owner, id, "4", Some("k")).await;
    assert_eq!(sqlstate(&other), "23505");
    assert_eq!(standing(&db.owner, id).await?.spent_usd, 3.into());
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn a_refusal_does_not_use_up_its_key() -> Result<()> {
    let db = Database::create().await?;
    let id = service(&db.owner, "model", "1").await?;
    let refused = charge(&db.owner, id, "2", Some("k")).await?;
    assert_eq!(refused["success"], false);
    sqlx::query("select devart.increase_budget($1, 1)")
        .bind(id)
        .execute(&db.owner)
        .await?;
    let charged = charge(&db.owner, id, "2", Some("k")).await?;
    assert_eq!(charged["success"], true);
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn incurred_cost_is_charged_over_budget_and_suspends_the_service() -> Result<()> {
    let db = Database::create().await?;
    db.set("outbox_topics", json!(["telegram.alert"])).await?;
    let other = service(&db.owner, "other", "100").await?;
    let columns = json!({"name": "model", "budget_usd": 1, "substitute_service_id": other});
    let id = service_with(&db.owner, columns).await?;
    let agent = db.agent(&[]).await?;
    let limit = budget(&db.owner, "agent", agent.id, "1").await?;
    let mut session = db.session_as(agent.caller()).await?;
    let charged = charge_spent(&mut session, id, "3", None).await?;
    assert_eq!(
        (&charged["charged_service_id"], &charged["suspended"]),
        (&json!(id), &json!(true)),
        "nobody else pays: {charged}"
    );
    assert_eq!(amount(&charged, "remaining_usd"), usd("0"));
    assert_eq!(alerts(&db.owner).await?.len(), 2, "of service and agent");
    for status in ["SUSPENDED", "DISABLED"] {
        sqlx::query(
            "update devart.service_registry set status = $2::devart.service_state where id = $1",
        )
        .bind(id)
        .bind(status)
        .execute(&db.owner)
        .await?;
        let charged = charge_spent(&mut session, id, "0.5", None).await?;
        assert_eq!(charged["success"], true, "{status}");
        assert_eq!(standing(&db.owner, id).await?.status, status);
    }
    assert_eq!(standing(&db.owner, id).await?.spent_usd, usd("4"));
    assert_eq!(used(&db.owner, limit).await?, (usd("4"), usd("0")));
    let unknown = charge_spent(&db.owner, Uuid::now_v7(), "1", None).await;
    assert_eq!(sqlstate(&unknown), "P0002");
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn incurred_cost_is_charged_for_a_lost_or_finished_task() -> Result<()> {
    let db = Database::create().await?;
    let (agent, other) = (db.agent(&[]).await?, db.agent(&[]).await?);
    let id = service(&db.owner, "model", "10").await?;
    let task_id = create(&db.owner, json!({"title": "t"})).await?;
    claim(&db.owner, agent.id).await?;
    sqlx::query("select devart.cancel_task($1)")
        .bind(task_id)
        .execute(&db.owner)
        .await?;
    let mut session = db.session_as(agent.caller()).await?;
    let asked = sqlx::query("select devart.charge_service($1, 1, $2, spent => false)")
        .bind(id)
        .bind(task_id)
        .execute(&mut session)
        .await;
    assert_eq!(sqlstate(&asked), "42501", "it works on it no more");
    charge_spent(&mut session, id, "2", Some(task_id)).await?;
    let charged: (Uuid, Uuid, i32) =
        sqlx::query_as("select task_id, agent_id, attempt from devart.charges")
            .fetch_one(&db.owner)
            .await?;
    assert_eq!(charged, (task_id, agent.id, 1));
    let mut session = db.session_as(other.caller()).await?;
    let refused = charge_spent(&mut session, id, "2", Some(task_id)).await;
    assert_eq!(sqlstate(&refused), "42501", "it never had it in hand");
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn http_charges_an_incurred_cost_and_refuses_a_new_one() -> Result<()> {
    let db = Database::create().await?;
    let id = service(&db.owner, "model", "1").await?;
    let agent = db.agent(&[]).await?;
    let api = Api::start(&db).await?;
    let http = api.agent(&agent);
    let path = format!("/api/services/{id}/charges");
    let not_yet = json!({"amount_usd": 2, "spent": false});
    let refused = http.post(&path, not_yet).await?;
    assert_eq!(refused.problem(402), "budget_exceeded");
    let spent = json!({"amount_usd": 2});
    let charged = http.post(&path, spent).await?.expect(200);
    assert_eq!(charged["suspended"], true, "{charged}");
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn an_agent_charges_only_for_a_task_it_works_on() -> Result<()> {
    let db = Database::create().await?;
    let (agent, other) = (db.agent(&[]).await?, db.agent(&[]).await?);
    let service_id = service(&db.owner, "model", "10").await?;
    let task_id = create(&db.owner, json!({"title": "t"})).await?;
    claim(&db.owner, agent.id).await?;
    for (caller, outcome) in [(agent.caller(), "ok"), (other.caller(), "42501")] {
        let charged = sqlx::query("select devart.charge_service($1, 1, $2)")
            .bind(service_id)
            .bind(task_id)
            .execute(&mut db.session_as(caller).await?)
            .await;
        assert_eq!(sqlstate(&charged), outcome);
    }
    let (agent_id, attempt): (Uuid, i32) =
        sqlx::query_as("select agent_id, attempt from devart.charges")
            .fetch_one(&db.owner)
            .await?;
    assert_eq!(
        (agent_id, attempt),
        (agent.id, 1),
        "cost is known per attempt"
    );
    for amount in ["-1", "1000000000000", "NaN", "Infinity"] {
        let refused = sqlx::query("select devart.charge_service($1, $2::text::numeric)")
            .bind(service_id)
            .bind(amount)
            .execute(&db.owner)
            .await;
        assert_eq!(sqlstate(&refused), "22023", "{amount}");
    }
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn a_soft_limit_alerts_and_refuses_nothing() -> Result<()> {
    let db = Database::create().await?;
    db.set("outbox_topics", json!(["telegram.alert"])).await?;
    let columns = json!({"name": "soft", "budget_usd": 1, "hard_limit": false});
    let id = service_with(&db.owner, columns).await?;
    let charged = charge(&db.owner, id, "3", None).await?;
    assert_eq!(
        (&charged["success"], &charged["suspended"]),
        (&json!(true), &json!(false))
    );
    assert_eq!(charged["remaining_usd"], json!(null), "nothing refuses");
    let told = alerts(&db.owner).await?;
    assert_eq!(told.len(), 1);
    assert_eq!(
        (&told[0]["kind"], &told[0]["threshold_percent"]),
        (&json!("budget_threshold"), &json!(100))
    );
    audit(&db.owner).await;
    Ok(())
}
