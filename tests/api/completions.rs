//! Completing several tasks in one request.

use anyhow::{Context, Result};
use serde_json::{Value, json};
use uuid::Uuid;

use crate::support::Database;
use crate::support::api::Api;
use crate::support::http::Http;
use crate::support::queue::{Claim, claim_batch, create, create_many, history, status, task};

const PATH: &str = "/api/tasks/complete";

async fn claimed(db: &Database, agent_id: Uuid, count: i32) -> Result<Vec<Claim>> {
    db.set("lease_seconds", json!(3600)).await?;
    create_many(&db.owner, count).await?;
    Ok(claim_batch(&db.owner, agent_id, count).await?)
}

fn item(claim: &Claim, result: Value) -> Value {
    json!({"task_id": claim.task_id, "lease_token": claim.lease_token, "result": result})
}

fn stale(claim: &Claim) -> Value {
    json!({"task_id": claim.task_id, "lease_token": Uuid::nil()})
}

/// Sends a batch and checks the HTTP status of each item. Maintenance may hold a lock for a moment,
/// so the batch is repeated after an unexpected 503.
async fn complete(http: &Http, items: &[Value], expected: &[u64]) -> Result<Vec<Value>> {
    let mut attempts = 0;
    loop {
        let response = http.post(PATH, json!({"items": items})).await?.expect(200);
        let outcomes = response["items"].as_array().context("items")?;
        let mut statuses = Vec::new();
        for (outcome, item) in outcomes.iter().zip(items) {
            assert_eq!(outcome["task_id"], item["task_id"]);
            assert_eq!(outcome["status"] == "DONE", outcome["problem"].is_null());
            statuses.push(outcome["problem"]["status"].as_u64().unwrap_or(200));
        }
        if statuses == expected {
            return Ok(outcomes.clone());
        }
        attempts += 1;
        assert!(statuses.contains(&503) && attempts < 50, "{response}");
    }
}

#[tokio::test]
async fn a_repeated_batch_keeps_the_first_results_and_the_history() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let agent = db.agent(&[]).await?;
    let http = api.agent(&agent);
    let claims = claimed(&db, agent.id, 3).await?;
    let (alone, together) = (&claims[0], &claims[1..]);
    let done = json!({"status": "DONE", "lease_token": alone.lease_token});
    let path = format!("/api/tasks/{}/status", alone.task_id);
    http.put(&path, done).await?.expect(200);
    let expected = history(&db.owner, alone.task_id).await?;
    for round in 0..2 {
        let items = together.iter().rev();
        let items: Vec<Value> = items
            .map(|it| item(it, json!([it.task_id, round])))
            .collect();
        complete(&http, &items, &[200, 200]).await?;
        for claim in together {
            let result = task(&db.owner, claim.task_id).await?.result;
            assert_eq!(result, Some(json!([claim.task_id, 0])));
            assert_eq!(history(&db.owner, claim.task_id).await?, expected);
        }
    }
    for count in [0, 101] {
        let items = vec![stale(alone); count];
        let refused = http.post(PATH, json!({"items": items})).await?;
        assert_eq!(refused.problem(422), "invalid_argument");
    }
    Ok(())
}

#[tokio::test]
async fn a_bad_item_gets_the_error_of_the_single_route_and_harms_no_other() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let (agent, other) = (db.agent(&[]).await?, db.agent(&[]).await?);
    let http = api.agent(&agent);
    let own = claimed(&db, agent.id, 4).await?;
    let foreign = claimed(&db, other.id, 1).await?;
    let items = [
        item(&own[0], json!("x".repeat(300_000))),
        stale(&own[1]),
        item(&own[2], json!("\0")),
        item(&foreign[0], Value::Null),
        json!({"task_id": Uuid::now_v7(), "lease_token": Uuid::nil()}),
        item(&own[3], Value::Null),
    ];
    let outcomes = complete(&http, &items, &[422, 409, 422, 403, 404, 200]).await?;
    assert_eq!(status(&db.owner, own[3].task_id).await?, "DONE");
    for (item, outcome) in items[..5].iter().zip(&outcomes) {
        let id = item["task_id"].as_str().context("an id")?;
        let done =
            json!({"status": "DONE", "lease_token": item["lease_token"], "result": item["result"]});
        let alone = http.put(&format!("/api/tasks/{id}/status"), done).await?;
        assert_eq!(outcome["problem"], alone.body);
    }
    let same_task = [
        stale(&own[0]),
        item(&own[0], json!(1)),
        item(&own[0], json!(1)),
    ];
    complete(&http, &same_task, &[409, 200, 200]).await?;
    Ok(())
}

#[tokio::test]
async fn a_locked_task_or_dependent_does_not_hold_up_the_batch() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let agent = db.agent(&[]).await?;
    let http = api.agent(&agent);
    let claims = claimed(&db, agent.id, 4).await?;
    let dependent = json!({"title": "t", "depends_on": [claims[2].task_id]});
    let dependent = create(&db.owner, dependent).await?;
    let mut locker = db.owner.begin().await?;
    sqlx::query("select from devart.tasks where id in ($1, $2) for update")
        .bind(claims[1].task_id)
        .bind(dependent)
        .execute(&mut *locker)
        .await?;
    let items: Vec<Value> = claims.iter().map(|it| item(it, Value::Null)).collect();
    complete(&http, &items, &[200, 503, 503, 200]).await?;
    locker.rollback().await?;
    assert_eq!(status(&db.owner, claims[0].task_id).await?, "DONE");
    assert_eq!(status(&db.owner, claims[2].task_id).await?, "IN_PROGRESS");
    complete(&http, &items, &[200; 4]).await?;
    assert_eq!(status(&db.owner, dependent).await?, "TODO");
    let expected = history(&db.owner, claims[0].task_id).await?;
    assert_eq!(history(&db.owner, claims[2].task_id).await?, expected);
    Ok(())
}
