//! Every delivery of which GitHub publishes an example is taken: signed, by the API.

use std::path::Path;

use anyhow::{Context, Result, ensure};
use serde::Deserialize;
use serde_json::Value;

use super::World;
use crate::support::api::{Api, WEBHOOK_SECRET};
use crate::support::github::{deliver_event, sign};

/// The examples of one event.
#[derive(Deserialize)]
struct Event {
    name: String,
    examples: Vec<Value>,
}

fn events() -> Result<Vec<Event>> {
    let package = "github/bridge/node_modules/@octokit/webhooks-examples";
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join(package);
    ensure!(
        folder.exists(),
        "tests/{package} is missing: devart setup --tests"
    );
    let mut events = Vec::new();
    // Of github.com, and of each version of GitHub Enterprise Server.
    for version in std::fs::read_dir(folder)? {
        let file = version?.path().join("index.json");
        if file.exists() {
            let text = std::fs::read_to_string(&file)?;
            let examples: Vec<Event> =
                serde_json::from_str(&text).with_context(|| file.display().to_string())?;
            events.extend(examples);
        }
    }
    Ok(events)
}

#[tokio::test]
async fn each_example_delivery_yields_a_task_or_a_reason() -> Result<()> {
    let world = World::create().await?;
    let api = Api::start(&world.db).await?;
    let mut taken = 0;
    for event in events()? {
        for payload in event.examples {
            taken += 1;
            let (id, body) = (format!("example {taken}"), payload.to_string());
            let signature = sign(WEBHOOK_SECRET, &body)?;
            let answer = deliver_event(&api, &event.name, &id, &body, Some(signature)).await?;
            let (name, action) = (&event.name, &payload["action"]);
            assert_eq!(answer.status, 202, "{name} {action}: {}", answer.text);
            let answer = answer.body;
            let reason = answer["reason"].as_str().unwrap_or_default();
            assert!(
                answer["task_id"].is_string() || !reason.is_empty(),
                "{name} {action}: {answer}"
            );
            let is_understood =
                !reason.contains("payload is invalid") && !reason.contains("processing failed");
            assert!(is_understood, "{name} {action}: {answer}");
        }
    }
    assert!(taken > 100, "{taken}");
    let kept: i64 = sqlx::query_scalar("select count(*) from devart_private.webhook_deliveries")
        .fetch_one(&world.db.owner)
        .await?;
    assert_eq!(kept, taken);
    Ok(())
}
