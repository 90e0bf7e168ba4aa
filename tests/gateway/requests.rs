//! A request that a provider accepts directly works through the gateway, and changes only when the
//! budget requires it.

use anyhow::Result;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::json;

use super::*;
use crate::support::http::send;

fn hi(model: &str, members: Value) -> Value {
    with(with(request(CHAT, "Hi"), json!({"model": model})), members)
}

#[tokio::test]
async fn a_request_is_unchanged_while_the_budget_affords_the_longest_reply() -> Result<()> {
    let world = World::strict().await?;
    world
        .sql(
            "select devart.add_model('gpt-5-mini', 'azure', budget_usd => 20),
                   devart.add_model('mistral-small-latest', 'mistral', budget_usd => 20)",
        )
        .await?;
    for body in [
        hi("gpt-5-mini", json!({})),
        hi("gpt-5-mini", json!({"max_completion_tokens": 500})),
        hi("mistral-small-latest", json!({})),
        hi("smart", json!({})),
        hi("smart", json!({"max_completion_tokens": 500.0})),
    ] {
        world.client.post(CHAT, body.clone()).await?.expect(200);
        assert_eq!(world.sent(), body);
    }
    let warming = hi("smart", json!({"max_tokens": 0}));
    world
        .client
        .post(MESSAGES, warming.clone())
        .await?
        .expect(200);
    assert_eq!(world.sent(), warming);
    assert!(world.last_call().await["cost_usd"].as_f64() > Some(0.0));
    assert_eq!(world.provider.refusals(), 0);
    Ok(())
}

#[tokio::test]
async fn an_added_cap_is_modest_and_has_the_name_that_the_model_takes() -> Result<()> {
    let world = World::strict().await?;
    world
        .sql(
            "select devart.add_model('gpt-5-mini', 'azure', budget_usd => 0.1),
                   devart.add_model('mistral-small-latest', 'mistral', budget_usd => 0.1),
                   devart.add_model('smart', budget_usd => 0.1),
                   devart.add_model('gpt-5', 'mock', null, 1, 4, max_output_tokens => 50),
                   devart.add_model('qwen3', 'ollama', null, 1, 4, max_output_tokens => 50)",
        )
        .await?;
    for (model, given, sent) in [
        (
            "gpt-5-mini",
            json!({}),
            json!({"max_completion_tokens": 16_384}),
        ),
        (
            "mistral-small-latest",
            json!({}),
            json!({"max_tokens": 16_384}),
        ),
        ("smart", json!({}), json!({"max_tokens": 4096})),
        ("gpt-5", json!({}), json!({"max_completion_tokens": 50})),
        (
            "qwen3",
            json!({"max_completion_tokens": 99}),
            json!({"max_completion_tokens": 50, "max_tokens": 50}),
        ),
    ] {
        world.client.post(CHAT, hi(model, given)).await?.expect(200);
        assert_eq!(world.sent(), hi(model, sent));
    }
    assert_eq!(world.provider.refusals(), 0);

    // 6,000 tokens leave less of the context than the cap, which is then not needed.
    let long = "word".repeat(6000);
    chat(&world.client, &long).await?.expect(200);
    assert_eq!(world.sent(), request(CHAT, &long));
    chat(&world.client, &long.repeat(2)).await?.expect(400);
    Ok(())
}

#[tokio::test]
async fn field_that_the_provider_refuses_is_omitted_or_renamed() -> Result<()> {
    let world = World::strict().await?;
    world.model("mistral", json!({})).await?;
    world.model("gpt-5", json!({})).await?;
    for _ in 0..2 {
        let answer = world
            .client
            .post(CHAT, hi("mistral", json!({"stream": true})))
            .await?;
        assert!(answer.text.ends_with("[DONE]\n\n"), "{}", answer.said());
        assert_eq!(world.provider.refusals(), 1, "the refusal is remembered");
    }
    for (model, given, sent) in [
        ("mistral", "max_completion_tokens", "max_tokens"),
        ("gpt-5", "max_tokens", "max_completion_tokens"),
    ] {
        world
            .client
            .post(CHAT, hi(model, json!({given: 9})))
            .await?
            .expect(200);
        assert_eq!(world.sent(), hi(model, json!({sent: 9})));
    }
    assert_eq!(world.calls().await.len(), 4);
    Ok(())
}

