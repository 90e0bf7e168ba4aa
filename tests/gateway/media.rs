//! Audio, OpenAI's image tool and Gemini's Maps are held, and charged as billed.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;

use super::*;

/// A world with models at the catalog's prices.
async fn listed() -> Result<World> {
    let provider = MockProvider::start(0).await?;
    let url = provider.url.as_str();
    let variables = [
        ("GATEWAY_PROVIDER_GEMINI_URL", url),
        ("GATEWAY_PROVIDER_OPENAI_URL", &format!("{url}/v1")),
    ];
    let world = World::start_with(&variables).await?;
    let add =
        "select devart.add_model('gpt-audio', 'openai'), devart.add_model('gpt-4o-*', 'openai'),
        devart.add_model('gpt-audio-m*', 'openai', null, 0, 0),
        devart.add_model('unlisted', 'openai', null, 1, 4),
        devart.add_model('gemini-pro-latest', 'gemini'),
        devart.add_model('gemini-2*', 'gemini', null, 1.5, 6)";
    world.sql(add).await?;
    Ok(World { provider, ..world })
}

/// Makes a call with this response, and checks that it costs `usd`. Returns it with `held_usd`.
async fn charged(
    world: &World,
    path: &str,
    request: &Value,
    response: String,
    usd: f64,
) -> Result<Value> {
    world.provider.respond_once(response);
    // An interrupted stream is an error for the client.
    if let Ok(answer) = world.client.post(path, request.clone()).await {
        answer.expect(200);
    }
    let mut call = world.last_call().await;
    assert_eq!(call["cost_usd"].as_f64(), Some(usd), "{call}");
    let held = "select amount_usd::float8 from devart.holds where id = $1::uuid";
    let held = sqlx::query_scalar(held).bind(call["id"].as_str());
    let held: f64 = held.fetch_one(&world.db.owner).await?;
    call["held_usd"] = held.into();
    Ok(call)
}

/// Checks that all of a call was priced, and held with at most `spare_usd` to spare.
fn assert_covered(call: &Value, spare_usd: f64) {
    let [held, cost] = ["held_usd", "cost_usd"].map(|it| call[it].as_f64().expect("an amount"));
    assert!((cost..=cost + spare_usd).contains(&held), "{call}");
    assert_eq!(call["partly_priced"], false, "{call}");
}

#[tokio::test]
async fn the_image_tool_costs_the_tokens_of_its_model() -> Result<()> {
    let world = World::start().await?;
    let tools = json!({"tools": [{"type": "image_generation"}], "max_output_tokens": 100});
    let ask = with(request(RESPONSES, "Draw."), tools);
    let stream = with(ask.clone(), json!({"stream": true}));
    let image =
        json!({"id": "i", "type": "image_generation_call", "quality": "high", "size": "1024x1024"});
    let bare = json!({"output": [image], "usage": {"input_tokens": 500, "output_tokens": 100}});
    let used = json!({
        "input_tokens": 300, "input_tokens_details": {"image_tokens": 200}, "output_tokens": 7024,
    });
    let whole = with(bare.clone(), json!({"tool_usage": {"image_gen": used}}));
    let completed = events(&[json!({"type": "response.completed", "response": whole})]);
    let by = |response: &Value, model: &str| {
        let tools = json!({"tools": [{"type": "image_generation", "model": model}]});
        with(response.clone(), tools).to_string()
    };
    let failed = json!({"output": [with(image.clone(), json!({"status": "failed"}))]});
    for (ask, response, usd, is_estimated) in [
        (&ask, whole.to_string(), 0.21372, false),
        (&stream, completed, 0.21372, false),
        (&ask, by(&bare, "gpt-image-2"), 0.21162, true),
        (&ask, by(&bare, "gpt-image-1.5"), 0.13402, true),
        (&ask, bare.to_string(), 0.05358, true),
        (&ask, with(bare.clone(), failed).to_string(), 0.0009, false),
    ] {
        let call = charged(&world, RESPONSES, ask, response, usd).await?;
        assert_covered(&call, 0.22 - usd);
        assert_eq!(call["estimated"], is_estimated, "{call}");
    }
    let call = charged(&world, RESPONSES, &ask, by(&whole, "unheard-of"), 0.0009).await?;
    assert_eq!(call["partly_priced"], true);

    // The stream ends during the second image.
    let event = |kind: &str, id: &str| {
        let item = with(image.clone(), json!({"id": id}));
        json!({"type": format!("response.output_item.{kind}"), "item": item})
    };
    let cut = [event("added", "a"), event("done", "a"), event("added", "b")];
    world.provider.respond_once(events(&cut));
    let _ = world.client.post(RESPONSES, stream).await;
    assert_eq!(
        world.last_call().await["usage"]["other_models_usd"],
        0.10536
    );

    // The image does not make the call a long one, at a higher price.
    let long = "select devart.set_service_price(
        devart.add_model('smart'), 'input_token', 0.000001, null, 50000, 0.000002)";
    world.sql(long).await?;
    let call = charged(&world, RESPONSES, &ask, whole.to_string(), 0.21372).await?;
    assert_covered(&call, 0.01);

    let own = "select devart.set_service_price(devart.add_model('smart'), 'image_generation', 0.5)";
    world.sql(own).await?;
    let call = charged(&world, RESPONSES, &ask, whole.to_string(), 0.5009).await?;
    assert_covered(&call, 0.01);

    world
        .sql("select devart.add_model('poor', 'mock', null, 1, 4, budget_usd => 0.1)")
        .await?;
    let poor = with(ask, json!({"model": "poor"}));
    world
        .client
        .post(RESPONSES, poor.clone())
        .await?
        .expect(429);
    let low = json!({"tools": [{"type": "image_generation", "quality": "low"}]});
    let high = json!({"type": "image_generation", "quality": "max"});
    let raised = with(
        low.clone(),
        json!({"input": super::provider_fetch::adding(high)}),
    );
    world
        .client
        .post(RESPONSES, with(poor.clone(), raised))
        .await?
        .expect(429);
    for cheaper in [low, json!({"tool_choice": "none"})] {
        world
            .client
            .post(RESPONSES, with(poor.clone(), cheaper))
            .await?
            .expect(200);
    }
    Ok(())
}

