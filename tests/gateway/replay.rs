//! Pay once: when a later attempt gets a stored response, and when the model is asked again.

use anyhow::Result;
use serde_json::json;

use super::*;
use crate::support::http::send;

fn is_replay(answer: &Answer) -> bool {
    assert_eq!(answer.status, 200, "{}", answer.said());
    answer.header("x-devart-replayed") == "true"
}

#[tokio::test]
async fn after_a_lost_lease_a_response_is_replayed_streamed_or_not_as_asked() -> Result<()> {
    let world = World::start().await?;
    let (claim, client) = world.task().await?;
    let mut originals = Vec::new();
    for route in ROUTES {
        originals.push(
            client
                .post(route, request(route, "mock:say=one two"))
                .await?,
        );
        client
            .post(route, streamed(route, "mock:say=three four"))
            .await?;
    }
    let (_, client) = world.after_crash(&claim).await?;
    for route in ROUTES {
        let changed = json!({"metadata": {"run": "2"}, "user": "u"});
        let stream = client
            .post(route, with(streamed(route, "mock:say=one two"), changed))
            .await?;
        assert!(
            is_replay(&stream) && stream.text.contains("one two"),
            "{}",
            stream.text
        );
        assert_eq!(stream.header("content-type"), "text/event-stream");
        let whole = client
            .post(route, request(route, "mock:say=three four"))
            .await?;
        assert!(is_replay(&whole) && whole.body.to_string().contains("three four"));
        assert_eq!(whole.header("x-devart-cost-usd"), "0");
    }
    let (_, client) = world.after_crash(&claim).await?;
    for (route, original) in ROUTES.into_iter().zip(originals) {
        let again = client
            .post(route, request(route, "mock:say=one two"))
            .await?;
        assert_eq!(again.text, original.text);
    }
    assert_eq!(world.provider.served().calls, 6);
    assert_eq!(world.spent().await?, world.served_usd());
    Ok(())
}

#[tokio::test]
async fn the_nth_identical_request_gets_the_nth_response() -> Result<()> {
    let world = World::start().await?;
    let (claim, client) = world.task().await?;
    for reply in ["first", "second"] {
        world
            .model("smart", json!({"upstream": format!("mock:say={reply}")}))
            .await?;
        assert!(!is_replay(&chat(&client, "Hi").await?));
    }
    let (_, client) = world.after_crash(&claim).await?;
    assert!(!is_replay(&chat(&client, "Another request").await?));
    for reply in ["first Hi", "second Hi"] {
        let answer = chat(&client, "Hi").await?;
        assert!(is_replay(&answer));
        assert_eq!(answer.body["choices"][0]["message"]["content"], reply);
    }
    assert!(!is_replay(&chat(&client, "Hi").await?));
    assert!(
        !is_replay(&chat(&world.task().await?.1, "Hi").await?),
        "another task"
    );
    Ok(())
}

#[tokio::test]
async fn after_a_reported_failure_or_a_manual_retry_the_model_is_asked_again() -> Result<()> {
    let world = World::start().await?;
    let (claim, client) = world.task().await?;
    chat(&client, "Hi").await?.expect(200);
    queue::fail(&world.db.owner, &claim, true).await?;
    queue::make_due(&world.db.owner, claim.task_id).await?;
    world.db.maintain().await?;
    let (claim, client) = world.claim().await?;
    assert!(!is_replay(&chat(&client, "Hi").await?));
    queue::fail(&world.db.owner, &claim, false).await?;
    sqlx::query("select devart.retry_task($1)")
        .bind(claim.task_id)
        .execute(&world.db.owner)
        .await?;
    assert!(!is_replay(&chat(&world.claim().await?.1, "Hi").await?));
    assert_eq!(world.provider.served().calls, 3);
    Ok(())
}

/// The next attempt, after this one has reported a failure.
async fn after_failure(world: &World, claim: &Claim) -> Result<(Claim, Http)> {
    queue::fail(&world.db.owner, claim, true).await?;
    queue::make_due(&world.db.owner, claim.task_id).await?;
    world.db.maintain().await?;
    world.claim().await
}

#[tokio::test]
async fn after_a_failure_that_the_provider_caused_earlier_calls_are_replayed() -> Result<()> {
    let world = World::start().await?;
    queue::create(&world.db.owner, json!({"title": "t", "max_retries": 9})).await?;
    let (mut claim, mut client) = world.claim().await?;
    chat(&client, "Hi").await?.expect(200);
    // The last request is not sent: the 429 before it has deferred the model.
    for text in [
        "mock:status=500",
        "mock:tokens=100 mock:delay=1 mock:cut",
        "mock:status=429",
        "Next",
    ] {
        let answer = client.post(CHAT, streamed(CHAT, text)).await;
        assert!(!answer.is_ok_and(|it| it.status == 200), "{text}");
        (claim, client) = after_failure(&world, &claim).await?;
        assert!(is_replay(&chat(&client, "Hi").await?), "{text}");
    }
    Ok(())
}

