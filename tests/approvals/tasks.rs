//! What becomes of a task that waits for people, beyond yes and no.

use anyhow::Result;
use serde_json::json;
use sqlx::PgConnection;
use uuid::Uuid;

use crate::support::queue::{create, status, task};
use crate::support::{Caller, Database, refusal, run_sql, sqlstate};

/// A task that waits for approval, made by this person, and its approval.
async fn request(db: &Database, requester: Caller) -> Result<(Uuid, Uuid)> {
    let mut session = db.session_as(requester).await?;
    let task_id = create(
        &mut session,
        json!({"title": "risky", "needs_approval": true}),
    )
    .await?;
    Ok((task_id, approval_of(db, task_id).await?))
}

async fn approval_of(db: &Database, task_id: Uuid) -> Result<Uuid> {
    let query = sqlx::query_scalar("select id from devart.approvals where subject_id = $1");
    Ok(query.bind(task_id).fetch_one(&db.owner).await?)
}

async fn decide(session: &mut PgConnection, id: Uuid, decision: &str) -> sqlx::Result<String> {
    sqlx::query_scalar("select (devart.decide_approval($1, $2, 'because')).status::text")
        .bind(id)
        .bind(decision)
        .fetch_one(session)
        .await
}

#[tokio::test]
async fn a_decision_is_final() -> Result<()> {
    let db = Database::create().await?;
    let (task_id, approval_id) = request(&db, db.person("supervisor").await?).await?;
    let mut approver = db.session_as(db.person("supervisor").await?).await?;
    assert_eq!(
        decide(&mut approver, approval_id, "approve").await?,
        "APPROVED"
    );
    let mut late = db.session_as(db.person("supervisor").await?).await?;
    assert_eq!(
        sqlstate(&decide(&mut late, approval_id, "reject").await),
        "55000"
    );
    assert_eq!(status(&db.owner, task_id).await?, "TODO");
    assert_eq!(
        sqlstate(&decide(&mut late, Uuid::now_v7(), "approve").await),
        "P0002"
    );
    Ok(())
}

#[tokio::test]
async fn requester_may_withdraw() -> Result<()> {
    let db = Database::create().await?;
    let requester = db.person("supervisor").await?;
    let (task_id, approval_id) = request(&db, requester).await?;
    let mut session = db.session_as(requester).await?;
    assert_eq!(
        decide(&mut session, approval_id, "reject").await?,
        "REJECTED"
    );
    assert_eq!(status(&db.owner, task_id).await?, "CANCELLED");
    Ok(())
}

#[tokio::test]
async fn rejection_requires_a_reason_which_the_task_stores() -> Result<()> {
    let db = Database::create().await?;
    let (task_id, approval_id) = request(&db, db.person("supervisor").await?).await?;
    let mut session = db.session_as(db.person("supervisor").await?).await?;
    for silence in ["null", "''", "E' \\n'"] {
        let reject = format!("select devart.decide_approval('{approval_id}', 'reject', {silence})");
        let refused = run_sql(&mut session, reject).await;
        assert_eq!(sqlstate(&refused), "22023", "{silence}");
        assert_eq!(refusal(refused), "comment must give a reason");
    }
    assert_eq!(
        decide(&mut session, approval_id, "reject").await?,
        "REJECTED"
    );
    let rejected = task(&db.owner, task_id).await?;
    assert_eq!(
        (rejected.status.as_str(), rejected.last_error.as_deref()),
        ("CANCELLED", Some("approval rejected: because"))
    );
    Ok(())
}

#[tokio::test]
async fn an_approval_that_nobody_decides_expires_with_its_task() -> Result<()> {
    let db = Database::create().await?;
    let (task_id, approval_id) = request(&db, db.person("supervisor").await?).await?;
    sqlx::query("update devart.approvals set expires_at = now() - interval '1 second'")
        .execute(&db.owner)
        .await?;
    let mut late = db.session_as(db.person("admin").await?).await?;
    assert_eq!(
        sqlstate(&decide(&mut late, approval_id, "approve").await),
        "55000"
    );
    assert_eq!(db.maintain().await?["approvals_expired"], 1);
    assert_eq!(status(&db.owner, task_id).await?, "CANCELLED");
    Ok(())
}

#[tokio::test]
async fn an_approved_task_still_waits_for_what_it_depends_on() -> Result<()> {
    let db = Database::create().await?;
    let first = create(&db.owner, json!({"title": "first"})).await?;
    let arguments = json!({"title": "risky", "needs_approval": true, "depends_on": [first]});
    let task_id = create(&db.owner, arguments).await?;
    assert_eq!(status(&db.owner, task_id).await?, "AWAITING_APPROVAL");
    let approval_id = approval_of(&db, task_id).await?;
    let mut approver = db.session_as(db.person("supervisor").await?).await?;
    decide(&mut approver, approval_id, "approve").await?;
    assert_eq!(status(&db.owner, task_id).await?, "BLOCKED");
    Ok(())
}

#[tokio::test]
async fn editing_a_numbers_formatting_requires_a_new_approval() -> Result<()> {
    let db = Database::create().await?;
    let (task_id, _) = request(&db, db.person("supervisor").await?).await?;
    for payload in ["[1]", "[1.0]"] {
        let edit = format!("update devart.tasks set payload = '{payload}'");
        run_sql(&mut db.session().await?, edit).await?;
    }
    let open = sqlx::query_scalar("select id from devart.approvals where status = 'PENDING'");
    let open = open.fetch_one(&db.owner).await?;
    let mut other = db.session_as(db.person("supervisor").await?).await?;
    assert_eq!(decide(&mut other, open, "approve").await?, "APPROVED");
    assert_eq!(status(&db.owner, task_id).await?, "TODO");
    Ok(())
}

#[tokio::test]
async fn direct_vote_insert_obeys_the_self_approval_rules() -> Result<()> {
    let db = Database::create().await?;
    request(&db, db.person("supervisor").await?).await?;
    let vote = async |approves: bool, is_marked: bool| -> Result<String> {
        let mut transaction = db.owner.begin().await?;
        let voted = sqlx::query(
            "insert into devart.approval_votes (approval_id, voter, approve, is_own_request)
             select id, requested_by, $1, $2 from devart.approvals",
        );
        let voted = voted.bind(approves).bind(is_marked);
        let outcome = sqlstate(&voted.execute(&mut *transaction).await);
        transaction.rollback().await?;
        Ok(outcome)
    };
    assert_eq!(vote(true, false).await?, "23514");
    assert_eq!(vote(true, true).await?, "23514");
    assert_eq!(
        vote(false, false).await?,
        "ok",
        "whoever asked may withdraw"
    );
    db.set("self_approval", json!(true)).await?;
    assert_eq!(vote(true, false).await?, "23514", "it must be marked");
    assert_eq!(vote(true, true).await?, "ok");
    Ok(())
}
