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
