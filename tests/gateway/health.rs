//! Whether a model works: providers, health, tests, alerts, and the record of refused calls.

use anyhow::Result;
use devart_stack::ports;
use serde_json::json;

use super::*;
use crate::support::api::Api;

#[tokio::test]
async fn the_commands_show_whether_a_model_works() -> Result<()> {
    let world = World::strict().await?;
    let api = Api::start(&world.db).await?;
    let admin = api.client(world.db.person("admin").await?);
    let gateway = eventually("the gateway has reported", async || {
        Some(admin.get("/api/gateway").await.ok()?.body).filter(|it| it["online"] == true)
    })
    .await;
    assert_eq!(
        gateway["providers"][0],
        json!({"name": "anthropic", "kind": "anthropic", "has_key": true})
    );
    let free = "--input-price 0 --output-price 0";
    for (arguments, words) in [
        ("model list", "active untested"),
        ("model test smart", "smart works"),
        ("model list", "active ok"),
        ("model add claude-* --provider anthropic", "up to $"),
        ("model test claude-*", "claude-* works"),
        (
            &format!("model add typo --provider olama {free}"),
            "no provider named olama (it has: anthropic,",
        ),
        (
            &format!("model add locked --provider keyless --fallback smart {free}"),
            "untested",
        ),
    ] {
        let said = devart(&admin, arguments).await?;
        assert!(said.contains(words), "{arguments}: {said}");
    }
    assert!(world.spent().await? > Decimal::ZERO, "a test is charged");
    for (model, words) in [
        ("typo", "GATEWAY_PROVIDER_OLAMA_URL"),
        ("locked", "GATEWAY_PROVIDER_KEYLESS_KEY"),
    ] {
        let error = devart(&admin, &format!("model test {model}"))
            .await
            .expect_err(model);
        assert!(error.to_string().contains(words), "{error}");
        assert!(devart(&admin, "model list").await?.contains(words));
        assert!(doctor(&world.db).await?.contains(words));
    }
    let call = world.last_call().await;
    let short = &call["id"].as_str().context("an id")?[28..];
    assert!(
        devart(&admin, "call list --model locked --outcome provider_error")
            .await?
            .contains(short)
    );
    let shown = devart(&admin, &format!("call show {short}")).await?;
    assert!(
        shown.contains("Say OK.") && shown.contains("Your devart key is valid"),
        "{shown}"
    );
    Ok(())
}

#[tokio::test]
async fn a_provider_that_is_down_or_refuses_its_key_raises_one_alert() -> Result<()> {
    let nobody = format!("http://127.0.0.1:{}", ports::any_free()?);
    let world = World::start_with(&[("GATEWAY_PROVIDER_DOWN_URL", &nobody)]).await?;
    let state = "select (select is_working from devart.model_health), count(*)
                 from devart.alerts where kind = 'provider_failing'";
    for (provider, text, expected) in [
        ("mock", "Hi", (true, 0)),
        ("mock", "mock:status=400", (true, 0)),
        ("mock", "mock:status=500", (false, 0)),
        ("mock", "mock:status=401", (false, 1)),
        ("mock", "mock:status=401", (false, 1)),
        ("mock", "Hi", (true, 1)),
        ("down", "Hi", (false, 2)),
        ("down", "Hi", (false, 2)),
    ] {
        world.model("smart", json!({"provider": provider})).await?;
        chat(&world.client, text).await?;
        let found: (bool, i64) = sqlx::query_as(state).fetch_one(&world.db.owner).await?;
        assert_eq!(found, expected, "{provider}: {text}");
    }
    Ok(())
}

#[tokio::test]
async fn an_agents_latest_refused_calls_are_recorded() -> Result<()> {
    let world = World::start().await?;
    let (claim, client) = world.task().await?;
    chat(&client, "Hi").await?.expect(200);
    for _ in 0..102 {
        client
            .post(CHAT, json!({"model": "samrt"}))
            .await?
            .expect(404);
    }
    let calls = world.calls().await;
    assert_eq!(
        (calls.len(), &calls[0]["outcome"]),
        (101, &json!("succeeded"))
    );
    assert_eq!(
        [&calls[100]["task_id"], &calls[100]["status_code"]],
        [&json!(claim.task_id), &json!(404)]
    );
    assert!(
        calls[100]["error"]
            .to_string()
            .contains("Did you mean smart?")
    );
    Ok(())
}
