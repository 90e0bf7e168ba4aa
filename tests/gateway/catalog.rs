//! The built-in catalog: the names that it knows, and the prices of Gemini's models.

use super::*;
use crate::support::api::Api;

/// A variant such as `-tts` gets the same price, but with a warning. At Azure, OpenAI's own entry for
/// a name precedes an alias for many names.
const DIFFERENT: &str = "
    select coalesce(jsonb_agg(jsonb_build_array(e, (l.entry).model, l.is_guess)), '[]')
    from jsonb_array_elements($1) e,
        devart_private.catalog_lookup(e ->> 'provider', e ->> 'name') l
    where l.is_guess and e ->> 'name' not like '%-tts' or (l.entry).model is null
       or (e ->> 'provider', (l.entry).provider, (l.entry).model) <> ('azure', 'openai', e ->> 'name')
       and exists (
        select from unnest(array[(l.entry).input_price, (l.entry).output_price,
            (l.entry).cached_input_price]) with ordinality as p (usd, place)
        where abs(coalesce(p.usd, 0) - (e -> 'usd' ->> (p.place::int - 1))::numeric) > 1e-6)";

#[tokio::test]
async fn every_name_that_genai_prices_matches_has_its_price() -> Result<()> {
    let folder = env!("CARGO_MANIFEST_DIR");
    let mut python = tokio::process::Command::new(format!("{folder}/../.devart/venv/bin/python"));
    let output = python.arg(format!("{folder}/gateway/catalog.py")).output();
    let (db, output) = (Database::create().await?, output.await?);
    ensure!(
        output.status.success(),
        "{}",
        String::from_utf8_lossy(&output.stderr)
    );
    let expected: Vec<Value> = serde_json::from_slice(&output.stdout)?;
    assert!(expected.len() > 2000, "{}", expected.len());
    db.maintain().await?;
    let different = sqlx::query_scalar(DIFFERENT).bind(json!(expected));
    let different: Value = different.fetch_one(&db.owner).await?;
    assert_eq!(different, json!([]));
    for (provider, name, model, is_guess) in [
        (
            "azure",
            "o4-mini-deep-research",
            "o4-mini-deep-research",
            false,
        ),
        ("anthropic", "claude-opus-4-10", "claude-opus-4-1", true),
        (
            "gemini",
            "gemini-2.5-pro-deep-think",
            "gemini-2.5-pro",
            true,
        ),
    ] {
        let lookup =
            "select (entry).model::text, is_guess from devart_private.catalog_lookup($1, $2)";
        let lookup = sqlx::query_as(lookup).bind(provider).bind(name);
        let found: (String, bool) = lookup.fetch_one(&db.owner).await?;
        assert_eq!(found, (model.to_owned(), is_guess));
    }
    Ok(())
}

/// Calls a model whose provider reports this usage, and returns the call.
async fn call_with(world: &World, model: &str, tools: Value, usage: Value) -> Result<Value> {
    let response = json!({"candidates": [{"finishReason": "STOP"}], "usageMetadata": usage});
    world.provider.respond_once(response.to_string());
    let path = format!("/v1beta/models/{model}:generateContent");
    let request = json!({"contents": [{"parts": [{"text": "Hi"}]}], "tools": tools});
    world.client.post(&path, request).await?.expect(200);
    Ok(world.last_call().await)
}

/// A world in which the mock is also the provider `gemini`.
async fn with_gemini() -> Result<World> {
    let provider = MockProvider::start(0).await?;
    let variables = [("GATEWAY_PROVIDER_GEMINI_URL", provider.url.as_str())];
    let world = World::start_with(&variables).await?;
    Ok(World { provider, ..world })
}

