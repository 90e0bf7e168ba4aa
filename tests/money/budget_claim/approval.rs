//! People decide about tasks that wait for money.

use anyhow::Result;
use serde_json::{Value, json};

use super::{approval_of, complete, decide};
use crate::support::budget::{
    audit, budget, charge, claim_funded, costly_task, end_window, hold_of, reserve, service,
    settle, standing, usd,
};
use crate::support::queue::{create, status};
use crate::support::{Caller, Database, run_sql, sqlstate};

#[tokio::test]
async fn approved_money_goes_only_to_its_task() -> Result<()> {
    let db = Database::create().await?;
    let (agent, id) = (
        db.agent(&[]).await?,
        service(&db.owner, "model", "1").await?,
    );
    charge(&db.owner, id, "1", None).await?;
    let (other, task) = (
        costly_task(&db.owner, "other", id, "2").await?,
        costly_task(&db.owner, "wanted", id, "3").await?,
    );
    assert!(claim_funded(&db.owner, agent.id, 5).await?.is_empty());
    let (approval, _) = approval_of(&db, task).await?;
    assert_eq!(decide(&db, approval, "approve", None).await?, "APPROVED");
    let now = standing(&db.owner, id).await?;
    assert_eq!(
        (now.budget_usd, now.status.as_str()),
        (Some(usd("4")), "ACTIVE"),
        "raised by what was missing"
    );
    db.maintain().await?;
    assert_eq!(status(&db.owner, other).await?, "AWAITING_APPROVAL");
    assert_eq!(reserve(&db.owner, id, "0.01").await?["admitted"], false);
    let claimed = claim_funded(&db.owner, agent.id, 5).await?;
    assert_eq!((claimed.len(), claimed[0].task_id), (1, task));
    settle(&db.owner, claimed[0].hold_id.expect("a hold"), "3").await?;
    assert_eq!(complete(&db, &claimed[0]).await?, "DONE");
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn an_approval_raises_every_limit_that_stands_in_the_way() -> Result<()> {
    let db = Database::create().await?;
    let (agent, id) = (
        db.agent(&[]).await?,
        service(&db.owner, "model", "1").await?,
    );
    let task = costly_task(&db.owner, "t", id, "3").await?;
    let limit = budget(&db.owner, "task", task, "2").await?;
    claim_funded(&db.owner, agent.id, 5).await?;
    let (approval, _) = approval_of(&db, task).await?;
    decide(&db, approval, "approve", None).await?;
    let raised: rust_decimal::Decimal =
        sqlx::query_scalar("select budget_usd from devart.budgets where id = $1")
            .bind(limit)
            .fetch_one(&db.owner)
            .await?;
    assert_eq!(raised, usd("3"));
    assert_eq!(claim_funded(&db.owner, agent.id, 5).await?.len(), 1);
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn approver_can_switch_the_service_and_rejection_cancels_the_task() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let (id, other, poor) = (
        service(&db.owner, "model", "1").await?,
        service(&db.owner, "other", "10").await?,
        service(&db.owner, "poor", "1").await?,
    );
    let (first, second) = (
        costly_task(&db.owner, "first", id, "2").await?,
        costly_task(&db.owner, "second", id, "2").await?,
    );
    claim_funded(&db.owner, agent.id, 5).await?;
    let (approval, _) = approval_of(&db, first).await?;
    let unpayable = decide(&db, approval, "substitute", Some(poor)).await;
    assert_eq!(sqlstate(&unpayable), "55000");
    assert_eq!(
        sqlstate(&decide(&db, approval, "substitute", None).await),
        "22023"
    );
    assert_eq!(
        sqlstate(&decide(&db, approval, "approve", Some(other)).await),
        "22023"
    );
    assert_eq!(
        decide(&db, approval, "substitute", Some(other)).await?,
        "APPROVED"
    );
    let claimed = claim_funded(&db.owner, agent.id, 5).await?;
    assert_eq!((claimed.len(), claimed[0].task_id), (1, first));
    assert_eq!(standing(&db.owner, other).await?.held_usd, usd("2"));
    let (approval, _) = approval_of(&db, second).await?;
    assert_eq!(decide(&db, approval, "reject", None).await?, "REJECTED");
    assert_eq!(status(&db.owner, second).await?, "CANCELLED");
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn a_task_that_is_sent_back_for_its_cost_can_be_edited_and_retried() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let id = service(&db.owner, "model", "1").await?;
    let dear = costly_task(&db.owner, "dear", id, "2").await?;
    claim_funded(&db.owner, agent.id, 1).await?;
    let (approval, _) = approval_of(&db, dear).await?;
    assert_eq!(decide(&db, approval, "revise", None).await?, "REJECTED");
    assert_eq!(status(&db.owner, dear).await?, "FAILED");
    for change in [
        "select devart.update_task($1, '{\"estimated_cost_usd\": 1}')",
        "select devart.retry_task($1)",
    ] {
        sqlx::query(change).bind(dear).execute(&db.owner).await?;
    }
    assert_eq!(claim_funded(&db.owner, agent.id, 1).await?.len(), 1);
    audit(&db.owner).await;
    Ok(())
}

/// Its agent hears why, and may make a cheaper call, which people can be asked about again.
#[tokio::test]
async fn agent_continues_with_the_note_when_its_call_is_sent_back() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let id = service(&db.owner, "model", "5").await?;
    let task = costly_task(&db.owner, "t", id, "1").await?;
    let call = async |amount: &str| -> sqlx::Result<Value> {
        sqlx::query_scalar("select devart.dispatch_task($1, $2, task_id => $3)")
            .bind(id)
            .bind(usd(amount))
            .bind(task)
            .fetch_one(&db.owner)
            .await
    };
    claim_funded(&db.owner, agent.id, 1).await?;
    assert_eq!(call("9").await?["task_status"], "AWAITING_APPROVAL");
    let (approval, _) = approval_of(&db, task).await?;
    decide(&db, approval, "revise", None).await?;
    assert_eq!(claim_funded(&db.owner, agent.id, 1).await?.len(), 1);
    let told = call("9").await?;
    let reason = told["reason"].as_str().unwrap_or_default();
    assert!(reason.ends_with("sent it back: because"), "{told}");
    assert_eq!(status(&db.owner, task).await?, "IN_PROGRESS");

    assert_eq!(call("8").await?["task_status"], "AWAITING_APPROVAL");
    let (approval, _) = approval_of(&db, task).await?;
    decide(&db, approval, "approve", None).await?;
    assert_eq!(claim_funded(&db.owner, agent.id, 1).await?.len(), 1);
    assert_eq!(call("8").await?["admitted"], true);
    audit(&db.owner).await;
    Ok(())
}

