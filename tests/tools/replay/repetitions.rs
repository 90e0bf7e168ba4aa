//! Effects that a failure, another turn, a fork or a child could repeat.

use super::*;

#[tokio::test]
async fn a_call_after_a_servers_error_needs_a_decision() -> Result<()> {
    let world = start().await?;
    let plan = "call send_email {\"fail\": 1}\ncall send_email {\"text\": \"Once more\"}";
    for (decision, received) in [("reject", 1), ("approve", 3)] {
        let mut attempt = Attempt::first(&world, true).await?;
        attempt.run(&mut Conversation::new(plan), 9).await?;
        assert_eq!(attempt.pending().await?["detail"]["reason"], "failed");
        attempt.decide(decision).await?;
        for _ in 0..2 {
            let end = attempt.run(&mut Conversation::new(plan), 9).await?;
            assert!(end.tool.is_none() && !end.body.to_string().contains("Error"));
            attempt.crash().await?;
        }
        assert_eq!(world.received().len(), received);
    }
    Ok(())
}

#[tokio::test]
async fn a_tool_that_did_nothing_is_called_again_without_a_decision() -> Result<()> {
    let world = start().await?;
    for (had_no_effect, verdict) in [(true, "run"), (false, "waiting")] {
        let mut attempt = Attempt::first(&world, false).await?;
        let permit = attempt.begin("send_email", &json!({"to": "ad"})).await?;
        let error = format!("error => 'No.', had_no_effect => {had_no_effect}");
        attempt.finish(&permit, &error).await?;
        let permit = attempt.begin("send_email", &json!({"to": "ada"})).await?;
        assert_eq!(permit["verdict"], verdict);
    }
    Ok(())
}

#[tokio::test]
async fn the_effect_of_an_unfinished_turn_is_known_to_the_next_turn() -> Result<()> {
    let world = start().await?;
    let mut attempt = Attempt::first(&world, false).await?;
    let turn = "select devart.create_task('t', customer => 'ada', conversation => 'c')";
    let refund = json!({"order": 42});
    world.sql(turn).await?;
    attempt.next().await?;
    let first = attempt.call("send_email", &refund).await?;
    attempt.value("select devart.cancel_task(TASK)").await?;
    attempt
        .value("select devart.free_slot(TASK, LEASE)")
        .await?;

    world.sql(turn).await?;
    attempt.next().await?;
    let confirm = format!(
        "select verdict from devart.begin_tool_call(
             TASK, LEASE, 'send_email', '{refund}', approval => true, approver => 'customer')"
    );
    assert_eq!(attempt.value(&confirm).await?, "waiting");
    let question = attempt.value("select devart.task_output(TASK)").await?["question"].take();
    assert!(
        question["text"].to_string().contains("An earlier message"),
        "{question}"
    );
    attempt.value("select devart.cancel_task(TASK)").await?;

    world.sql(turn).await?;
    attempt.next().await?;
    assert_eq!(attempt.call("send_email", &refund).await?, None);
    assert_eq!(attempt.pending().await?["detail"]["reason"], "earlier_turn");
    attempt.decide("reject").await?;
    assert_eq!(attempt.call("send_email", &refund).await?, first);
    queue::complete(&world.db.owner, &attempt.claim).await?;

    world.sql(turn).await?;
    attempt.next().await?;
    assert_eq!(
        attempt.begin("send_email", &refund).await?["verdict"],
        "run"
    );
    Ok(())
}

#[tokio::test]
async fn an_approval_does_not_cover_a_call_whose_tool_has_run_since() -> Result<()> {
    let world = start().await?;
    let talk =
        |text: &str| Conversation::new(&format!("{text}\ncall delete_all {{\"a\": \"b c\"}}"));
    let mut attempt = Attempt::first(&world, false).await?;
    for text in ["First", "Second"] {
        attempt.run(&mut talk(text), 1).await?;
        attempt.decide("approve").await?;
    }
    attempt.run(&mut talk("Second"), 1).await?;
    attempt.crash().await?;
    attempt.run(&mut talk("First"), 1).await?;
    assert!(attempt.pending().await?["detail"]["repeats"].is_array());
    assert_eq!(attempt.counts().await?[3], 1);
    Ok(())
}

#[tokio::test]
async fn an_original_and_its_forks_share_a_step_that_begins_after_the_fork() -> Result<()> {
    let world = start().await?;
    let begin = "select status from devart.begin_step(TASK, LEASE, 'email', 'once')";
    let original = Attempt::first(&world, false).await?;
    let mut fork = Attempt::first(&world, false).await?;
    Conversation::new("Write.").ask(&original).await?;
    original.value("select devart.fork_task(TASK, 1)").await?;
    fork.next().await?;
    assert_eq!(fork.value(begin).await?, "RUNNING");
    let running = fork.claim.clone();

    original.value("select devart.fork_task(TASK, 1)").await?;
    fork.next().await?;
    assert_eq!(fork.value(begin).await?, "ASKED");
    fork.claim = running;
    fork.value("select devart.complete_step(TASK, LEASE, 'email', '7')")
        .await?;
    let step =
        "select array[status, result::text] from devart.begin_step(TASK, LEASE, 'email', 'once')";
    assert_eq!(original.value(step).await?, json!(["DONE", "7"]));
    Ok(())
}