#[tokio::test]
async fn aliases_media_and_searches_cost_what_google_charges() -> Result<()> {
    let world = with_gemini().await?;
    let add = "select devart.add_model(m, 'gemini')
        from unnest('{gemini-pro-latest,gemini-3-pro-image,gemini-*}'::text[]) m";
    world.sql(add).await?;
    let text = json!({"promptTokenCount": 100_000, "candidatesTokenCount": 10_000});
    let details = |name: &str, modality: &str| {
        let detail = json!({"modality": modality, "tokenCount": 10_000});
        with(text.clone(), json!({name: [detail]}))
    };
    let (audio, image) = (
        details("promptTokensDetails", "AUDIO"),
        details("candidatesTokensDetails", "IMAGE"),
    );
    let grounded = with(text.clone(), json!({"toolUsePromptTokenCount": 50_000}));
    let search = json!([{"google_search": {}}, {"functionDeclarations": []}]);
    let pages = json!([{"googleSearch": {}, "urlContext": {}}]);
    let none = json!([]);
    for (model, tools, usage, usd) in [
        ("gemini-pro-latest", &none, &text, 0.32),
        ("gemini-3.1-pro-preview-customtools", &none, &text, 0.32),
        ("gemini-pro-latest", &none, &audio, 0.32),
        ("gemini-3.1-flash-lite", &none, &audio, 0.0425),
        ("gemini-3-pro-image", &none, &image, 1.4),
        ("gemini-pro-latest", &search, &grounded, 0.32),
        ("gemini-pro-latest", &pages, &grounded, 0.42),
    ] {
        let call = call_with(&world, model, tools.clone(), usage.clone()).await?;
        assert_eq!(call["cost_usd"], usd, "{model} {usage}");
        assert_eq!(call["partly_priced"], false, "{model} {usage}");
    }

    let free = "select devart.add_model('free', 'gemini', upstream => 'gemini-3.1-flash-lite',
        input_price => 0, output_price => 0)";
    world.sql(free).await?;
    let call = call_with(&world, "free", none.clone(), audio).await?;
    assert_eq!(call["cost_usd"].as_f64(), Some(0.0));

    // So it stays when it was added before the catalog had surcharges.
    let before = "delete from devart.service_prices p using devart.service_registry s
        where s.id = p.service_id and s.name = 'free' and p.unit like 'audio%'";
    world.sql(before).await?;
    let updates = "select count(*) from devart_private.model_price_differences()
        where model = 'free' and unit like 'audio%'";
    let updates: i64 = sqlx::query_scalar(updates)
        .fetch_one(&world.db.owner)
        .await?;
    assert_eq!(updates, 0);

    // A price from a similar name comes with a warning.
    let unlisted = "gemini-3.1-flash-lite-latest";
    let call = call_with(&world, unlisted, none, text).await?;
    assert_eq!(call["cost_usd"], 0.04);
    assert_eq!(call["partly_priced"], true);
    let api = Api::start(&world.db).await?;
    let admin = api.client(world.db.person("admin").await?);
    let model = json!({"name": unlisted, "provider": "gemini"});
    let added = admin.post("/api/models", model).await?.expect(201);
    let warning = added["price_warning"].as_str().context("a warning")?;
    assert!(warning.contains("the prices of gemini-3.1-flash-lite."));

    // A stored model may have no prices for media.
    let earlier = "select devart.end_service_price(p.id), m.id
        from devart.service_prices p join devart.models m on m.id = p.service_id
        where p.unit = 'image_output_token'";
    world.sql(earlier).await?;
    let forget = "update devart.models set catalog_prices = catalog_prices - 'image_output_token'";
    world.sql(forget).await?;
    let said = doctor(&world.db).await?;
    assert!(
        said.contains("prices of gemini-3-pro-image differ"),
        "{said}"
    );
    assert_eq!(said.matches("does not list").count(), 1, "{said}");
    assert!(!said.contains("was retired on 2026-06-25"), "{said}");
    let said = devart(&admin, "model update-prices").await?;
    assert!(said.contains("108 updated"), "{said}");
    Ok(())
}

#[tokio::test]
async fn gemini_4_holds_one_request_and_keeps_the_cap_of_a_long_reply() -> Result<()> {
    let world = with_gemini().await?;
    let add = "select devart.add_model('gemini-4-neon', 'gemini', budget_usd => 5)";
    world.sql(add).await?;
    for cap in [Value::Null, json!(500_000)] {
        let request = json!({
            "contents": [{"parts": [{"text": "Hi"}]}],
            "generationConfig": {"maxOutputTokens": cap},
        });
        let path = "/v1beta/models/gemini-4-neon:generateContent";
        world.client.post(path, request).await?.expect(200);
        assert_eq!(world.sent()["generationConfig"]["maxOutputTokens"], cap);
    }
    let held = "select jsonb_agg(usage -> 'output_token') from devart.holds";
    let held: Value = sqlx::query_scalar(held).fetch_one(&world.db.owner).await?;
    assert_eq!(held, json!([65_536, 65_536]));
    Ok(())
}

#[tokio::test]
async fn the_hold_of_an_image_model_covers_output_that_is_all_images() -> Result<()> {
    let world = with_gemini().await?;
    let add = "select devart.add_model('gemini-3-pro-image', 'gemini')";
    world.sql(add).await?;
    let request = json!({
        "contents": [{"parts": [{"text": "Draw."}]}], "generationConfig": {"maxOutputTokens": 2000},
    });
    let images = json!([{"modality": "IMAGE", "tokenCount": 2000}]);
    let usage = json!({
        "promptTokenCount": 1, "candidatesTokenCount": 2000, "candidatesTokensDetails": images,
    });
    let response = json!({"candidates": [{"finishReason": "STOP"}], "usageMetadata": usage});
    world.provider.respond_once(response.to_string());
    let path = "/v1beta/models/gemini-3-pro-image:generateContent";
    world.client.post(path, request).await?.expect(200);
    let cost = world.last_call().await["cost_usd"].as_f64();
    let held: f64 = sqlx::query_scalar("select amount_usd::float8 from devart.holds")
        .fetch_one(&world.db.owner)
        .await?;
    assert!(cost.is_some_and(|it| (0.24..=held).contains(&it)), "{held}");
    assert!(held < 0.25, "{held}");
    Ok(())
}

#[tokio::test]
async fn the_newest_claude_models_have_their_limits_and_tiers() -> Result<()> {
    let db = Database::create().await?;
    let entries: Value = sqlx::query_scalar(
        "select jsonb_agg(jsonb_build_array(max_output_tokens, max_input_tokens, service_tiers -> 'fast')
             order by model)
         from devart.model_catalog
         where provider = 'anthropic' and model in ('claude-opus-5-6', 'claude-sonnet-5-6')",
    )
    .fetch_one(&db.owner)
    .await?;
    let expected = json!([[128_000, 1_000_000, [2, 2, 2]], [128_000, 1_000_000, null]]);
    assert_eq!(entries, expected);
    Ok(())
}
