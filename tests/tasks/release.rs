//! Giving a task back: another attempt follows at once, and it has cost nothing.

use anyhow::{Context, Result};
use reqwest::Method;
use serde_json::{Value, json};
use sqlx::PgExecutor;
use uuid::Uuid;

use crate::support::api::Api;
use crate::support::budget::{audit, claim_funded, costly_task, reserve, service};
use crate::support::http::send;
use crate::support::queue::{
    Claim, claim, claim_batch, complete, create, create_many, history, start, status, task,
};
use crate::support::{Database, sqlstate};

const RELEASE: &str = "select status from devart.release_task($1, $2)";

async fn release(executor: impl PgExecutor<'_>, claim: &Claim) -> sqlx::Result<String> {
    sqlx::query_scalar(RELEASE)
        .bind(claim.task_id)
        .bind(claim.lease_token)
        .fetch_one(executor)
        .await
}

#[tokio::test]
async fn task_can_be_requeued_any_number_of_times() -> Result<()> {
    let db = Database::create().await?;
    db.set("max_rescues", json!(1)).await?;
    let (agent, other) = (db.agent(&[]).await?, db.agent(&[]).await?);
    let id = create(&db.owner, json!({"title": "t", "max_retries": 0})).await?;
    for attempt in 1..=5 {
        let held = claim(&db.owner, agent.id).await?.context("the task")?;
        assert_eq!((held.task_id, held.attempt), (id, attempt));
        assert_eq!(release(&db.owner, &held).await?, "TODO");
    }
    let now = task(&db.owner, id).await?;
    assert_eq!((now.retry_count, now.last_error), (0, None));
    assert!(now.lease_expires_at.is_none() && now.finished_at.is_none());
    let (holder, rescues): (Option<Uuid>, i32) =
        sqlx::query_as("select agent_id, rescue_count from devart.tasks where id = $1")
            .bind(id)
            .fetch_one(&db.owner)
            .await?;
    assert_eq!((holder, rescues), (None, 0));
    let held = claim(&db.owner, other.id).await?.context("the task")?;
    assert_eq!(complete(&db.owner, &held).await?, "DONE");
    let expected = [&["TODO", "IN_PROGRESS"].repeat(6)[..], &["DONE"]].concat();
    assert_eq!(history(&db.owner, id).await?, expected);
    Ok(())
}

#[tokio::test]
async fn only_the_lease_holder_can_requeue_a_task() -> Result<()> {
    let db = Database::create().await?;
    let (agent, other) = (db.agent(&[]).await?, db.agent(&[]).await?);
    create(&db.owner, json!({"title": "t"})).await?;
    let held = claim(&db.owner, agent.id).await?.context("the task")?;
    let stranger = release(&mut db.session_as(other.caller()).await?, &held).await;
    assert_eq!(sqlstate(&stranger), "42501");
    let mut own = db.session_as(agent.caller()).await?;
    for (task_id, lease_token, expected) in [
        (Some(held.task_id), Some(Uuid::now_v7()), "55P03"),
        (Some(Uuid::now_v7()), Some(held.lease_token), "P0002"),
        (None, Some(held.lease_token), "22023"),
        (Some(held.task_id), None, "22023"),
        (Some(held.task_id), Some(held.lease_token), "ok"),
        (Some(held.task_id), Some(held.lease_token), "55P03"),
    ] {
        let outcome = sqlx::query(RELEASE)
            .bind(task_id)
            .bind(lease_token)
            .execute(&mut own)
            .await;
        assert_eq!(sqlstate(&outcome), expected, "{task_id:?} {lease_token:?}");
    }
    let late = complete(&db.owner, &held).await;
    assert_eq!(sqlstate(&late), "55P03", "what was given back is not ended");
    Ok(())
}

#[tokio::test]
async fn requeued_task_releases_its_hold_and_reserves_again() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let id = service(&db.owner, "model", "2").await?;
    costly_task(&db.owner, "t", id, "2").await?;
    let held = claim_funded(&db.owner, agent.id, 1).await?.remove(0);
    let outcome: String = sqlx::query_scalar(RELEASE)
        .bind(held.task_id)
        .bind(held.lease_token)
        .fetch_one(&db.owner)
        .await?;
    assert_eq!(outcome, "TODO");
    let again = claim_funded(&db.owner, agent.id, 1).await?.remove(0);
    assert_eq!(again.task_id, held.task_id);
    assert!(again.hold_id.is_some() && again.hold_id != held.hold_id);
    assert_eq!(reserve(&db.owner, id, "1").await?["admitted"], false);
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn over_http_a_repeated_release_is_answered_the_same() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let agent = db.agent(&[]).await?;
    let http = api.agent(&agent);
    let id = create(&db.owner, json!({"title": "t"})).await?;
    let held = claim(&db.owner, agent.id).await?.context("the task")?;
    let path = format!("/api/tasks/{id}/release");
    let body = json!({"lease_token": held.lease_token});
    for _ in 0..2 {
        let request = http.request(Method::POST, &path);
        let answer = send(request.header("idempotency-key", "k").json(&body)).await?;
        assert_eq!(
            answer.expect(200),
            json!({"task_id": id, "status": "TODO", "run_at": Value::Null})
        );
    }
    let late = http.post(&path, body).await?;
    assert_eq!(late.problem(409), "lease_lost");
    assert_eq!(status(&db.owner, id).await?, "TODO");
    Ok(())
}

