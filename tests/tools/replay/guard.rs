//! A miss never repeats an effect without a user's decision.

use super::*;

#[tokio::test]
async fn a_user_decides_once_about_a_reworded_call_even_without_stored_bodies() -> Result<()> {
    let world = start().await?;
    world.db.set("record_model_bodies", json!(false)).await?;
    for uses_server in [false, true] {
        for (decision, emails) in [("reject", 1), ("approve", 2)] {
            let mut attempt = Attempt::first(&world, uses_server).await?;
            let [mut first, mut second, mut third] = [PLAN; 3].map(Conversation::new);
            attempt.run(&mut first, 2).await?;
            attempt.crash().await?;
            attempt.run(&mut second, 2).await?;
            let detail = &attempt.pending().await?["detail"];
            assert!(detail["repeats"][0].is_string(), "{detail}");
            assert_eq!(detail["repeats"], detail["earlier_calls"]);
            attempt.decide(decision).await?;
            attempt.run(&mut third, 2).await?;
            assert_eq!(attempt.counts().await?, json!([6, emails, 1, 0]));
            assert_eq!(
                third.messages[4]["content"] == first.messages[4]["content"],
                emails == 1
            );
        }
    }
    Ok(())
}

#[tokio::test]
async fn an_interrupted_call_and_an_argument_that_a_deploy_added_are_guarded_too() -> Result<()> {
    let world = start().await?;
    let mut attempt = Attempt::first(&world, false).await?;
    let plan = r#"call send_email {"text": "We are sorry."}"#;
    let mut arguments = Conversation::new(plan).ask(&attempt).await?.arguments;
    assert_eq!(
        attempt.begin("send_email", &arguments).await?["verdict"],
        "run"
    );
    attempt.crash().await?;
    assert!(Conversation::new(plan).ask(&attempt).await?.is_replayed);
    arguments["urgent"] = json!(false);
    assert_eq!(attempt.call("send_email", &arguments).await?, None);
    assert!(attempt.pending().await?["detail"]["repeats"].is_array());
    Ok(())
}

#[tokio::test]
async fn two_emails_of_one_response_need_no_decision_in_any_order() -> Result<()> {
    let world = start().await?;
    let call = |id| json!({"id": id, "function": {"name": "send_email", "arguments": "{}"}});
    let message = json!({"role": "assistant", "tool_calls": [call("a"), call("b")]});
    world
        .provider
        .respond_once(json!({"choices": [{"message": message}]}).to_string());
    let mut attempt = Attempt::first(&world, false).await?;
    for order in [&["ada"][..], &["bob", "ada"]] {
        Conversation::new("Write to both.").ask(&attempt).await?;
        let unrelated = format!("mock:say={}", Uuid::now_v7());
        Conversation::new(&unrelated).ask(&attempt).await?;
        for to in order {
            assert!(
                attempt
                    .call("send_email", &json!({"to": to}))
                    .await?
                    .is_some()
            );
        }
        attempt.crash().await?;
    }
    assert_eq!(attempt.counts().await?, json!([3, 2, 0, 0]));
    Ok(())
}

#[tokio::test]
async fn after_an_unused_approval_the_task_waits_in_place_and_finishes() -> Result<()> {
    let world = start().await?;
    let mut attempt = Attempt::first(&world, false).await?;
    attempt.wait = Some(0);
    attempt.run(&mut unmatched(), 9).await?;
    attempt.decide("approve").await?;
    let mut talk = unmatched();
    for decision in ["reject", "approve"] {
        let waiting = attempt.run(&mut talk, 9).await?;
        assert_eq!(attempt.status().await?, "IN_PROGRESS");
        attempt.vote(decision).await?;
        assert!(attempt.act(&mut talk, &waiting).await?);
    }
    assert!(attempt.run(&mut talk, 9).await?.tool.is_none());
    assert_eq!(attempt.counts().await?, json!([8, 1, 3, 1]));
    Ok(())
}

#[tokio::test]
async fn after_two_unused_approvals_the_task_fails_with_what_changes() -> Result<()> {
    let world = start().await?;
    for uses_server in [false, true] {
        let mut attempt = Attempt::first(&world, uses_server).await?;
        for decision in ["approve", "reject", "approve"] {
            attempt.run(&mut unmatched(), 9).await?;
            attempt.decide(decision).await?;
        }
        attempt.run(&mut unmatched(), 9).await?;
        assert_eq!(attempt.status().await?, "FAILED");
        assert_eq!(attempt.counts().await?, json!([11, 1, 3, 0]));
        let error = attempt
            .value("select last_error from devart.tasks where id = TASK")
            .await?;
        assert!(error.to_string().contains("message 2 changed"), "{error}");
    }
    Ok(())
}

#[tokio::test]
async fn a_decision_about_one_recipient_is_not_applied_to_another() -> Result<()> {
    let world = start().await?;
    let write = |to: &str| {
        let call = json!({"to": to, "text": "We are sorry."});
        Conversation::new(&format!("{}\ncall send_email {call}", Uuid::now_v7()))
    };
    let (ada, bob) = (("ada", "reject"), ("bob", "approve"));
    for decisions in [[ada, bob], [bob, ada]] {
        let mut attempt = Attempt::first(&world, false).await?;
        attempt.run(&mut write("ada"), 1).await?;
        attempt.crash().await?;
        for (to, decision) in decisions {
            attempt.run(&mut write(to), 1).await?;
            attempt.decide(decision).await?;
        }
        for to in ["bob", "ada"] {
            attempt.run(&mut write(to), 1).await?;
        }
        let sent = "select array_agg(arguments::json ->> 'to' order by created_at)
            from devart.tool_calls
            where task_id = TASK and outcome = 'succeeded' and replay_of is null";
        assert_eq!(attempt.value(sent).await?, json!(["ada", "bob"]));
        attempt.complete().await?;
    }
    Ok(())
}

#[tokio::test]
async fn a_task_fails_if_each_attempt_waits_inside_another_call() -> Result<()> {
    let world = start().await?;
    let mut attempt = Attempt::first(&world, false).await?;
    for wording in 0..2 {
        attempt.begin("look_up", &json!({"text": wording})).await?;
        attempt.value("select devart.yield_tool_call(TASK, LEASE, id) from devart.tool_calls where yielded is null").await?;
        attempt.crash().await?;
    }
    let permit = attempt.begin("look_up", &json!({"text": 2})).await?;
    assert!(
        permit["error"]
            .to_string()
            .contains("Two waits went unused"),
        "{permit}"
    );
    assert_eq!(attempt.status().await?, "FAILED");
    Ok(())
}
