//! Steps that must not happen twice: people decide about one that may have happened.

use anyhow::{Context, Result};
use serde_json::{Value, json};
use sqlx::PgPool;
use uuid::Uuid;

use super::{at_work, begin, complete, create_outside, next, wake_of};
use crate::support::budget::service;
use crate::support::queue::{Claim, claim, create, expire_lease, fail, history, status};
use crate::support::{Agent, Caller, Database, refusal, sqlstate};

/// An agent began to pay, and died; the next one asks whether it may, and people are asked.
async fn unsure() -> Result<(Database, Agent, Claim, Uuid)> {
    let (db, agent, held) = at_work().await?;
    assert_eq!(
        begin(&db.owner, &held, "pay", "once").await?.status,
        "RUNNING"
    );
    expire_lease(&db.owner, held.task_id).await?;
    db.maintain().await?;
    let again = next(&db, &agent).await?;
    let approval: Uuid = sqlx::query_scalar(
        "select approval_id from devart.begin_step($1, $2, 'pay', 'once') where status = 'ASKED'",
    )
    .bind(again.task_id)
    .bind(again.lease_token)
    .fetch_one(&db.owner)
    .await?;
    assert_eq!(status(&db.owner, held.task_id).await?, "AWAITING_APPROVAL");
    stuck_is_empty(&db.owner).await?;
    Ok((db, agent, again, approval))
}

async fn stuck_is_empty(pool: &PgPool) -> Result<()> {
    let stuck: i64 = sqlx::query_scalar("select count(*) from devart.stuck")
        .fetch_one(pool)
        .await?;
    assert_eq!(stuck, 0);
    Ok(())
}

async fn decide(db: &Database, approval: Uuid, decision: &str) -> sqlx::Result<()> {
    let person = db.person("supervisor").await.expect("a person");
    let mut session = db.session_as(person).await.expect("a session");
    sqlx::query("select devart.decide_approval($1, $2, 'because')")
        .bind(approval)
        .bind(decision)
        .execute(&mut session)
        .await
        .map(drop)
}

#[tokio::test]
async fn interrupted_once_step_reruns_after_approval() -> Result<()> {
    let (db, agent, asked, approval) = unsure().await?;
    // The agent that asked has lost the task.
    assert_eq!(
        sqlstate(&complete(&db.owner, &asked, "pay", json!(1)).await),
        "55P03"
    );
    decide(&db, approval, "approve").await?;
    let allowed = next(&db, &agent).await?;
    let begun = begin(&db.owner, &allowed, "pay", "once").await?;
    assert_eq!((begun.status.as_str(), begun.tries), ("RUNNING", 2));
    // Dying again asks again.
    expire_lease(&db.owner, allowed.task_id).await?;
    db.maintain().await?;
    let last = next(&db, &agent).await?;
    assert_eq!(
        begin(&db.owner, &last, "pay", "once").await?.status,
        "ASKED"
    );
    Ok(())
}

#[tokio::test]
async fn confirm_step_saves_the_result_and_closes_the_approval() -> Result<()> {
    let (db, agent, asked, _) = unsure().await?;
    let confirm = async |key: &str| {
        sqlx::query("select devart.confirm_step($1, $2, '{\"receipt\": 7}')")
            .bind(asked.task_id)
            .bind(key)
            .execute(&db.owner)
            .await
    };
    assert_eq!(sqlstate(&confirm("nothing").await), "P0002");
    confirm("pay").await?;
    let next = next(&db, &agent).await?;
    assert!(refusal(confirm("pay").await).contains("is DONE"));
    let known = begin(&db.owner, &next, "pay", "once").await?;
    assert_eq!(
        (known.status.as_str(), known.result),
        ("DONE", Some(json!({"receipt": 7})))
    );
    let open: i64 =
        sqlx::query_scalar("select count(*) from devart.approvals where status = 'PENDING'")
            .fetch_one(&db.owner)
            .await?;
    assert_eq!(open, 0, "nobody is asked any more");
    Ok(())
}

