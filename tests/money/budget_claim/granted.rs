//! Granted money belongs to the service and the amount that people granted it for.

use anyhow::Result;
use rust_decimal::Decimal;
use serde_json::{Value, json};
use uuid::Uuid;

use super::{approval_of, decide};
use crate::support::budget::{
    amount, audit, budget, charge, charge_spent, claim_funded, costly_task, hold_of, service,
    settle, standing, usd, used,
};
use crate::support::isolation::{LEVELS, begin};
use crate::support::queue::{create, status};
use crate::support::{Agent, Database, sqlstate};

/// A task of 50 US dollars at a service that has 1, and whose money people granted.
struct Granted {
    db: Database,
    agent: Agent,
    service_id: Uuid,
    task_id: Uuid,
}

impl Granted {
    async fn create() -> Result<Self> {
        Self::to_agent_with(None).await
    }

    /// The agent that found no money has a budget of its own, if one is given.
    async fn to_agent_with(limit: Option<&str>) -> Result<Self> {
        let db = Database::create().await?;
        let agent = db.agent(&[]).await?;
        if let Some(limit) = limit {
            budget(&db.owner, "agent", agent.id, limit).await?;
        }
        let service_id = service(&db.owner, "P", "1").await?;
        let task_id = costly_task(&db.owner, "t", service_id, "50").await?;
        assert!(claim_funded(&db.owner, agent.id, 1).await?.is_empty());
        let (approval, _) = approval_of(&db, task_id).await?;
        decide(&db, approval, "approve", None).await?;
        assert_eq!(standing(&db.owner, service_id).await?.held_usd, usd("50"));
        Ok(Self {
            db,
            agent,
            service_id,
            task_id,
        })
    }

    /// What agents with a budget have spent or hold, by agent.
    async fn used_by_agents(&self) -> sqlx::Result<Vec<(Uuid, Decimal)>> {
        let used = "select scope_id, spent_usd + held_usd from devart.budgets
                    where spent_usd + held_usd > 0";
        sqlx::query_as(used).fetch_all(&self.db.owner).await
    }

    async fn edit(&self, changes: &Value) -> Result<()> {
        sqlx::query("select devart.update_task($1, $2)")
            .bind(self.task_id)
            .bind(changes)
            .execute(&self.db.owner)
            .await?;
        Ok(())
    }
}

#[tokio::test]
async fn editing_service_or_amount_voids_the_grant() -> Result<()> {
    for (member, amount) in [
        ("both", "900"),
        ("amount", "900"),
        ("amount", "10"),
        ("amount", "1"),
        ("service", "50"),
    ] {
        let granted = Granted::create().await?;
        let db = &granted.db;
        let other = service(&db.owner, "Q", "1").await?;
        let service_id = if member == "amount" {
            granted.service_id
        } else {
            other
        };
        let estimate: f64 = amount.parse()?;
        granted
            .edit(&json!({"service_id": service_id, "estimated_cost_usd": estimate}))
            .await?;
        assert_eq!(
            standing(&db.owner, granted.service_id).await?.held_usd,
            usd("0"),
            "{member} {amount}: nobody waits a day for what nobody takes up"
        );
        let claimed = claim_funded(&db.owner, granted.agent.id, 1).await?;
        let held = standing(&db.owner, service_id).await?.held_usd;
        match (member, amount) {
            // What the limit was raised by is void, too.
            ("amount", "1") => assert_eq!((claimed.len(), held), (1, usd("1"))),
            _ => {
                assert!(claimed.is_empty(), "{member} {amount}");
                assert_eq!(
                    status(&db.owner, granted.task_id).await?,
                    "AWAITING_APPROVAL"
                );
            }
        }
        audit(&db.owner).await;
    }
    Ok(())
}

