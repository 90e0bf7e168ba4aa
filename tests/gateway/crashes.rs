//! `kill -9` of an agent, and of the gateway.

use anyhow::{Result, ensure};
use futures::future::join_all;
use serde_json::json;

use super::*;
use crate::support::api::Api;
use crate::support::python::python;

#[tokio::test]
async fn an_agent_that_is_killed_in_its_third_call_pays_for_each_call_once() -> Result<()> {
    let world = World::start().await?;
    let variables = [("GATEWAY_URL", world.gateway.url.as_str())];
    let api = Api::start_with(&world.db.authenticator_url(), &variables).await?;
    let task_id = queue::create(&world.db.owner, json!({"title": "t"})).await?;
    let mut agent = python("../tests/gateway/clients")?;
    agent
        .arg("three_calls_agent.py")
        .env_clear()
        .env("DEVART_API_URL", &api.url)
        .env("DEVART_API_KEY", &world.agent.key);
    let killed = agent.output().await?;
    ensure!(
        killed.status.code().is_none(),
        "{}",
        String::from_utf8_lossy(&killed.stderr)
    );
    assert_eq!(world.provider.served().calls, 3);

    queue::expire_lease(&world.db.owner, task_id).await?;
    let second = agent.output().await?;
    ensure!(
        second.status.success(),
        "{}",
        String::from_utf8_lossy(&second.stderr)
    );
    let task = queue::task(&world.db.owner, task_id).await?;
    assert_eq!((task.attempt, task.result), (2, Some(json!([10, 20, 30]))));
    assert_eq!(world.provider.served().calls, 3);
    assert_eq!(world.spent().await?, world.served_usd());
    Ok(())
}

#[tokio::test]
async fn after_the_gateway_is_killed_under_load_the_ledger_is_not_below_what_was_served()
-> Result<()> {
    let mut world = World::start_with(&[("GATEWAY_HOLD_SECONDS", "1")]).await?;
    let client = world.client.clone();
    let load = tokio::spawn(async move {
        let keep_calling = async |number: usize| {
            let route = ROUTES[number % 3];
            let body = [request, streamed][number % 2](route, "mock:tokens=40 mock:delay=5");
            while client.post(route, body.clone()).await.is_ok() {}
        };
        join_all((0..16).map(keep_calling)).await;
    });
    let endless = open_stream(&world.client, CHAT, "mock:tokens=5000 mock:delay=50").await?;
    eventually("calls are served", async || {
        (world.provider.served().calls > 50).then_some(())
    })
    .await;
    world.gateway.kill();
    assert!(
        endless.text().await.is_err(),
        "the client sees a cut connection"
    );
    load.await?;
    eventually("the holds expire", async || {
        world.db.maintain().await.ok()?;
        let held = "select from devart.holds where status = 'HELD'";
        sqlx::query(held)
            .fetch_optional(&world.db.owner)
            .await
            .ok()?
            .is_none()
            .then_some(())
    })
    .await;
    assert!(world.spent().await? >= world.served_usd());
    let calls = world.calls().await;
    assert!(
        calls
            .iter()
            .any(|it| it["outcome"] == "lost" && it["estimated"] == true)
    );
    Ok(())
}

#[tokio::test]
async fn the_hold_of_a_long_call_is_renewed() -> Result<()> {
    let world = World::start_with(&[("GATEWAY_HOLD_SECONDS", "1")]).await?;
    let _stream = open_stream(&world.client, CHAT, "mock:tokens=5000 mock:delay=50").await?;
    eventually("the hold outlives its first term", async || {
        let renewed = "select from devart.holds where expires_at > created_at + interval '1.2 s'";
        sqlx::query(renewed)
            .fetch_optional(&world.db.owner)
            .await
            .ok()?
    })
    .await;
    Ok(())
}
