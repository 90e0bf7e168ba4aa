//! Standing grants: what people approve once for many times.

use anyhow::Result;
use serde_json::{Value, json};
use sqlx::PgConnection;
use uuid::Uuid;

use super::{Work, consume, decide, request};
use crate::support::{Caller, sqlstate};

/// Asks for a grant; gives it and its approval.
async fn ask_for(work: &Work, requester: Caller, pattern: &str) -> Result<(Uuid, Uuid)> {
    let mut session = work.db.session_as(requester).await?;
    let grant = sqlx::query_scalar(
        "select id from devart.request_grant(
             'command', $1, 2, now() + interval '1 day', max_usd => 1)",
    )
    .bind(pattern)
    .fetch_one(&mut session)
    .await?;
    let approval = sqlx::query_scalar("select id from devart.approvals where subject_id = $1")
        .bind(grant)
        .fetch_one(&work.db.owner)
        .await?;
    Ok((grant, approval))
}

/// What becomes of an action, tried and taken back.
async fn tried(session: &mut PgConnection, at: (Uuid, Uuid), action: &str, more: Value) -> String {
    let begun = sqlx::query("savepoint s").execute(&mut *session).await;
    begun.expect("within a transaction");
    let outcome = request(session, at.0, at.1, action, &more).await;
    let back = sqlx::query("rollback to s").execute(&mut *session).await;
    back.expect("a savepoint");
    outcome.expect("an answer").status
}

#[tokio::test]
async fn grant_approves_within_its_count_amount_and_expiry() -> Result<()> {
    let work = Work::create().await?;
    let (grant, approval) = ask_for(&work, work.owner, "git push origin feature/*").await?;
    let at = (work.task, work.take().await?);
    let mut agent = work.db.session_as(work.agent.caller()).await?;
    let push = "git push origin feature/x";
    let cheap = || json!({"cost_usd": "0.4"});
    sqlx::query("begin").execute(&mut agent).await?;
    assert_eq!(tried(&mut agent, at, push, cheap()).await, "PENDING");
    sqlx::query("commit").execute(&mut agent).await?;
    let mut owner = work.db.session_as(work.owner).await?;
    let own = decide(&mut owner, approval, "approve", None).await;
    assert_eq!(sqlstate(&own), "42501", "a grant is approved by others");
    decide(&mut work.judge().await?, approval, "approve", None).await?;
    sqlx::query("begin").execute(&mut agent).await?;
    for (action, more, expected) in [
        (push, cheap(), "APPROVED"),
        (push, json!({}), "PENDING"),
        (push, json!({"cost_usd": 2}), "PENDING"),
        (push, json!({"cost_usd": 0, "quorum": 2}), "PENDING"),
        ("git push origin feature/x -f", cheap(), "PENDING"),
        ("git push origin feature/x; rm -rf /", cheap(), "PENDING"),
        ("git push origin feature/--force", cheap(), "PENDING"),
        ("git push origin feature/../main", cheap(), "PENDING"),
        ("git push origin feature/x:main", cheap(), "PENDING"),
        ("git push origin feature/x\n", cheap(), "PENDING"),
        ("xgit push origin feature/x", cheap(), "PENDING"),
    ] {
        let status = tried(&mut agent, at, action, more.clone()).await;
        assert_eq!(status, expected, "{action} {more}");
    }
    sqlx::query("commit").execute(&mut agent).await?;
    let first = request(&mut agent, at.0, at.1, push, &cheap()).await?;
    let again = request(&mut agent, at.0, at.1, push, &cheap()).await?;
    assert_eq!(first.id, again.id, "the same question counts once");
    consume(&mut agent, first.id, push).await?;
    let second = json!({"cost_usd": "0.4", "key": "second"});
    let second = request(&mut agent, at.0, at.1, push, &second).await?;
    assert_eq!(second.status, "APPROVED");
    let used: (i32, bool) =
        sqlx::query_as("select uses, used_usd = 0.8 from devart.approval_grants where id = $1")
            .bind(grant)
            .fetch_one(&work.db.owner)
            .await?;
    assert_eq!(used, (2, true));
    // What is not used yet ends with the grant.
    sqlx::query("select devart.end_grant($1)")
        .bind(grant)
        .execute(&mut owner)
        .await?;
    assert_eq!(
        sqlstate(&consume(&mut agent, second.id, push).await),
        "55000"
    );
    let third = json!({"cost_usd": "0", "key": "third"});
    let third = request(&mut agent, at.0, at.1, push, &third).await?;
    assert_eq!(third.status, "PENDING");
    Ok(())
}

#[tokio::test]
async fn a_grant_whose_terms_were_changed_by_hand_grants_nothing() -> Result<()> {
    let work = Work::create().await?;
    let (grant, approval) = ask_for(&work, work.owner, "ls *").await?;
    decide(&mut work.judge().await?, approval, "approve", None).await?;
    sqlx::query("update devart.approval_grants set pattern = '**' where id = $1")
        .bind(grant)
        .execute(&work.db.owner)
        .await?;
    let asked = work.ask("rm -rf /", json!({"cost_usd": "0"})).await?;
    assert_eq!(asked.status, "PENDING");
    Ok(())
}

#[tokio::test]
async fn untrusted_task_needs_approval_despite_a_grant() -> Result<()> {
    let work = Work::create().await?;
    let (_, approval) = ask_for(&work, work.owner, "**").await?;
    decide(&mut work.judge().await?, approval, "approve", None).await?;
    let strangers: Uuid = sqlx::query_scalar(
        "insert into devart.tasks (title, trust) values ('from outside', 'external') returning id",
    )
    .fetch_one(&work.db.owner)
    .await?;
    let theirs = Work {
        task: strangers,
        ..work
    };
    let asked = theirs.ask("ls", json!({"cost_usd": "0"})).await?;
    assert_eq!(asked.status, "PENDING");
    Ok(())
}

#[tokio::test]
async fn grant_sent_back_for_revision_ends_and_keeps_the_note() -> Result<()> {
    let work = Work::create().await?;
    let (grant, approval) = ask_for(&work, work.owner, "git push **").await?;
    let mut judge = work.judge().await?;
    decide(&mut judge, approval, "revise", Some("only to feature/*")).await?;
    let sent_back = work.approval(approval).await?;
    assert_eq!(
        (sent_back.decision.as_deref(), sent_back.note.as_deref()),
        (Some("revise"), Some("only to feature/*"))
    );
    let is_over: bool = sqlx::query_scalar(
        "select granted_at is null and ended_at is not null
         from devart.approval_grants where id = $1",
    )
    .bind(grant)
    .fetch_one(&work.db.owner)
    .await?;
    assert!(is_over);
    Ok(())
}
