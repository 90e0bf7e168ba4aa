//! What limits were raised by for a task is taken back with the rest of what it was granted.

use anyhow::Result;
use rust_decimal::Decimal;
use rust_decimal::prelude::ToPrimitive;
use uuid::Uuid;

use super::{approval_of, decide};
use crate::support::budget::{
    audit, budget, charge, charge_spent, claim_funded, correct, costly_task, end_window, hold_of,
    mark_dispatched, release, reserve, service, settle, standing, usd,
};
use crate::support::queue::status;
use crate::support::{Caller, Database, run_sql};

async fn approve_what_is_refused(db: &Database, agent: Uuid, task: Uuid) -> Result<()> {
    assert!(claim_funded(&db.owner, agent, 1).await?.is_empty());
    let (approval, _) = approval_of(db, task).await?;
    assert_eq!(decide(db, approval, "approve", None).await?, "APPROVED");
    Ok(())
}

/// Of the one service and the one budget.
async fn limits(db: &Database) -> Result<(Decimal, Decimal)> {
    let query = "select s.budget_usd::numeric, b.budget_usd::numeric
                 from devart.service_registry s, devart.budgets b";
    Ok(sqlx::query_as(query).fetch_one(&db.owner).await?)
}

#[tokio::test]
async fn edit_or_retry_revokes_the_increase() -> Result<()> {
    let edit = "select devart.update_task(id, '{\"estimated_cost_usd\": 49}') from devart.tasks";
    let retry = "select devart.cancel_task(id) from devart.tasks;
                 select devart.retry_task(id) from devart.tasks";
    let release = "select devart.release_task(id, devart_private.unseal_lease_token(lease_token))
                   from devart.tasks";
    for (is_claimed, change) in [
        (false, edit.to_owned()),
        (false, retry.to_owned()),
        (true, format!("{release}; {edit}")),
        (true, retry.to_owned()),
    ] {
        let db = Database::create().await?;
        let agent = db.agent(&[]).await?;
        let id = service(&db.owner, "model", "20").await?;
        let task = costly_task(&db.owner, "t", id, "50").await?;
        budget(&db.owner, "task", task, "10").await?;
        approve_what_is_refused(&db, agent.id, task).await?;
        if is_claimed {
            assert_eq!(claim_funded(&db.owner, agent.id, 1).await?.len(), 1);
        }

        run_sql(&mut db.session().await?, change.clone()).await?;
        assert_eq!(limits(&db).await?, (usd("20"), usd("10")), "{change}");
        assert!(claim_funded(&db.owner, agent.id, 1).await?.is_empty());
        assert_eq!(status(&db.owner, task).await?, "AWAITING_APPROVAL");
        audit(&db.owner).await;
    }
    Ok(())
}

#[tokio::test]
async fn revocation_spares_money_spent_or_granted_to_others() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let id = service(&db.owner, "model", "1").await?;
    let first = costly_task(&db.owner, "first", id, "50").await?;
    approve_what_is_refused(&db, agent.id, first).await?;
    let claimed = claim_funded(&db.owner, agent.id, 1).await?;
    settle(&db.owner, claimed[0].hold_id.expect("a hold"), "30").await?;
    let other = costly_task(&db.owner, "other", id, "25").await?;
    approve_what_is_refused(&db, agent.id, other).await?;

    let retry =
        format!("select devart.cancel_task('{first}'); select devart.retry_task('{first}')");
    run_sql(&mut db.session().await?, retry).await?;
    assert_eq!(standing(&db.owner, id).await?.budget_usd, Some(usd("55")));
    let claimed = claim_funded(&db.owner, agent.id, 2).await?;
    assert_eq!((claimed.len(), claimed[0].task_id), (1, other));
    end_window(&db.owner, id).await?;
    db.maintain().await?;
    assert_eq!(standing(&db.owner, id).await?.budget_usd, Some(usd("1")));
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn spent_increase_is_not_revoked_from_other_money() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let id = service(&db.owner, "model", "10").await?;
    let task = costly_task(&db.owner, "t", id, "50").await?;
    approve_what_is_refused(&db, agent.id, task).await?;
    let claimed = claim_funded(&db.owner, agent.id, 1).await?;
    settle(&db.owner, claimed[0].hold_id.expect("a hold"), "45").await?;

    let retry = format!(
        "select devart.cancel_task('{task}'); select devart.increase_budget('{id}', 40);
         select devart.retry_task('{task}')"
    );
    run_sql(&mut db.session().await?, retry).await?;
    assert_eq!(standing(&db.owner, id).await?.budget_usd, Some(usd("85")));
    Ok(())
}

