//! The question whether an attempt does the same work as its record.

use super::*;

/// Asks with this system prompt. The response pays an invoice. `None` if the task now waits.
async fn pay(attempt: &Attempt<'_>, system: &str, arguments: Value) -> Result<Option<Value>> {
    let messages = [
        json!({"role": "system", "content": system}),
        json!({"role": "user", "content": "Pay it."}),
    ];
    ask_scripted(attempt, &messages, &["pay"], tool_call("pay", &arguments)).await
}

async fn with_request_id(attempt: &mut Attempt<'_>) -> Result<Value> {
    attempt.context = json!({"customer": "ada", "request_id": attempt.claim.lease_token});
    let permit = attempt.begin("send_email", &json!({})).await?;
    if permit["verdict"] == "run" {
        attempt.finish(&permit, "'1'").await?;
    }
    Ok(permit["verdict"].clone())
}

#[tokio::test]
async fn the_request_and_why_say_what_changed_and_either_answer_holds() -> Result<()> {
    let world = start().await?;
    for (decision, invoice) in [("reject", "INV-1"), ("approve", "INV-2")] {
        let mut attempt = Attempt::first(&world, false).await?;
        pay(&attempt, "Pay INV-1.", json!({"it": "INV-1"})).await?;
        attempt.call("send_email", &json!({"to": "ada"})).await?;
        attempt.crash().await?;
        assert_eq!(pay(&attempt, "Pay INV-2.", json!({})).await?, None);
        let action =
            "select convert_from(action, 'UTF8') from devart.approvals where subject_id = TASK";
        let action = attempt.value(action).await?.to_string();
        for part in [
            "Before: Pay INV-1.",
            "Now: Pay INV-2.",
            "Done so far: send_email",
        ] {
            assert!(action.contains(part), "{action}");
        }
        assert!(attempt.vote("revise").await.is_err());
        attempt.decide(decision).await?;
        let response = pay(&attempt, "Pay INV-2.", json!({"it": "INV-2"})).await?;
        assert!(json!(response).to_string().contains(invoice));
        queue::complete(&world.db.owner, &attempt.claim).await?;
        let changes = attempt
            .value("select devart.why(TASK) -> 'replay_changes'")
            .await?;
        assert!(changes[0]["approval_id"].is_string(), "{changes}");
        let replayed = json!(["Pay INV-2."]);
        assert_eq!(changes[1]["added"] == replayed, decision == "reject");
    }
    Ok(())
}

#[tokio::test]
async fn the_request_quotes_no_prompt_that_viewers_may_not_read() -> Result<()> {
    let world = start().await?;
    world
        .sql("update devart.projects set prompt_role = 'admin'")
        .await?;
    let mut attempt = Attempt::first(&world, false).await?;
    pay(&attempt, "Pay INV-1.", json!({"it": "INV-1"})).await?;
    attempt.commit().await?;
    assert_eq!(pay(&attempt, "Pay INV-2.", json!({})).await?, None);
    let shown = "select convert_from(action, 'UTF8') || detail from devart.approvals";
    let shown = world.value(shown).await?.to_string();
    assert!(
        shown.contains("the system prompt") && !shown.contains("INV-"),
        "{shown}"
    );
    Ok(())
}

#[tokio::test]
async fn inside_a_step_the_question_waits_in_place_and_other_work_starts_over() -> Result<()> {
    let world = start().await?;
    for (decision, status) in [("reject", "IN_PROGRESS"), ("approve", "TODO")] {
        let mut attempt = Attempt::first(&world, false).await?;
        attempt.wait = Some(0);
        with_request_id(&mut attempt).await?;
        attempt.crash().await?;
        attempt
            .value("select devart.begin_step(TASK, LEASE, 'agent')")
            .await?;
        for _ in 0..2 {
            assert_eq!(with_request_id(&mut attempt).await?, "pending");
        }
        let output = attempt.value("select devart.task_output(TASK)").await?;
        assert_eq!(output["waits_for"], "people");
        attempt.vote(decision).await?;
        assert_eq!(attempt.status().await?, status);
        if status == "TODO" {
            attempt.next().await?;
            attempt.wait = None;
            assert_eq!(with_request_id(&mut attempt).await?, "waiting");
            assert_eq!(
                attempt.pending().await?["detail"]["fields"],
                json!(["request_id"])
            );
        } else {
            assert_eq!(with_request_id(&mut attempt).await?, "replay");
        }
    }
    Ok(())
}

