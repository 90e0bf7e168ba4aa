//! Two replicas under load. The tests move the clocks instead of waiting for minutes.

use futures::future::try_join_all;

use super::*;

/// Sixteen clients, on both replicas and on these models, each of which calls until it is refused.
async fn flood(world: &World, replica: &Gateway, models: &[&str], limit: &str) -> Result<()> {
    let clients = [
        world.client.clone(),
        replica.http.with_token(&world.agent.key),
    ];
    let calls = (0..16_usize).map(|n| {
        let client = &clients[n % 2];
        let members = json!({"model": models[n / 2 % models.len()], "max_tokens": 200 + 10 * n});
        let body = with(request(CHAT, "mock:tokens=20 mock:delay=1"), members);
        async move {
            for _ in 0..1000 {
                let answer = client.post(CHAT, body.clone()).await?;
                if answer.status != 200 {
                    assert_limited(&answer, limit);
                    return anyhow::Ok(());
                }
            }
            anyhow::bail!("no call was refused")
        }
    });
    try_join_all(calls).await.map(drop)
}

#[tokio::test]
async fn two_replicas_use_most_of_a_providers_quota_and_never_exceed_it() -> Result<()> {
    let world = World::start_with(NO_WAIT).await?;
    let replica = Gateway::start_with(&world.db, &world.provider.url, NO_WAIT).await?;
    let quotas: [(u16, u32, &str); 2] = [
        (100, 1_000_000, "deployment.requests_per_minute"),
        (10_000, 30_000, "deployment.tokens_per_minute"),
    ];
    for (requests, tokens, limit) in quotas.repeat(2) {
        world.provider.set_quota(requests.into(), tokens.into());
        world.pass_window().await?;
        sqlx::query(
            "select devart.set_rate_limit('deployment', id, $1, $2) from devart.model_deployments",
        )
        .bind(i64::from(requests))
        .bind(i64::from(tokens))
        .execute(&world.db.owner)
        .await?;
        flood(&world, &replica, &["smart"], limit).await?;
        assert_eq!(world.provider.refusals(), 0);
        let used = world.provider.quota_used();
        assert!(used >= 0.85, "{limit}: {used}");
    }
    // The mock does refuse once the gateway has forgotten its counts.
    world.pass_window().await?;
    capped(&world.client, "hi", 5000).await?.expect(429);
    assert_eq!(world.provider.refusals(), 1);
    world.calls().await;
    assert_eq!(world.spent().await?, world.served_usd());
    Ok(())
}

#[tokio::test]
async fn calls_of_several_models_share_a_limit_exactly() -> Result<()> {
    let world = World::start_with(NO_WAIT).await?;
    let replica = Gateway::start_with(&world.db, &world.provider.url, NO_WAIT).await?;
    world.model("fast", json!({})).await?;
    world.limit_agent([Some(20), None, None]).await?;
    world
        .sql(
            "select devart.set_rate_limit('project', null, 1000, 1000000, 100),
                 devart.set_rate_limit('deployment', id, 1000) from devart.model_deployments",
        )
        .await?;
    for round in 1..=10 {
        flood(
            &world,
            &replica,
            &["smart", "fast"],
            "agent.requests_per_minute",
        )
        .await?;
        assert_eq!(world.provider.served().calls, 20 * round);
        world.pass_window().await?;
    }
    assert_eq!(world.spent().await?, world.served_usd());
    assert!(!world.gateway.log().contains("deadlock") && !replica.log().contains("deadlock"));
    Ok(())
}

#[tokio::test]
async fn running_calls_without_a_cap_count_a_likely_output() -> Result<()> {
    let world = World::start().await?;
    world.limit_agent([None, Some(3000), None]).await?;
    for (text, served) in [
        ("mock:tokens=1000 mock:delay=1", 3),
        ("mock:tokens=5 mock:delay=9", 12),
    ] {
        let answers =
            futures::future::try_join_all((0..12).map(|_| chat(&world.client, text))).await?;
        assert_eq!(answers.iter().filter(|it| it.status == 200).count(), served);
        world.pass_window().await?;
    }
    Ok(())
}
