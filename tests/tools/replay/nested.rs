//! A tool server's call that needs approval while a step or a function tool runs.

use super::*;

const DELETE: &str = r#"call delete_all {"reason": "Ada asked for it."}"#;

#[tokio::test]
async fn a_sub_agent_asks_from_inside_a_tool_and_a_step() -> Result<()> {
    let world = start().await?;
    let mut attempt = Attempt::first(&world, true).await?;
    for deletions in [0, 1] {
        attempt
            .value("select devart.begin_step(TASK, LEASE, 's')")
            .await?;
        assert_eq!(
            attempt.begin("look_up", &json!({})).await?["verdict"],
            "run"
        );
        attempt.run(&mut Conversation::new(DELETE), 1).await?;
        assert_eq!(attempt.counts().await?, json!([1, 0, 1, deletions]));
        if deletions == 0 {
            attempt.decide("approve").await?;
        }
    }
    attempt.complete().await
}

#[tokio::test]
async fn a_call_waits_for_a_parallel_tool_and_the_task_does_not_end_without_it() -> Result<()> {
    let world = start().await?;
    let hasty = world
        .replica(&[("GATEWAY_MCP_TIMEOUT_SECONDS", "1")])
        .await?;
    for times_out in [false, true] {
        let mut attempt = Attempt::first(&world, true).await?;
        ran(call(&attempt.client, "mail/look_up", json!({})).await?);
        Conversation::new(DELETE).ask(&attempt).await?;
        let parallel = attempt.begin("look_up", &json!({})).await?;
        if times_out {
            let client = hasty.http.with_token(&world.token(&attempt.claim).await?);
            fails(
                call(&client, "mail/delete_all", json!({})).await?,
                "did not run",
            );
            attempt.finish(&parallel, "'1'").await?;
        } else {
            let blocked = world
                .pending_call(&attempt.client, "mail/delete_all")
                .await?;
            attempt.finish(&parallel, "'1'").await?;
            fails(blocked.await??, WAITS);
            attempt.decide("approve").await?;
        }
        queue::complete(&world.db.owner, &attempt.claim).await?;
        let change = &attempt.pending().await?["detail"]["changed"][0];
        assert_eq!(
            json!([change["kind"], change["tool"]]),
            json!(["unmade", "mail/delete_all"])
        );
        attempt.vote("same_work").await?;
        assert_eq!(attempt.status().await?, "DONE");
    }
    Ok(())
}

/// Calls `delete_all` as a client that names the enclosing work.
async fn delete_within(client: &Http, within: &Value, reason: &str) -> Result<Answer> {
    let params = json!({"name": "delete_all", "arguments": {"reason": reason}});
    let message = json!({"jsonrpc": "2.0", "id": reason, "method": "tools/call", "params": params});
    let request = client.request(Method::POST, "/mcp/mail");
    let request = request.header("accept", "application/json, text/event-stream");
    let request = request.header("x-devart-within", within.to_string());
    http::send(request.json(&message)).await
}

#[tokio::test]
async fn a_call_that_names_its_steps_does_not_interrupt_a_slow_tool_beside_it() -> Result<()> {
    let world = start().await?;
    let mut attempt = Attempt::first(&world, true).await?;
    let slow = attempt.begin("look_up", &json!({})).await?;
    Conversation::new(DELETE).ask(&attempt).await?;
    let nothing = json!([]);
    let blocked = delete_within(&attempt.client, &nothing, "Ada asked.");
    let (response, finished) = tokio::join!(blocked, async {
        let delayed = "select count(delayed_calls) > 0 from devart_private.replay_attempts";
        world.until(delayed).await;
        world.sql(by_code::LATER).await?;
        // A second call gets its verdict after the first one has waited for a minute.
        let client = attempt.client.clone();
        let again =
            tokio::spawn(
                async move { delete_within(&client, &json!(["other"]), "Ada asked.").await },
            );
        let seen = "select delayed_calls::text ~ 'other' from devart_private.replay_attempts";
        world.until(seen).await;
        attempt.finish(&slow, "'1'").await?;
        again.await?
    });
    let texts = [response?.text, finished?.text];
    assert!(texts.iter().any(|it| it.contains(WAITS)), "{texts:?}");
    attempt.decide("approve").await?;
    let permit = attempt.begin("look_up", &json!({})).await?;
    assert_eq!(permit["verdict"], "replay");
    Ok(())
}

#[tokio::test]
async fn parallel_sub_agents_that_name_their_steps_do_not_wait_for_each_other() -> Result<()> {
    let world = start().await?;
    let mut attempt = Attempt::first(&world, true).await?;
    attempt
        .value("select devart.begin_step(TASK, LEASE, 'ada')")
        .await?;
    let tool = attempt.begin("look_up", &json!({})).await?;
    for invalid in [json!("ada"), json!(["\0"]), json!(vec!["a"; 101])] {
        let refused = delete_within(&attempt.client, &invalid, "a").await?;
        assert_eq!(refused.status, 400);
    }
    let (in_step, in_tool) = (json!(["ada"]), json!([tool["call_id"]]));
    let (one, other) = tokio::join!(
        delete_within(&attempt.client, &in_step, "a"),
        delete_within(&attempt.client, &in_tool, "b"),
    );
    let texts = [one?.text, other?.text];
    assert!(texts.iter().any(|it| it.contains(WAITS)), "{texts:?}");
    Ok(())
}
