//! The marketplace over HTTP.

use anyhow::Result;
use reqwest::Method;
use serde_json::{Value, json};

use super::{agent, workflow};
use crate::support::Database;
use crate::support::api::Api;
use crate::support::http::send;

fn names(page: &Value) -> Vec<&str> {
    let items = page["items"].as_array().expect("items");
    items.iter().filter_map(|it| it["name"].as_str()).collect()
}

#[tokio::test]
async fn an_item_is_published_found_installed_and_yanked() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let people = api.client(db.person("supervisor").await?);
    let viewer = api.client(db.person("viewer").await?);
    let item = json!({
        "name": "acme/flow", "version": "1.0.0", "type": "WORKFLOW", "tags": ["words"],
        "manifest": workflow("A"),
    });
    let published = people.post("/api/marketplace", item.clone()).await?;
    assert_eq!(published.expect(201)["manifest"], item["manifest"]);
    let again = people.post("/api/marketplace", item.clone()).await?;
    assert_eq!(again.expect(409)["field"], "version");
    viewer.post("/api/marketplace", item).await?.problem(403);
    let mut wrong = json!({
        "name": "acme/flow", "version": "1.0.1", "type": "WORKFLOW", "manifest": workflow("A"),
    });
    wrong["manifest"]["templates"][0]["condition"] = json!("variables.m");
    let refused = people.post("/api/marketplace", wrong).await?.expect(422);
    assert_eq!(refused["field"], "templates.a.condition");

    for (query, expected) in [
        ("", 1),
        ("?q=FLOW%20what", 1),
        ("?q=flow%20nothing", 0),
        ("?tag=words&type=WORKFLOW&sort=use", 1),
        ("?tag=word", 0),
        ("?type=AGENT", 0),
    ] {
        let page = viewer
            .get(&format!("/api/marketplace{query}"))
            .await?
            .expect(200);
        assert_eq!(names(&page).len(), expected, "{query}");
    }
    let path = "/api/marketplace/acme/flow/1.0.0";
    let shown = viewer.get(path).await?.expect(200);
    assert_eq!(shown["observed"]["uses"], 0);
    let installed = people.post(&format!("{path}/install"), json!({})).await?;
    assert!(installed.expect(201)["workflow_id"].is_string());
    let yanked = people
        .post(
            &format!("{path}/yank"),
            json!({"reason": "it counts wrong"}),
        )
        .await?
        .expect(200);
    assert_eq!(yanked["status_reason"], "it counts wrong");
    people
        .post(&format!("{path}/install"), json!({}))
        .await?
        .problem(409);
    let versions = viewer.get("/api/marketplace/acme/flow").await?.expect(200);
    assert_eq!(versions["items"][0]["status"], "yanked");
    assert_eq!(
        names(&viewer.get("/api/marketplace").await?.expect(200)).len(),
        0
    );
    let restored = people
        .put(&format!("{path}/status"), json!({"status": "active"}))
        .await?;
    assert_eq!(restored.expect(200)["status"], "active");
    viewer
        .get("/api/marketplace/acme/flow/2.0.0")
        .await?
        .problem(404);
    Ok(())
}

#[tokio::test]
async fn lists_paginate_in_both_orders() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let people = api.client(db.person("supervisor").await?);
    for name in ["acme/c", "acme/a", "b/a"] {
        let item = json!({
            "name": name, "version": "1.0.0", "type": "WORKFLOW", "manifest": workflow(name),
        });
        people.post("/api/marketplace", item).await?.expect(201);
    }
    for sort in ["name", "use"] {
        let mut found = Vec::new();
        let mut cursor = String::new();
        loop {
            let path = format!("/api/marketplace?limit=1&sort={sort}{cursor}");
            let page = people.get(&path).await?.expect(200);
            found.extend(names(&page).into_iter().map(str::to_owned));
            let Some(next) = page["next_cursor"].as_str() else {
                break;
            };
            cursor = format!("&cursor={}", next.replace(' ', "%20"));
        }
        assert_eq!(found, ["acme/a", "acme/c", "b/a"], "{sort}");
    }
    Ok(())
}

#[tokio::test]
async fn an_agents_key_is_shown_once_and_its_card_says_what_a2a_asks_for() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let people = api.client(db.person("supervisor").await?);
    let item = json!({
        "name": "acme/reviewer", "version": "1.0.0", "type": "AGENT", "description": "Reviews.",
        "repository_url": "https://example.org/reviewer", "manifest": agent(json!({})),
    });
    people.post("/api/marketplace", item).await?.expect(201);
    let path = "/api/marketplace/acme/reviewer/1.0.0";
    let install = json!({"agent_name": "r", "configuration": {}});
    let installed = people
        .post(&format!("{path}/install"), install)
        .await?
        .expect(201);
    let key = installed["api_key"].as_str().expect("a key");
    let agent = api.anonymous.with_key(key);
    agent
        .put("/api/agents/heartbeat", json!({}))
        .await?
        .expect(200);

    let address = "https%3A%2F%2Fagents.example.org%2Fr";
    let card = people
        .get(&format!("{path}/card?url={address}"))
        .await?
        .expect(200);
    // Those that the specification calls required.
    for member in [
        "name",
        "description",
        "supportedInterfaces",
        "version",
        "capabilities",
        "defaultInputModes",
        "defaultOutputModes",
        "skills",
    ] {
        assert!(!card[member].is_null(), "{member}: {card}");
    }
    assert_eq!(
        card["supportedInterfaces"][0]["url"],
        "https://agents.example.org/r"
    );
    let skill = &card["skills"][0];
    for member in ["id", "name", "description", "tags"] {
        assert!(!skill[member].is_null(), "{member}: {card}");
    }
    people.get(&format!("{path}/card")).await?.problem(400);
    Ok(())
}

#[tokio::test]
async fn agent_configuration_is_not_in_the_stored_response() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let people = api.client(db.person("supervisor").await?);
    let schema = json!({"properties": {"token": {"type": "string"}}});
    let item = json!({
        "name": "acme/reviewer", "version": "1.0.0", "type": "AGENT",
        "manifest": agent(json!({"configuration_schema": schema})),
    });
    people.post("/api/marketplace", item).await?.expect(201);
    let install = async || {
        let path = "/api/marketplace/acme/reviewer/1.0.0/install";
        let configuration = json!({"configuration": {"token": "of-somebody-else"}});
        let request = people.request(Method::POST, path).json(&configuration);
        send(request.header("idempotency-key", "once")).await
    };
    let first = install().await?.expect(201);
    assert_eq!(first["configuration"]["token"], "of-somebody-else");
    let again = install().await?.expect(201);
    assert_eq!(again["agent_id"], first["agent_id"]);
    assert_eq!(
        (&again["api_key"], &again["configuration"]),
        (&Value::Null, &Value::Null)
    );
    let kept: String =
        sqlx::query_scalar("select string_agg(i::text, '') from devart_private.idempotency i")
            .fetch_one(&db.owner)
            .await?;
    assert!(!kept.contains("of-somebody-else"));
    Ok(())
}
