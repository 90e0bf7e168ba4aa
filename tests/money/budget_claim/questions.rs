//! A question about money stands until people decide or the money is there: not just until somebody
//! has money who may not spend it.

use anyhow::{Context, Result};
use serde_json::{Value, json};
use uuid::Uuid;

use super::{approval_of, decide};
use crate::support::budget::{
    audit, budget, charge, claim_funded, costly_task, service, service_with,
};
use crate::support::queue::{claim, create, status};
use crate::support::{Caller, Database};

/// A service that has one dollar, and its substitute that has a hundred.
async fn poor_and_rich(db: &Database) -> Result<(Uuid, Uuid)> {
    let rich = service(&db.owner, "rich", "100").await?;
    let columns = json!({"name": "poor", "budget_usd": 1, "substitute_service_id": rich});
    Ok((service_with(&db.owner, columns).await?, rich))
}

/// Whether people are still asked the same after a while.
async fn stands(db: &Database, task: Uuid) -> Result<Uuid> {
    let (asked, _) = approval_of(db, task).await?;
    db.maintain().await?;
    assert_eq!(status(&db.owner, task).await?, "AWAITING_APPROVAL");
    assert_eq!(approval_of(db, task).await?.0, asked);
    Ok(asked)
}

#[tokio::test]
async fn paused_or_deferred_fallback_does_not_close_a_budget_request() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let (poor, rich) = poor_and_rich(&db).await?;
    for (hinder, relieve) in [
        (
            "select devart.pause('service', $1)",
            "select devart.resume('service', $1)",
        ),
        (
            "select devart.defer_service($1, now() + interval '1 hour')",
            "select devart.defer_service($1, now())",
        ),
    ] {
        sqlx::query(hinder).bind(rich).execute(&db.owner).await?;
        let task = costly_task(&db.owner, "t", poor, "5").await?;
        assert!(claim_funded(&db.owner, agent.id, 5).await?.is_empty());
        stands(&db, task).await?;
        sqlx::query(relieve).bind(rich).execute(&db.owner).await?;
        db.maintain().await?;
        let claimed = claim_funded(&db.owner, agent.id, 5).await?;
        assert_eq!(claimed.len(), 1, "after {relieve}");
    }
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn task_waits_for_the_budget_that_blocks_its_fallback() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let (poor, _) = poor_and_rich(&db).await?;
    let task = costly_task(&db.owner, "t", poor, "5").await?;
    let limit = budget(&db.owner, "task", task, "3").await?;
    assert!(claim_funded(&db.owner, agent.id, 5).await?.is_empty());
    stands(&db, task).await?;
    sqlx::query("update devart.budgets set budget_usd = 6 where id = $1")
        .bind(limit)
        .execute(&db.owner)
        .await?;
    assert_eq!(claim_funded(&db.owner, agent.id, 5).await?.len(), 1);
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn no_approval_is_requested_if_another_agent_can_afford_the_fallback() -> Result<()> {
    let db = Database::create().await?;
    let (agent, other) = (db.agent(&[]).await?, db.agent(&[]).await?);
    let (poor, _) = poor_and_rich(&db).await?;
    budget(&db.owner, "agent", agent.id, "3").await?;
    let task = costly_task(&db.owner, "t", poor, "5").await?;
    assert!(claim_funded(&db.owner, agent.id, 5).await?.is_empty());
    assert_eq!(status(&db.owner, task).await?, "TODO");
    let claimed = claim_funded(&db.owner, other.id, 5).await?;
    assert_eq!(claimed[0].task_id, task);
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn approval_lifts_the_hold_limit_of_a_task_token() -> Result<()> {
    let db = Database::create().await?;
    db.set("max_held_percent", json!(90)).await?;
    let (agent, _) = (db.agent(&[]).await?, db.agent(&[]).await?);
    let id = service(&db.owner, "model", "100").await?;
    let task = create(&db.owner, json!({"title": "t"})).await?;
    let dispatch = async || -> Result<Value> {
        let claimed = claim(&db.owner, agent.id).await?.context("the task")?;
        let caller = Caller::OnTask {
            agent: agent.id,
            task,
            lease: claimed.lease_token,
        };
        let mut session = db.session_as(caller).await?;
        let asked = sqlx::query_scalar("select devart.dispatch_task($1, 30, task_id => $2)");
        Ok(asked.bind(id).bind(task).fetch_one(&mut session).await?)
    };
    assert_eq!(dispatch().await?["code"], "too_much_held");
    let asked = stands(&db, task).await?;
    decide(&db, asked, "approve", None).await?;
    assert_eq!(dispatch().await?["admitted"], true);
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn approved_increase_may_exceed_the_maximum_single_amount() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let id = service_with(&db.owner, json!({"name": "model"})).await?;
    for _ in 0..2 {
        charge(&db.owner, id, "999999999999", None).await?;
    }
    sqlx::query("update devart.service_registry set budget_usd = 1 where id = $1")
        .bind(id)
        .execute(&db.owner)
        .await?;
    let task = costly_task(&db.owner, "t", id, "3").await?;
    assert!(claim_funded(&db.owner, agent.id, 5).await?.is_empty());
    let (asked, _) = approval_of(&db, task).await?;
    assert_eq!(decide(&db, asked, "approve", None).await?, "APPROVED");
    assert_eq!(claim_funded(&db.owner, agent.id, 5).await?.len(), 1);
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn fallback_without_a_price_does_not_close_a_budget_request() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let (poor, rich) = poor_and_rich(&db).await?;
    let price = async |id: Uuid, unit: &str| {
        let set = sqlx::query("select devart.set_service_price($1, $2, 0.001)");
        set.bind(id).bind(unit).execute(&db.owner).await.map(drop)
    };
    price(poor, "input_token").await?;
    price(rich, "request").await?;
    let task = create(&db.owner, json!({"title": "t"})).await?;
    claim(&db.owner, agent.id).await?.context("the task")?;
    let sql = "select devart.dispatch_task($1, usage => '{\"input_token\": 5000}', task_id => $2)";
    let refused: Value = sqlx::query_scalar(sql)
        .bind(poor)
        .bind(task)
        .fetch_one(&db.owner)
        .await?;
    assert_eq!(refused["task_status"], "AWAITING_APPROVAL");
    stands(&db, task).await?;
    price(rich, "input_token").await?;
    db.maintain().await?;
    assert_eq!(status(&db.owner, task).await?, "TODO");
    audit(&db.owner).await;
    Ok(())
}
