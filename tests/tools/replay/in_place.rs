//! Waiting for an approval without giving up the lease.

use super::*;

async fn verdict(attempt: &mut Attempt<'_>, order: i32) -> Result<Value> {
    Ok(attempt
        .begin("delete_all", &json!({"order": order}))
        .await?["verdict"]
        .take())
}

#[tokio::test]
async fn one_request_outlasts_a_crash_a_parallel_call_and_the_end_of_the_wait() -> Result<()> {
    let world = start().await?;
    let mut attempt = Attempt::first(&world, false).await?;
    attempt.wait = Some(3600);
    assert_eq!(verdict(&mut attempt, 1).await?, "pending");
    let id = attempt.pending().await?["id"].take();
    attempt.crash().await?;
    assert_eq!(verdict(&mut attempt, 1).await?, "pending");
    assert_eq!(verdict(&mut attempt, 2).await?, "pending");
    assert_eq!(
        attempt.value("select devart.why(TASK)").await?["approval_id"],
        id
    );
    world.sql("update devart.approvals set detail = jsonb_set(detail, '{waits_until}', to_jsonb(now()))").await?;
    assert_eq!(verdict(&mut attempt, 1).await?, "waiting");
    assert_eq!(attempt.pending().await?["id"], id);
    attempt.decide("approve").await?;
    assert_eq!(verdict(&mut attempt, 1).await?, "run");

    assert_eq!(verdict(&mut attempt, 2).await?, "pending");
    let summary = "Call the tool delete_all, which was already called once in this task";
    assert_eq!(attempt.pending().await?["summary"], summary);
    attempt.vote("reject").await?;
    assert_eq!(verdict(&mut attempt, 2).await?, "rejected");
    Ok(())
}

#[tokio::test]
async fn a_decision_ends_no_other_wait_and_a_request_ends_with_its_task() -> Result<()> {
    let world = start().await?;
    for (action, status) in [
        ("sleep_until(TASK, LEASE, now() + '1 day')", "WAITING"),
        ("cancel_task(TASK)", "CANCELLED"),
    ] {
        let mut attempt = Attempt::first(&world, false).await?;
        attempt.wait = Some(3600);
        assert_eq!(verdict(&mut attempt, 1).await?, "pending");
        attempt.value(&format!("select devart.{action}")).await?;
        assert_eq!(attempt.vote("approve").await.is_ok(), status == "WAITING");
        world.db.maintain().await?;
        assert_eq!(attempt.status().await?, status);
        assert!(attempt.pending().await?.is_null());
    }
    Ok(())
}
