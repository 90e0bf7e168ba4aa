//! The rate limits of a tool server.

use super::*;

#[tokio::test]
async fn a_call_over_the_limit_is_not_sent_and_uses_neither_an_approval_nor_a_retry() -> Result<()>
{
    let world = World::start().await?;
    let tokens = "select devart.set_rate_limit('tool_server', id, 1, 1) from devart.tool_servers";
    assert!(
        world
            .sql(tokens)
            .await
            .is_err_and(|it| it.to_string().contains("does not apply"))
    );
    world
        .sql("select devart.set_rate_limit('tool_server', id, 1) from devart.tool_servers")
        .await?;
    let (_, client) = world.task().await?;
    ran(call(&client, "mail/look_up", json!({})).await?);
    world
        .sql("update devart_private.rate_limit_usage set counted_until = now() + interval '1 day'")
        .await?;
    fails(send_email(&client).await?, WAITS);

    let (claim, client) = world.after("approve").await?;
    ran(call(&client, "mail/look_up", json!({})).await?);
    fails(
        send_email(&client).await?,
        "the tool server \"mail\" has reached its limit on requests per minute (1). Retry in 60 s.",
    );
    assert_eq!(world.received().len(), 1);
    queue::fail(&world.db.owner, &claim, true).await?;
    assert_eq!(
        world.value("select retry_count from devart.tasks").await?,
        0
    );

    world
        .sql(
            "update devart.tasks set run_at = now();
             update devart_private.rate_limit_usage set counted_until = now()",
        )
        .await?;
    world.db.maintain().await?;
    ran(send_email(&world.claim().await?.1).await?);
    Ok(())
}

#[tokio::test]
async fn replicas_share_the_calls_in_flight_of_a_server() -> Result<()> {
    let world = World::start().await?;
    let replica = world.replica(&[("GATEWAY_WAIT_SECONDS", "1")]).await?;
    let other = replica.http.with_token(&world.agent.key);
    world.sql("select devart.set_rate_limit('tool_server', id, null, null, 1) from devart.tool_servers").await?;
    let held = world
        .held_call(&world.task().await?.1, "mail/look_up")
        .await?;
    fails(
        call(&other, "mail/look_up", json!({})).await?,
        "calls in flight (1)",
    );
    world.release()?;
    ran(held.await??);
    ran(call(&other, "mail/look_up", json!({})).await?);
    Ok(())
}