#[tokio::test]
async fn declined_task_is_offered_again_with_backoff() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let agent = db.generalist(&["draw"]).await?;
    let http = api.agent(&agent);
    let id = create(&db.owner, json!({"title": "t", "max_retries": 0})).await?;
    let mut waits = Vec::new();
    for _ in 0..3 {
        let held = claim(&db.owner, agent.id).await?.context("the task")?;
        let body = json!({"lease_token": held.lease_token, "error": "what is this?"});
        let path = format!("/api/tasks/{id}/decline");
        let answer = http.post(&path, body).await?.expect(200);
        assert_eq!(answer["status"], "SCHEDULED");
        assert!(claim(&db.owner, agent.id).await?.is_none(), "at once");
        let wait = "
            update devart.tasks set run_at = now() - interval '1 second', status = 'TODO'
            where id = $1
            returning (select extract(epoch from t.run_at - now())::float8
                       from devart.tasks t where t.id = $1)";
        let wait: f64 = sqlx::query_scalar(wait)
            .bind(id)
            .fetch_one(&db.owner)
            .await?;
        waits.push(wait);
    }
    assert!(waits.is_sorted() && waits[2] > 2.0, "{waits:?}");
    let now = task(&db.owner, id).await?;
    assert_eq!((now.status.as_str(), now.retry_count), ("TODO", 0));
    assert!(
        now.last_error
            .is_some_and(|error| error.contains("has no handler"))
    );
    Ok(())
}

#[tokio::test]
async fn temporarily_declined_task_is_rescheduled_despite_required_capabilities() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let agent = db.agent(&["draw"]).await?;
    let new = json!({"title": "t", "required_capabilities": ["draw"], "max_retries": 0});
    let id = create(&db.owner, new).await?;
    let held = claim(&db.owner, agent.id).await?.context("the task")?;
    let body = json!({"lease_token": held.lease_token, "error": "no room", "for_now": true});
    let path = format!("/api/tasks/{id}/decline");
    let answer = api.agent(&agent).post(&path, body).await?.expect(200);
    assert_eq!(answer["status"], "SCHEDULED");
    assert_eq!(task(&db.owner, id).await?.retry_count, 0);
    Ok(())
}

async fn decline(executor: impl PgExecutor<'_>, held: &Claim) -> sqlx::Result<String> {
    sqlx::query_scalar("select status from devart.decline_task($1, $2, 'not now', true)")
        .bind(held.task_id)
        .bind(held.lease_token)
        .fetch_one(executor)
        .await
}

/// For how long from now what was declined is kept from who declined it.
async fn keep_declined(db: &Database, time: &str) -> Result<()> {
    sqlx::query("update devart_private.declined_tasks set until = now() + $1::text::interval")
        .bind(time)
        .execute(&db.owner)
        .await?;
    Ok(())
}

async fn declined_tasks(db: &Database) -> sqlx::Result<Vec<Uuid>> {
    sqlx::query_scalar("select task_id from devart_private.declined_tasks")
        .fetch_all(&db.owner)
        .await
}

#[tokio::test]
async fn agent_that_declines_everything_does_not_block_other_agents() -> Result<()> {
    let db = Database::create().await?;
    let (agent, other) = (db.agent(&[]).await?, db.agent(&[]).await?);
    create_many(&db.owner, 5).await?;
    let mut declined = 0;
    while let Some(held) = claim(&db.owner, agent.id).await? {
        assert_eq!(decline(&db.owner, &held).await?, "TODO");
        keep_declined(&db, "1 hour").await?;
        declined += 1;
        assert!(declined <= 5, "it is offered the same again");
    }
    assert_eq!(declined, 5);
    let first = declined_tasks(&db).await?[0];
    assert!(start(&db.owner, first, agent.id).await?.is_none());
    let theirs = claim_batch(&db.owner, other.id, 10).await?;
    assert_eq!(theirs.len(), 5, "all of them at once");
    // What nobody can do now waits.
    assert_eq!(decline(&db.owner, &theirs[0]).await?, "SCHEDULED");
    keep_declined(&db, "0").await?;
    assert_eq!(decline(&db.owner, &theirs[1]).await?, "TODO");
    let again = claim(&db.owner, agent.id)
        .await?
        .context("its time is up")?;
    assert_eq!(again.task_id, theirs[1].task_id);
    Ok(())
}

#[tokio::test]
async fn agent_is_throttled_after_a_thousand_declines() -> Result<()> {
    let db = Database::create().await?;
    let (agent, other) = (db.agent(&[]).await?, db.agent(&[]).await?);
    create(&db.owner, json!({"title": "t"})).await?;
    sqlx::query(
        "insert into devart_private.declined_tasks
         select gen_random_uuid(), $1, now() + interval '1 hour' from generate_series(1, 1000)",
    )
    .bind(agent.id)
    .execute(&db.owner)
    .await?;
    assert!(claim(&db.owner, agent.id).await?.is_none());
    assert!(claim(&db.owner, other.id).await?.is_some());
    Ok(())
}

#[tokio::test]
async fn declined_task_with_required_capabilities_fails_permanently() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&["draw"]).await?;
    let new = json!({"title": "t", "required_capabilities": ["draw"]});
    let id = create(&db.owner, new).await?;
    let held = claim(&db.owner, agent.id).await?.context("the task")?;
    sqlx::query("select devart.decline_task($1, $2, 'what is this?')")
        .bind(id)
        .bind(held.lease_token)
        .execute(&mut db.session_as(agent.caller()).await?)
        .await?;
    let now = task(&db.owner, id).await?;
    assert_eq!(now.status, "FAILED");
    assert_eq!(now.last_error.as_deref(), Some("what is this?"));
    Ok(())
}