#[tokio::test]
async fn a_photo_is_held_as_an_image_and_a_pdf_by_its_pages_or_size() -> Result<()> {
    let world = World::start().await?;
    let photo: Vec<u8> = (0..=255).cycle().take(1_000_000).collect();
    let pages = format!(
        "%PDF-1.4 <</Type/Pages>> {}",
        "<< /Type /Page >>".repeat(100)
    );
    let compressed = [&b"%PDF-1.7 <</Type/ObjStm>>"[..], &photo[..200_000]].concat();
    for (kind, file, tokens) in [
        ("image/jpeg", photo, 1600),
        ("application/pdf", pages.into(), 300_000),
        ("application/pdf", compressed, 120_000),
    ] {
        let url = format!("data:{kind};base64,{}", STANDARD.encode(file));
        let body = hi("smart", json!({"messages": [{"content": [{"url": url}]}]}));
        let escaped = body.to_string().replace('/', r"\/").replace('+', r"\u002B");
        send(world.client.request(Method::POST, CHAT).body(escaped))
            .await?
            .expect(200);
        let held = "select (usage ->> 'input_token')::int from devart.holds order by id desc";
        let held: i32 = sqlx::query_scalar(held).fetch_one(&world.db.owner).await?;
        assert!((tokens..tokens + 100).contains(&held), "{kind}: {held}");
    }
    Ok(())
}

#[tokio::test]
async fn the_mock_model_makes_the_tool_calls_that_a_prompt_lists() -> Result<()> {
    let provider = MockProvider::start(0).await?;
    let (http, tools) = (
        Http::new(provider.url.clone()),
        json!([{"function": {"name": "add"}}]),
    );
    let prompt = "Please\ncall add {\"a\": 1}\ncall add {\"a\": 2}";
    let mut messages = vec![json!({"role": "user", "content": prompt})];
    for (place, expected) in [
        ("/tool_calls/0/function/arguments", r#"{"a": 1}"#),
        ("/tool_calls/0/function/arguments", r#"{"a": 2}"#),
        ("/content", "The tool returned: 3"),
    ] {
        let answer = http
            .post(CHAT, json!({"messages": messages, "tools": tools}))
            .await?;
        let reply = answer.expect(200)["choices"][0]["message"].take();
        assert_eq!(reply.pointer(place), Some(&json!(expected)));
        let result = json!({"role": "tool", "content": messages.len().to_string()});
        messages.extend([reply, result]);
    }
    Ok(())
}

#[tokio::test]
async fn requests_of_codex_and_azure_clients_are_served_as_they_expect() -> Result<()> {
    let world = World::strict().await?;
    let send = crate::support::http::send;
    let azure = "/openai/deployments/smart/chat/completions?api-version=2024-10-21";
    let call = world
        .gateway
        .http
        .request(Method::POST, azure)
        .header("api-key", &world.agent.key);
    send(call.json(&json!({"messages": []}))).await?.expect(200);
    assert_eq!(world.provider.latest().context("a request")?.uri, CHAT);

    let lite = "x-openai-internal-codex-responses-lite";
    let codex = |path| {
        let call = world
            .client
            .request(Method::POST, path)
            .json(&request(RESPONSES, "Hi"));
        call.header("originator", "codex_exec").header(lite, "true")
    };
    // A tight budget would add a cap on other routes.
    world.model("smart", json!({"budget_usd": 0.1})).await?;
    send(codex("/v1/responses/compact")).await?.expect(200);
    assert_eq!(
        world.provider.latest().context("a request")?.headers[lite],
        "true"
    );
    assert_eq!(world.spent().await?, world.served_usd());
    world.model("smart", json!({"budget_usd": 0})).await?;
    let error = send(codex(RESPONSES)).await?.expect(400);
    assert_eq!(error["error"]["code"], "over_budget");
    Ok(())
}

#[tokio::test]
async fn a_reasoning_gpt_takes_function_tools_on_chat_completions_only_without_reasoning()
-> Result<()> {
    let world = World::start().await?;
    let tools = json!([{"type": "function", "function": {"name": "look_up"}}]);
    for (upstream, members, status) in [
        ("gpt-6.1-terra", json!({"tools": tools}), 400),
        ("gpt-5.6", json!({"tools": tools}), 400),
        ("gpt-6.1-terra", json!({}), 200),
        (
            "gpt-6.1-terra",
            json!({"tools": tools, "reasoning_effort": "none"}),
            200,
        ),
        ("gpt-5.5", json!({"tools": tools}), 200),
        ("mock", json!({"tools": tools}), 200),
    ] {
        world.model("smart", json!({"upstream": upstream})).await?;
        let body = with(request(CHAT, "Hi"), members);
        let response = world.client.post(CHAT, body).await?;
        assert_eq!(response.status, status, "{upstream}: {}", response.text);
        assert_eq!(response.text.contains("use /v1/responses"), status == 400);
    }
    Ok(())
}
