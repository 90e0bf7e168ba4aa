//! Advisors and server-side fallbacks are checked, held for and priced.

use super::billing::cost;
use super::provider_fetch::adding;
use super::*;
use crate::support::budget::usd;
use crate::support::gateway::create_key;

const HAIKU: &str = "claude-haiku-4-5";
const OPUS: &str = "claude-opus-4-6";

fn advised() -> Value {
    let advisor = json!({"type": "advisor_20260301", "name": "advisor", "model": OPUS});
    json!({"model": HAIKU, "max_tokens": 100, "tools": [advisor]})
}

#[tokio::test]
async fn each_model_of_a_response_is_charged_at_its_own_price() -> Result<()> {
    let world = World::strict().await?;
    world
        .sql("select devart.add_model('claude-haiku-4-5')")
        .await?;
    let own =
        json!({"type": "message", "model": HAIKU, "input_tokens": 1000, "output_tokens": 100});
    let other = |kind, model| json!({"type": kind, "model": model, "input_tokens": 100_000, "output_tokens": 10_000});
    let (advisor, fallback) = (
        other("advisor_message", OPUS),
        other("fallback_message", OPUS),
    );
    let usage =
        |totals: &Value, last: &Value| with(totals.clone(), json!({"iterations": [own, last]}));
    let stream = events(&[
        json!({"type": "message_start", "message": {"usage": own}}),
        json!({"type": "message_delta", "usage": usage(&own, &advisor)}),
        json!({"type": "message_stop"}),
    ]);
    let whole = |totals, last| json!({"usage": usage(totals, last)}).to_string();
    let unknown = other("advisor_message", "claude-next");
    for (response, expected, is_partial) in [
        (whole(&own, &advisor), "0.7515", false),
        (stream, "0.7515", false),
        (whole(&fallback, &fallback), "0.7515", false),
        (whole(&own, &unknown), "0.0015", true),
    ] {
        assert_eq!(
            cost(&world, MESSAGES, advised(), response).await?,
            usd(expected)
        );
        assert_eq!(world.last_call().await["partly_priced"], is_partial);
        let tokens = world.last_call().await["usage"]["other_model_token"].as_u64();
        assert!(tokens >= Some(110_000));
    }
    // Neither the price nor the sharing of another project's name for it applies.
    world
        .sql(
            "select devart.add_model('claude-*', 'anthropic'), devart.share_service(
        devart.add_model('theirs', 'anthropic', 'claude-opus-4-6', 0, 0), true, '{}')",
        )
        .await?;
    assert_eq!(
        cost(&world, MESSAGES, advised(), whole(&own, &advisor)).await?,
        usd("0.7515")
    );
    world
        .model("big", json!({"provider": "anthropic", "upstream": OPUS}))
        .await?;
    assert_eq!(
        cost(&world, MESSAGES, advised(), whole(&own, &advisor)).await?,
        usd("0.1415")
    );
    Ok(())
}

#[tokio::test]
async fn a_named_model_needs_permission_and_money() -> Result<()> {
    let world = World::strict().await?;
    world
        .sql("select devart.add_model('claude-haiku-4-5', budget_usd => 0.05)")
        .await?;
    let admin = world.db.person("admin").await?;
    let key = create_key(&world.db, admin, "'app', true, models => '{claude-haiku*}'").await?;
    let limited = world.gateway.http.with_token(&key);
    let plain = with(
        request(MESSAGES, "Hi"),
        json!({"model": HAIKU, "max_tokens": 100}),
    );
    for members in [
        advised(),
        json!({"fallbacks": [{"model": OPUS}]}),
        json!({"fallbacks": "default"}),
        json!({"models": [OPUS]}),
    ] {
        let answer = limited.post(MESSAGES, with(plain.clone(), members)).await?;
        assert_eq!(answer.header("x-devart-error"), "model_not_allowed");
    }
    limited.post(MESSAGES, plain.clone()).await?.expect(200);
    let body = with(plain, advised());
    world.client.post(MESSAGES, body.clone()).await?.expect(402);
    world
        .sql("select devart.share_service(devart.add_model('claude-opus-4-6'), true, '{}')")
        .await?;
    let answer = world.client.post(MESSAGES, body).await?;
    assert!(
        answer.text.contains("this project may not call"),
        "{}",
        answer.text
    );
    Ok(())
}

#[tokio::test]
async fn a_tool_that_a_conversation_adds_needs_permission_for_its_models() -> Result<()> {
    let world = World::start().await?;
    let admin = world.db.person("admin").await?;
    let key = create_key(
        &world.db,
        admin,
        "'app', true, models => '{smart,gpt-image*}'",
    )
    .await?;
    let limited = world.gateway.http.with_token(&key);
    let image = |members| with(json!({"type": "image_generation"}), members);
    let addition = json!({"type": "tool_addition", "tool": {
        "type": "tool_definition", "definition": advised()["tools"][0],
    }});
    let compaction = json!({"type": "compaction", "content": "", "tool_changes": [addition]});
    for (route, members) in [
        (
            RESPONSES,
            json!({"input": adding(image(json!({"model": "other"})))}),
        ),
        (
            RESPONSES,
            json!({"tools": [image(json!({"svg": {"model": "other"}}))]}),
        ),
        (
            MESSAGES,
            json!({"messages": [{"role": "assistant", "content": [compaction]}]}),
        ),
    ] {
        let answer = limited
            .post(route, with(request(route, "Hi"), members))
            .await?;
        assert_eq!(answer.header("x-devart-error"), "model_not_allowed");
    }
    assert!(world.provider.latest().is_none());
    let function = json!({"type": "function", "name": "car", "parameters": {"model": "other"}});
    for tool in [function, image(json!({"model": "gpt-image-1"}))] {
        let body = with(request(RESPONSES, "Hi"), json!({"input": adding(tool)}));
        limited.post(RESPONSES, body).await?.expect(200);
    }
    Ok(())
}
