//! What counts against a limit, and what a call over it gets.

use super::*;
use crate::support::gateway::create_key;

#[tokio::test]
async fn a_call_over_the_limit_of_any_scope_gets_a_free_429_that_names_it() -> Result<()> {
    let world = World::start().await?;
    let secret = create_key(&world.db, world.db.person("admin").await?, "'app', true").await?;
    let key = world.gateway.http.with_token(&secret);
    for (scope, client, limit) in [
        (
            "key",
            &key,
            "select devart.set_rate_limit('key', id, 1) from devart.gateway_keys",
        ),
        (
            "agent",
            &world.client,
            "select devart.set_rate_limit('agent', id, 1) from devart.agents",
        ),
        (
            "project",
            &key,
            "select devart.set_rate_limit('project', null, 1)",
        ),
        (
            "deployment",
            &key,
            "select devart.set_rate_limit('deployment', id, 1) from devart.model_deployments",
        ),
    ] {
        world.sql(limit).await?;
        chat(client, "hi").await?.expect(200);
        world.freeze_window().await?;
        for route in ROUTES {
            let refused = client.post(route, request(route, "hi")).await?;
            assert_limited(&refused, &format!("{scope}.requests_per_minute"));
            assert_eq!(refused.body["error"]["type"], "rate_limit_error");
            assert!(refused.text.contains("requests per minute (1)"));
        }
        assert_eq!(world.last_call().await["outcome"], "refused");
        assert_eq!(world.rate_usage(scope).await?.0, 1);
        world.pass_window().await?;
        chat(client, "hi").await?.expect(200);
        world
            .sql("select devart.set_rate_limit(scope, scope_id) from devart.rate_limits()")
            .await?;
    }
    world.calls().await;
    assert_eq!(world.provider.served().calls, 8);
    assert_eq!(world.spent().await?, world.served_usd());
    Ok(())
}

#[tokio::test]
async fn a_call_waits_if_there_will_soon_be_room() -> Result<()> {
    let world = World::start().await?;
    world.exhaust_limit(&world.client).await?;
    let soon = "update devart_private.rate_limit_usage set counted_until = now() + interval '1 s'
                where requests > 0 returning counted_until::text";
    let until: String = sqlx::query_scalar(soon).fetch_one(&world.db.owner).await?;
    chat(&world.client, "hi").await?.expect(200);
    let waited: bool =
        sqlx::query_scalar("select max(created_at) >= $1::timestamptz from devart.model_calls")
            .bind(until)
            .fetch_one(&world.db.owner)
            .await?;
    assert!(waited);
    Ok(())
}

#[tokio::test]
async fn tokens_are_estimated_first_and_then_corrected() -> Result<()> {
    let world = World::start().await?;
    world.limit_agent([None, Some(1000), None]).await?;
    let too_large = capped(&world.client, "hi", 1000).await?;
    assert!(too_large.text.contains("tokens per minute (1000)"));
    assert_eq!(too_large.expect(400)["error"]["code"], "over_token_limit");

    capped(&world.client, "mock:tokens=10", 900)
        .await?
        .expect(200);
    chat(&world.client, "mock:tokens=500").await?.expect(200);
    world.freeze_window().await?;
    let served = world.provider.served();
    let tokens = i64::try_from(served.input_tokens + served.output_tokens)?;
    assert_eq!(world.rate_usage("agent").await?, (2, tokens, 0));
    assert_limited(
        &capped(&world.client, "hi", 500).await?,
        "agent.tokens_per_minute",
    );
    capped(&world.client, "hi", 100).await?.expect(200);
    Ok(())
}