/// As the money may come back by itself, people have three days from then on.
#[tokio::test]
async fn budget_request_expires_and_sends_reminders() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let (endless, monthly) = (
        service(&db.owner, "endless", "1").await?,
        service(&db.owner, "monthly", "1").await?,
    );
    sqlx::query("select devart.update_service($1, '{\"period\": \"month\"}')")
        .bind(monthly)
        .execute(&db.owner)
        .await?;
    for (id, expected) in [
        (endless, "a.created_at + interval '3 days'"),
        (monthly, "s.window_end + interval '3 days'"),
    ] {
        let task = costly_task(&db.owner, "t", id, "2").await?;
        claim_funded(&db.owner, agent.id, 1).await?;
        let (approval, _) = approval_of(&db, task).await?;
        let ends = format!(
            "select a.expires_at = {expected} and a.remind_at < a.expires_at
             from devart.approvals a, devart.service_registry s where a.id = $1 and s.id = $2"
        );
        let ends: bool = sqlx::query_scalar(sqlx::AssertSqlSafe(ends))
            .bind(approval)
            .bind(id)
            .fetch_one(&db.owner)
            .await?;
        assert!(ends, "{expected}");
        sqlx::query("update devart.approvals set expires_at = now() where id = $1")
            .bind(approval)
            .execute(&db.owner)
            .await?;
        db.maintain().await?;
        assert_eq!(status(&db.owner, task).await?, "CANCELLED");
    }
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn user_cannot_raise_own_budget_for_descendants_of_a_deleted_task() -> Result<()> {
    let db = Database::create().await?;
    let (agent, id) = (
        db.agent(&[]).await?,
        service(&db.owner, "model", "100").await?,
    );
    let author = db.person("supervisor").await?;
    let Caller::Person(author_id) = author else {
        unreachable!()
    };
    budget(&db.owner, "user", author_id, "2").await?;
    let mut session = db.session_as(author).await?;
    let parent = create(
        &mut session,
        json!({"title": "parent", "run_at": "2999-01-01"}),
    )
    .await?;
    let child = create(
        &db.owner,
        json!({
            "title": "child", "parent_task_id": parent, "service_id": id, "estimated_cost_usd": 3,
        }),
    )
    .await?;
    sqlx::query("select devart.delete_task($1)")
        .bind(parent)
        .execute(&mut session)
        .await?;
    assert!(claim_funded(&db.owner, agent.id, 5).await?.is_empty());
    let (approval, _) = approval_of(&db, child).await?;
    let approve = format!("select devart.decide_approval('{approval}', 'approve')");
    assert_eq!(
        sqlstate(&run_sql(&mut session, approve.clone()).await),
        "42501"
    );
    let mut other = db.session_as(db.person("supervisor").await?).await?;
    run_sql(&mut other, approve).await?;
    assert_eq!(claim_funded(&db.owner, agent.id, 5).await?.len(), 1);
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn creator_of_a_deleted_ancestor_cannot_approve() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let id = service(&db.owner, "model", "1").await?;
    let (author, other) = (
        db.person("supervisor").await?,
        db.person("supervisor").await?,
    );
    let parent = create(
        &mut db.session_as(author).await?,
        json!({"title": "p", "run_at": "2999-01-01T00:00:00Z"}),
    )
    .await?;
    let child = create(
        &db.owner,
        json!({
            "title": "c", "parent_task_id": parent, "service_id": id,
            "estimated_cost_usd": "50", "priority": "CRITICAL",
        }),
    )
    .await?;
    claim_funded(&db.owner, agent.id, 1).await?;
    let mut supervisor = db.session_as(author).await?;
    let decide = "select devart.decide_approval(a.id, 'approve') from devart.approvals a
                  where a.subject_id = $1 and a.status = 'PENDING'";
    let vote = sqlx::query(decide)
        .bind(child)
        .execute(&mut supervisor)
        .await;
    assert_eq!(sqlstate(&vote), "42501", "beside the task above");
    run_sql(
        &mut supervisor,
        format!("select devart.delete_task('{parent}')"),
    )
    .await?;
    let vote = sqlx::query(decide)
        .bind(child)
        .execute(&mut supervisor)
        .await;
    assert_eq!(sqlstate(&vote), "42501", "after it was deleted");
    let vote = sqlx::query(decide)
        .bind(child)
        .execute(&mut db.session_as(other).await?)
        .await;
    assert_eq!(sqlstate(&vote), "ok");
    Ok(())
}

