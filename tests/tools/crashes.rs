//! Whichever process dies or gives up, the server sees a `once` call at most once.

use super::*;

async fn allowed() -> Result<(World, Claim, Http)> {
    let world = World::start().await?;
    world.sql(ALLOW_ALL).await?;
    let (claim, client) = world.task().await?;
    Ok((world, claim, client))
}

#[tokio::test]
async fn an_agent_that_dies_during_or_after_a_call_gets_its_result() -> Result<()> {
    let (world, claim, client) = allowed().await?;
    world.held_call(&client, "mail/send_email").await?.abort();
    let (claim, client) = world.after_crash(&claim).await?;
    let again = world.pending_call(&client, "mail/send_email").await?;
    world.release()?;
    let result = ran(again.await??);
    world.folder.write("down", "")?;
    assert_eq!(
        send_email(&world.after_crash(&claim).await?.1).await?,
        result
    );
    assert_eq!(world.received().len(), 1);
    Ok(())
}

#[tokio::test]
async fn a_gateway_that_dies_before_or_after_a_call_loses_nothing() -> Result<()> {
    let mut world = World::start().await?;
    fails(send_email(&world.task().await?.1).await?, WAITS);
    world.gateway = world.replica(&[]).await?;
    let (claim, client) = world.after("approve").await?;
    let result = ran(send_email(&client).await?);
    world.gateway = world.replica(&[]).await?;
    assert_eq!(
        send_email(&world.after_crash(&claim).await?.1).await?,
        result
    );
    assert_eq!(world.received().len(), 1);
    Ok(())
}

#[tokio::test]
async fn if_the_gateway_dies_during_a_call_a_user_decides() -> Result<()> {
    for (decision, calls, text) in [
        (
            "confirm_step(subject_id, detail ->> 'step')",
            1,
            "A user confirmed",
        ),
        ("decide_approval(id, 'revise', 'Leave it.')", 1, "Leave it."),
        ("decide_approval(id, 'approve')", 2, "-"),
    ] {
        let (mut world, claim, client) = allowed().await?;
        let lost = world.held_call(&client, "mail/send_email").await?;
        world.gateway.kill();
        assert!(lost.await?.is_err());
        world.release()?;
        world.gateway = world.replica(&[]).await?;
        world
            .sql("update devart.holds set expires_at = now()")
            .await?;
        world.db.maintain().await?;
        let client = world.gateway.http.with_token(&world.token(&claim).await?);
        fails(send_email(&client).await?, WAITS);
        world.vote(decision).await?;
        let (claim, client) = world.claim().await?;
        let result = send_email(&client).await?;
        assert!(result.contains(text), "{result}");
        assert_eq!(
            send_email(&world.after_crash(&claim).await?.1).await?,
            result
        );
        assert_eq!(world.received().len(), calls, "{decision}");
    }
    Ok(())
}

#[tokio::test]
async fn a_client_that_repeats_a_call_after_its_timeout_gets_the_first_result() -> Result<()> {
    let (world, claim, client) = allowed().await?;
    let first = world.held_call(&client, "mail/send_email").await?;
    rpc(
        &client,
        "mail",
        "notifications/cancelled",
        json!({"requestId": 1}),
    )
    .await?;
    world.release()?;
    let result = ran(first.await??);
    assert_eq!(send_email(&client).await?, result);
    let (_, client) = world.after_crash(&claim).await?;
    assert_eq!(send_email(&client).await?, result);
    assert_eq!(send_email(&client).await?, result);
    assert_eq!(world.received().len(), 1);
    assert_ne!(ran(send_email(&client).await?), result);
    Ok(())
}

#[tokio::test]
async fn without_replay_or_in_a_resumed_session_calls_get_new_results() -> Result<()> {
    let world = World::start().await?;
    for server in ["browser", "mail?resumed=true"] {
        let use_tool = async |client: &Http, tool: &str| {
            call(client, &format!("{server}/{tool}"), json!({})).await
        };
        let (_, client) = world.task().await?;
        let first = ran(use_tool(&client, "look_up").await?);
        fails(use_tool(&client, "send_email").await?, WAITS);
        let (_, client) = world.after("approve").await?;
        assert_ne!(ran(use_tool(&client, "look_up").await?), first);
        ran(use_tool(&client, "send_email").await?);
    }
    assert_eq!(world.received().len(), 6);
    Ok(())
}

#[tokio::test]
async fn a_manual_retry_reads_again_and_does_not_write_again() -> Result<()> {
    let (world, claim, client) = allowed().await?;
    let read = ran(call(&client, "mail/look_up", json!({})).await?);
    let sent = ran(send_email(&client).await?);
    queue::fail(&world.db.owner, &claim, false).await?;
    world
        .sql("select devart.retry_task(id) from devart.tasks")
        .await?;
    let (_, client) = world.claim().await?;
    assert_ne!(ran(call(&client, "mail/look_up", json!({})).await?), read);
    assert_eq!(send_email(&client).await?, sent);
    Ok(())
}
