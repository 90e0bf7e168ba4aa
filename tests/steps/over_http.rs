//! Steps, waits and events over HTTP.

use anyhow::{Context, Result};
use reqwest::Method;
use serde_json::{Value, json};

use super::next;
use crate::support::Database;
use crate::support::api::Api;
use crate::support::budget::{amount, audit, hold_of, reserve_with, service, standing, usd};
use crate::support::http::send;
use crate::support::queue::{create, status};

#[tokio::test]
async fn an_agent_saves_a_step_waits_and_goes_on() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let agent = db.agent(&[]).await?;
    let (http, people) = (
        api.agent(&agent),
        api.client(db.person("supervisor").await?),
    );
    let id = create(&db.owner, json!({"title": "t"})).await?;
    let held = next(&db, &agent).await?;
    let model = service(&db.owner, "model", "10").await?;
    let hold = reserve_with(&db.owner, model, json!({"estimate_usd": 2, "task_id": id})).await?;
    let lease = json!({"lease_token": held.lease_token});
    // A key may have any characters.
    let step = format!("/api/tasks/{id}/steps/page%2F1%20%C3%BC");
    let begun = http
        .post(&format!("{step}/begin"), lease.clone())
        .await?
        .expect(200);
    assert_eq!(
        (&begun["status"], &begun["key"]),
        (&json!("RUNNING"), &json!("page/1 ü"))
    );
    let saved = json!({
        "lease_token": held.lease_token, "result": {"text": "short"},
        "hold_id": hold_of(&hold), "amount_usd": 0.5,
    });
    let saved = http
        .post(&format!("{step}/complete"), saved)
        .await?
        .expect(200);
    assert_eq!(amount(&saved["settlement"], "charged_usd"), usd("0.5"));
    assert_eq!(standing(&db.owner, model).await?.spent_usd, usd("0.5"));
    let wait = json!({"lease_token": held.lease_token, "event": "reviewed", "key": "7"});
    let path = format!("/api/tasks/{id}/wait");
    // By its key a lost answer is found again, although the lease is gone.
    for _ in 0..2 {
        let request = http
            .request(Method::POST, &path)
            .header("idempotency-key", "k");
        let waits = send(request.json(&wait)).await?.expect(200);
        assert_eq!(
            (&waits["waiting"], &waits["outcome"]),
            (&json!(true), &Value::Null)
        );
    }
    assert_eq!(status(&db.owner, id).await?, "WAITING");
    let why = people
        .get(&format!("/api/tasks/{id}/why"))
        .await?
        .expect(200);
    assert!(
        why["why"]
            .as_str()
            .context("a sentence")?
            .contains("the event reviewed 7")
    );
    let event = json!({"name": "reviewed", "key": "7", "payload": {"by": "ann"}});
    let emitted = people.post("/api/events", event).await?.expect(202);
    assert_eq!(emitted, json!({"first": true, "woken": 1}));
    let again = next(&db, &agent).await?;
    let lease = json!({"lease_token": again.lease_token});
    let known = http
        .post(&format!("{step}/begin"), lease)
        .await?
        .expect(200);
    assert_eq!(
        (&known["status"], &known["result"]),
        (&json!("DONE"), &json!({"text": "short"}))
    );
    assert_eq!(amount(&known, "cost_usd"), usd("0.5"));
    let mut wait = wait;
    wait["lease_token"] = json!(again.lease_token);
    let over = http.post(&path, wait).await?.expect(200);
    assert_eq!(over["outcome"]["payload"], json!({"by": "ann"}));
    let steps = people
        .get(&format!("/api/tasks/{id}/steps?limit=1"))
        .await?
        .expect(200);
    assert_eq!(steps["items"][0]["key"], "event reviewed 7");
    let cursor = steps["next_cursor"]
        .as_str()
        .context("there is more")?
        .replace(' ', "%20");
    let rest = people
        .get(&format!("/api/tasks/{id}/steps?cursor={cursor}"))
        .await?
        .expect(200);
    assert_eq!(rest["items"][0]["key"], "page/1 ü");
    let task = people.get(&format!("/api/tasks/{id}")).await?.expect(200);
    assert!(task["wake"]["by"].is_string());
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn wait_duration_uses_the_database_clock() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let agent = db.agent(&[]).await?;
    let id = create(&db.owner, json!({"title": "t"})).await?;
    let held = next(&db, &agent).await?;
    let (http, path) = (api.agent(&agent), format!("/api/tasks/{id}/wait"));
    let mut wait = json!({
        "lease_token": held.lease_token, "event": "e", "expires_in_seconds": 60,
        "expires_at": "2099-01-01T00:00:00Z",
    });
    http.post(&path, wait.clone()).await?.expect(422);
    wait["expires_at"] = Value::Null;
    http.post(&path, wait).await?.expect(200);
    let seconds: i32 = sqlx::query_scalar(
        "select extract(epoch from w.expires_at - w.waiting_since)::int from devart.task_waits w",
    )
    .fetch_one(&db.owner)
    .await?;
    assert_eq!(seconds, 60);
    Ok(())
}

#[tokio::test]
async fn invalid_input_is_refused_with_its_field() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let agent = db.agent(&[]).await?;
    let http = api.agent(&agent);
    let id = create(&db.owner, json!({"title": "t"})).await?;
    let held = next(&db, &agent).await?;
    let lease = held.lease_token;
    for (path, body, status, code) in [
        (
            "steps/k/begin",
            json!({"lease_token": lease, "effect": "wait"}),
            422,
            "invalid_argument",
        ),
        (
            "steps/k/begin",
            json!({"lease_token": id}),
            409,
            "lease_lost",
        ),
        (
            "steps/k/complete",
            json!({"lease_token": lease}),
            404,
            "not_found",
        ),
        (
            "steps/k/fail",
            json!({"lease_token": lease, "error": "e"}),
            404,
            "not_found",
        ),
        (
            "wait",
            json!({"lease_token": lease}),
            422,
            "invalid_argument",
        ),
        (
            "wait",
            json!({"lease_token": lease, "event": ""}),
            422,
            "invalid_argument",
        ),
        ("steps/k/confirm", json!({}), 403, "forbidden"),
    ] {
        let answer = http.post(&format!("/api/tasks/{id}/{path}"), body).await?;
        assert_eq!(answer.problem(status), code, "{path}");
    }
    let stranger = api.agent(&db.agent(&[]).await?);
    assert_eq!(
        stranger
            .get(&format!("/api/tasks/{id}/why"))
            .await?
            .problem(403),
        "forbidden"
    );
    assert_eq!(
        stranger
            .get(&format!("/api/tasks/{id}/steps"))
            .await?
            .problem(404),
        "not_found"
    );
    Ok(())
}