#[tokio::test]
async fn a_task_fails_if_the_question_or_the_guards_request_expires() -> Result<()> {
    let world = start().await?;
    for is_guard in [false, true] {
        let mut attempt = Attempt::first(&world, false).await?;
        if is_guard {
            attempt.run(&mut unmatched(), 2).await?;
            attempt.crash().await?;
            attempt.run(&mut unmatched(), 2).await?;
        } else {
            with_request_id(&mut attempt).await?;
            attempt.crash().await?;
            with_request_id(&mut attempt).await?;
        }
        world
            .sql("update devart.approvals set expires_at = now() where status = 'PENDING'")
            .await?;
        world.db.maintain().await?;
        assert_eq!(attempt.status().await?, "FAILED");
        let error = attempt
            .value("select last_error from devart.tasks where id = TASK")
            .await?;
        assert!(
            error.to_string().contains("Nobody decided in time"),
            "{error}"
        );
    }
    Ok(())
}

#[tokio::test]
async fn only_a_grant_for_the_field_answers_and_it_releases_the_waiting_tasks() -> Result<()> {
    let world = start().await?;
    grant(&world, "**", 2).await?;
    let mut attempt = Attempt::first(&world, false).await?;
    with_request_id(&mut attempt).await?;
    attempt.crash().await?;
    assert_eq!(with_request_id(&mut attempt).await?, "waiting");
    grant(&world, "context field request_id", 2).await?;
    attempt.next().await?;
    assert_eq!(with_request_id(&mut attempt).await?, "replay");
    for expected in ["replay", "waiting"] {
        let mut attempt = Attempt::first(&world, false).await?;
        with_request_id(&mut attempt).await?;
        attempt.crash().await?;
        assert_eq!(with_request_id(&mut attempt).await?, expected);
    }
    Ok(())
}

#[tokio::test]
async fn a_handler_that_returns_without_its_approved_call_does_not_end_the_task() -> Result<()> {
    let world = start().await?;
    for (decision, is_batch, status) in [("reject", false, "DONE"), ("approve", true, "TODO")] {
        let mut attempt = Attempt::first(&world, false).await?;
        Conversation::new("mock:say=Dear Ada").ask(&attempt).await?;
        attempt.call("delete_all", &json!({})).await?;
        attempt.decide("approve").await?;
        assert!(
            Conversation::new("mock:say=Dear Ada")
                .ask(&attempt)
                .await?
                .is_replayed
        );
        let complete = match is_batch {
            true => "outcome from devart.complete_tasks(array[TASK]::uuid[], array[LEASE]::uuid[])",
            false => "status from devart.complete_task(TASK, LEASE, '\"refused\"')",
        };
        assert_ne!(attempt.value(&format!("select {complete}")).await?, "DONE");
        assert_eq!(
            attempt.pending().await?["detail"]["changed"][0]["kind"],
            "unmade"
        );
        attempt.vote(decision).await?;
        assert_eq!(attempt.status().await?, status);
        if status == "DONE" {
            let result = "select result from devart.tasks where id = TASK";
            assert_eq!(attempt.value(result).await?, "refused");
        } else {
            attempt.next().await?;
            assert!(
                !Conversation::new("mock:say=Dear Ada")
                    .ask(&attempt)
                    .await?
                    .is_replayed
            );
            // The approval was for the earlier work.
            assert_eq!(attempt.call("delete_all", &json!({})).await?, None);
            attempt.decide("approve").await?;
            attempt.call("delete_all", &json!({})).await?;
            assert_eq!(attempt.counts().await?, json!([2, 0, 3, 1]));
        }
    }
    Ok(())
}

#[tokio::test]
async fn a_tool_server_does_not_give_one_invoice_the_payment_of_another() -> Result<()> {
    let world = start().await?;
    let invoice = |number| Conversation::new(&format!("Invoice {number}\ncall send_email {{}}"));
    let mut attempt = Attempt::first(&world, true).await?;
    attempt.run(&mut invoice(1), 9).await?;
    attempt.crash().await?;
    for member in ["changed", "repeats"] {
        attempt.run(&mut invoice(2), 9).await?;
        let detail = attempt.pending().await?["detail"].take();
        assert!(
            detail[member].is_array() && detail.to_string().contains("Invoice 1"),
            "{detail}"
        );
        attempt.decide("approve").await?;
    }
    for number in [2, 3] {
        attempt.run(&mut invoice(number), 9).await?;
    }
    assert_eq!(world.received().len(), 3);
    Ok(())
}
