//! The routes behind `sdk.tool`.

use super::*;
use crate::support::api::Api;

async fn begin(agent: &Http, claim: &Claim, tool: &str, effect: &str) -> Result<Value> {
    let call = json!({
        "lease_token": claim.lease_token, "tool": tool, "arguments": "{}", "occurrence": 1,
        "effect": effect,
    });
    let path = format!("/api/tasks/{}/tool-calls", claim.task_id);
    Ok(agent.post(&path, call).await?.expect(200))
}

async fn finish(agent: &Http, claim: &Claim, permit: &Value, mut end: Value) -> Result<u16> {
    end["lease_token"] = json!(claim.lease_token);
    let id = permit["call_id"].as_str().context("an id")?;
    let path = format!("/api/tasks/{}/tool-calls/{id}/finish", claim.task_id);
    Ok(agent.post(&path, end).await?.status)
}

#[tokio::test]
async fn a_result_is_always_replayed_and_an_error_only_until_a_reported_failure() -> Result<()> {
    let world = World::start().await?;
    let api = Api::start(&world.db).await?;
    let (agent, claim) = (api.agent(&world.agent), world.task().await?.0);
    let result = format!(r#"{{"b": 1.0, "a": "\u0000{}"}}"#, r"\n".repeat(500_000));
    let permit = begin(&agent, &claim, "reads", "pure").await?;
    assert_eq!(begin(&agent, &claim, "reads", "pure").await?, permit);
    assert_eq!(
        finish(&agent, &claim, &permit, json!({"result": "{"})).await?,
        422
    );
    assert_eq!(
        finish(&agent, &claim, &permit, json!({"result": result})).await?,
        204
    );
    let permit = begin(&agent, &claim, "raises", "pure").await?;
    finish(&agent, &claim, &permit, json!({"error": "No order."})).await?;

    let (claim, _) = world.after_crash(&claim).await?;
    assert_eq!(
        begin(&agent, &claim, "raises", "pure").await?["error"],
        "No order."
    );
    queue::fail(&world.db.owner, &claim, true).await?;
    queue::make_due(&world.db.owner, claim.task_id).await?;
    world.db.maintain().await?;
    let (claim, _) = world.claim().await?;
    assert_eq!(
        begin(&agent, &claim, "raises", "pure").await?["verdict"],
        "run"
    );
    assert!(begin(&agent, &claim, "reads", "pure").await?["result"] == result);
    let listed = agent
        .get(&format!("/api/tool-calls?task_id={}", claim.task_id))
        .await?
        .expect(200);
    assert_eq!(
        [
            &listed["items"][0]["replayed"],
            &listed["items"][0]["truncated"]
        ],
        [true, true]
    );

    world
        .sql("select devart.cancel_task(id) from devart.tasks; delete from devart.tasks")
        .await?;
    assert_eq!(
        world
            .value("select count(*) from devart.tool_calls")
            .await?,
        0
    );
    Ok(())
}

#[tokio::test]
async fn each_interruption_of_a_once_call_needs_a_user() -> Result<()> {
    let world = World::start().await?;
    let api = Api::start(&world.db).await?;
    let (agent, mut claim) = (api.agent(&world.agent), world.task().await?.0);
    for _ in 0..2 {
        assert_eq!(
            begin(&agent, &claim, "sends", "once").await?["verdict"],
            "run"
        );
        claim = world.after_crash(&claim).await?.0;
        assert_eq!(
            begin(&agent, &claim, "sends", "pure").await?["verdict"],
            "waiting"
        );
        claim = world.after("approve").await?.0;
    }
    Ok(())
}
