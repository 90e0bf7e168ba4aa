//! Models and their prices: the catalog, tiers, caches, and `devart model`.

use anyhow::Result;
use serde_json::json;

use super::*;
use crate::support::api::Api;
use crate::support::budget::{self, amount, usd};
use crate::support::{program, sqlstate};

/// Runs `devart model` on the database; gives whether it succeeded, and all that it said.
async fn devart_model(db: &Database, arguments: &str) -> Result<(bool, String)> {
    let output = tokio::process::Command::new(program::path("devart")?)
        .arg("model")
        .args(arguments.split(' '))
        .current_dir("/")
        .env_clear()
        .envs(db.clone_variables()?)
        .output()
        .await?;
    let said = String::from_utf8([output.stdout, output.stderr].concat())?;
    Ok((
        output.status.success(),
        said.split_whitespace().collect::<Vec<_>>().join(" "),
    ))
}

#[tokio::test]
async fn the_command_adds_lists_and_removes_models() -> Result<()> {
    let db = Database::create().await?;
    for (arguments, succeeds, words) in [
        ("list", true, "No models"),
        (
            "add gpt-4o --budget 20/day",
            true,
            "gpt-4o openai gpt-4o $2.5 $10 $20/day",
        ),
        (
            "add smart --upstream claude-sonnet-4-5-20250929 --budget 5 --fallback gpt-4o",
            true,
            "smart anthropic claude-sonnet-4-5-20250929 $3 $15 $5 $0 gpt-4o",
        ),
        ("add smart --output-price 20", true, "$3 $20 $5 $0 gpt-4o"),
        ("add unheard-of", false, "--provider PROVIDER"),
        (
            "add gpt-4o --provider opnai",
            false,
            "did you mean --provider openai?",
        ),
        (
            "add local --provider ollama --upstream qwen3",
            false,
            "--input-price USD",
        ),
        (
            "add smart --provider ollama --upstream qwen3",
            false,
            "--input-price USD",
        ),
        (
            "add local --provider ollama --input-price 0 --output-price 0",
            true,
            "$0 $0 none",
        ),
        ("add local --fallback nope", false, "nope is not a model"),
        ("remove gpt-4o", true, "Removed"),
        ("remove gpt-4o", false, "no model is named gpt-4o"),
        ("list", true, "$3 $20 $5 $0 none"),
        ("add gpt-4o", true, "$2.5 $10 none $0 none active"),
    ] {
        let (succeeded, said) = devart_model(&db, arguments).await?;
        assert!(
            succeeded == succeeds && said.contains(words),
            "{arguments}: {said}"
        );
    }
    Ok(())
}

#[tokio::test]
async fn the_api_adds_a_model_from_the_catalog_and_removes_it() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let admin = api.client(db.person("admin").await?);
    let listed = admin
        .get("/api/model-catalog?search=gpt-4o&limit=1")
        .await?
        .expect(200);
    let model = admin
        .post("/api/models", json!({"name": "gpt-4o"}))
        .await?
        .expect(201);
    for member in [
        "provider",
        "input_price",
        "cached_input_price",
        "max_output_tokens",
    ] {
        assert_eq!(model[member], listed["items"][0][member], "{member}");
    }
    let unknown = admin
        .post("/api/models", json!({"name": "x", "provider": "p"}))
        .await?;
    assert_eq!(unknown.expect(422)["field"], "input_price");
    admin
        .delete(&format!(
            "/api/models/{}",
            model["id"].as_str().context("an id")?
        ))
        .await?
        .expect(204);
    assert_eq!(
        admin.get("/api/models").await?.expect(200)["items"],
        json!([])
    );
    let total = admin
        .post("/api/budgets", json!({"scope": "total", "budget_usd": 9}))
        .await?;
    assert_eq!(total.expect(201)["scope_id"], json!(Uuid::nil()));
    Ok(())
}

