//! Gemini's own API.

use super::*;
use crate::support::api::Api;
use crate::support::http;

pub const GENERATE: &str = "/v1beta/models/smart:generateContent";
pub const STREAM: &str = "/v1beta/models/smart:streamGenerateContent?alt=sse";

pub fn contents(text: &str) -> Value {
    json!({"contents": [{"role": "user", "parts": [{"text": text}]}]})
}

#[tokio::test]
async fn a_call_is_capped_charged_and_recorded_and_no_key_leaks() -> Result<()> {
    let world = World::start().await?;
    world
        .model(
            "smart",
            json!({"upstream": "gemini-x", "max_output_tokens": 5}),
        )
        .await?;
    let schema = r#""responseJsonSchema":{"z":1,"a":2}"#;
    let body = format!(
        r#"{{"contents":[{{"parts":[{{"text":"Hi"}}]}}],"generation_config":{{"max_output_tokens":99,{schema}}}}}"#
    );
    for path in [format!("{GENERATE}?"), format!("{STREAM}&")] {
        let path = format!("{path}key={}", world.agent.key);
        let sent = world.gateway.http.request(Method::POST, &path);
        let answer = http::send(sent.body(body.clone())).await?;
        assert!(answer.text.contains("MAX_TOKENS"), "{}", answer.text);
        let received = world.provider.latest().context("a request")?;
        assert!(received.uri.path().starts_with("/v1/models/gemini-x:"));
        assert!(!received.uri.to_string().contains("key="));
        assert_eq!(received.headers["x-goog-api-key"], PROVIDER_KEY);
        let expected = format!(r#""generationConfig":{{{schema},"maxOutputTokens":5}}}}"#);
        assert!(received.body.ends_with(expected.as_bytes()), "{received:?}");
        let call = world.last_call().await;
        assert_eq!(
            (&call["route"], &call["cut_by_cap"]),
            (&json!("generate_content"), &json!(true))
        );
        let (request, response) = stored(&world).await?;
        assert_eq!(request["contents"][0]["parts"][0]["text"], "Hi");
        let parts = &response["candidates"][0]["content"]["parts"];
        assert_eq!(*parts, json!([{"text": "This is a mock reply. "}]));
    }
    assert_eq!(world.spent().await?, world.served_usd());
    Ok(())
}

#[tokio::test]
async fn thinking_cached_and_grounded_usage_is_read() -> Result<()> {
    let world = World::start().await?;
    for (model, searches) in [("gemini-2.5-flash", 1), ("gemini-3.6-flash", 2)] {
        let response = json!({
            "candidates": [{"finishReason": "STOP", "groundingMetadata": {"webSearchQueries": ["", "a", "b"]}}],
            "modelVersion": model,
            "usageMetadata": {
                "promptTokenCount": 100, "cachedContentTokenCount": 60, "toolUsePromptTokenCount": 7,
                "candidatesTokenCount": 5, "thoughtsTokenCount": 20,
            },
        });
        let expected = json!({"input_token": 47, "cached_input_token": 60, "output_token": 25, "web_search": searches});
        for (path, body) in [
            (GENERATE, response.to_string()),
            (STREAM, events(std::slice::from_ref(&response))),
        ] {
            world.provider.respond_once(body);
            assert_eq!(world.client.post(path, contents("Hi")).await?.status, 200);
            let call = world.last_call().await;
            assert_eq!(
                (&call["usage"], &call["reasoning_tokens"]),
                (&expected, &json!(20))
            );
        }
    }
    Ok(())
}

#[tokio::test]
async fn refusals_have_googles_format_and_a_failed_stream_is_no_success() -> Result<()> {
    let world = World::start().await?;
    let without_sse = STREAM.trim_end_matches("?alt=sse");
    let error = world
        .client
        .post(without_sse, contents("Hi"))
        .await?
        .expect(400);
    assert_eq!(error["error"]["status"], "INVALID_ARGUMENT");

    let begun = json!({"candidates": [{"content": {"parts": [{"text": "Hel"}]}}]});
    let failure = json!({"error": {"code": 503, "message": "Overloaded."}});
    world
        .provider
        .respond_once(format!("{}{failure:#}\n", events(&[begun])));
    let answer = world.client.post(STREAM, contents("Hi")).await?;
    assert!(answer.text.contains("Overloaded."));
    assert_eq!(world.last_call().await["outcome"], "interrupted");

    world.model("smart", json!({"budget_usd": 0})).await?;
    let error = world
        .client
        .post(GENERATE, contents("Hi"))
        .await?
        .expect(402);
    assert_eq!(error["error"]["code"], 402);
    assert_eq!(world.last_call().await["outcome"], "refused");
    Ok(())
}

#[tokio::test]
async fn a_task_waits_for_money_if_thinking_would_use_up_its_cap() -> Result<()> {
    let world = World::start().await?;
    // Two cents buy 5,000 tokens.
    world.model("smart", json!({"budget_usd": 0.02})).await?;
    let (_, client) = world.task().await?;
    let thinking = |budget: i32| {
        let config = json!({"thinkingConfig": {"thinking_budget": budget}});
        with(contents("Hi"), json!({"generationConfig": config}))
    };
    for affordable in [-1, 2048] {
        client
            .post(GENERATE, thinking(affordable))
            .await?
            .expect(200);
    }
    let refused = client.post(GENERATE, thinking(8192)).await?;
    assert_eq!(refused.status, 402);
    assert_eq!(refused.header("x-devart-task-status"), "AWAITING_APPROVAL");
    Ok(())
}

#[tokio::test]
async fn models_are_listed_and_calls_are_limited_found_and_erased() -> Result<()> {
    let world = World::start_with(&[("GATEWAY_WAIT_SECONDS", "0")]).await?;
    world.model("gemini-embedding-2", json!({})).await?;
    let listed = world.client.get("/v1beta/models").await?.expect(200);
    let methods = [0, 1].map(|at| &listed["models"][at]["supportedGenerationMethods"][0]);
    assert_eq!(methods, ["embedContent", "generateContent"]);

    let limit = "select devart.set_rate_limit('agent', id, 2) from devart.agents";
    world.sql(limit).await?;
    for (path, text) in [(GENERATE, "Zorblat mock:say=No"), (STREAM, "Hi")] {
        assert_eq!(world.client.post(path, contents(text)).await?.status, 200);
    }
    let calls = world.calls().await;
    let freeze = "update devart_private.rate_limit_usage
        set counted_until = counted_until + interval '1 day' * (1 + random())";
    world.sql(freeze).await?;
    let limited = world.client.post(GENERATE, contents("Again")).await?;
    assert_eq!(limited.expect(429)["error"]["status"], "RESOURCE_EXHAUSTED");

    let api = Api::start(&world.db).await?;
    let admin = api.client(world.db.person("admin").await?);
    let found = async |text: &str| {
        let page = admin.get(&format!("/api/model-calls?text={text}")).await?;
        let page = page.expect(200);
        let items = page["items"].as_array().context("items")?.iter();
        anyhow::Ok(items.map(|it| it["id"].clone()).collect::<Value>())
    };
    assert_eq!(found("Zorblat").await?, json!([calls[0]["id"]]));
    // The phrase spans several events.
    assert_eq!(found("is a mock reply").await?, json!([calls[1]["id"]]));
    let erase = sqlx::query("select devart.erase(call => $1)");
    let erase = erase.bind(calls[0]["id"].as_str());
    erase.execute(&world.db.owner).await?;
    eventually("the prompt is erased", async || {
        (found("Zorblat").await.ok()? == json!([])).then_some(())
    })
    .await;
    assert_eq!(found("is a mock reply").await?, json!([calls[1]["id"]]));
    Ok(())
}
