//! Unique names of steps, and `once` calls that code repeats.

use super::*;

async fn naming(attempt: &Attempt<'_>) -> Result<Value> {
    attempt
        .value("select devart.use_unique_names(TASK, LEASE)")
        .await
}

/// Calls the closure `pay` inside these steps, and returns the verdict or the error.
async fn pay(attempt: &Attempt<'_>, number: u32, steps: &str) -> Result<Value> {
    let call = format!(
        "select devart.begin_tool_call(
             TASK, LEASE, 'pay', '{{}}', {number}, 'once', nested_in => '{{{steps}}}')"
    );
    let mut permit = attempt.value(&call).await?;
    if permit["verdict"] == "run" {
        attempt.finish(&permit, "'1'").await?;
    }
    let member = if permit["error"].is_null() {
        "verdict"
    } else {
        "error"
    };
    Ok(permit[member].take())
}

#[tokio::test]
async fn a_closure_in_a_loop_fails_and_continues_only_after_a_user_has_seen_what_ran() -> Result<()>
{
    let world = start().await?;
    let mut attempt = Attempt::first(&world, false).await?;
    assert_eq!(naming(&attempt).await?, "unique");
    assert_eq!(pay(&attempt, 1, "").await?, "run");
    let error = pay(&attempt, 2, "").await?.to_string();
    assert!(error.contains("a step with a name of its own"), "{error}");
    for answer in ["stop", "same_work"] {
        attempt.value("select devart.retry_task(TASK)").await?;
        attempt.next().await?;
        assert_eq!(naming(&attempt).await?, "waiting");
        let shown = attempt.shown().await?;
        for part in ["repeated a call of pay", "Done so far: pay"] {
            assert!(shown.contains(part), "{shown}");
        }
        attempt.vote(answer).await?;
    }
    attempt.next().await?;
    assert_eq!(naming(&attempt).await?, "unique");
    Ok(())
}

#[tokio::test]
async fn a_model_and_a_task_in_flight_may_repeat_a_call() -> Result<()> {
    let world = start().await?;
    let mut attempt = Attempt::first(&world, false).await?;
    naming(&attempt).await?;
    let mut talk = Conversation::new("call send_email {}\ncall send_email {}");
    attempt.run(&mut talk, 9).await?;
    assert_eq!(attempt.counts().await?, json!([3, 2, 0, 0]));

    let mut attempt = Attempt::first(&world, false).await?;
    pay(&attempt, 1, "").await?;
    attempt.crash().await?;
    assert_eq!(naming(&attempt).await?, "numbered");
    assert_eq!(pay(&attempt, 1, "").await?, "replay");
    assert_eq!(pay(&attempt, 2, "").await?, "run");
    Conversation::new("Hello.").ask(&attempt).await?;
    attempt.value("select devart.fork_task(TASK, 1)").await?;
    attempt.next().await?;
    assert_eq!(naming(&attempt).await?, "numbered");
    Ok(())
}

#[tokio::test]
async fn a_call_does_not_get_the_result_of_one_in_another_step() -> Result<()> {
    let world = start().await?;
    for (revisits_a, verdict) in [(true, "run"), (false, "waiting")] {
        let mut attempt = Attempt::first(&world, false).await?;
        naming(&attempt).await?;
        pay(&attempt, 1, "a").await?;
        attempt.crash().await?;
        naming(&attempt).await?;
        if revisits_a {
            assert_eq!(pay(&attempt, 1, "a").await?, "replay");
        }
        assert_eq!(
            pay(&attempt, 1 + u32::from(revisits_a), "b").await?,
            verdict
        );
    }
    Ok(())
}

#[tokio::test]
async fn a_once_step_is_not_repeated_in_a_reworded_call_or_by_an_older_sdk() -> Result<()> {
    let world = start().await?;
    let send = async |attempt: &mut Attempt<'_>, text: &str| -> Result<Value> {
        naming(attempt).await?;
        let permit = attempt.begin("look_up", &json!({"text": text})).await?;
        let id = permit["call_id"].as_str().context("an id")?;
        attempt
            .value(&format!(
                "select devart.yield_tool_call(TASK, LEASE, '{id}')"
            ))
            .await?;
        let key = format!(
            "(select 'send in call ' || left(replace(digest::text, '-', ''), 16) || '.1'
              from devart.tool_calls where id = '{id}')"
        );
        let begin = format!("select status from devart.begin_step(TASK, LEASE, {key}, 'once')");
        let status = attempt.value(&begin).await?;
        if status == "RUNNING" {
            let complete = format!("select devart.complete_step(TASK, LEASE, {key})");
            attempt.value(&complete).await?;
        }
        Ok(status)
    };
    let mut attempt = Attempt::first(&world, false).await?;
    send(&mut attempt, "Sorry").await?;
    attempt.crash().await?;
    assert_eq!(send(&mut attempt, "Sorry").await?, "DONE");
    assert_eq!(send(&mut attempt, "Thanks").await?, "RUNNING");
    attempt.crash().await?;
    let unscoped = "select devart.begin_step(TASK, LEASE, 'send', 'once')";
    let refusal = attempt.value(unscoped).await.err().context("an error")?;
    assert!(refusal.to_string().contains("A newer SDK"), "{refusal}");
    assert_eq!(send(&mut attempt, "We are sorry").await?, "ASKED");
    Ok(())
}
