//! No agent blocks a service for the others with what it has set aside
//! (sql/idempotent/money/money_shares.sql).

use anyhow::Result;
use futures::future::try_join_all;
use serde_json::{Value, json};
use sqlx::Connection;
use uuid::Uuid;

use crate::support::budget::{
    amount, audit, claim_funded, costly_task, extend, hold_of, release, reserve_with, service,
    service_with, standing, usd,
};
use crate::support::queue::{create, status};
use crate::support::{Agent, Database};

/// Where no agent may set more than half of a limit aside beside others.
async fn halves() -> Result<Database> {
    let db = Database::create().await?;
    db.set("max_held_percent", json!(50)).await?;
    Ok(db)
}

async fn reserve(db: &Database, agent: &Agent, id: Uuid, estimate: i64) -> Result<Value> {
    let mut session = db.session_as(agent.caller()).await?;
    Ok(reserve_with(&mut session, id, json!({"estimate_usd": estimate})).await?)
}

/// Lets people approve what the task waits for.
async fn approve(db: &Database, task_id: Uuid) -> Result<()> {
    sqlx::query(
        "select devart.decide_approval(a.id, 'approve') from devart.approvals a
         where a.subject_id = $1 and a.status = 'PENDING'",
    )
    .bind(task_id)
    .execute(&db.owner)
    .await?;
    Ok(())
}

#[tokio::test]
async fn agent_may_hold_all_alone_and_half_beside_others() -> Result<()> {
    let db = halves().await?;
    let (agent, id) = (
        db.agent(&[]).await?,
        service(&db.owner, "model", "100").await?,
    );
    let all = hold_of(&reserve(&db, &agent, id, 100).await?);
    release(&db.owner, all).await?;

    let other = db.agent(&[]).await?;
    let refused = reserve(&db, &agent, id, 51).await?;
    assert_eq!(
        (&refused["code"], &refused["scope"], &refused["scope_id"]),
        (&json!("too_much_held"), &json!("service"), &json!(id))
    );
    assert_eq!(amount(&refused, "remaining_usd"), usd("50"));
    let half = hold_of(&reserve(&db, &agent, id, 50).await?);
    let refused = reserve(&db, &agent, id, 1).await?;
    assert_eq!(
        (&refused["code"], &refused["scope"], &refused["scope_id"]),
        (&json!("too_much_held"), &json!("agent"), &json!(agent.id))
    );
    let refused = extend(&db.owner, half, "1").await?;
    assert_eq!(refused["code"], "too_much_held");
    hold_of(&reserve(&db, &other, id, 50).await?);
    release(&db.owner, half).await?;

    db.set("max_held_percent", json!(100)).await?;
    hold_of(&reserve(&db, &other, id, 50).await?);
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn concurrent_requests_stay_within_the_share() -> Result<()> {
    let db = halves().await?;
    let (agent, _) = (db.agent(&[]).await?, db.agent(&[]).await?);
    let id = service(&db.owner, "model", "100").await?;
    try_join_all((0..12).map(|_| reserve(&db, &agent, id, 9))).await?;
    assert_eq!(standing(&db.owner, id).await?.held_usd, usd("45"));
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn by_default_an_agent_may_hold_a_whole_budget_beside_other_agents() -> Result<()> {
    let db = Database::create().await?;
    let (agent, _other) = (db.agent(&[]).await?, db.agent(&[]).await?);
    let id = service(&db.owner, "model", "100").await?;
    hold_of(&reserve(&db, &agent, id, 100).await?);
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn at_90_percent_an_agent_leaves_others_a_tenth_of_a_service() -> Result<()> {
    let db = Database::create().await?;
    db.set("max_held_percent", json!(90)).await?;
    let (agent, other) = (db.agent(&[]).await?, db.agent(&[]).await?);
    let id = service(&db.owner, "model", "100").await?;
    assert_eq!(reserve(&db, &agent, id, 91).await?["code"], "too_much_held");
    hold_of(&reserve(&db, &agent, id, 90).await?);
    assert_eq!(reserve(&db, &agent, id, 1).await?["code"], "too_much_held");
    hold_of(&reserve(&db, &other, id, 10).await?);
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn requests_at_two_services_at_the_same_moment_stay_within_the_total() -> Result<()> {
    let db = Database::create().await?;
    db.set("max_held_usd_per_agent", json!(10)).await?;
    let agent = db.agent(&[]).await?;
    let (one, two) = (
        service(&db.owner, "one", "100").await?,
        service(&db.owner, "two", "100").await?,
    );
    let small = hold_of(&reserve(&db, &agent, two, 1).await?);
    let mut session = db.session_as(agent.caller()).await?;
    for way in ["reserve", "extend"] {
        let mut first = session.begin().await?;
        let held = hold_of(&reserve_with(&mut *first, one, json!({"estimate_usd": 6})).await?);
        let second = async {
            match way {
                "reserve" => reserve(&db, &agent, two, 6).await,
                _ => Ok(extend(&db.owner, small, "6").await?),
            }
        };
        let commit = async {
            db.until_one_waits("the second request waits").await;
            first.commit().await
        };
        let (refused, committed) = tokio::join!(second, commit);
        committed?;
        assert_eq!(refused?["code"], "too_much_held", "{way}");
        release(&db.owner, held).await?;
    }
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn fallback_serves_a_request_above_the_share() -> Result<()> {
    let db = halves().await?;
    let (agent, _) = (db.agent(&[]).await?, db.agent(&[]).await?);
    let substitute = service(&db.owner, "substitute", "100").await?;
    let columns = json!({"name": "first", "budget_usd": 10, "substitute_service_id": substitute});
    let first = service_with(&db.owner, columns).await?;
    let delegated = reserve(&db, &agent, first, 6).await?;
    assert_eq!(
        (&delegated["service_id"], &delegated["code"]),
        (&json!(substitute), &json!("too_much_held"))
    );
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn task_above_the_share_asks_once_and_gets_the_approved_amount() -> Result<()> {
    let db = halves().await?;
    let (agent, _) = (db.agent(&[]).await?, db.agent(&[]).await?);
    let id = service(&db.owner, "model", "100").await?;
    let task = costly_task(&db.owner, "t", id, "60").await?;
    assert!(claim_funded(&db.owner, agent.id, 1).await?.is_empty());
    db.maintain().await?;
    assert_eq!(status(&db.owner, task).await?, "AWAITING_APPROVAL");
    approve(&db, task).await?;
    let claimed = claim_funded(&db.owner, agent.id, 1).await?;
    assert_eq!(claimed[0].task_id, task);
    assert_eq!(standing(&db.owner, id).await?.held_usd, usd("60"));
    assert_eq!(
        reserve(&db, &agent, id, 1).await?["code"],
        "too_much_held",
        "only that is exempt"
    );
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn running_task_gets_the_approved_amount() -> Result<()> {
    let db = halves().await?;
    let (agent, _) = (db.agent(&[]).await?, db.agent(&[]).await?);
    let id = service(&db.owner, "model", "100").await?;
    let task = create(&db.owner, json!({"title": "t"})).await?;
    let dispatch = async || -> Result<Value> {
        claim_funded(&db.owner, agent.id, 1).await?;
        Ok(
            sqlx::query_scalar("select devart.dispatch_task($1, 60, task_id => $2)")
                .bind(id)
                .bind(task)
                .fetch_one(&db.owner)
                .await?,
        )
    };
    assert_eq!(dispatch().await?["task_status"], "AWAITING_APPROVAL");
    approve(&db, task).await?;
    hold_of(&dispatch().await?);
    audit(&db.owner).await;
    Ok(())
}