#[tokio::test]
async fn refused_call_revokes_no_increase_of_another_service() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let first = service(&db.owner, "first", "10").await?;
    let second = service(&db.owner, "second", "10").await?;
    let task = costly_task(&db.owner, "t", first, "50").await?;
    approve_what_is_refused(&db, agent.id, task).await?;
    let claimed = &claim_funded(&db.owner, agent.id, 1).await?[0];
    settle(&db.owner, claimed.hold_id.expect("a hold"), "1").await?;
    let lease = claimed.lease_token;

    let call = format!("select devart.dispatch_task('{second}', 50, null, '{task}', '{lease}')");
    run_sql(&mut db.session().await?, call).await?;
    db.maintain().await?;
    assert_eq!(status(&db.owner, task).await?, "AWAITING_APPROVAL");
    let limit = standing(&db.owner, first).await?.budget_usd;
    assert_eq!(limit, Some(usd("50")), "the next attempt needs it");
    Ok(())
}

#[tokio::test]
async fn bulk_retry_locks_no_budget_before_commit() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    for name in ["first", "second"] {
        let id = service(&db.owner, name, "10").await?;
        let task = costly_task(&db.owner, "t", id, "50").await?;
        approve_what_is_refused(&db, agent.id, task).await?;
        run_sql(
            &mut db.session().await?,
            format!("select devart.cancel_task('{task}')"),
        )
        .await?;
    }
    let (mut retrier, mut other) = (db.session().await?, db.session().await?);
    let retry = "begin; select devart.change_tasks(array(select id from devart.tasks), 'retry')";
    run_sql(&mut retrier, retry.to_owned()).await?;
    let lock = "select from devart.service_registry for update nowait";
    run_sql(&mut other, lock.to_owned()).await?;
    run_sql(&mut retrier, "commit".to_owned()).await?;
    let limits: Decimal = sqlx::query_scalar("select sum(budget_usd) from devart.service_registry")
        .fetch_one(&db.owner)
        .await?;
    assert_eq!(limits, usd("20"));
    Ok(())
}

/// A task of 50 USD, which people granted at limits of 20 and 10.
struct Granted {
    db: Database,
    agent: Uuid,
    service: Uuid,
    task: Uuid,
}

impl Granted {
    async fn new() -> Result<Self> {
        let db = Database::create().await?;
        let agent = db.agent(&[]).await?.id;
        let service = service(&db.owner, "model", "20").await?;
        let task = costly_task(&db.owner, "t", service, "50").await?;
        budget(&db.owner, "task", task, "10").await?;
        approve_what_is_refused(&db, agent, task).await?;
        Ok(Self {
            db,
            agent,
            service,
            task,
        })
    }

    /// Claims the task and makes its call; gives the hold.
    async fn call(&self) -> Result<Uuid> {
        let claimed = claim_funded(&self.db.owner, self.agent, 1).await?;
        let hold = claimed[0].hold_id.expect("a hold");
        mark_dispatched(&self.db.owner, hold).await?;
        Ok(hold)
    }

    async fn run(&self, function: &str) -> Result<()> {
        let call = format!("select devart.{function}('{}')", self.task);
        run_sql(&mut self.db.session().await?, call).await?;
        Ok(())
    }

    /// Cancels the task; its hold is given back, and the raise is there for anybody.
    async fn cancel(&self) -> Result<()> {
        self.run("cancel_task").await?;
        self.db.maintain().await?;
        Ok(())
    }

