//! Money is held for input that a request only names.

use futures::future::try_join_all;

use super::gemini::{GENERATE, contents};
use super::*;
use crate::support::budget::{self, usd};

/// It costs $0.30.
const ID: &str = "id-mock-tokens-300000";
const URL: &str = "https://example.org/mock-tokens-300000";

fn with_part(route: &str, text: &str, part: Value) -> Value {
    let messages = json!([{"role": "user", "content": [part, {"type": "text", "text": text}]}]);
    match route {
        GENERATE => json!({"contents": [{"parts": [part, {"text": text}]}]}),
        RESPONSES => json!({"model": "smart", "input": messages, "max_output_tokens": 2000}),
        _ => json!({"model": "smart", "messages": messages, "max_tokens": 2000}),
    }
}

fn chat_with_file(text: &str) -> Value {
    with_part(CHAT, text, json!({"type": "file", "file": {"file_id": ID}}))
}

/// Makes a call. Returns the known input of its hold in units of 100,000 tokens, and if it had a
/// margin.
async fn held(world: &World, route: &str, body: &Value) -> Result<(i32, bool)> {
    let answer = world.client.post(route, body.clone()).await?;
    assert_eq!(answer.status, 200, "{}", answer.said());
    let hold =
        "select floor((c.usage -> 'input_token')::int / 1e5 - coalesce(h.margin_usd, 0) * 10)::int,
                    h.margin_usd is not null
                from devart.holds h join devart.charges c on c.id = h.id where h.id = $1::uuid";
    let hold = sqlx::query_as(hold).bind(answer.header("x-devart-call-id"));
    Ok(hold.fetch_one(&world.db.owner).await?)
}

#[tokio::test]
async fn named_input_is_held_by_its_record_its_count_or_a_margin() -> Result<()> {
    let world = World::start().await?;
    let (sized, margin, plain) = ((3, false), (0, true), (0, false));
    assert_eq!(
        held(&world, CHAT, &chat_with_file("No budget")).await?,
        plain
    );
    world.model("smart", json!({"budget_usd": 100})).await?;
    let document = |source: Value| json!({"type": "document", "source": source});
    for (route, part, expected) in [
        (
            RESPONSES,
            json!({"type": "input_file", "file_id": ID}),
            sized,
        ),
        (
            RESPONSES,
            json!({"type": "input_file", "file_url": URL}),
            sized,
        ),
        (GENERATE, json!({"fileData": {"fileUri": URL}}), sized),
        (GENERATE, json!({"file_data": {"file_uri": URL}}), sized),
        (
            MESSAGES,
            document(json!({"type": "url", "url": URL})),
            margin,
        ),
        (
            MESSAGES,
            document(json!({"type": "file", "file_id": ID})),
            margin,
        ),
        (CHAT, json!({"file": {"file_id": ID}}), margin),
        (CHAT, json!({"video_url": {"url": URL}}), margin),
        (CHAT, json!({"image_url": {"url": URL}}), margin),
        (
            CHAT,
            json!({"file": {"file_data": "data:text/plain;base64,SGk="}}),
            plain,
        ),
        (
            MESSAGES,
            json!({"type": "tool_use", "input": {"file_id": ID}}),
            plain,
        ),
    ] {
        let body = with_part(route, "Hi", part);
        assert_eq!(held(&world, route, &body).await?, expected, "{body}");
    }
    let cached = with(contents("Hi"), json!({"cachedContent": ID}));
    assert_eq!(held(&world, GENERATE, &cached).await?, sized);

    let usage = json!({"input_tokens": 200_000, "output_tokens": 100_000});
    let stored = json!({"id": "resp_1", "output": [{"id": "a"}, {"id": "b"}], "usage": usage});
    world.provider.respond_once(stored.to_string());
    let items = json!([{"type": "reasoning", "id": "a"}, {"type": "item_reference", "id": "b"}]);
    for (members, expected) in [
        (json!({"previous_response_id": null}), plain),
        (json!({"previous_response_id": "resp_1"}), sized),
        (json!({"input": items}), (1, false)),
        (json!({"previous_response_id": ID}), sized),
        (json!({"conversation": ID}), sized),
        (json!({"prompt": {"id": ID}}), margin),
    ] {
        let body = with(request(RESPONSES, "Hi"), members);
        assert_eq!(held(&world, RESPONSES, &body).await?, expected, "{body}");
    }
    Ok(())
}