#[tokio::test]
async fn direct_estimate_edit_voids_the_grant_and_a_title_edit_does_not() -> Result<()> {
    let granted = Granted::create().await?;
    let db = &granted.db;
    granted.edit(&json!({"title": "another title"})).await?;
    assert_eq!(
        standing(&db.owner, granted.service_id).await?.held_usd,
        usd("50")
    );
    let mut people = db.session_as(db.person("supervisor").await?).await?;
    sqlx::query("update devart.tasks set estimated_cost_usd = 900 where id = $1")
        .bind(granted.task_id)
        .execute(&mut people)
        .await?;
    assert_eq!(
        standing(&db.owner, granted.service_id).await?.held_usd,
        usd("0")
    );
    assert!(
        claim_funded(&db.owner, granted.agent.id, 1)
            .await?
            .is_empty()
    );
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn a_claim_takes_no_hold_that_was_granted_for_another_service_or_for_less() -> Result<()> {
    let granted = Granted::create().await?;
    let db = &granted.db;
    let other = service(&db.owner, "Q", "1").await?;
    for sql in [
        "update devart.holds set amount_usd = 49",
        "update devart.holds set amount_usd = 50, delegated_from = $1",
    ] {
        let mut owner = db.session().await?;
        let mut transaction = sqlx::Connection::begin(&mut owner).await?;
        let query = sqlx::query(sql);
        let query = if sql.contains("$1") {
            query.bind(other)
        } else {
            query
        };
        query.execute(&mut *transaction).await?;
        let claimed = claim_funded(&mut *transaction, granted.agent.id, 1).await?;
        assert!(claimed.is_empty(), "{sql}");
        transaction.rollback().await?;
    }
    assert_eq!(claim_funded(&db.owner, granted.agent.id, 1).await?.len(), 1);
    Ok(())
}

#[tokio::test]
async fn replayed_dispatch_does_not_release_a_later_grant() -> Result<()> {
    let db = Database::create().await?;
    let (agent, id) = (db.agent(&[]).await?, service(&db.owner, "P", "10").await?);
    create(&db.owner, json!({"title": "t"})).await?;
    let task = claim_funded(&db.owner, agent.id, 1).await?.remove(0);
    let mut session = db.session_as(agent.caller()).await?;
    let mut dispatch = async |estimate: &str, key: &str, task: Uuid| -> sqlx::Result<Value> {
        sqlx::query_scalar("select devart.dispatch_task($1, $2, null, $3, idempotency_key => $4)")
            .bind(id)
            .bind(usd(estimate))
            .bind(task)
            .bind(key)
            .fetch_one(&mut session)
            .await
    };
    let first = dispatch("1", "old", task.task_id).await?;
    assert_eq!(
        dispatch("50", "new", task.task_id).await?["admitted"],
        false
    );
    let (approval, _) = approval_of(&db, task.task_id).await?;
    decide(&db, approval, "approve", None).await?;
    claim_funded(&db.owner, agent.id, 1).await?;
    assert_eq!(standing(&db.owner, id).await?.held_usd, usd("51"));
    assert_eq!(dispatch("1", "old", task.task_id).await?, first);
    assert_eq!(
        standing(&db.owner, id).await?.held_usd,
        usd("51"),
        "the granted 50 stay"
    );
    hold_of(&dispatch("50", "new", task.task_id).await?);
    assert_eq!(
        standing(&db.owner, id).await?.held_usd,
        usd("51"),
        "and are not held twice"
    );
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn call_to_another_service_does_not_release_the_grant() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let (p, q) = (
        service(&db.owner, "P", "1").await?,
        service(&db.owner, "Q", "100").await?,
    );
    create(&db.owner, json!({"title": "t"})).await?;
    let task = claim_funded(&db.owner, agent.id, 1).await?.remove(0);
    let dispatch = async |service_id: Uuid, estimate: &str| -> sqlx::Result<Value> {
        sqlx::query_scalar("select devart.dispatch_task($1, $2, null, $3)")
            .bind(service_id)
            .bind(usd(estimate))
            .bind(task.task_id)
            .fetch_one(&db.owner)
            .await
    };
    assert_eq!(dispatch(p, "50").await?["admitted"], false);
    let (approval, _) = approval_of(&db, task.task_id).await?;
    decide(&db, approval, "approve", None).await?;
    claim_funded(&db.owner, agent.id, 1).await?;
    hold_of(&dispatch(q, "2").await?);
    assert_eq!(standing(&db.owner, p).await?.held_usd, usd("50"));
    hold_of(&dispatch(p, "50").await?);
    assert_eq!(standing(&db.owner, p).await?.held_usd, usd("50"));
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn refused_larger_request_keeps_the_grant() -> Result<()> {
    let db = Database::create().await?;
    let (agent, id) = (db.agent(&[]).await?, service(&db.owner, "P", "1").await?);
    create(&db.owner, json!({"title": "t"})).await?;
    let task = claim_funded(&db.owner, agent.id, 1).await?.remove(0);
    let dispatch = async |estimate: &str, ask: bool| -> sqlx::Result<Value> {
        sqlx::query_scalar("select devart.dispatch_task($1, $2, null, $3, ask => $4)")
            .bind(id)
            .bind(usd(estimate))
            .bind(task.task_id)
            .bind(ask)
            .fetch_one(&db.owner)
            .await
    };
    assert_eq!(dispatch("5", true).await?["admitted"], false);
    let (approval, _) = approval_of(&db, task.task_id).await?;
    decide(&db, approval, "approve", None).await?;
    claim_funded(&db.owner, agent.id, 1).await?;
    let refused = dispatch("5.01", false).await?;
    assert_eq!(refused["code"], "budget_exceeded");
    assert_eq!(standing(&db.owner, id).await?.held_usd, usd("5"));
    assert_eq!(charge(&db.owner, id, "1", None).await?["success"], false);
    hold_of(&dispatch("5", false).await?);
    assert_eq!(standing(&db.owner, id).await?.held_usd, usd("5"));
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn a_larger_amount_is_granted_in_place_of_the_smaller() -> Result<()> {
    let db = Database::create().await?;
    let (agent, id) = (db.agent(&[]).await?, service(&db.owner, "P", "1").await?);
    let task = create(&db.owner, json!({"title": "t"})).await?;
    for amount in ["5", "7"] {
        claim_funded(&db.owner, agent.id, 1).await?;
        let refused: Value =
            sqlx::query_scalar("select devart.dispatch_task($1, $2, task_id => $3)")
                .bind(id)
                .bind(usd(amount))
                .bind(task)
                .fetch_one(&db.owner)
                .await?;
        assert_eq!(refused["task_status"], "AWAITING_APPROVAL", "{refused}");
        let (approval, _) = approval_of(&db, task).await?;
        decide(&db, approval, "approve", None).await?;
        let now = standing(&db.owner, id).await?;
        assert_eq!(
            (now.held_usd, now.budget_usd),
            (usd(amount), Some(usd(amount)))
        );
    }
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn grant_for_a_call_is_held_beside_the_claims_hold() -> Result<()> {
    let db = Database::create().await?;
    let (agent, id) = (db.agent(&[]).await?, service(&db.owner, "P", "5").await?);
    costly_task(&db.owner, "t", id, "2").await?;
    for is_granted in [false, true] {
        let task = claim_funded(&db.owner, agent.id, 1).await?.remove(0);
        settle(&db.owner, task.hold_id.expect("a hold"), "2").await?;
        let second: Value = sqlx::query_scalar("select devart.dispatch_task($1, 6, task_id => $2)")
            .bind(id)
            .bind(task.task_id)
            .fetch_one(&db.owner)
            .await?;
        assert_eq!(second["admitted"], is_granted, "{second}");
        if !is_granted {
            let (approval, detail) = approval_of(&db, task.task_id).await?;
            assert_eq!(amount(&detail, "needed_usd"), usd("8"), "it starts over");
            decide(&db, approval, "approve", None).await?;
        }
    }
    assert_eq!(standing(&db.owner, id).await?.held_usd, usd("6"));
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn claim_uses_the_grant_on_the_approvers_chosen_service() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let (p, q) = (
        service(&db.owner, "P", "1").await?,
        service(&db.owner, "Q", "60").await?,
    );
    let task_id = costly_task(&db.owner, "t", p, "50").await?;
    let limit = budget(&db.owner, "task", task_id, "60").await?;
    claim_funded(&db.owner, agent.id, 1).await?;
    let (approval, _) = approval_of(&db, task_id).await?;
    decide(&db, approval, "substitute", Some(q)).await?;
    charge(&db.owner, q, "5", None).await?;
    let claimed = claim_funded(&db.owner, agent.id, 1).await?;
    assert_eq!(
        (claimed.len(), used(&db.owner, limit).await?.1),
        (1, usd("50"))
    );
    assert_eq!(standing(&db.owner, q).await?.held_usd, usd("50"));
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn grant_counts_against_the_claiming_agents_budget() -> Result<()> {
    for (first, second) in [(true, true), (true, false), (false, true)] {
        let granted = Granted::to_agent_with(first.then_some("100")).await?;
        let db = &granted.db;
        let other = db.agent(&[]).await?;
        if second {
            budget(&db.owner, "agent", other.id, "100").await?;
        }
        let claimed = claim_funded(&db.owner, other.id, 1).await?;
        let held = standing(&db.owner, granted.service_id).await?.held_usd;
        assert_eq!(held, usd("50"), "once, and beyond the share of one agent");
        settle(&db.owner, claimed[0].hold_id.expect("its money"), "40").await?;
        let expected = Vec::from_iter(second.then_some((other.id, usd("40"))));
        assert_eq!(
            granted.used_by_agents().await?,
            expected,
            "{first}, {second}"
        );
    }
    Ok(())
}

#[tokio::test]
async fn an_agent_whose_budget_has_no_room_leaves_task_and_money_to_others() -> Result<()> {
    let granted = Granted::to_agent_with(Some("100")).await?;
    let db = &granted.db;
    let poor = db.agent(&[]).await?;
    budget(&db.owner, "agent", poor.id, "0").await?;
    assert!(claim_funded(&db.owner, poor.id, 1).await?.is_empty());
    let as_granted = [(granted.agent.id, usd("50"))];
    assert_eq!(granted.used_by_agents().await?, as_granted);
    let claimed = claim_funded(&db.owner, granted.agent.id, 1).await?;
    assert_eq!(claimed[0].task_id, granted.task_id);
    assert_eq!(granted.used_by_agents().await?, as_granted);
    Ok(())
}

#[tokio::test]
async fn grant_that_cannot_be_reserved_again_needs_approval_and_is_held_once() -> Result<()> {
    let granted = Granted::to_agent_with(Some("100")).await?;
    let db = &granted.db;
    charge_spent(&db.owner, granted.service_id, "10", None).await?;
    let other = db.agent(&[]).await?;
    assert!(claim_funded(&db.owner, other.id, 1).await?.is_empty());
    let (approval, _) = approval_of(db, granted.task_id).await?;
    decide(db, approval, "approve", None).await?;
    let now = standing(&db.owner, granted.service_id).await?;
    assert_eq!(now.held_usd, usd("50"));
    assert_eq!(claim_funded(&db.owner, other.id, 1).await?.len(), 1);
    Ok(())
}

#[tokio::test]
async fn batch_claim_leaves_a_grant_needing_a_new_hold_to_the_next_claim() -> Result<()> {
    let granted = Granted::to_agent_with(Some("100")).await?;
    let db = &granted.db;
    let elsewhere = service(&db.owner, "Q", "100").await?;
    let urgent = costly_task(&db.owner, "urgent", elsewhere, "1").await?;
    sqlx::query("update devart.tasks set priority = 'CRITICAL' where id = $1")
        .bind(urgent)
        .execute(&db.owner)
        .await?;
    let other = db.agent(&[]).await?;
    for task_id in [urgent, granted.task_id] {
        let claimed = claim_funded(&db.owner, other.id, 2).await?;
        assert_eq!(
            Vec::from_iter(claimed.iter().map(|it| it.task_id)),
            [task_id]
        );
    }
    assert_eq!(granted.used_by_agents().await?, []);
    Ok(())
}

#[tokio::test]
async fn grant_starts_nothing_on_a_since_disabled_service() -> Result<()> {
    let granted = Granted::create().await?;
    let db = &granted.db;
    sqlx::query(r#"select devart.update_service($1, '{"status": "DISABLED"}')"#)
        .bind(granted.service_id)
        .execute(&db.owner)
        .await?;
    let claimed = claim_funded(&db.owner, granted.agent.id, 1).await?;
    assert!(claimed.is_empty());
    let (_, detail) = approval_of(db, granted.task_id).await?;
    assert_eq!(detail["code"], "service_disabled");
    let held = standing(&db.owner, granted.service_id).await?.held_usd;
    assert_eq!(held, usd("0"));
    Ok(())
}

#[tokio::test]
async fn no_call_goes_out_with_a_hold_whose_service_was_disabled_since() -> Result<()> {
    let granted = Granted::create().await?;
    let owner = &granted.db.owner;
    let hold_id = claim_funded(owner, granted.agent.id, 1).await?[0].hold_id;
    // What has gone out stays so.
    for (status, goes_out) in [("DISABLED", false), ("ACTIVE", true), ("DISABLED", true)] {
        sqlx::query("select devart.update_service($1, $2)")
            .bind(granted.service_id)
            .bind(json!({"status": status}))
            .execute(owner)
            .await?;
        let mark = sqlx::query_scalar("select devart.mark_dispatched($1)").bind(hold_id);
        let marked: bool = mark.fetch_one(owner).await?;
        assert_eq!(marked, goes_out, "{status}");
    }
    Ok(())
}

const DISABLE: &str = r#"select devart.update_service($1, '{"status": "DISABLED"}')"#;
const DEFER: &str = "select devart.defer_service($1, now() + interval '1 hour', 'asked to wait')";

#[tokio::test]
async fn open_transaction_starts_nothing_after_its_service_is_disabled() -> Result<()> {
    for level in LEVELS {
        for change in [DISABLE, DEFER] {
            let granted = Granted::create().await?;
            let mut session = granted.db.session().await?;
            begin(&mut session, level).await?;
            let changed = sqlx::query(change).bind(granted.service_id);
            changed.execute(&granted.db.owner).await?;
            let claim = sqlx::query("select from devart.claim_tasks($1, 1)").bind(granted.agent.id);
            let claimed = claim.fetch_all(&mut session).await;
            let is_right = claimed.as_ref().is_ok_and(Vec::is_empty);
            assert!(
                is_right || sqlstate(&claimed) == "40001",
                "{level}: {change}"
            );
        }
    }
    Ok(())
}

#[tokio::test]
async fn open_transaction_dispatches_nothing_after_its_service_is_disabled() -> Result<()> {
    for level in LEVELS {
        let granted = Granted::create().await?;
        let owner = &granted.db.owner;
        let hold_id = claim_funded(owner, granted.agent.id, 1).await?[0].hold_id;
        let mut session = granted.db.session().await?;
        begin(&mut session, level).await?;
        let disable = sqlx::query(DISABLE).bind(granted.service_id);
        disable.execute(owner).await?;
        let mark = sqlx::query_scalar("select devart.mark_dispatched($1)").bind(hold_id);
        let marked: bool = mark.fetch_one(&mut session).await?;
        assert!(!marked, "{level}");
    }
    Ok(())
}
