//! A call costs what its provider bills: forms of usage, service tiers, patterns and price updates.

use anyhow::Result;
use serde_json::json;

use super::*;
use crate::support::api::Api;
use crate::support::budget::{amount, usd};
use crate::support::statements;

/// What a call costs whose provider sends this response.
pub(super) async fn cost(
    world: &World,
    route: &str,
    members: Value,
    response: String,
) -> Result<Decimal> {
    let before = world.spent().await?;
    world.provider.respond_once(response);
    world
        .client
        .post(route, with(request(route, "Hi"), members))
        .await?
        .expect(200);
    let cost = amount(&world.last_call().await, "cost_usd");
    assert_eq!(world.spent().await? - before, cost);
    Ok(cost)
}

#[tokio::test]
async fn each_providers_form_of_usage_is_charged_as_billed() -> Result<()> {
    let world = World::start().await?;
    world
        .sql(
            "select devart.set_service_price(
                       devart.add_model('smart', cached_input_price => 0.1), 'web_search', 0.01),
                   devart.add_model('embed', 'mock', null, 0.12, 0)",
        )
        .await?;
    let tokens = json!({"prompt_tokens": 100_000, "completion_tokens": 500});
    for (more, expected) in [
        (json!({"prompt_cache_hit_tokens": 90_000}), "0.021"),
        (json!({"cached_tokens": 90_000}), "0.021"),
        (json!({"num_cached_tokens": 90_000}), "0.021"),
        (json!({"total_tokens": 101_000}), "0.104"),
        (json!({"cost": {"total_cost": 0.0059}}), "0.0059"),
        (json!({"cost": 0.0209}), "0.0209"),
        (
            json!({"cost": 0.01, "is_byok": true, "cost_details": {"upstream_inference_cost": 0.2}}),
            "0.21",
        ),
        (json!({"cost_in_usd_ticks": 209_000_000}), "0.0209"),
        (json!({"cost": 0, "is_byok": false}), "0"),
        (json!({"cost": 0}), "0.102"),
        (json!({"cost": -1}), "0.102"),
    ] {
        let response = json!({"usage": with(tokens.clone(), more.clone())});
        assert_eq!(
            cost(&world, CHAT, json!({}), response.to_string()).await?,
            usd(expected),
            "{more}"
        );
    }
    let falling = events(&[
        json!({"type": "message_start", "message": {"usage": {"input_tokens": 100_000}}}),
        json!({"type": "message_delta", "usage": {"input_tokens": 0, "output_tokens": 500}}),
        json!({"type": "message_stop"}),
    ]);
    let split =
        json!({"input_tokens": 10_000, "cache_read_input_tokens": 90_000, "output_tokens": 500});
    let split = events(&[
        json!({"type": "message_start", "message": {"usage": {"input_tokens": 100_000}}}),
        json!({"type": "message_delta", "usage": split}),
        json!({"type": "message_stop"}),
    ]);
    let groq =
        events(&[json!({"choices": [{"finish_reason": "stop"}], "x_groq": {"usage": tokens}})]);
    let actions = [
        "search",
        "open_page",
        "open_page",
        "open_page",
        "find_in_page",
        "find",
    ];
    let searches = actions.map(|it| json!({"type": "web_search_call", "action": {"type": it}}));
    let searched = json!({"usage": {"input_tokens": 1000}, "output": searches});
    let embedded = json!({"usage": {"total_tokens": 100_000}});
    for (route, members, response, expected) in [
        (MESSAGES, json!({"stream": true}), falling, "0.102"),
        (MESSAGES, json!({"stream": true}), split, "0.021"),
        (CHAT, json!({"stream": true}), groq, "0.102"),
        (RESPONSES, json!({}), searched.to_string(), "0.011"),
        (
            "/v1/embeddings",
            json!({"model": "embed"}),
            embedded.to_string(),
            "0.012",
        ),
    ] {
        assert_eq!(
            cost(&world, route, members, response).await?,
            usd(expected),
            "{route}"
        );
    }
    Ok(())
}

