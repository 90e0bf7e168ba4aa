//! Who is offered which tool, and which credentials are accepted.

use anyhow::{Context, Result};
use serde_json::json;

use crate::support::api::Api;
use crate::support::mcp::{call, request, task_token};
use crate::support::queue::{claim, complete, create};
use crate::support::{Caller, Database};

const CALLERS: [&str; 6] = [
    "viewer",
    "supervisor",
    "service account for tasks",
    "service account for money",
    "agent key",
    "task token",
];

/// Every tool, with `+` for each of [`CALLERS`] who has it.
const MAY: [(&str, &str); 18] = [
    ("search_knowledge", "++++++"),
    ("get_budget", "++++++"),
    ("list_tasks", "++++++"),
    ("get_task", "++++++"),
    ("explain_task", "++++++"),
    ("get_task_logs", "++++--"),
    ("get_task_costs", "++++--"),
    ("get_costs", "++++--"),
    ("list_workflows", "++++--"),
    ("get_run", "++++--"),
    ("create_task", "-++---"),
    ("cancel_task", "-++---"),
    ("run_workflow", "-++---"),
    ("create_child_task", "----++"),
    ("request_approval", "----++"),
    ("finish_approval", "----++"),
    ("create_sandbox", "----+-"),
    ("run_in_sandbox", "----+-"),
];

#[tokio::test]
async fn each_caller_is_offered_and_can_call_only_the_tools_of_its_role() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let agent = db.agent(&[]).await?;
    create(&db.owner, json!({"title": "t"})).await?;
    let held = claim(&db.owner, agent.id).await?.context("a task")?;
    let bearer = |token: &str| api.anonymous.with_token(token);
    let clients = [
        api.client(db.person("viewer").await?),
        api.client(db.person("supervisor").await?),
        bearer(&db.account("supervisor", &["tasks"]).await?.key),
        bearer(&db.account("admin", &["money"]).await?.key),
        bearer(&agent.key),
        bearer(&task_token(&api, &agent, &held).await?),
    ];
    for (index, (client, name)) in clients.iter().zip(CALLERS).enumerate() {
        let may = |marks: &str| marks.as_bytes()[index] == b'+';
        let listed = request(client, "tools/list", json!({})).await?.expect(200);
        let listed = listed["result"]["tools"].as_array().context("tools")?;
        let listed = Vec::from_iter(listed.iter().filter_map(|tool| tool["name"].as_str()));
        let expected = MAY.iter().filter(|(_, marks)| may(marks));
        assert_eq!(listed, Vec::from_iter(expected.map(|it| it.0)), "{name}");
        for (tool, marks) in MAY {
            let response = call(client, tool, json!({"unknown": 1})).await?;
            let is_offered = response["error"].is_null();
            assert_eq!(is_offered, may(marks), "{name} {tool}: {response}");
        }
    }
    for client in [
        api.client(Caller::Anon),
        api.client(db.signed_out("admin").await?),
        bearer("dva_mistyped"),
        bearer("dvt_mistyped"),
    ] {
        request(&client, "tools/list", json!({}))
            .await?
            .problem(401);
    }
    Ok(())
}

#[tokio::test]
async fn a_token_for_an_attempt_ends_with_the_lease_and_with_the_key() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let agent = db.agent(&[]).await?;
    create(&db.owner, json!({"title": "first"})).await?;
    create(&db.owner, json!({"title": "second"})).await?;
    let first = claim(&db.owner, agent.id).await?.context("a task")?;
    let second = claim(&db.owner, agent.id).await?.context("a task")?;
    let status = async |token: &str| -> Result<u16> {
        let client = api.anonymous.with_token(token);
        Ok(request(&client, "tools/list", json!({})).await?.status)
    };
    let token = task_token(&api, &agent, &first).await?;
    let other = task_token(&api, &agent, &second).await?;
    assert_eq!(status(&token).await?, 200);

    let client = api.anonymous.with_token(&token);
    let others_task = format!("/api/tasks/{}", second.task_id);
    client.get(&others_task).await?.problem(404);
    let ids = [first.task_id, second.task_id].map(|id| id.simple().to_string());
    assert_eq!(status(&token.replace(&ids[0], &ids[1])).await?, 401);
    assert_eq!(status(&token.replace(&agent.key_id, "other")).await?, 401);
    let stranger = api.agent(&db.agent(&[]).await?);
    let lease = json!({"lease_token": second.lease_token});
    let refused = stranger
        .post(&format!("{others_task}/token"), lease)
        .await?;
    assert_eq!(refused.problem(409), "lease_lost");

    complete(&db.owner, &first).await?;
    assert_eq!((status(&token).await?, status(&other).await?), (401, 200));
    sqlx::query("select devart.revoke_agent_key($1, $2)")
        .bind(agent.id)
        .bind(&agent.key_id)
        .execute(&db.owner)
        .await?;
    assert!([401, 403].contains(&status(&other).await?));
    Ok(())
}
