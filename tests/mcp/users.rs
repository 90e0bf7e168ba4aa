//! The tools of users.

use anyhow::{Context, Result};
use serde_json::json;

use crate::support::Database;
use crate::support::api::Api;
use crate::support::mcp::{failure, result};

#[tokio::test]
async fn a_user_creates_and_inspects_a_task_and_runs_a_workflow() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let user = api.client(db.person("supervisor").await?);
    let new = json!({"title": "Write", "priority": null, "idempotency_key": "k"});
    let id = result(&user, "create_task", new.clone()).await?["id"].clone();
    assert_eq!(result(&user, "create_task", new).await?["id"], id);
    let listed = result(&user, "list_tasks", json!({"status": "TODO"})).await?;
    assert_eq!(listed["items"][0]["id"], id);
    let task = json!({"task_id": id.as_str().context("an id")?[28..]});
    assert_eq!(result(&user, "get_task", task.clone()).await?["id"], id);
    assert!(result(&user, "explain_task", task.clone()).await?["why"].is_string());
    let costs = result(&user, "get_task_costs", task.clone()).await?;
    assert_eq!(costs["task_id"], id);
    for (tool, arguments, list) in [
        ("get_task_logs", task.clone(), "items"),
        ("get_costs", json!({"by": "agent"}), "items"),
        ("get_budget", json!({}), "budgets"),
        ("search_knowledge", json!({"query": "anything"}), "items"),
    ] {
        assert_eq!(result(&user, tool, arguments).await?[list], json!([]));
    }
    assert_eq!(
        result(&user, "cancel_task", task).await?["status"],
        "CANCELLED"
    );

    let workflow = json!({"name": "a & b", "templates": [{"key": "a", "title_template": "A"}]});
    user.post("/api/workflows", workflow).await?.expect(201);
    let listed = result(&user, "list_workflows", json!({})).await?;
    assert_eq!(listed["items"][0]["name"], "a & b");
    let run = result(&user, "run_workflow", json!({"name": "a & b"})).await?;
    let read = result(&user, "get_run", json!({"run_id": run["id"]})).await?;
    assert_eq!(read["workflow"], "a & b");

    for (tool, arguments, expected) in [
        ("get_task", json!({}), "task_id is required"),
        (
            "get_task",
            json!({"id": id}),
            "Its arguments are [\"field\", \"offset\", \"task_id\"]",
        ),
        (
            "cancel_task",
            json!({"task_id": "../approvals"}),
            "must be the UUID",
        ),
        (
            "create_task",
            json!({"title": "t", "priority": "soon"}),
            "priority",
        ),
        ("run_workflow", json!({"name": "other"}), "list_workflows"),
    ] {
        let message = failure(&user, tool, arguments).await?;
        assert!(message.contains(expected), "{message}");
    }
    Ok(())
}