#[tokio::test]
async fn a_service_tier_has_its_own_price_or_marks_the_call() -> Result<()> {
    let world = World::strict().await?;
    world.sql("select devart.add_model('gpt-5-mini')").await?;
    // $0.25 and $2 per million; half of that for flex, $0.45 and $3.60 for priority.
    for (model, tier, expected) in [
        ("gpt-5-mini", "default", "0.027"),
        ("gpt-5-mini", "flex", "0.0135"),
        ("gpt-5-mini", "priority", "0.0486"),
        ("smart", "priority", "0.104"),
    ] {
        let usage = json!({"prompt_tokens": 100_000, "completion_tokens": 1000});
        let response = json!({"service_tier": tier, "usage": usage}).to_string();
        let asked = json!({"model": model, "service_tier": "priority"});
        assert_eq!(
            cost(&world, CHAT, asked, response).await?,
            usd(expected),
            "{tier}"
        );
        assert_eq!(world.last_call().await["partly_priced"], model == "smart");
    }
    world
        .sql("select devart.add_model('tight', null, 'gpt-5-mini', budget_usd => 0.036)")
        .await?;
    let asked = json!({"model": "tight", "service_tier": "priority"});
    world
        .client
        .post(CHAT, with(request(CHAT, "Hi"), asked))
        .await?
        .expect(200);
    assert_eq!(world.sent()["max_completion_tokens"], 9990);
    Ok(())
}

#[tokio::test]
async fn a_pattern_serves_each_match_at_its_own_price_from_one_budget() -> Result<()> {
    let world = World::strict().await?;
    world
        .sql("select devart.add_model('claude-*', 'anthropic', budget_usd => 0.07)")
        .await?;
    let response = json!({"usage": {"input_tokens": 10_000, "output_tokens": 1000}});
    // The cap is what the rest of the budget buys at $5 and $15 per million.
    for (model, expected, cap) in [
        ("claude-haiku-4-5-20251001", "0.015", 14_000),
        ("claude-sonnet-4-5", "0.045", 3666),
    ] {
        let charged = cost(
            &world,
            MESSAGES,
            json!({"model": model}),
            response.to_string(),
        )
        .await?;
        assert_eq!(
            (charged, &world.sent()["model"]),
            (usd(expected), &json!(model))
        );
        let sent = world.sent()["max_tokens"].as_u64().context("a cap")?;
        assert!((cap - 50..cap).contains(&sent), "{sent}");
    }
    for (route, model, status) in [
        (MESSAGES, "claude-opus-4-5", 402),
        (MESSAGES, "claude-unheard-of", 404),
        (
            "/v1/messages/count_tokens",
            "claude-haiku-4-5-20251001",
            200,
        ),
    ] {
        let body = with(request(MESSAGES, "Hi"), json!({"model": model}));
        world.client.post(route, body).await?.expect(status);
    }
    assert!(
        world
            .client
            .get("/v1/models")
            .await?
            .text
            .contains("claude-opus-4-5")
    );
    Ok(())
}

