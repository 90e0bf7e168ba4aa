//! The tools of agents. Sandboxes are in `tests/sandboxes/door.rs`.

use anyhow::{Context, Result};
use serde_json::json;

use crate::support::Database;
use crate::support::api::Api;
use crate::support::budget::{amount, reserve_with, service, usd};
use crate::support::mcp::{failure, result, task_token};
use crate::support::queue::{claim, create, status};

#[tokio::test]
async fn an_agent_sees_its_remaining_budget_and_creates_a_child() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let agent = db.agent(&[]).await?;
    let id = create(&db.owner, json!({"title": "t"})).await?;
    let held = claim(&db.owner, agent.id).await?.context("a task")?;
    let other = create(&db.owner, json!({"title": "other"})).await?;
    sqlx::query("insert into devart.budgets (scope, scope_id, budget_usd) values ('task', $1, 5), ('task', $2, 1)")
        .bind(id)
        .bind(other)
        .execute(&db.owner)
        .await?;
    let model = service(&db.owner, "model", "10").await?;
    reserve_with(&db.owner, model, json!({"estimate_usd": 2, "task_id": id})).await?;
    let on_task = api
        .anonymous
        .with_token(&task_token(&api, &agent, &held).await?);

    for (client, child) in [
        (on_task, json!({"title": "c"})),
        (
            api.agent(&agent),
            json!({"title": "c", "parent_task_id": id}),
        ),
    ] {
        let budget = result(&client, "get_budget", json!({})).await?;
        assert_eq!(budget["budgets"].as_array().map(Vec::len), Some(1));
        assert_eq!(amount(&budget["budgets"][0], "remaining_usd"), usd("3"));
        assert_eq!(amount(&budget["services"][0], "remaining_usd"), usd("8"));
        let child = result(&client, "create_child_task", child).await?;
        assert_eq!(child["parent_task_id"], json!(id));
        let read = result(&client, "get_task", json!({"task_id": child["id"]})).await?;
        assert_eq!(read["title"], "c");
        let hidden = failure(&client, "get_task", json!({"task_id": other})).await?;
        assert!(hidden.starts_with("not_found: "), "{hidden}");
    }
    Ok(())
}

#[tokio::test]
async fn a_task_and_its_child_are_created_with_a_concurrency_key() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let user = api.client(db.person("supervisor").await?);
    let agent = db.agent(&[]).await?;
    let mut new = json!({"title": "t", "concurrency_key": "acme", "concurrency_limit": 2});
    let parent = result(&user, "create_task", new.clone()).await?;
    claim(&db.owner, agent.id).await?.context("a task")?;
    new["parent_task_id"] = parent["id"].clone();
    let child = result(&api.agent(&agent), "create_child_task", new).await?;
    for task in [&parent, &child] {
        assert_eq!(task["concurrency_key"], "acme");
        assert_eq!(task["concurrency_limit"], 2);
    }
    let why = result(&user, "explain_task", json!({"task_id": child["id"]})).await?;
    assert_eq!(why["concurrency"]["holders"][0]["id"], parent["id"]);
    Ok(())
}

#[tokio::test]
async fn an_action_may_proceed_once_and_only_after_a_user_approved_it() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let agent = db.agent(&[]).await?;
    let id = create(&db.owner, json!({"title": "t"})).await?;
    let next_attempt = async || -> Result<_> {
        let held = claim(&db.owner, agent.id).await?.context("a task")?;
        Ok(api
            .anonymous
            .with_token(&task_token(&api, &agent, &held).await?))
    };
    let action = json!({"action": "make deploy", "cost_usd": 0.25});

    let asked = result(&next_attempt().await?, "request_approval", action.clone()).await?;
    assert_eq!(asked["status"], "PENDING");
    assert_eq!(asked["may_proceed"], false);
    assert_eq!(status(&db.owner, id).await?, "AWAITING_APPROVAL");
    let approval = asked["approval_id"].as_str().context("an id")?;
    let approver = api.client(db.person("supervisor").await?);
    let decision = format!("/api/approvals/{approval}/decision");
    approver
        .post(&decision, json!({"decision": "approve"}))
        .await?
        .expect(200);

    let client = next_attempt().await?;
    for may_proceed in [true, false] {
        let decided = result(&client, "request_approval", action.clone()).await?;
        assert_eq!(decided["status"], "APPROVED");
        assert_eq!(decided["may_proceed"], may_proceed);
    }
    result(&client, "finish_approval", json!({"approval_id": approval})).await?;
    let finished = sqlx::query_scalar("select detail ? 'completed' from devart.approvals");
    let is_finished: bool = finished.fetch_one(&db.owner).await?;
    assert!(is_finished);
    Ok(())
}
