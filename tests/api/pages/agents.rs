//! What agents do: attempts, money, and how they did lately.

use anyhow::{Context, Result};
use serde_json::{Value, json};

use super::{charge, each, one};
use crate::support::Database;
use crate::support::api::Api;
use crate::support::budget::service;
use crate::support::queue::{claim, complete, create, fail};

#[tokio::test]
async fn agent_activity_has_attempts_and_outcomes() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let (busy, idle) = (db.agent(&[]).await?, db.agent(&[]).await?);
    let paid = service(&db.owner, "paid", "10").await?;
    for title in ["done", "failed", "lasts"] {
        create(&db.owner, json!({"title": title})).await?;
        let attempt = claim(&db.owner, busy.id).await?.context("the task")?;
        match title {
            "done" => {
                charge(&db, &busy, paid, "0.75", &attempt).await?;
                complete(&db.owner, &attempt).await?;
            }
            "failed" => {
                fail(&db.owner, &attempt, false).await?;
            }
            _ => {}
        }
    }
    let viewer = api.client(db.person("viewer").await?);
    let listed = viewer.get("/api/agents/activity").await?.expect(200);
    let of = |agent: uuid::Uuid| one(&listed["items"], "id", &agent.to_string());
    let activity = of(busy.id);
    assert_eq!(
        (&activity["done"], &activity["failed"]),
        (&json!(1), &json!(1))
    );
    assert_eq!(activity["spent_today_usd"].as_f64(), Some(0.75));
    let attempts = &activity["attempts"];
    assert_eq!(each(attempts, "title"), ["done", "failed", "lasts"]);
    assert_eq!(
        each(attempts, "outcome"),
        [&json!("DONE"), &json!("FAILED"), &Value::Null]
    );
    assert_eq!(attempts[2]["ended_at"], Value::Null);
    assert_eq!(of(idle.id)["attempts"], json!([]));
    for (query, count) in [
        (format!("agent_id={}", idle.id), 1),
        ("status=DEACTIVATED".to_owned(), 0),
        ("limit=1".to_owned(), 1),
    ] {
        let path = format!("/api/agents/activity?{query}");
        let listed = viewer.get(&path).await?.expect(200);
        assert_eq!(each(&listed["items"], "id").len(), count, "{query}");
    }
    let refused = viewer.get("/api/agents/activity?hours=25").await?;
    assert_eq!(refused.problem(400), "malformed_request");
    Ok(())
}

#[tokio::test]
async fn the_keys_of_an_agent_are_named_and_not_shown() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let agent = db.agent(&[]).await?;
    let viewer = api.client(db.person("viewer").await?);
    let path = format!("/api/agents/{}", agent.id);
    let found = viewer.get(&path).await?;
    assert!(!found.text.contains(&agent.key));
    assert_eq!(
        each(&found.expect(200)["keys"], "key_id"),
        [&json!(agent.key_id)]
    );
    let revoke = format!("{path}/keys/{}", agent.key_id);
    let supervisor = api.client(db.person("supervisor").await?);
    supervisor.delete(&revoke).await?.expect(204);
    assert_eq!(viewer.get(&path).await?.expect(200)["keys"], json!([]));
    Ok(())
}