#[tokio::test]
async fn a_deployment_counts_the_output_cap_and_adds_a_modest_one() -> Result<()> {
    let world = World::start().await?;
    world.limit_agent([None, Some(1000), None]).await?;
    world.sql("select devart.set_rate_limit('deployment', id, null, 8000) from devart.model_deployments").await?;
    chat(&world.client, "hi").await?.expect(200);
    world.freeze_window().await?;
    assert_eq!(world.last_call().await["output_cap"], 2000);
    let input = i64::try_from(world.provider.served().input_tokens)?;
    assert_eq!(world.rate_usage("deployment").await?, (1, input + 2000, 0));
    Ok(())
}

#[tokio::test]
async fn a_caller_is_not_counted_for_a_budget_refusal_or_a_failing_provider() -> Result<()> {
    let world = World::start().await?;
    world.model("broke", json!({"budget_usd": 0})).await?;
    world.limit_agent([Some(10), None, None]).await?;
    let broke = with(request(CHAT, "hi"), json!({"model": "broke"}));
    world.client.post(CHAT, broke).await?.expect(402);
    chat(&world.client, "mock:status=400").await?.expect(400);
    chat(&world.client, "mock:status=500").await?.expect(500);
    world.freeze_window().await?;
    assert_eq!(world.rate_usage("agent").await?, (1, 0, 0));
    Ok(())
}

#[tokio::test]
async fn the_calls_of_a_killed_gateway_are_in_flight_until_their_holds_expire() -> Result<()> {
    let mut world = World::start_with(&[("GATEWAY_HOLD_SECONDS", "600")]).await?;
    let replica = Gateway::start_with(&world.db, &world.provider.url, NO_WAIT).await?;
    let client = replica.http.with_token(&world.agent.key);
    world.limit_agent([None, None, Some(1)]).await?;
    chat(&client, "hi").await?.expect(200);
    let _open = open_stream(&world.client, CHAT, "mock:tokens=2000 mock:delay=300").await?;
    world.gateway.kill();
    assert_limited(&chat(&client, "hi").await?, "agent.calls_in_flight");
    world
        .sql("update devart.holds set expires_at = now() where status = 'HELD'")
        .await?;
    chat(&client, "hi").await?.expect(200);
    world.db.maintain().await?;
    Ok(())
}

#[tokio::test]
async fn the_added_cap_fits_beside_a_long_input_and_several_choices() -> Result<()> {
    let world = World::start().await?;
    world.sql("select devart.set_rate_limit('deployment', id, null, 8000) from devart.model_deployments").await?;
    chat(&world.client, &"word ".repeat(4000))
        .await?
        .expect(200);
    world.pass_window().await?;
    let choices = with(request(CHAT, "hi"), json!({"n": 4}));
    world.client.post(CHAT, choices).await?.expect(200);
    assert_eq!(world.last_call().await["output_cap"], 500);
    Ok(())
}

/// A second hold in the same transaction could deadlock.
#[tokio::test]
async fn a_call_that_loses_its_room_after_the_hold_asks_again() -> Result<()> {
    let world = World::start().await?;
    world.limit_agent([None, Some(1000), None]).await?;
    let take_room = "create function public.take_room() returns trigger language plpgsql as
        'begin update devart_private.rate_limits set tokens_per_minute = 1; return null; end';
        create trigger take_room after insert on devart.holds
        for each row execute function public.take_room()";
    sqlx::raw_sql(take_room).execute(&world.db.owner).await?;
    let hold = "select devart_private.hold_within_limits(
            jsonb_populate_record(null::devart.model_calls, jsonb_build_object(
                'agent_id', a.id, 'project_id', a.project_id, 'service_id', m.id)),
            m, false, '[]', 'input_token', 10, 1, 10, 1, 60, 10)
        from devart.models m, devart.agents a";
    let answer: Value = sqlx::query_scalar(hold).fetch_one(&world.db.owner).await?;
    assert_eq!(answer["verdict"], "wait_for_holds", "{answer}");
    let holds = "select count(*) from devart.holds";
    let holds: i64 = sqlx::query_scalar(holds).fetch_one(&world.db.owner).await?;
    assert_eq!(holds, 0);
    Ok(())
}
