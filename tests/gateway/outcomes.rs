//! What each way in which a call can end costs, and what the client sees. A killed gateway is in
//! `crashes`, and a refusal in `budgets`.

use anyhow::Result;
use devart_stack::ports;
use reqwest::Method;
use rust_decimal::Decimal;
use serde_json::json;

use super::*;
use crate::support::budget::{amount, usd};
use crate::support::gateway::PROVIDER_KEY;
use crate::support::http::send;

#[tokio::test]
async fn a_success_is_settled_from_the_providers_usage() -> Result<()> {
    let world = World::start().await?;
    let embed = json!({"model": "smart", "input": "text"});
    let whole = ROUTES.map(|route| (route, request(route, "Hi")));
    for (route, body) in whole.into_iter().chain([("/v1/embeddings", embed)]) {
        let before = world.served_usd();
        let answer = world.client.post(route, body).await?;
        assert_eq!(answer.status, 200, "{}", answer.said());
        let call = world.last_call().await;
        assert_eq!(call["id"], answer.header("x-devart-call-id"));
        assert_eq!(
            usd(answer.header("x-devart-cost-usd")),
            world.served_usd() - before
        );
        assert_eq!(amount(&call, "cost_usd"), world.served_usd() - before);
    }
    for route in ROUTES {
        let answer = world.client.post(route, streamed(route, "Hi")).await?;
        assert!(answer.text.contains("mock"), "{}", answer.said());
        assert_eq!(world.spent().await?, world.served_usd(), "{route}");
    }
    for call in world.calls().await {
        assert_eq!(
            [&call["outcome"], &call["estimated"]],
            [&json!("succeeded"), &json!(false)]
        );
    }
    let counted = world
        .client
        .post("/v1/messages/count_tokens", request(CHAT, "Hi"));
    assert!(counted.await?.expect(200)["input_tokens"].is_u64());
    assert_eq!(world.calls().await.len(), 7, "counting is free");
    let metrics = world.gateway.http.get("/metrics").await?.text;
    let series = r#"devart_gateway_calls_total{model="smart",route="chat",outcome="succeeded"} 2"#;
    assert!(metrics.contains(series), "{metrics}");
    Ok(())
}

#[tokio::test]
async fn the_provider_gets_its_own_key_and_the_rest_of_the_request_unchanged() -> Result<()> {
    let world = World::start().await?;
    world
        .model(
            "smart",
            json!({"upstream": "theirs", "max_output_tokens": 2000}),
        )
        .await?;
    let body = r#"{"zeta":{"b":1.0,"a":2},"model":"smart","max_tokens":9999,"messages":[]}"#;
    let sent = world
        .gateway
        .http
        .request(Method::POST, "/v1/v1/messages?beta=true");
    let sent = sent
        .header("x-api-key", &world.agent.key)
        .header("anthropic-beta", "b");
    send(sent.header("cookie", "c").body(body))
        .await?
        .expect(200);
    let received = world.provider.latest().context("a request")?;
    assert_eq!(received.uri, "/v1/messages?beta=true");
    assert_eq!(
        received.body,
        r#"{"zeta":{"b":1.0,"a":2},"messages":[],"model":"theirs","max_tokens":2000}"#
    );
    assert_eq!(received.headers["anthropic-beta"], "b");
    assert_eq!(
        received.headers["authorization"],
        format!("Bearer {PROVIDER_KEY}")
    );
    assert!(
        !received.headers.contains_key("x-api-key") && !received.headers.contains_key("cookie")
    );
    Ok(())
}

#[tokio::test]
async fn a_chat_stream_has_a_usage_chunk_only_if_the_client_asked_for_one() -> Result<()> {
    let world = World::start().await?;
    for asks in [false, true] {
        let options = json!({"stream_options": {"include_usage": asks}});
        let answer = world
            .client
            .post(CHAT, with(streamed(CHAT, "Hi"), options))
            .await?;
        assert_eq!(answer.text.contains("prompt_tokens"), asks);
        assert!(answer.text.ends_with("data: [DONE]\n\n"));
    }
    assert_eq!(world.spent().await?, world.served_usd());
    Ok(())
}

#[tokio::test]
async fn a_providers_error_is_passed_on_and_costs_nothing() -> Result<()> {
    let world = World::start().await?;
    world.model("spare", json!({})).await?;
    world.model("smart", json!({"fallback": "spare"})).await?;
    let answer = chat(&world.client, "mock:status=400").await?;
    assert_eq!(answer.expect(400)["error"]["type"], "mock_error");
    assert_eq!(
        world.calls().await.len(),
        1,
        "a bad request gets no fallback"
    );
    chat(&world.client, "mock:status=500").await?.expect(500);
    let calls = world.calls().await;
    assert_eq!(calls.len(), 3, "the fallback was tried, and failed too");
    assert!(calls.iter().all(|it| it["outcome"] == "provider_error"));
    assert_eq!(world.spent().await?, Decimal::ZERO);
    Ok(())
}