#[tokio::test]
async fn none_of_twenty_concurrent_calls_exceeds_the_budget() -> Result<()> {
    let slow = "mock:tokens=10 mock:delay=10";
    let counted = with_part(
        RESPONSES,
        slow,
        json!({"type": "input_file", "file_id": ID}),
    );
    for (route, body, calls) in [(RESPONSES, counted, 4), (CHAT, chat_with_file(slow), 2)] {
        let world = World::start().await?;
        budget::budget(&world.db.owner, "total", Uuid::now_v7(), "1.4").await?;
        try_join_all((0..20).map(|_| world.client.post(route, body.clone()))).await?;
        assert_eq!(world.provider.served().calls, calls, "{route}");
        assert_eq!(world.spent().await?, world.served_usd());
    }
    Ok(())
}

#[tokio::test]
async fn input_whose_upper_bound_does_not_fit_is_counted_refused_or_asked_for() -> Result<()> {
    let world = World::start().await?;
    world.model("smart", json!({"budget_usd": 0.02})).await?;
    let picture = "https://example.org/a.png";
    let audio = json!({"data": "QUJD".repeat(700_000), "format": "mp3"});
    for part in [
        json!({"type": "file", "file": {"file_id": ID}}),
        json!({"type": "image_url", "image_url": {"url": picture}}),
        json!({"type": "input_audio", "input_audio": audio}),
    ] {
        let refused = world.client.post(CHAT, with_part(CHAT, "Hi", part)).await?;
        assert!(refused.text.contains("is unknown"), "{}", refused.said());
        refused.expect(402);
    }
    assert_eq!(world.provider.served().calls, 0);
    let counted = json!({"type": "input_image", "image_url": picture});
    let counted = with_part(RESPONSES, "Hi", counted);
    assert_eq!(held(&world, RESPONSES, &counted).await?, (0, false));

    let (_, client) = world.task().await?;
    client.post(CHAT, chat_with_file("Hi")).await?.expect(402);
    let asked = "select needed_usd from devart_private.budget_waits";
    let asked: Decimal = sqlx::query_scalar(asked).fetch_one(&world.db.owner).await?;
    assert!(asked > usd("1"), "{asked}");
    Ok(())
}

#[tokio::test]
async fn an_inline_image_is_held_by_its_size() -> Result<()> {
    let world = World::start().await?;
    world.model("smart", json!({"budget_usd": 0.2})).await?;
    // The headers of PNG files with 1 x 1 and with 4096 x 4096 pixels.
    for (png, status) in [
        ("iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJ", 200),
        ("iVBORw0KGgoAAAANSUhEUgAAEAAAABAACAYAAAAfFcSJ", 402),
    ] {
        let url = format!("data:image/png;base64,{png}");
        let image = json!({"type": "image_url", "image_url": {"url": url, "detail": "low"}});
        let messages = json!([{"role": "user", "content": vec![image; 6]}]);
        let body = json!({"model": "smart", "messages": messages, "max_tokens": 2000});
        world.client.post(CHAT, body).await?.expect(status);
    }
    // The estimate is at most 1,600 tokens, and an image of unknown size has that estimate.
    for (model, sizes, most) in [
        ("gpt-6.1-terra", json!([100]), 1600 - 100),
        ("gpt-6.1-terra", json!([9000]), 9000 - 1600),
        ("gpt-6.1-terra", json!([90_000]), 48_200 - 1600),
        ("gpt-6.1-terra", json!([]), 48_200 - 1600),
        ("gpt-4o-mini", json!([100]), 48_200 - 100),
        ("claude-sonnet-5-5", json!([9000]), 5000 - 1600),
        ("gemini-3.8-flash", json!([100]), 5000 - 100),
        ("llama-3.2-vision", json!([100]), 8000 - 100),
    ] {
        let margin = sqlx::query_scalar("select devart_private.image_margin($1, $2)");
        let margin = margin
            .bind(model)
            .bind(json!({"images": 1, "sized_images": sizes}));
        let margin: i64 = margin.fetch_one(&world.db.owner).await?;
        assert_eq!(margin, most, "{model} {sizes}");
    }
    Ok(())
}