#[tokio::test]
async fn rejection_or_expiry_cancels_the_task() -> Result<()> {
    let (db, _, asked, approval) = unsure().await?;
    decide(&db, approval, "reject").await?;
    assert_eq!(status(&db.owner, asked.task_id).await?, "CANCELLED");
    let (db, _, asked, _) = unsure().await?;
    sqlx::query("update devart.approvals set expires_at = now()")
        .execute(&db.owner)
        .await?;
    db.maintain().await?;
    assert_eq!(status(&db.owner, asked.task_id).await?, "CANCELLED");
    let waits: i64 = sqlx::query_scalar("select count(*) from devart.task_waits")
        .fetch_one(&db.owner)
        .await?;
    assert_eq!(waits, 0);
    Ok(())
}

#[tokio::test]
async fn agent_gets_the_revision_note_and_may_begin_another_step() -> Result<()> {
    let (db, agent, asked, approval) = unsure().await?;
    decide(&db, approval, "revise").await?;
    let wake = wake_of(&db.owner, asked.task_id).await?;
    assert_eq!(wake.context("it was woken")?["note"], "because");
    let told = next(&db, &agent).await?;
    let refused = begin(&db.owner, &told, "pay", "once").await;
    assert_eq!(sqlstate(&refused), "55000");
    assert!(refusal(refused).contains("sent back this step: because"));
    assert_eq!(
        begin(&db.owner, &told, "pay less", "once").await?.status,
        "RUNNING"
    );
    // People are asked again once the task has ended and is retried.
    fail(&db.owner, &told, false).await?;
    sqlx::query("select devart.retry_task($1)")
        .bind(asked.task_id)
        .execute(&db.owner)
        .await?;
    let again = next(&db, &agent).await?;
    assert_eq!(
        begin(&db.owner, &again, "pay", "once").await?.status,
        "ASKED"
    );
    stuck_is_empty(&db.owner).await
}

#[tokio::test]
async fn failed_once_step_needs_approval_to_rerun() -> Result<()> {
    let (db, _, held) = at_work().await?;
    begin(&db.owner, &held, "pay", "once").await?;
    let failed: String = sqlx::query_scalar("select devart.fail_step($1, $2, 'pay', 'timed out')")
        .bind(held.task_id)
        .bind(held.lease_token)
        .fetch_one(&db.owner)
        .await?;
    assert_eq!(failed, "FAILED");
    assert_eq!(
        begin(&db.owner, &held, "pay", "once").await?.status,
        "ASKED"
    );
    let detail: Value = sqlx::query_scalar("select detail from devart.approvals")
        .fetch_one(&db.owner)
        .await?;
    assert_eq!(
        (&detail["step"], &detail["last_error"]),
        (&json!("pay"), &json!("timed out"))
    );
    let expected = ["TODO", "IN_PROGRESS", "AWAITING_APPROVAL"];
    assert_eq!(history(&db.owner, held.task_id).await?, expected);
    Ok(())
}

#[tokio::test]
async fn untrusted_task_needs_approval_before_the_first_run() -> Result<()> {
    let (db, agent, _) = at_work().await?;
    let task = create_outside(&db).await?;
    let held = next(&db, &agent).await?;
    assert_eq!(held.task_id, task);
    assert_eq!(
        begin(&db.owner, &held, "read", "pure").await?.status,
        "RUNNING"
    );
    complete(&db.owner, &held, "read", json!(1)).await?;
    let asked = begin(&db.owner, &held, "mail", "once").await?;
    assert_eq!((asked.status.as_str(), asked.tries), ("ASKED", 0));
    let approval: Uuid = sqlx::query_scalar("select id from devart.approvals")
        .fetch_one(&db.owner)
        .await?;
    decide(&db, approval, "approve").await?;
    let allowed = next(&db, &agent).await?;
    assert_eq!(
        begin(&db.owner, &allowed, "mail", "once").await?.status,
        "RUNNING"
    );
    Ok(())
}

