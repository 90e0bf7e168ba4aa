//! Concurrency keys in requests and responses.

use anyhow::{Context, Result};
use serde_json::{Value, json};

use crate::support::Database;
use crate::support::api::Api;
use crate::support::queue::{claim, complete};

fn key_and_limit(item: &Value) -> Value {
    json!([item["concurrency_key"], item["concurrency_limit"]])
}

#[tokio::test]
async fn a_task_waits_for_its_key_and_why_names_the_holder() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let user = api.client(db.person("supervisor").await?);
    let agent = db.agent(&[]).await?;
    let body = json!({"title": "Sync", "concurrency_key": "acme"});
    let first = user.post("/api/tasks", body.clone()).await?.expect(201);
    assert_eq!(key_and_limit(&first), json!(["acme", 1]));
    let held = claim(&db.owner, agent.id).await?.context("the first")?;
    let second = user.post("/api/tasks", body).await?.expect(201);
    assert!(claim(&db.owner, agent.id).await?.is_none());

    let id = second["id"].as_str().context("an id")?;
    let why = user.get(&format!("/api/tasks/{id}/why")).await?.expect(200);
    assert_eq!(
        why["concurrency"],
        json!({
            "key": "acme", "limit": 1, "running": 1, "waiting": true,
            "holders": [{"id": first["id"], "name": "Sync", "status": "IN_PROGRESS"}],
        })
    );

    complete(&db.owner, &held).await?;
    let next = claim(&db.owner, agent.id).await?.context("the second")?;
    assert_eq!(next.task_id.to_string(), id);
    Ok(())
}

#[tokio::test]
async fn an_invalid_key_or_limit_is_refused_by_name() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let user = api.client(db.person("supervisor").await?);
    let long = "ä".repeat(201);
    for (key, limit, field, cause) in [
        (Some(""), 1, "concurrency_key", "200"),
        (Some(long.as_str()), 1, "concurrency_key", "200"),
        (Some("acme"), 0, "concurrency_limit", "1 to"),
        (Some("acme"), 10_001, "concurrency_limit", "1 to"),
        (None, 2, "concurrency_limit", "concurrency_key"),
    ] {
        let body = json!({"title": "t", "concurrency_key": key, "concurrency_limit": limit});
        let answer = user.post("/api/tasks", body).await?;
        assert_eq!(answer.problem(422), "invalid_argument");
        assert_eq!(answer.body["field"], field);
        let detail = answer.body["detail"].as_str().context("a detail")?;
        assert!(detail.contains(cause), "{detail}");
    }
    let longest = "ä".repeat(200);
    let body = json!({"title": "t", "concurrency_key": longest, "concurrency_limit": 10_000});
    let task = user.post("/api/tasks", body).await?.expect(201);
    assert_eq!(key_and_limit(&task), json!([longest, 10_000]));
    Ok(())
}

#[tokio::test]
async fn a_template_shows_its_placeholder_and_its_task_the_value() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let user = api.client(db.person("supervisor").await?);
    let key = "customer:{{ variables.customer }}";
    let definition = json!({
        "name": "sync",
        "variables_schema": {"properties": {"customer": {"type": "string"}}},
        "templates": [
            {"key": "a", "title_template": "A", "concurrency_key": key, "concurrency_limit": 2},
        ],
    });
    let workflow = user.post("/api/workflows", definition).await?.expect(201);
    let path = format!(
        "/api/workflows/{}",
        workflow["id"].as_str().context("an id")?
    );
    let templates = user.get(&format!("{path}/templates")).await?.expect(200);
    assert_eq!(key_and_limit(&templates["items"][0]), json!([key, 2]));

    let run = json!({"variables": {"customer": "acme"}});
    user.post(&format!("{path}/trigger"), run)
        .await?
        .expect(201);
    let tasks = user.get("/api/tasks").await?.expect(200);
    assert_eq!(
        key_and_limit(&tasks["items"][0]),
        json!(["customer:acme", 2])
    );
    Ok(())
}