#[tokio::test]
async fn a_price_update_shows_and_applies_changes_and_keeps_overrides() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let admin = api.client(db.person("admin").await?);
    admin
        .post("/api/models", json!({"name": "gpt-4o", "output_price": 10}))
        .await?
        .expect(201);
    // Otherwise doctor would suggest an update as the built-in catalog ages.
    let today = "update devart.model_catalog set as_of = current_date";
    sqlx::query(today).execute(&db.owner).await?;
    assert!(!doctor(&db).await?.contains("update-prices"));
    let entry = json!({
        "provider": "openai", "model": "gpt-4o", "input_price": 2, "output_price": 8,
    });
    let file = std::env::temp_dir().join(format!("devart-catalog-{}.json", Uuid::now_v7()));
    std::fs::write(&file, json!([entry]).to_string())?;
    for (option, result, prices) in [
        (" --dry-run", "would be updated", "$2.5 $10"),
        ("", "updated", "$2 $10"),
    ] {
        let said = devart(
            &admin,
            &format!("model update-prices --file {}{option}", file.display()),
        )
        .await?;
        let changes = format!("input_token 2.5 2 {result} gpt-4o output_token 10 8 kept");
        assert!(said.contains(&changes), "{said}");
        assert!(devart(&admin, "model list").await?.contains(prices));
    }
    std::fs::remove_file(file)?;
    let models = admin
        .get("/api/model-catalog?search=gpt-4o")
        .await?
        .expect(200);
    assert_eq!(
        amount(&models["items"][0], "cached_input_price"),
        usd("1.25")
    );
    let upgrade = "update devart.model_catalog set input_price = 1 where model = 'gpt-4o'";
    sqlx::query(upgrade).execute(&db.owner).await?;
    assert!(doctor(&db).await?.contains("the prices of gpt-4o differ"));
    assert!(
        devart(&admin, "model update-prices")
            .await?
            .contains("input_token 2 1 updated")
    );
    for wrong in [
        json!({"input_price": -1}),
        json!({"as_of": "2020-01-01"}),
        json!({"output_price": null}),
        json!({"inptu_price": 1}),
        json!({"service_tiers": {"flex": [1]}}),
    ] {
        let body = json!({"catalog": [with(entry.clone(), wrong)]});
        assert_eq!(
            admin.post("/api/model-prices", body).await?.expect(422)["field"],
            "catalog"
        );
    }
    Ok(())
}

#[tokio::test]
async fn a_search_model_is_charged_its_fee_or_marked() -> Result<()> {
    let world = World::strict().await?;
    world.sql("select devart.add_model('gpt-4o-mini-search-preview'), devart.add_model('gpt-5-search-api')").await?;
    for (model, expected, is_partial) in [
        ("gpt-4o-mini-search-preview", "0.01015", false),
        ("gpt-5-search-api", "0.00125", true),
    ] {
        let response = json!({"usage": {"prompt_tokens": 1000}}).to_string();
        assert_eq!(
            cost(&world, CHAT, json!({"model": model}), response).await?,
            usd(expected)
        );
        assert_eq!(world.last_call().await["partly_priced"], is_partial);
    }
    Ok(())
}

#[tokio::test]
async fn providers_get_catalog_prices_under_their_usual_names() -> Result<()> {
    let db = Database::create().await?;
    // These prices have dated changes, and the test is about names.
    let fixed = "update devart.model_catalog set input_price = 0.75, tier_tokens = null,
        tier_prices = null where provider = 'google' and model = 'gemini-2.5-pro'";
    sqlx::query(fixed).execute(&db.owner).await?;
    for (provider, upstream, expected) in [
        ("gemini", "gemini-2.5-pro", "0.75"),
        ("vertex_eu", "models/gemini-2.5-pro", "0.75"),
        ("gemini", "gemini-2.5-pro*", "1"),
        ("openai_second", "gpt-5-mini", "0.25"),
        ("grok", "grok-3", "3"),
    ] {
        let add = sqlx::query_scalar("select devart.add_model($2, $1)");
        let id: Uuid = add
            .bind(provider)
            .bind(upstream)
            .fetch_one(&db.owner)
            .await?;
        let price = sqlx::query_scalar("select input_price from devart.model_status where id = $1");
        let price: Decimal = price.bind(id).fetch_one(&db.owner).await?;
        assert_eq!(price, usd(expected), "{provider}");
    }
    Ok(())
}