#[tokio::test]
async fn audio_input_and_output_have_their_own_prices() -> Result<()> {
    let world = listed().await?;
    // Ten seconds.
    let mut wav = vec![0; 79_998];
    wav[8..16].copy_from_slice(b"WAVEfmt ");
    wav[28..32].copy_from_slice(&8000_u32.to_le_bytes());
    let part = json!({"type": "input_audio", "input_audio": {"data": STANDARD.encode(wav)}});
    let ask = json!({
        "model": "gpt-audio", "modalities": ["text", "audio"], "max_tokens": 1000,
        "messages": [{"role": "user", "content": [part]}],
    });
    let response = json!({"choices": [{"index": 0, "finish_reason": "stop"}], "usage": {
        "prompt_tokens": 120, "prompt_tokens_details": {"audio_tokens": 100},
        "completion_tokens": 1000, "completion_tokens_details": {"audio_tokens": 990},
    }});
    let (whole, stream) = (response.to_string(), events(&[response]));
    for (members, response, usd) in [
        (json!({}), &whole, 0.06671),
        (json!({"stream": true}), &stream, 0.06671),
        (json!({"model": "gpt-4o-audio-preview"}), &whole, 0.08335),
        (json!({"model": "gpt-audio-mini"}), &whole, 0.0),
    ] {
        let ask = with(ask.clone(), members);
        assert_covered(
            &charged(&world, CHAT, &ask, response.clone(), usd).await?,
            0.002,
        );
    }
    let unlisted = with(ask.clone(), json!({"model": "unlisted"}));
    let call = charged(&world, CHAT, &unlisted, whole.clone(), 0.00412).await?;
    assert_eq!(call["partly_priced"], true);

    // The stream ends after three seconds of speech.
    let delta = json!({"audio": {"data": STANDARD.encode(vec![0; 144_000])}});
    world.provider.respond_once(events(&[
        json!({"choices": [{"index": 0, "delta": delta}]}),
    ]));
    let _ = world
        .client
        .post(CHAT, with(ask.clone(), json!({"stream": true})))
        .await;
    let call = world.last_call().await;
    let units = ["audio_input_token", "audio_output_token", "output_token"];
    assert_eq!(
        json!(units.map(|it| &call["usage"][it])),
        json!([100, 60, 60])
    );

    let own =
        "select devart.set_service_price(devart.add_model('gpt-audio'), 'audio_token', 0.0001)";
    world.sql(own).await?;
    assert_covered(&charged(&world, CHAT, &ask, whole, 0.1193).await?, 0.002);
    Ok(())
}

#[tokio::test]
async fn maps_costs_each_query_and_no_tokens() -> Result<()> {
    let world = listed().await?;
    let ask = json!({
        "contents": [{"parts": [{"text": "Coffee?"}]}], "tools": [{"google_maps": {}}],
        "generationConfig": {"maxOutputTokens": 100},
    });
    let response = |model: &str, queries: &str| {
        let grounding =
            json!({queries: ["a", "", "b", "c", "a"], "groundingChunks": [{"maps": {}}]});
        json!({
            "candidates": [{"finishReason": "STOP", "groundingMetadata": grounding}],
            "modelVersion": model,
            "usageMetadata": {"promptTokenCount": 100, "toolUsePromptTokenCount": 9000},
        })
    };
    for (model, queries, usd) in [
        ("gemini-pro-latest", "webSearchQueries", 0.0422),
        ("gemini-pro-latest", "retrievalQueries", 0.0422),
        ("gemini-2.5-pro", "webSearchQueries", 0.02515),
    ] {
        let response = response(model, queries);
        for (method, body) in [
            ("generateContent", response.to_string()),
            ("streamGenerateContent?alt=sse", events(&[response])),
        ] {
            let path = format!("/v1beta/models/{model}:{method}");
            assert_covered(&charged(&world, &path, &ask, body, usd).await?, 0.04);
        }
    }

    // A model that was added before the catalog had this price pays that of a search.
    let earlier = "with ended as (delete from devart.service_prices where unit = 'maps_search')
        update devart.models set catalog_prices = catalog_prices - 'maps_search'";
    world.sql(earlier).await?;
    let path = "/v1beta/models/gemini-pro-latest:generateContent";
    let body = response("gemini-3", "webSearchQueries").to_string();
    let call = charged(&world, path, &ask, body.clone(), 0.0422).await?;
    assert_eq!(call["partly_priced"], true);

    // The update has it, even with data of genai-prices, which lacks it.
    let update = r#"select devart.update_model_prices(jsonb_set(
        '[{"id": "google", "models": [{"match": {"equals": "gemini-pro-latest"},
            "prices": {"input_mtok": 2, "output_mtok": 12}}]}]',
        '{0,models,0,id}',
        to_jsonb((devart_private.catalog_entry('gemini', 'gemini-pro-latest')).model)))"#;
    world.sql(update).await?;
    assert_covered(&charged(&world, path, &ask, body, 0.0422).await?, 0.04);
    Ok(())
}
