//! A tool that needs approval runs once, with the approved arguments, and not otherwise.

use super::*;

#[tokio::test]
async fn an_approved_call_runs_once_even_with_two_replicas() -> Result<()> {
    let world = World::start().await?;
    let (_, client) = world.task().await?;
    let order = ran(call(&client, "mail/look_up", json!({"n": 1.5})).await?);
    fails(send_email(&client).await?, WAITS);
    assert!(
        send_email(&client)
            .await
            .is_err_and(|it| it.to_string().starts_with("401"))
    );
    let action = "select convert_from(action, 'UTF8') from devart.approvals";
    assert_eq!(world.value(action).await?, "mail/send_email {}");

    let (claim, client) = world.after("approve").await?;
    assert_eq!(
        call(&client, "mail/look_up", json!({"n": 1.5})).await?,
        order
    );
    let replica = world.replica(&[]).await?;
    let other = replica.http.with_token(&world.token(&claim).await?);
    let first = world.held_call(&client, "mail/send_email").await?;
    let second = world.pending_call(&other, "mail/send_email").await?;
    world.release()?;
    assert_eq!(ran(first.await??), second.await??);
    fails(send_email(&other).await?, WAITS);
    assert_eq!(
        world.received(),
        [json!(["look_up", {"n": 1.5}]), json!(["send_email", {}])]
    );
    Ok(())
}

#[tokio::test]
async fn changed_arguments_need_a_new_approval_however_long_they_are() -> Result<()> {
    let world = World::start().await?;
    let email = |to: &str| json!({"text": "é".repeat(400_000), "to": to});
    fails(
        call(&world.task().await?.1, "mail/send_email", email("a")).await?,
        WAITS,
    );
    fails(
        call(
            &world.after("approve").await?.1,
            "mail/send_email",
            email("b"),
        )
        .await?,
        WAITS,
    );
    ran(call(
        &world.after("reject").await?.1,
        "mail/send_email",
        email("a"),
    )
    .await?);
    assert_eq!(world.received(), [json!(["send_email", email("a")])]);
    Ok(())
}

#[tokio::test]
async fn a_rejection_reaches_the_model_and_outlasts_a_new_rule() -> Result<()> {
    let world = World::start().await?;
    fails(send_email(&world.task().await?.1).await?, WAITS);
    let (claim, client) = world.after("reject").await?;
    fails(send_email(&client).await?, "rejected the call: Not today.");
    world.sql(ALLOW_ALL).await?;
    fails(
        send_email(&world.after_crash(&claim).await?.1).await?,
        "Not today.",
    );
    assert!(world.received().is_empty());
    Ok(())
}

#[tokio::test]
async fn neither_an_expired_approval_nor_an_expired_request_runs_the_tool() -> Result<()> {
    let world = World::start().await?;
    fails(send_email(&world.task().await?.1).await?, WAITS);
    let (_, client) = world.after("approve").await?;
    world
        .sql("update devart.approvals set usable_until = now()")
        .await?;
    fails(send_email(&client).await?, WAITS);
    world
        .sql("update devart.approvals set expires_at = now()")
        .await?;
    world.db.maintain().await?;
    fails(
        send_email(&world.claim().await?.1).await?,
        "request expired",
    );
    assert!(world.received().is_empty());
    Ok(())
}

#[tokio::test]
async fn a_slow_call_does_not_delay_an_approval_and_keeps_its_result() -> Result<()> {
    let world = World::start().await?;
    let (_, client) = world.task().await?;
    let running = world.held_call(&client, "mail/look_up").await?;
    fails(send_email(&client).await?, WAITS);
    world.release()?;
    let (_, client) = world.after("approve").await?;
    assert_eq!(
        call(&client, "mail/look_up", json!({})).await?,
        ran(running.await??)
    );
    Ok(())
}

#[tokio::test]
async fn a_standing_grant_answers_until_it_is_used_up() -> Result<()> {
    let world = World::start().await?;
    world
        .sql("select devart.request_grant('command', 'mail/send_email **', 1, now() + '1 day')")
        .await?;
    world.vote("decide_approval(id, 'approve')").await?;
    let (_, client) = world.task().await?;
    ran(send_email(&client).await?);
    fails(send_email(&client).await?, WAITS);
    Ok(())
}

#[tokio::test]
async fn after_an_untrusted_result_an_allowed_once_call_needs_approval() -> Result<()> {
    let world = World::start().await?;
    world.sql(ALLOW_ALL).await?;
    let (_, client) = world.task().await?;
    let first = ran(send_email(&client).await?);
    ran(call(&client, "web/look_up", json!({})).await?);
    ran(call(&client, "mail/look_up", json!({})).await?);
    fails(send_email(&client).await?, WAITS);
    let (_, client) = world.after("approve").await?;
    assert_eq!(send_email(&client).await?, first);
    assert_ne!(ran(send_email(&client).await?), first);
    Ok(())
}

#[tokio::test]
async fn a_server_that_is_down_does_not_use_up_the_approval() -> Result<()> {
    let world = World::start().await?;
    fails(send_email(&world.task().await?.1).await?, WAITS);
    let (_, client) = world.after("approve").await?;
    let down = world.folder.write("down", "")?;
    fails(send_email(&client).await?, "the server mail is unavailable");
    std::fs::remove_file(down)?;
    ran(send_email(&client).await?);
    Ok(())
}
