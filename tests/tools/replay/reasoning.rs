//! Replay with a model whose reasoning must come back with its tool calls.

use super::*;
use crate::support::gateway::create_key;

const BETA: &str = "thinking-binding-controls-2026-08-01";
const BOUND: &str = "bound to a different conversation";

/// For each paid call, whether the gateway let the provider drop thinking blocks.
const DROPS: &str = "select array_agg(dropped_thinking is true order by id)
    from devart.model_calls where task_id = TASK and not replayed";

async fn start_thinking() -> Result<World> {
    let world = World::start().await?;
    let model = json!({"upstream": "mock:reword/mock:think"});
    add_model(&world.db.owner, "smart", model).await?;
    world
        .sql("select devart.set_tool_rule('mail/send_email', 'allow')")
        .await?;
    Ok(world)
}

/// `PLAN` with a system prompt that is the same in each request.
fn stable(route: &'static str, is_streamed: bool, system: &str) -> Conversation {
    let members = match route {
        "messages" => json!({"system": system}),
        _ => json!({"instructions": system, "include": ["reasoning.encrypted_content"]}),
    };
    Conversation {
        route,
        is_streamed,
        members,
        ..Conversation::new(PLAN)
    }
}

/// A request whose thinking block was signed over another system prompt.
async fn mismatched(attempt: &mut Attempt<'_>) -> Result<Value> {
    let mut talk = Conversation::new(PLAN);
    talk.route = "messages";
    attempt.run(&mut talk, 1).await?;
    Ok(talk.request())
}

async fn post_with_beta(client: &Http, beta: &str, body: &Value) -> Result<Answer> {
    let request = client.request(Method::POST, "/v1/messages");
    http::send(request.header("anthropic-beta", beta).json(body)).await
}

#[track_caller]
fn is_refused(answer: &Answer, cause: &str) {
    assert_eq!(answer.status, 400, "{}", answer.text);
    assert!(answer.text.contains(cause), "{}", answer.text);
}

#[tokio::test]
async fn a_reasoning_task_finishes_after_a_deploy_and_repeats_nothing() -> Result<()> {
    let world = start_thinking().await?;
    for route in ["responses", "messages"] {
        for (is_streamed, uses_server) in
            [(false, false), (false, true), (true, false), (true, true)]
        {
            let (served, refused) = (world.provider.served().calls, world.provider.refusals());
            let mut attempt = Attempt::first(&world, uses_server).await?;
            let mut talk = stable(route, is_streamed, "Be brief.");
            attempt.run(&mut talk, 9).await?;
            assert_eq!(world.provider.refusals(), refused);
            attempt.decide("approve").await?;

            let mut deployed = stable(route, is_streamed, "Be kind.");
            attempt.accept(&deployed).await?;
            let last = attempt.run(&mut deployed, 9).await?;
            assert!(last.tool.is_none());
            assert_eq!(attempt.counts().await?, json!([5, 1, 2, 1]), "{route}");
            assert_eq!(world.provider.served().calls, served + 5);
            let drops = route == "messages";
            assert_eq!(world.provider.refusals(), refused + u64::from(drops));
            let expected = json!([false, false, false, drops, drops]);
            assert_eq!(attempt.value(DROPS).await?, expected);
            if drops {
                let dropped = last.body["input_transformations"].as_array();
                assert_eq!(dropped.map(Vec::len), Some(3));
            } else {
                assert!(last.body["output"][0]["encrypted_content"].is_string());
            }
            attempt.complete().await?;
        }
    }
    Ok(())
}

#[tokio::test]
async fn nothing_is_dropped_while_the_system_prompt_stays_the_same() -> Result<()> {
    let world = start_thinking().await?;
    let talk = stable("messages", false, "Be brief.");
    let mut attempt = Attempt::first(&world, false).await?;
    attempt.run(&mut talk.clone(), 9).await?;
    attempt.decide("approve").await?;
    attempt.run(&mut talk.clone(), 9).await?;
    assert_eq!(attempt.value(DROPS).await?, json!(vec![false; 5]));
    assert_eq!(world.provider.refusals(), 0);
    let sent = world.provider.latest().context("a request")?;
    assert!(!sent.headers.contains_key("anthropic-beta"));
    Ok(())
}

#[tokio::test]
async fn a_task_is_refused_only_once_across_attempts_and_gateways() -> Result<()> {
    let world = start_thinking().await?;
    let mut talk = Conversation::new(PLAN);
    talk.route = "messages";
    let mut attempt = Attempt::first(&world, false).await?;
    attempt.run(&mut talk.clone(), 9).await?;
    attempt.decide("approve").await?;
    let replica = world.replica(&[]).await?;
    attempt.client = replica.http.with_token(&world.token(&attempt.claim).await?);
    assert!(attempt.run(&mut talk, 9).await?.tool.is_none());
    assert_eq!(attempt.counts().await?, json!([5, 1, 1, 1]));
    let expected = json!([false, true, true, true, true]);
    assert_eq!(attempt.value(DROPS).await?, expected);
    assert_eq!(world.provider.refusals(), 1);
    Ok(())
}

#[tokio::test]
async fn the_option_is_added_to_the_clients_settings_and_overrides_none() -> Result<()> {
    let world = start_thinking().await?;
    let mut attempt = Attempt::first(&world, false).await?;
    let mut request = mismatched(&mut attempt).await?;
    request["thinking"] = json!({"type": "adaptive", "display": "summarized"});
    let answer = post_with_beta(&attempt.client, "other", &request).await?;
    answer.expect(200);
    let sent = world.provider.latest().context("a request")?;
    assert_eq!(sent.headers["anthropic-beta"], format!("other,{BETA}"));
    let mut expected = request["thinking"].clone();
    expected["block_binding"] = json!({"prefix_mismatch_behavior": "drop_block"});
    let body: Value = serde_json::from_slice(&sent.body)?;
    assert_eq!(body["thinking"], expected);

    request["thinking"]["block_binding"] = json!({"prefix_mismatch_behavior": "error"});
    is_refused(
        &post_with_beta(&attempt.client, BETA, &request).await?,
        BOUND,
    );
    request["thinking"] = expected;
    let answer = post_with_beta(&attempt.client, "other", &request).await?;
    is_refused(&answer, "Extra inputs are not permitted");
    let drops = json!([false, true, false, false]);
    assert_eq!(attempt.value(DROPS).await?, drops);
    Ok(())
}

#[tokio::test]
async fn a_call_without_a_task_gets_the_providers_refusal() -> Result<()> {
    let world = start_thinking().await?;
    let mut attempt = Attempt::first(&world, false).await?;
    let request = mismatched(&mut attempt).await?;
    let key = create_key(&world.db, world.db.person("admin").await?, "'laptop'").await?;
    let client = world.gateway.http.with_token(&key);
    is_refused(&client.post("/v1/messages", request).await?, BOUND);
    assert_eq!(world.provider.refusals(), 1);
    Ok(())
}

#[tokio::test]
async fn a_function_call_without_its_reasoning_item_is_refused() -> Result<()> {
    let world = start_thinking().await?;
    let mut attempt = Attempt::first(&world, false).await?;
    let mut talk = stable("responses", false, "Be brief.");
    attempt.run(&mut talk, 1).await?;
    talk.messages.retain(|it| it["type"] != "reasoning");
    let answer = attempt.client.post("/v1/responses", talk.request()).await?;
    is_refused(&answer, "without its required 'reasoning' item");
    Ok(())
}