    /// Another task, which people grant this much of the service.
    async fn another(&self, estimate: &str) -> Result<Uuid> {
        let task = costly_task(&self.db.owner, "another", self.service, estimate).await?;
        approve_what_is_refused(&self.db, self.agent, task).await?;
        Ok(task)
    }

    async fn limit(&self) -> Result<Decimal> {
        let standing = standing(&self.db.owner, self.service).await?;
        Ok(standing.budget_usd.expect("a limit"))
    }

    async fn cancel_and_retry(&self) -> Result<()> {
        self.run("cancel_task").await?;
        self.run("retry_task").await
    }

    async fn cancel_and_retry_another(&self, task: Uuid) -> Result<()> {
        let both =
            format!("select devart.cancel_task('{task}'); select devart.retry_task('{task}')");
        run_sql(&mut self.db.session().await?, both).await?;
        Ok(())
    }

    async fn assert_asks_anew(&self, service_usd: &str, task_usd: &str) -> Result<()> {
        assert_eq!(limits(&self.db).await?, (usd(service_usd), usd(task_usd)));
        let claimed = claim_funded(&self.db.owner, self.agent, 1).await?;
        assert!(claimed.is_empty());
        let status = status(&self.db.owner, self.task).await?;
        assert_eq!(status, "AWAITING_APPROVAL");
        audit(&self.db.owner).await;
        Ok(())
    }
}

#[tokio::test]
async fn money_released_after_a_retry_is_then_revoked() -> Result<()> {
    for (cost, service_usd, task_usd) in [("0", "20", "10"), ("30", "30", "30")] {
        for way in ["settled", "presumed", "corrected"] {
            let granted = Granted::new().await?;
            let (owner, hold) = (&granted.db.owner, granted.call().await?);
            granted.run("cancel_task").await?;
            if way != "settled" {
                granted.db.maintain().await?;
            }
            granted.run("retry_task").await?;

            let answer = match way {
                "corrected" => correct(owner, hold, cost).await?,
                _ => settle(owner, hold, cost).await?,
            };
            let left = (usd(service_usd) - usd(cost)).to_f64();
            assert_eq!(answer["remaining_usd"].as_f64(), left, "{way}");
            granted.assert_asks_anew(service_usd, task_usd).await?;
        }
    }
    Ok(())
}

#[tokio::test]
async fn release_after_a_retry_leaves_the_task_awaiting_approval() -> Result<()> {
    let granted = Granted::new().await?;
    let hold = granted.call().await?;
    granted.cancel_and_retry().await?;
    granted.assert_asks_anew("50", "50").await?;

    release(&granted.db.owner, hold).await?;
    let status = status(&granted.db.owner, granted.task).await?;
    assert_eq!(status, "AWAITING_APPROVAL");
    granted.assert_asks_anew("20", "10").await
}

#[tokio::test]
async fn call_open_since_before_a_retry_does_not_use_the_next_grant() -> Result<()> {
    let granted = Granted::new().await?;
    let hold = granted.call().await?;
    granted.cancel_and_retry().await?;
    approve_what_is_refused(&granted.db, granted.agent, granted.task).await?;
    settle(&granted.db.owner, hold, "30").await?;
    assert_eq!(limits(&granted.db).await?, (usd("80"), usd("80")));

    granted.cancel_and_retry().await?;
    granted.assert_asks_anew("30", "30").await
}

#[tokio::test]
async fn increase_held_by_another_call_is_revoked_when_it_ends() -> Result<()> {
    let granted = Granted::new().await?;
    let owner = &granted.db.owner;
    granted.cancel().await?;
    let other = hold_of(&reserve(owner, granted.service, "50").await?);
    granted.run("retry_task").await?;

    settle(owner, other, "0").await?;
    granted.assert_asks_anew("20", "10").await
}

#[tokio::test]
async fn spent_manual_top_up_does_not_preserve_a_void_increase() -> Result<()> {
    let granted = Granted::new().await?;
    let more = format!("select devart.increase_budget('{}', 100)", granted.service);
    run_sql(&mut granted.db.session().await?, more).await?;
    charge(&granted.db.owner, granted.service, "100", None).await?;

    granted.cancel_and_retry().await?;
    granted.assert_asks_anew("120", "10").await
}

