//! Who needs several services that stand in for each other locks them by id, whichever of them is
//! asked for; and who edits one locks no more than that.

use anyhow::Result;
use serde_json::{Value, json};
use sqlx::Connection;
use uuid::Uuid;

use crate::support::budget::{
    audit, claim_funded, expire, hold_of, reserve, reserve_undispatched, service, service_with,
};
use crate::support::queue::create;
use crate::support::wait::eventually;
use crate::support::{Database, run_sql};

/// A service whose substitute comes before it in the order of locks.
struct Chain {
    db: Database,
    spare: Uuid,
    model: Uuid,
}

impl Chain {
    async fn create() -> Result<Self> {
        let db = Database::create().await?;
        let spare = service(&db.owner, "spare", "1000").await?;
        let model = json!({"name": "model", "budget_usd": 10, "substitute_service_id": spare});
        let model = service_with(&db.owner, model).await?;
        // Somebody's is due, so that what does not fit is decided with both of them locked.
        let other = service(&db.owner, "other", "10").await?;
        let due = hold_of(&reserve_undispatched(&db.owner, other, "1").await?);
        expire(&db.owner, due).await?;
        Ok(Self { db, spare, model })
    }

    /// Runs `sql` after a request that waits for the substitute; both get it one after the other.
    async fn run_beside_a_request(&self, sql: String) -> Result<()> {
        let mut holder = self.db.session().await?;
        let mut held = holder.begin().await?;
        let lock = "select from devart.service_registry where id = $1 for no key update";
        sqlx::query(lock)
            .bind(self.spare)
            .execute(&mut *held)
            .await?;
        let waiting = async |count: i64| {
            eventually("they wait for the substitute", async || {
                (self.db.waiting_sessions().await.ok()? == count).then_some(())
            })
            .await;
        };
        let mut session = self.db.session().await?;
        let beside = async {
            waiting(1).await;
            run_sql(&mut session, sql).await
        };
        let released = async {
            waiting(2).await;
            held.rollback().await
        };
        let request = reserve(&self.db.owner, self.model, "11");
        let (request, beside, released) = tokio::join!(request, beside, released);
        released?;
        beside?;
        assert_eq!(request?["admitted"], true);
        Ok(())
    }
}

#[tokio::test]
async fn granted_and_ordinary_reservations_do_not_deadlock() -> Result<()> {
    let chain = Chain::create().await?;
    let db = &chain.db;
    let agent = db.agent(&[]).await?;
    create(&db.owner, json!({"title": "t"})).await?;
    let task = claim_funded(&db.owner, agent.id, 1)
        .await?
        .remove(0)
        .task_id;
    let granted: Value =
        sqlx::query_scalar("select devart_private.hold_for_task($1, 5, $2, $3, '1 day')")
            .bind(chain.model)
            .bind(agent.id)
            .bind(task)
            .fetch_one(&db.owner)
            .await?;
    assert_eq!(granted["admitted"], true);
    let reserve = format!(
        "select devart.reserve_charge('{}', 12, task_id => '{task}')",
        chain.model
    );
    chain.run_beside_a_request(reserve).await?;
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn setting_a_fallback_and_reserving_do_not_deadlock() -> Result<()> {
    let chain = Chain::create().await?;
    let edit = format!(
        "select devart.update_service('{}', '{{\"substitute_service_id\": \"{}\"}}')",
        chain.model, chain.spare
    );
    chain.run_beside_a_request(edit).await
}

#[tokio::test]
async fn service_edit_is_not_blocked_by_its_fallback_or_references() -> Result<()> {
    let chain = Chain::create().await?;
    let mut others = chain.db.session().await?;
    let mut held = others.begin().await?;
    for (service, strength) in [(chain.spare, "no key update"), (chain.model, "key share")] {
        let lock =
            format!("select from devart.service_registry where id = '{service}' for {strength}");
        run_sql(&mut held, lock).await?;
    }
    let mut session = chain.db.session().await?;
    let edit = format!(
        "set lock_timeout = '1s';
         select devart.update_service('{}', '{{\"name\": \"model\", \"description\": \"d\"}}')",
        chain.model
    );
    run_sql(&mut session, edit).await?;
    Ok(())
}