#[tokio::test]
async fn approved_increase_applies_to_the_current_window_only() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let id = service(&db.owner, "model", "10").await?;
    let hold = hold_of(&reserve(&db.owner, id, "9").await?);
    let task = costly_task(&db.owner, "t", id, "5").await?;
    assert!(claim_funded(&db.owner, agent.id, 1).await?.is_empty());
    // Another call costs more than it said, and so is in the way, too.
    settle(&db.owner, hold, "500").await?;
    let (approval, _) = approval_of(&db, task).await?;
    assert_eq!(decide(&db, approval, "approve", None).await?, "APPROVED");
    let limit = async || -> Result<Option<rust_decimal::Decimal>> {
        Ok(standing(&db.owner, id).await?.budget_usd)
    };
    assert_eq!(limit().await?, Some(usd("505")));
    // More for good is more in the next window, too.
    sqlx::query("select devart.increase_budget($1, 2)")
        .bind(id)
        .execute(&db.owner)
        .await?;
    assert_eq!(limit().await?, Some(usd("507")));
    end_window(&db.owner, id).await?;
    assert_eq!(reserve(&db.owner, id, "13").await?["admitted"], false);
    assert_eq!(limit().await?, Some(usd("12")));
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn limit_set_after_an_approved_increase_is_permanent() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let id = service(&db.owner, "model", "1").await?;
    let task = costly_task(&db.owner, "t", id, "5").await?;
    claim_funded(&db.owner, agent.id, 1).await?;
    let (approval, _) = approval_of(&db, task).await?;
    decide(&db, approval, "approve", None).await?;
    sqlx::query("update devart.service_registry set budget_usd = 100 where id = $1")
        .bind(id)
        .execute(&db.owner)
        .await?;
    end_window(&db.owner, id).await?;
    assert_eq!(reserve(&db.owner, id, "99").await?["admitted"], true);
    Ok(())
}

#[tokio::test]
async fn calendar_change_ends_the_approved_increase() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let id = service(&db.owner, "model", "1").await?;
    let task = costly_task(&db.owner, "t", id, "5").await?;
    claim_funded(&db.owner, agent.id, 1).await?;
    let (approval, _) = approval_of(&db, task).await?;
    decide(&db, approval, "approve", None).await?;
    assert_eq!(standing(&db.owner, id).await?.budget_usd, Some(usd("5")));
    sqlx::query("select devart.update_service($1, '{\"period\": \"week\"}')")
        .bind(id)
        .execute(&db.owner)
        .await?;
    assert_eq!(standing(&db.owner, id).await?.budget_usd, Some(usd("1")));
    Ok(())
}