#[tokio::test]
async fn a_failed_child_without_a_key_is_created_again_only_after_a_retry() -> Result<()> {
    let world = start().await?;
    let mut attempt = Attempt::first(&world, false).await?;
    let create = async |attempt: &Attempt<'_>| -> Result<Uuid> {
        let create = sqlx::query_scalar(
            "select (devart.create_task('child', now()::text, parent_task_id => $1,
                 required_capabilities => '{children}',
                 idempotency_key => 'devart:child:a@' || pg_backend_pid())).id",
        );
        let mut agent = world.db.session_as(world.agent.caller()).await?;
        Ok(create
            .bind(attempt.claim.task_id)
            .fetch_one(&mut agent)
            .await?)
    };
    let first = create(&attempt).await?;
    world
        .sql(&format!("select devart.cancel_task('{first}')"))
        .await?;
    attempt.crash().await?;
    assert_eq!(create(&attempt).await?, first);
    attempt.fail(true).await?;
    let second = create(&attempt).await?;
    assert_ne!(second, first);
    attempt.fail(false).await?;
    assert_eq!(create(&attempt).await?, second);
    Ok(())
}

#[tokio::test]
async fn a_call_asks_if_another_conversation_shares_a_value_or_its_message() -> Result<()> {
    let world = start().await?;
    let send = async |attempt: &mut Attempt<'_>, messages: &mut Vec<Value>, to: &str| {
        let arguments = json!({"to": to, "text": Uuid::now_v7(), "cc": null});
        let reply = tool_call("send_email", &arguments);
        ask_scripted(attempt, messages, &["send_email"], reply.clone()).await?;
        let result = attempt.call("send_email", &arguments).await?;
        let id = &reply["tool_calls"][0]["id"];
        let sent = json!({"role": "tool", "tool_call_id": id, "content": "Sent."});
        let end = json!({"role": "assistant", "content": "Done."});
        messages.extend([reply, sent]);
        if result.is_some() {
            ask_scripted(attempt, messages, &["send_email"], end.clone()).await?;
        }
        messages.push(end);
        anyhow::Ok(result)
    };
    let user = |text: &str| json!({"role": "user", "content": text});
    for (message, to, context, has_history, asks) in [
        (
            "Answer ticket 1. Be quick.",
            "ada@example.org",
            "a",
            false,
            true,
        ),
        ("Try once more.", "ada", "a", false, true),
        ("Answer ticket 10.", "bob", "a", false, false),
        ("Answer ticket 1.", "ada", "b", false, false),
        ("Answer ticket 1.", "ada", "a", true, false),
        ("Thank her.", "ada", "a", true, false),
    ] {
        let mut attempt = Attempt::first(&world, false).await?;
        let mut messages = vec![user("Answer ticket 1.")];
        attempt.context = json!({"customer": "a"});
        send(&mut attempt, &mut messages, "ada").await?;
        messages.retain(|_| has_history);
        messages.push(user(message));
        attempt.context = json!({"customer": context});
        send(&mut attempt, &mut messages, to).await?;
        let reason = attempt.pending().await?["detail"]["reason"].take();
        assert_eq!(reason, json!(asks.then_some("restarted")), "{message}");
    }
    Ok(())
}

#[tokio::test]
async fn emails_to_two_customers_may_share_their_subject() -> Result<()> {
    let world = start().await?;
    let mut attempt = Attempt::first(&world, false).await?;
    for (message, to, runs) in [
        ("Remind ada@example.org.", "ada@example.org", true),
        ("Remind bob@example.org.", "bob@example.org", true),
        ("Try Bob once more.", "bob@example.org", false),
    ] {
        let arguments = json!({"to": to, "subject": "Your invoice", "text": Uuid::now_v7()});
        let messages = vec![json!({"role": "user", "content": message})];
        let reply = tool_call("send_email", &arguments);
        ask_scripted(&attempt, &messages, &["send_email"], reply).await?;
        let result = attempt.call("send_email", &arguments).await?;
        assert_eq!(result.is_some(), runs, "{message}");
    }
    assert_eq!(attempt.pending().await?["detail"]["reason"], "restarted");
    Ok(())
}

#[tokio::test]
async fn a_loop_that_stops_at_its_tool_is_not_suspended_by_the_question() -> Result<()> {
    let world = start().await?;
    let mut attempt = Attempt::first(&world, false).await?;
    attempt.wait = Some(0);
    let plan = "call send_email {\"text\": \"We are sorry.\"}";
    attempt.run(&mut Conversation::new(plan), 1).await?;
    let next = Conversation::new(plan).ask(&attempt).await?;
    let permit = attempt.begin("send_email", &next.arguments).await?;
    assert_eq!(permit["verdict"], "pending");
    attempt.vote("run_again").await?;
    let permit = attempt.begin("send_email", &next.arguments).await?;
    assert_eq!(permit["verdict"], "run");
    Ok(())
}