#[tokio::test]
async fn after_a_failure_that_a_killed_gateway_caused_earlier_calls_are_replayed() -> Result<()> {
    let mut world = World::start().await?;
    let (claim, client) = world.task().await?;
    chat(&client, "Hi").await?.expect(200);
    let _endless = open_stream(&client, CHAT, "mock:tokens=5000 mock:delay=50").await?;
    world.gateway.kill();
    world.gateway = Gateway::start(&world.db, &world.provider.url).await?;
    let (_, client) = after_failure(&world, &claim).await?;
    assert!(is_replay(&chat(&client, "Hi").await?));
    Ok(())
}

#[tokio::test]
async fn rejected_request_or_recovered_error_does_not_keep_replay_enabled() -> Result<()> {
    let world = World::start().await?;
    let (claim, client) = world.task().await?;
    chat(&client, "Hi").await?.expect(200);
    chat(&client, "mock:status=400").await?.expect(400);
    let (claim, client) = after_failure(&world, &claim).await?;
    assert!(!is_replay(&chat(&client, "Hi").await?));

    for (upstream, status) in [("mock:status=500", 500), ("healthy", 200)] {
        world.model("smart", json!({"upstream": upstream})).await?;
        chat(&client, "Next").await?.expect(status);
    }
    let (_, client) = after_failure(&world, &claim).await?;
    assert!(!is_replay(&chat(&client, "Hi").await?));
    Ok(())
}

#[tokio::test]
async fn an_attempt_waits_for_the_call_that_the_last_one_left_running() -> Result<()> {
    let world = World::start().await?;
    // With a service, the end of an attempt ends the task's other holds.
    queue::create(
        &world.db.owner,
        json!({"title": "t", "service_id": world.smart}),
    )
    .await?;
    let (claim, client) = world.claim().await?;
    let text = "mock:tokens=40 mock:delay=50";
    drop(open_stream(&client, CHAT, text).await?);
    let (_, client) = world.after_crash(&claim).await?;
    assert!(is_replay(&chat(&client, text).await?));
    assert_eq!(world.provider.served().calls, 1);
    assert_eq!(world.spent().await?, world.served_usd());
    Ok(())
}

#[tokio::test]
async fn a_stream_is_replayed_as_the_client_saw_it() -> Result<()> {
    let world = World::start().await?;
    let (claim, client) = world.task().await?;
    let call = |id: &str| json!({"id": id, "function": {"name": id, "arguments": "{}"}});
    let chunk =
        |id| json!({"choices": [{"delta": {"tool_calls": [with(call(id), json!({"index": 0}))]}}]});
    let usage = json!({"choices": [], "usage": {"prompt_tokens": 9}});
    world
        .provider
        .respond_once(events(&[chunk("a"), chunk("b"), usage]) + "data: [DONE]\n\n");
    let live = client.post(CHAT, streamed(CHAT, "Hi")).await?;
    let (claim, client) = world.after_crash(&claim).await?;
    assert_eq!(
        client.post(CHAT, streamed(CHAT, "Hi")).await?.text,
        live.text
    );
    let whole = chat(&world.after_crash(&claim).await?.1, "Hi").await?;
    assert_eq!(
        whole.body["choices"][0]["message"]["tool_calls"],
        json!([call("a"), call("b")])
    );
    Ok(())
}

#[tokio::test]
async fn a_client_that_times_out_and_repeats_its_request_pays_once() -> Result<()> {
    let world = World::start().await?;
    let (claim, client) = world.task().await?;
    let slow = "mock:tokens=60 mock:delay=50";
    let sent = eventually("the call is sent", async || world.provider.latest());
    tokio::select! {
        _ = chat(&client, slow) => panic!("the client must leave first"),
        _ = sent => (),
    }
    assert_eq!(world.last_call().await["outcome"], "succeeded");
    assert!(is_replay(&chat(&client, slow).await?));

    // Behind a proxy the gateway sees no disconnect, only the header of the official libraries.
    let text = "mock:tokens=10 mock:delay=50";
    let _open = open_stream(&client, CHAT, text).await?;
    let retry = client
        .request(Method::POST, CHAT)
        .header("x-stainless-retry-count", "1");
    assert!(is_replay(&send(retry.json(&streamed(CHAT, text))).await?));

    let (_, client) = world.after_crash(&claim).await?;
    assert!(is_replay(&chat(&client, slow).await?) && is_replay(&chat(&client, text).await?));
    assert_eq!(world.provider.served().calls, 2);
    assert_eq!(world.spent().await?, world.served_usd());
    Ok(())
}

#[tokio::test]
async fn a_call_that_was_replayed_is_not_waste() -> Result<()> {
    let world = World::start().await?;
    let (claim, client) = world.task().await?;
    chat(&client, "Used again").await?.expect(200);
    let unused = chat(&client, "Never used again").await?;
    assert!(is_replay(
        &chat(&world.after_crash(&claim).await?.1, "Used again").await?
    ));
    let wasted: Decimal = sqlx::query_scalar("select wasted_usd from devart.task_costs($1)")
        .bind(claim.task_id)
        .fetch_one(&world.db.owner)
        .await?;
    assert_eq!(wasted, unused.header("x-devart-cost-usd").parse()?);
    Ok(())
}
