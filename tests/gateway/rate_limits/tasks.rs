//! A task that meets a limit.

use super::*;
use crate::support::python::python;

const AGENT: &str = "
from openai import OpenAI
from devart import AgentSDK
with AgentSDK.from_env() as sdk:
    @sdk.tool(effect='idempotent')
    def ask(text: str) -> str:
        return client.responses.create(model='smart', input=text).output_text
    def handle(task):
        global client
        client = OpenAI(**sdk.gateway(task), max_retries=0)
        return ask('mock:say=done')
    sdk.start_consuming(handle, max_tasks=1)
";

/// Checks that the task waits without having used a retry, and queues it.
async fn resume(world: &World, task_id: Uuid) -> Result<()> {
    let task = queue::task(&world.db.owner, task_id).await?;
    assert_eq!((task.status.as_str(), task.retry_count), ("SCHEDULED", 0));
    assert!(
        task.last_error
            .is_some_and(|it| it.starts_with("Rate-limited: the agent"))
    );
    world.sql("update devart.tasks set run_at = now()").await?;
    world.db.maintain().await?;
    Ok(())
}

#[tokio::test]
async fn a_failure_after_a_429_uses_no_retry_and_replays_do_not_count() -> Result<()> {
    let world = World::start().await?;
    let (claim, client) = world.task().await?;
    world.exhaust_limit(&client).await?;
    chat(&client, "second").await?.expect(429);
    assert_eq!(
        queue::fail(&world.db.owner, &claim, true).await?.0,
        "SCHEDULED"
    );
    resume(&world, claim.task_id).await?;

    let (claim, client) = world.claim().await?;
    assert_eq!(
        chat(&client, "first").await?.header("x-devart-replayed"),
        "true"
    );
    assert_eq!(world.rate_usage("agent").await?.0, 1);

    // Once the client's own retry has succeeded, a failure has another cause.
    chat(&client, "second").await?.expect(429);
    world.pass_window().await?;
    chat(&client, "second").await?.expect(200);
    queue::fail(&world.db.owner, &claim, true).await?;
    assert_eq!(
        queue::task(&world.db.owner, claim.task_id)
            .await?
            .retry_count,
        1
    );
    Ok(())
}

#[tokio::test]
async fn a_permanent_failure_after_a_429_is_final() -> Result<()> {
    let world = World::start().await?;
    let (claim, client) = world.task().await?;
    world.exhaust_limit(&client).await?;
    chat(&client, "second").await?.expect(429);
    assert_eq!(
        queue::fail(&world.db.owner, &claim, false).await?.0,
        "FAILED"
    );
    Ok(())
}

#[tokio::test]
async fn a_python_task_without_retries_survives_a_429_inside_a_tool() -> Result<()> {
    let world = World::start().await?;
    let variables = [("GATEWAY_URL", world.gateway.url.as_str())];
    let api = Api::start_with(&world.db.authenticator_url(), &variables).await?;
    world.exhaust_limit(&world.client).await?;
    let task_id = queue::create(&world.db.owner, json!({"title": "t", "max_retries": 0})).await?;
    let mut agent = python("../tests/gateway/clients")?;
    agent
        .args(["-c", AGENT])
        .env_clear()
        .env("DEVART_API_URL", &api.url)
        .env("DEVART_API_KEY", &world.agent.key);
    let output = agent.output().await?;
    ensure!(output.status.success(), "{output:?}");
    resume(&world, task_id).await?;
    world.pass_window().await?;
    let output = agent.output().await?;
    let task = queue::task(&world.db.owner, task_id).await?;
    assert_eq!(task.result, Some(json!("done")), "{output:?}");
    Ok(())
}

#[tokio::test]
async fn the_retry_of_a_refused_request_does_not_get_an_earlier_response() -> Result<()> {
    let world = World::start().await?;
    let (_, client) = world.task().await?;
    world.exhaust_limit(&client).await?;
    chat(&client, "first").await?.expect(429);
    world.pass_window().await?;
    let retry = client
        .request(Method::POST, CHAT)
        .header("x-stainless-retry-count", "1");
    crate::support::http::send(retry.json(&request(CHAT, "first")))
        .await?
        .expect(200);
    assert_eq!(world.provider.served().calls, 2);
    Ok(())
}

#[tokio::test]
async fn a_task_that_is_limited_in_every_attempt_fails_after_twenty_requeues() -> Result<()> {
    let world = World::start().await?;
    world.exhaust_limit(&world.client).await?;
    let task_id = queue::create(&world.db.owner, json!({"title": "t", "max_retries": 0})).await?;
    let attempt = async || {
        let (claim, client) = world.claim().await?;
        chat(&client, "Hi").await?.expect(429);
        anyhow::Ok(queue::fail(&world.db.owner, &claim, true).await?.0)
    };
    for _ in 0..20 {
        attempt().await?;
        resume(&world, task_id).await?;
    }
    assert_eq!(attempt().await?, "FAILED");
    world
        .sql("select devart.retry_task(id) from devart.inbox()")
        .await?;
    assert_eq!(attempt().await?, "SCHEDULED");
    Ok(())
}