#[tokio::test]
async fn calls_wait_behind_a_margin_and_a_dead_gateway_is_charged_the_estimate() -> Result<()> {
    let mut world = World::start().await?;
    world.model("smart", json!({"budget_usd": 1.059})).await?;
    budget::budget(&world.db.owner, "total", Uuid::now_v7(), "2").await?;
    let endless = with(
        chat_with_file("mock:tokens=2000 mock:delay=500"),
        json!({"stream": true}),
    );
    let endless = world.client.request(Method::POST, CHAT).json(&endless);
    let _endless = endless.send().await?.error_for_status()?;
    let impatient = "select devart_private.hold_affordable_call(
            c, m, false, '[]', 'input_token', 100, 1024, null, 1, false, 60) ->> 'verdict'
        from devart.model_calls c, devart.models m";
    let verdict: String = sqlx::query_scalar(impatient)
        .fetch_one(&world.db.owner)
        .await?;
    assert_eq!(verdict, "wait_for_response");

    world.gateway.kill();
    world
        .sql("update devart.holds set expires_at = now()")
        .await?;
    world.db.maintain().await?;
    let spent = world.spent().await?;
    assert!(usd("0.008") < spent && spent < usd("0.009"), "{spent}");
    let problems = sqlx::query("select from devart_private.audit_budgets()");
    assert!(problems.fetch_all(&world.db.owner).await?.is_empty());
    Ok(())
}

#[tokio::test]
async fn a_token_limit_admits_named_input_that_exceeds_it() -> Result<()> {
    let world = World::start().await?;
    let usage = json!({"input_tokens": 200_000, "output_tokens": 1});
    let stored = json!({"id": "resp_1", "output": [], "usage": usage});
    world.provider.respond_once(stored.to_string());
    let first = request(RESPONSES, "Hi");
    held(&world, RESPONSES, &first).await?;
    world
        .sql("select devart.set_rate_limit('agent', id, null, 50000, null) from devart.agents")
        .await?;
    let next = with(first, json!({"previous_response_id": "resp_1"}));
    assert_eq!(held(&world, RESPONSES, &next).await?, (2, false));
    Ok(())
}

#[tokio::test]
async fn model_and_tool_calls_wait_behind_a_margin_that_fills_their_agents_share() -> Result<()> {
    let world = World::start().await?;
    world.model("smart", json!({"budget_usd": 100})).await?;
    world.db.set("max_held_usd_per_agent", json!(1.059)).await?;
    let server = budget::service(&world.db.owner, "search", "100").await?;
    let price = sqlx::query("select devart.set_service_price($1, 'call', 0.01)").bind(server);
    price.execute(&world.db.owner).await?;
    let endless = with(
        chat_with_file("mock:tokens=2000 mock:delay=500"),
        json!({"stream": true}),
    );
    let endless = world.client.request(Method::POST, CHAT).json(&endless);
    let _endless = endless.send().await?.error_for_status()?;
    let impatient = "select array[
            devart_private.hold_affordable_call(
                c, m, false, '[]', 'input_token', 100, 1024, null, 1, false, 60) ->> 'verdict',
            devart_private.pay_for_tool_call(t, '{}', '[]', $1, 60, false, '{}') ->> 'verdict']
        from devart.model_calls c, devart.models m, jsonb_populate_record(
            null::devart.tool_calls, jsonb_build_object('agent_id', c.agent_id)) t";
    let verdicts = sqlx::query_scalar(impatient).bind(server);
    let verdicts: Vec<String> = verdicts.fetch_one(&world.db.owner).await?;
    assert_eq!(verdicts, ["wait_for_response", "wait_for_limit"]);
    Ok(())
}

#[tokio::test]
async fn margin_covers_the_context_window_of_the_model() -> Result<()> {
    let world = World::strict().await?;
    let url = "https://example.org/mock-tokens-1000";
    let document = json!({"type": "document", "source": {"type": "url", "url": url}});
    for (upstream, window_usd) in [
        ("claude-haiku-4-5", "0.2"),
        ("claude-haiku-4-5-20251001", "0.2"),
        ("claude-haiku-4-5-long", "1.05"),
        ("unlisted", "1.05"),
    ] {
        let model = json!({"provider": "anthropic", "upstream": upstream, "budget_usd": 100});
        world.model(upstream, model).await?;
        let body = with_part(MESSAGES, "Hi", document.clone());
        held(&world, MESSAGES, &with(body, json!({"model": upstream}))).await?;
        let latest = "select margin_usd::numeric from devart.holds order by created_at desc";
        let margin: Decimal = sqlx::query_scalar(latest)
            .fetch_one(&world.db.owner)
            .await?;
        // The rest of the window is the known input.
        assert_eq!(margin.round_dp(3), usd(window_usd), "{upstream}");
    }
    Ok(())
}