#[tokio::test]
async fn a_model_takes_over_no_service_but_that_of_a_removed_model() -> Result<()> {
    let db = Database::create().await?;
    let sql = async |sql: &'static str| sqlx::raw_sql(sql).execute(&db.owner).await;
    let state = async |name: &str| -> Result<String> {
        let select =
            "select concat_ws(' ', status, budget_usd::int, period, substitute_name, shared)
            from devart.service_status where name = $1";
        let found = sqlx::query_scalar(select).bind(name);
        Ok(found.fetch_one(&db.owner).await?)
    };
    let take_over = "select devart.add_model('search', upstream => 'gpt-4o', budget_usd => 99)";
    budget::service(&db.owner, "search", "10").await?;
    assert_eq!(sqlstate(&sql(take_over).await), "23505");
    assert_eq!(state("search").await?, "ACTIVE 10 none f");
    sql("update devart.service_registry set shared = true, status = 'DISABLED'").await?;
    assert_eq!(sqlstate(&sql(take_over).await), "23505");

    sql("select devart.add_model('gpt-4o')").await?;
    let add = "select devart.add_model(
        'smart', upstream => 'gpt-4o', budget_usd => 5, period => 'day', fallback => 'gpt-4o')";
    sql(add).await?;
    sql("select devart.share_service(devart.add_model('smart'), false)").await?;
    sql("select devart.add_model('smart', output_price => 20)").await?;
    assert_eq!(state("smart").await?, "ACTIVE 5 day gpt-4o f");

    let remove = "select devart.remove_model(id) from devart.model_status where name = 'smart'";
    sql(remove).await?;
    sql("select devart.add_model('smart', upstream => 'gpt-4o')").await?;
    assert_eq!(state("smart").await?, "ACTIVE none f");
    sql(remove).await?;
    sql(add).await?;
    assert_eq!(state("smart").await?, "ACTIVE 5 day gpt-4o f");
    Ok(())
}

#[tokio::test]
async fn every_model_of_the_catalog_that_needs_no_provider_can_be_added() -> Result<()> {
    let db = Database::create().await?;
    let added: i64 = sqlx::query_scalar(
        "select count(devart.add_model(model)) from devart.model_catalog
         where provider in ('openai', 'anthropic')",
    )
    .fetch_one(&db.owner)
    .await?;
    assert!(added > 50, "{added}");
    Ok(())
}

#[tokio::test]
async fn total_input_chooses_the_tier_and_cache_writes_are_priced_by_lifetime() -> Result<()> {
    let db = Database::create().await?;
    let add = "select devart.add_model('claude-sonnet-4-5')";
    let model: Uuid = sqlx::query_scalar(add).fetch_one(&db.owner).await?;
    // Per million: $3 input, $0.30 cached, $3.75 and $6 written, $15 output; above 200,000 input
    // tokens twice that, and $22.50 for output.
    for (cached, expected) in [(197_000, "0.08685"), (197_001, "0.166201")] {
        let usage = json!({
            "input_token": 1000, "cached_input_token": cached, "cache_write_token": 1000,
            "cache_write_1h_token": 1000, "output_token": 1000,
        });
        let held = budget::reserve_with(&db.owner, model, json!({"usage": usage}));
        assert_eq!(amount(&held.await?, "held_usd"), usd(expected));
    }
    Ok(())
}

#[tokio::test]
async fn cached_tokens_are_billed_at_their_own_prices_on_every_route() -> Result<()> {
    let world = World::start().await?;
    world
        .model(
            "smart",
            json!({"cached_input_price": 0, "cache_write_price": 2}),
        )
        .await?;
    for route in ROUTES {
        world
            .client
            .post(route, streamed(route, "mock:cached=10 mock:cache-write=3"))
            .await?;
        let usage = world.last_call().await["usage"].take();
        assert_eq!(
            [&usage["cached_input_token"], &usage["cache_write_token"]],
            [10, 3]
        );
    }
    let saved = Decimal::new(3 * (10 - 3), 6);
    assert_eq!(world.spent().await?, world.served_usd() - saved);
    Ok(())
}

#[tokio::test]
async fn usage_without_a_price_marks_the_call_and_alerts_once() -> Result<()> {
    let world = World::start().await?;
    for route in [MESSAGES, RESPONSES] {
        world
            .client
            .post(route, request(route, "mock:searches=2"))
            .await?
            .expect(200);
        assert_eq!(world.last_call().await["partly_priced"], true);
    }
    let alerts = "select payload ->> 'unit' from devart.alerts where kind = 'usage_unpriced'";
    let alerts: Vec<String> = sqlx::query_scalar(alerts)
        .fetch_all(&world.db.owner)
        .await?;
    assert_eq!(alerts, ["web_search"]);
    sqlx::query("select devart.set_service_price($1, 'web_search', 0.01)")
        .bind(world.smart)
        .execute(&world.db.owner)
        .await?;
    world
        .client
        .post(MESSAGES, request(MESSAGES, "mock:searches=2"))
        .await?
        .expect(200);
    assert_eq!(world.last_call().await["partly_priced"], false);
    assert_eq!(world.spent().await?, world.served_usd() + usd("0.02"));
    Ok(())
}

#[tokio::test]
async fn a_free_model_gets_no_cap_and_works_at_a_spent_budget() -> Result<()> {
    let world = World::start().await?;
    world
        .model("smart", json!({"input_price": 0, "output_price": 0}))
        .await?;
    budget::budget(&world.db.owner, "total", Uuid::nil(), "0").await?;
    chat(&world.client, "Hi").await?.expect(200);
    assert_eq!(world.sent(), request(CHAT, "Hi"));
    Ok(())
}