#[tokio::test]
async fn the_fallback_is_called_after_a_429_a_500_or_no_connection() -> Result<()> {
    let nobody = format!("http://127.0.0.1:{}", ports::any_free()?);
    let world = World::start_with(&[("GATEWAY_PROVIDER_DOWN_URL", &nobody)]).await?;
    world.model("spare", json!({})).await?;
    for (name, broken, alone) in [
        ("limited", json!({"upstream": "mock:status=429"}), 429),
        ("failing", json!({"upstream": "mock:status=503"}), 503),
        ("down", json!({"provider": "down"}), 502),
    ] {
        let ask = |model: &str| with(streamed(CHAT, "Hi"), json!({"model": model}));
        world
            .model(name, with(broken.clone(), json!({"fallback": "spare"})))
            .await?;
        let answer = world.client.post(CHAT, ask(name)).await?;
        assert_eq!(
            (answer.status, answer.header("x-devart-model")),
            (200, "spare")
        );
        assert_eq!(world.last_call().await["model_asked"], name);
        world.model(&format!("{name} alone"), broken).await?;
        world
            .client
            .post(CHAT, ask(&format!("{name} alone")))
            .await?
            .expect(alone);
    }
    assert_eq!(world.spent().await?, world.served_usd());
    Ok(())
}

#[tokio::test]
async fn a_429_defers_the_model_for_as_long_as_the_provider_asks() -> Result<()> {
    let world = World::start().await?;
    let limited = chat(&world.client, "mock:status=429").await?;
    assert_eq!((limited.status, limited.header("retry-after")), (429, "30"));
    let deferred = chat(&world.client, "Hi").await?;
    assert_eq!(
        (deferred.status, deferred.header("x-devart-error")),
        (429, "rate_limited")
    );
    assert!((1..=30).contains(&deferred.header("retry-after").parse::<u32>()?));
    assert_eq!(world.provider.served().calls, 0);
    Ok(())
}

#[tokio::test]
async fn a_cut_stream_is_cut_for_the_client_and_billed_by_estimate() -> Result<()> {
    let world = World::start().await?;
    for route in ROUTES {
        let text = "mock:tokens=100 mock:delay=1 mock:cut";
        assert!(
            world
                .client
                .post(route, streamed(route, text))
                .await
                .is_err(),
            "{route}"
        );
        let call = world.last_call().await;
        assert_eq!(
            [&call["outcome"], &call["estimated"]],
            [&json!("interrupted"), &json!(true)]
        );
        let output = call["usage"]["output_token"].as_u64().context("output")?;
        assert!((40..100).contains(&output), "{route}: {call}");
    }
    assert!(world.spent().await? >= world.served_usd());
    Ok(())
}

#[tokio::test]
async fn a_response_without_usage_is_billed_by_estimate() -> Result<()> {
    let world = World::start().await?;
    for route in ROUTES {
        for body in [request, streamed].map(|it| it(route, "mock:tokens=50 mock:no-usage")) {
            assert_eq!(world.client.post(route, body).await?.status, 200);
            let call = world.last_call().await;
            assert_eq!(
                [&call["outcome"], &call["estimated"]],
                [&json!("succeeded"), &json!(true)]
            );
        }
    }
    let (spent, served) = (world.spent().await?, world.served_usd());
    assert!(
        served <= spent && spent < served * Decimal::TWO,
        "{spent} for {served}"
    );
    Ok(())
}

#[tokio::test]
async fn a_call_without_a_task_is_closed_when_its_client_leaves() -> Result<()> {
    let world = World::start().await?;
    drop(open_stream(&world.client, CHAT, "mock:tokens=5000 mock:delay=50").await?);
    let call = world.last_call().await;
    assert_eq!(
        [&call["outcome"], &call["estimated"]],
        [&json!("disconnected"), &json!(true)]
    );
    assert!(world.spent().await? > Decimal::ZERO);
    Ok(())
}

#[tokio::test]
async fn a_tasks_call_is_read_to_the_end_unless_the_task_is_cancelled_or_stopped() -> Result<()> {
    let world = World::start().await?;
    let (_, client) = world.task().await?;
    drop(open_stream(&client, CHAT, "mock:tokens=20 mock:delay=20").await?);
    assert_eq!(world.last_call().await["usage"]["output_token"], 20);
    assert_eq!(world.spent().await?, world.served_usd());
    for end in [
        "select devart.cancel_task($1)",
        "select devart.emergency_stop($1::text)",
    ] {
        let (claim, client) = world.task().await?;
        drop(open_stream(&client, CHAT, "mock:tokens=5000 mock:delay=50").await?);
        sqlx::query(end)
            .bind(claim.task_id)
            .execute(&world.db.owner)
            .await?;
        assert_eq!(world.last_call().await["outcome"], "disconnected");
    }
    let stopped = chat(&world.client, "Hi").await?;
    assert_eq!(
        (stopped.status, stopped.header("x-devart-error")),
        (403, "stopped")
    );
    Ok(())
}

#[tokio::test]
async fn an_error_that_begins_a_stream_goes_to_the_fallback_and_is_recorded_whole() -> Result<()> {
    let world = World::start().await?;
    let error =
        json!({"type": "error", "error": {"code": 7, "message": "Overloaded. ".repeat(200)}});
    let stream = format!(": processing\n\ndata: {error}\n\n");
    world.provider.respond_once(stream.clone());
    assert_eq!(
        world.client.post(CHAT, streamed(CHAT, "Hi")).await?.text,
        stream
    );
    assert_eq!(world.last_call().await["error"], error["error"]["message"]);
    let stored = "select response::jsonb from devart_private.model_bodies";
    assert_eq!(
        sqlx::query_scalar::<_, Value>(stored)
            .fetch_one(&world.db.owner)
            .await?,
        error
    );
    world.model("spare", json!({})).await?;
    world.model("smart", json!({"fallback": "spare"})).await?;
    for route in ROUTES {
        world.provider.respond_once(stream.clone());
        let answer = world.client.post(route, streamed(route, "Hi")).await?;
        assert_eq!(answer.header("x-devart-model"), "spare");
    }
    assert_eq!(world.spent().await?, world.served_usd());
    Ok(())
}