#[tokio::test]
async fn revoking_a_later_grant_leaves_a_live_grant_intact() -> Result<()> {
    let granted = Granted::new().await?;
    granted.cancel().await?;
    granted.another("60").await?;
    settle(&granted.db.owner, granted.call().await?, "1").await?;
    let third = granted.another("70").await?;
    granted.cancel_and_retry_another(third).await?;

    granted.run("retry_task").await?;
    assert_eq!(granted.limit().await?, usd("60"));
    Ok(())
}

#[tokio::test]
async fn increase_is_not_reported_between_windows() -> Result<()> {
    let db = Database::create().await?;
    let (agent, owner) = (db.agent(&[]).await?.id, &db.owner);
    let id = service(owner, "model", "20").await?;
    let task = costly_task(owner, "t", id, "50").await?;
    budget(owner, "agent", agent, "10").await?;
    let daily = "update devart.service_registry set period = 'day';
                 update devart.budgets set period = 'day'";
    sqlx::raw_sql(daily).execute(owner).await?;
    approve_what_is_refused(&db, agent, task).await?;
    let reported = async || -> Result<Vec<Decimal>> {
        let mut amounts: Vec<Decimal> = sqlx::query_scalar(
            "select array[
                 (select budget_usd::numeric from devart.service_windows),
                 (devart_private.nearest_limits() #>> '{0,budget_usd}')::numeric]",
        )
        .fetch_one(owner)
        .await?;
        let mut session = db.session_as(Caller::Agent(agent)).await?;
        let own = sqlx::query_scalar("select budget_usd from devart.my_budgets()");
        amounts.push(own.fetch_one(&mut session).await?);
        Ok(amounts)
    };
    assert_eq!(reported().await?, [usd("50"), usd("50"), usd("50")]);

    end_window(owner, id).await?;
    let end = "update devart.budgets set window_end = clock_timestamp()";
    sqlx::query(end).execute(owner).await?;
    assert_eq!(reported().await?, [usd("20"), usd("20"), usd("10")]);
    let rooms = "select devart_private.room_of(s.id), devart_private.room_of(b.id)
                 from devart.service_registry s, devart.budgets b";
    let rooms: (Decimal, Decimal) = sqlx::query_as(rooms).fetch_one(owner).await?;
    assert_eq!(rooms, (usd("20"), usd("10")));
    Ok(())
}

#[tokio::test]
async fn void_increase_ends_with_its_window() -> Result<()> {
    let granted = Granted::new().await?;
    let (owner, hold) = (&granted.db.owner, granted.call().await?);
    granted.cancel_and_retry().await?;
    end_window(owner, granted.service).await?;
    approve_what_is_refused(&granted.db, granted.agent, granted.task).await?;

    settle(owner, hold, "0").await?;
    assert_eq!(limits(&granted.db).await?, (usd("50"), usd("60")));
    Ok(())
}

#[tokio::test]
async fn settlement_that_cannot_see_the_retry_must_be_repeated() -> Result<()> {
    let granted = Granted::new().await?;
    let hold = granted.call().await?;
    granted.run("cancel_task").await?;
    let mut settler = granted.db.session().await?;
    let begin = "begin isolation level repeatable read; select 1";
    run_sql(&mut settler, begin.to_owned()).await?;
    granted.run("retry_task").await?;

    let error = settle(&mut settler, hold, "0").await.expect_err("refused");
    assert!(error.to_string().contains("could not serialize"), "{error}");
    Ok(())
}

#[tokio::test]
async fn void_increase_lasts_until_the_grant_that_relies_on_it_ends() -> Result<()> {
    let granted = Granted::new().await?;
    granted.cancel().await?;
    let other = granted.another("60").await?;
    settle(&granted.db.owner, granted.call().await?, "1").await?;
    granted.run("retry_task").await?;
    assert_eq!(granted.limit().await?, usd("60"), "between its calls");

    let end = format!("select devart.cancel_task('{other}'); select devart.delete_task('{other}')");
    run_sql(&mut granted.db.session().await?, end).await?;
    granted.assert_asks_anew("20", "10").await
}

#[tokio::test]
async fn money_released_to_an_earlier_grant_stays_with_its_task() -> Result<()> {
    let granted = Granted::new().await?;
    let hold = granted.call().await?;
    let other = granted.another("100").await?;
    granted.call().await?;
    granted.cancel_and_retry_another(other).await?;

    settle(&granted.db.owner, hold, "1").await?;
    assert_eq!(granted.limit().await?, usd("150"));
    Ok(())
}

#[tokio::test]
async fn earlier_grant_spent_by_others_does_not_preserve_a_void_increase() -> Result<()> {
    let granted = Granted::new().await?;
    let owner = &granted.db.owner;
    settle(owner, granted.call().await?, "1").await?;
    charge(owner, granted.service, "48", None).await?;
    let other = granted.another("40").await?;

    granted.cancel_and_retry_another(other).await?;
    assert_eq!(granted.limit().await?, usd("50"));
    Ok(())
}

#[tokio::test]
async fn setting_the_limit_ends_an_increase_without_affecting_later_ones() -> Result<()> {
    let granted = Granted::new().await?;
    let (id, mut session) = (granted.service, granted.db.session().await?);
    granted.cancel().await?;
    let set = format!("select devart.update_service('{id}', '{{\"budget_usd\": 15}}')");
    run_sql(&mut session, set).await?;
    let other = granted.another("150").await?;
    run_sql(
        &mut session,
        format!("select devart.cancel_task('{other}')"),
    )
    .await?;
    granted.db.maintain().await?;

    granted.run("retry_task").await?;
    assert_eq!(granted.limit().await?, usd("150"));
    Ok(())
}

#[tokio::test]
async fn wrong_charge_delays_revocation_until_corrected() -> Result<()> {
    let granted = Granted::new().await?;
    let (owner, hold) = (&granted.db.owner, granted.call().await?);
    granted.cancel_and_retry().await?;
    charge_spent(owner, granted.service, "500", None).await?;
    settle(owner, hold, "0").await?;

    let correction = "select devart.correct_charge(id, 0, 'a typo')
                      from devart.charges where amount_usd = 500";
    run_sql(&mut granted.db.session().await?, correction.to_owned()).await?;
    granted.assert_asks_anew("20", "10").await
}

#[tokio::test]
async fn retry_and_claim_in_one_transaction_needs_a_new_approval() -> Result<()> {
    let granted = Granted::new().await?;
    granted.run("cancel_task").await?;
    let (task, agent) = (granted.task, granted.agent);
    let both =
        format!("select devart.retry_task('{task}'); select devart.claim_next_task('{agent}')");
    run_sql(&mut granted.db.session().await?, both).await?;
    granted.assert_asks_anew("20", "10").await
}

#[tokio::test]
async fn small_grant_preserves_a_void_increase_only_up_to_its_amount() -> Result<()> {
    let granted = Granted::new().await?;
    let owner = &granted.db.owner;
    granted.cancel().await?;
    let other = hold_of(&reserve(owner, granted.service, "50").await?);
    granted.another("1").await?;
    settle(owner, granted.call().await?, "1").await?;
    settle(owner, other, "0").await?;

    granted.run("retry_task").await?;
    granted.assert_asks_anew("22", "10").await
}

#[tokio::test]
async fn grant_preserves_every_void_increase_that_it_relies_on() -> Result<()> {
    let granted = Granted::new().await?;
    granted.cancel().await?;
    let second = granted.another("60").await?;
    let change = |function| format!("select devart.{function}_task('{second}')");
    run_sql(&mut granted.db.session().await?, change("cancel")).await?;
    granted.db.maintain().await?;
    granted.another("70").await?;
    settle(&granted.db.owner, granted.call().await?, "1").await?;

    granted.run("retry_task").await?;
    run_sql(&mut granted.db.session().await?, change("retry")).await?;
    assert_eq!(granted.limit().await?, usd("70"));
    Ok(())
}