#[tokio::test]
async fn a_write_to_the_12_hour_cache_is_held_and_charged_at_its_own_price() -> Result<()> {
    let world = World::strict().await?;
    world
        .sql(
            "select devart.add_model('gpt-6.2-sol', budget_usd => 100),
                    devart.add_model('gpt-6.1-*', 'openai', budget_usd => 100)",
        )
        .await?;
    let caching = |model: &str, ttl: &str| json!({"model": model, "max_output_tokens": 16, "prompt_cache_options": {"ttl": ttl}});
    // The input costs $2 per million, and $4 above 272,000 tokens.
    for (model, long, short, expected) in [
        ("gpt-6.2-sol", 100_000, 0, "0.50"),
        ("gpt-6.2-sol", 60_000, 40_000, "0.40"),
        ("gpt-6.2-sol", 300_000, 0, "3"),
        ("gpt-6.1-sol", 100_000, 0, "0.50"),
    ] {
        let details = json!({
            "cache_write_tokens": long + short,
            "cache_write_tokens_details": {"ttl_12h_tokens": long, "ttl_30m_tokens": short},
        });
        let usage = json!({"input_tokens": long + short, "input_tokens_details": details});
        let response = json!({"usage": usage}).to_string();
        let charged = cost(&world, RESPONSES, caching(model, "12h"), response).await?;
        assert_eq!(charged, usd(expected), "{model} {long}");
        assert_eq!(world.last_call().await["partly_priced"], false);
    }

    let text = format!("mock:cache-write=90000 {}", "abc".repeat(100_000));
    for model in ["gpt-6.2-sol", "gpt-6.1-sol"] {
        for (ttl, unit, least) in [
            ("12h", "cache_write_12h_token", "0.50"),
            ("30m", "cache_write_token", "0.25"),
        ] {
            let body = with(request(RESPONSES, &text), caching(model, ttl));
            world.client.post(RESPONSES, body).await?.expect(200);
            assert!(world.last_call().await["usage"][unit].as_u64() > Some(70_000));
            let held: Decimal =
                sqlx::query_scalar("select amount_usd from devart.holds order by id desc limit 1")
                    .fetch_one(&world.db.owner)
                    .await?;
            let range = usd(least)..usd(least) + usd("0.01");
            assert!(range.contains(&held), "{model} {ttl}: {held}");

            // A stream that is cut before its usage is charged in the unit that was held.
            let stream = with(streamed(RESPONSES, &text), caching(model, ttl));
            let created = json!({"type": "response.created", "response": {"id": "resp_cut"}});
            let delta = json!({"type": "response.output_text.delta", "delta": "a"});
            world.provider.respond_once(events(&[created, delta]));
            let _ = world.client.post(RESPONSES, stream).await;
            let call = world.last_call().await;
            assert_eq!(call["estimated"], true, "{call}");
            assert!(call["usage"][unit].as_u64() > Some(70_000), "{call}");
            assert!(call["usage"]["input_token"].is_null(), "{call}");
        }
    }
    Ok(())
}

#[tokio::test]
async fn a_tool_without_a_price_is_refused_under_a_hard_budget_after_its_first_use() -> Result<()> {
    let world = World::start().await?;
    let tools = json!({"tools": [{"type": "file_search", "vector_store_ids": ["vs_1"]}]});
    let search = with(request(RESPONSES, "Hi"), tools.clone());
    let usage = json!({"input_tokens": 1, "output_tokens": 0});
    let response = json!({"usage": usage, "output": [{"type": "file_search_call"}]}).to_string();
    // Without a budget, the alert is enough.
    for _ in 0..2 {
        cost(&world, RESPONSES, tools.clone(), response.clone()).await?;
    }
    world.model("smart", json!({"budget_usd": 1})).await?;
    let served = world.provider.served();
    let refused = world.client.post(RESPONSES, search).await?;
    assert_eq!(refused.header("x-devart-error"), "price_unknown");
    assert_eq!(world.provider.served(), served);
    chat(&world.client, "Without the tool").await?.expect(200);

    let message = refused.expect(400)["error"]["message"].take();
    let remedy = message.as_str().and_then(|it| it.split_once("with: "));
    statements::sql(
        &world.db,
        &remedy.context("a remedy")?.1.replace("USD", "0"),
    )
    .await?;
    cost(&world, RESPONSES, tools, response).await?;
    Ok(())
}