#[tokio::test]
async fn approval_is_void_after_task_edit_retry_or_voter_removal() -> Result<()> {
    for (what, change) in [
        (
            "edited",
            "select devart.update_task($1, '{\"payload\": {\"to\": \"me\"}}')",
        ),
        (
            "retried",
            "select devart.retry_task(c.id) from devart.cancel_task($1, 'no') c",
        ),
        (
            "without its voter",
            "delete from devart.user_roles where $1::uuid is not null",
        ),
    ] {
        let (db, agent, asked, approval) = unsure().await?;
        decide(&db, approval, "approve").await?;
        sqlx::query(change)
            .bind(asked.task_id)
            .execute(&db.owner)
            .await?;
        let next = next(&db, &agent).await?;
        assert_eq!(
            begin(&db.owner, &next, "pay", "once").await?.status,
            "ASKED",
            "{what}"
        );
    }
    Ok(())
}

#[tokio::test]
async fn task_edit_renews_the_pending_approval() -> Result<()> {
    let (db, agent, asked, approval) = unsure().await?;
    sqlx::query("select devart.update_task($1, '{\"payload\": {\"to\": \"me\"}}')")
        .bind(asked.task_id)
        .execute(&db.owner)
        .await?;
    assert!(
        decide(&db, approval, "approve").await.is_err(),
        "it was about something else"
    );
    let again = sqlx::query_scalar("select id from devart.approvals where status = 'PENDING'")
        .fetch_one(&db.owner)
        .await?;
    stuck_is_empty(&db.owner).await?;
    decide(&db, again, "approve").await?;
    let next = next(&db, &agent).await?;
    assert_eq!(
        begin(&db.owner, &next, "pay", "once").await?.status,
        "RUNNING"
    );
    Ok(())
}

#[tokio::test]
async fn once_step_does_not_begin_during_a_stop() -> Result<()> {
    let (db, _, held) = at_work().await?;
    sqlx::query("select devart.emergency_stop('wait')")
        .execute(&db.owner)
        .await?;
    assert_eq!(
        sqlstate(&begin(&db.owner, &held, "pay", "once").await),
        "55000"
    );
    assert_eq!(
        begin(&db.owner, &held, "think", "pure").await?.status,
        "RUNNING"
    );
    Ok(())
}

#[tokio::test]
async fn once_step_keeps_its_effect_in_later_attempts() -> Result<()> {
    let (db, agent, _, approval) = unsure().await?;
    decide(&db, approval, "approve").await?;
    for expected in ["RUNNING", "ASKED"] {
        let held = next(&db, &agent).await?;
        assert_eq!(
            begin(&db.owner, &held, "pay", "pure").await?.status,
            expected
        );
        if expected == "RUNNING" {
            expire_lease(&db.owner, held.task_id).await?;
            db.maintain().await?;
        }
    }
    Ok(())
}

#[tokio::test]
async fn once_step_does_not_begin_while_its_service_is_paused() -> Result<()> {
    let db = Database::create().await?;
    let (agent, id) = (
        db.agent(&[]).await?,
        service(&db.owner, "model", "10").await?,
    );
    create(&db.owner, json!({"title": "t", "service_id": id})).await?;
    let held = claim(&db.owner, agent.id).await?.expect("the task");
    sqlx::query("select devart.pause('service', $1)")
        .bind(id)
        .execute(&db.owner)
        .await?;
    let refused = begin(&db.owner, &held, "pay", "once").await;
    assert_eq!(sqlstate(&refused), "55000");
    let harmless = begin(&db.owner, &held, "read", "idempotent").await?;
    assert_eq!(harmless.status, "RUNNING");
    sqlx::query("select devart.resume('service', $1)")
        .bind(id)
        .execute(&db.owner)
        .await?;
    let begun = begin(&db.owner, &held, "pay", "once").await?;
    assert_eq!(begun.status, "RUNNING");
    Ok(())
}

#[tokio::test]
async fn task_token_cannot_begin_a_once_step_while_its_agent_is_paused() -> Result<()> {
    let (db, agent, held) = at_work().await?;
    let mut sandbox = db
        .session_as(Caller::OnTask {
            agent: agent.id,
            task: held.task_id,
            lease: held.lease_token,
        })
        .await?;
    sqlx::query("select devart.pause('agent', $1)")
        .bind(agent.id)
        .execute(&db.owner)
        .await?;
    let refused = begin(&mut sandbox, &held, "pay", "once").await;
    assert_eq!(sqlstate(&refused), "55000");
    Ok(())
}
