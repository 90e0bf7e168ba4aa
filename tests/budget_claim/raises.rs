//! What limits were raised by for a task is taken back with the rest of what it was granted.

use anyhow::Result;
use rust_decimal::Decimal;
use uuid::Uuid;

use super::{approval_of, decide};
use crate::support::budget::{
    audit, budget, claim_funded, costly_task, end_window, service, settle, standing, usd,
};
use crate::support::queue::status;
use crate::support::{Database, run_sql};

async fn approve_what_is_refused(db: &Database, agent: Uuid, task: Uuid) -> Result<()> {
    assert!(claim_funded(&db.owner, agent, 1).await?.is_empty());
    let (approval, _) = approval_of(db, task).await?;
    assert_eq!(decide(db, approval, "approve", None).await?, "APPROVED");
    Ok(())
}

#[tokio::test]
async fn an_edit_and_a_retry_take_back_what_limits_were_raised_by() -> Result<()> {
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
        let limits: (Decimal, Decimal) = sqlx::query_as(
            "select s.budget_usd::numeric, b.budget_usd::numeric
             from devart.service_registry s, devart.budgets b",
        )
        .fetch_one(&db.owner)
        .await?;
        assert_eq!(limits, (usd("20"), usd("10")), "{change}");
        assert!(claim_funded(&db.owner, agent.id, 1).await?.is_empty());
        assert_eq!(status(&db.owner, task).await?, "AWAITING_APPROVAL");
        audit(&db.owner).await;
    }
    Ok(())
}

#[tokio::test]
async fn what_is_spent_or_granted_to_others_is_not_taken_back() -> Result<()> {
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
async fn a_raise_that_its_task_has_spent_is_not_taken_back_from_other_money() -> Result<()> {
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
async fn a_call_that_is_refused_takes_back_no_raise_of_another_service() -> Result<()> {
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
async fn who_retries_many_tasks_locks_no_limit_before_the_commit() -> Result<()> {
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
