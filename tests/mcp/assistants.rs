//! What assistants send, and how much they accept.

use anyhow::{Context, Result};
use serde_json::json;

use crate::support::Database;
use crate::support::api::Api;
use crate::support::mcp::{failure, result};
use crate::support::queue::{claim, create};

#[tokio::test]
async fn arguments_are_converted_to_the_types_of_the_schema() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let user = api.client(db.person("supervisor").await?);
    for capabilities in ["coding, review", r#"["coding", "review"]"#] {
        let new = json!({
            "title": 2027, "description": "null", "payload": "{\"n\": 1}", "priority": "high",
            "requiredCapabilities": capabilities, "needs_approval": "False", "depends_on": "null",
            "idempotency_key": "",
        });
        let task = result(&user, "create_task", new).await?;
        assert_eq!(task["title"], "2027");
        assert_eq!(task["description"], "null");
        assert_eq!(task["payload"], json!({"n": 1}));
        assert_eq!(task["priority"], "HIGH");
        assert_eq!(task["required_capabilities"], json!(["coding", "review"]));
    }
    for limit in [json!("1"), json!(1.0)] {
        let filter = json!({"status": "todo", "limit": limit, "cursor": "", "workflow_run_id": ""});
        let page = result(&user, "list_tasks", filter).await?;
        assert_eq!(page["items"].as_array().map(Vec::len), Some(1));
    }
    result(&user, "get_costs", json!({"by": ["day", "agent"]})).await?;
    result(&user, "get_budget", json!({"random_string": "dummy"})).await?;
    for (name, value) in [
        ("needs_approval", "maybe"),
        ("required_capabilities", "['a']"),
    ] {
        let message = failure(&user, "create_task", json!({"title": "t", name: value})).await?;
        assert!(message.contains(name), "{message}");
    }
    Ok(())
}

#[tokio::test]
async fn large_results_are_bounded_and_can_be_read_in_parts() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let user = api.client(db.person("viewer").await?);
    let agent = db.agent(&[]).await?;
    let payload = json!({"kind": "report", "rows": vec![1; 30_000]});
    let id = create(&db.owner, json!({"title": "t", "payload": payload})).await?;
    let held = claim(&db.owner, agent.id).await?.context("a task")?;
    let lines = vec![json!({"message": "x".repeat(2000)}); 50];
    let log = json!({"lease_token": held.lease_token, "lines": lines});
    api.agent(&agent)
        .post(&format!("/api/tasks/{id}/logs"), log)
        .await?
        .expect(200);
    let output = "Gebühr \"1\"\n".repeat(12_000);
    sqlx::query("select devart.complete_task($1, $2, $3)")
        .bind(id)
        .bind(held.lease_token)
        .bind(json!(output))
        .execute(&db.owner)
        .await?;

    let task = result(&user, "get_task", json!({"task_id": id})).await?;
    assert!(task.to_string().len() <= 40_000);
    assert_eq!(task["status"], "DONE");
    assert_eq!(task["payload"]["kind"], "report");
    assert!(task["shortened"].is_string());
    let (mut read, mut offset) = (String::new(), json!(0));
    while !offset.is_null() {
        let arguments = json!({"task_id": id, "field": "result", "offset": offset});
        let part = result(&user, "get_task", arguments).await?;
        assert!(part.to_string().len() <= 40_000);
        read.push_str(part["text"].as_str().context("a text")?);
        offset = part["next_offset"].clone();
    }
    assert_eq!(read, output);

    let page = result(&user, "get_task_logs", json!({"task_id": id})).await?;
    assert!(page.to_string().len() <= 40_000 && page["note"].is_string());
    assert_eq!(page["items"][0]["message"], lines[0]["message"]);
    Ok(())
}
