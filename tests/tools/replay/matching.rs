//! Which changed requests get a committed response, and which must not.

use super::*;

#[tokio::test]
async fn a_changed_system_prompt_repeats_nothing_on_any_api() -> Result<()> {
    let world = start().await?;
    for route in ROUTES {
        for (is_streamed, uses_server) in
            [(false, false), (false, true), (true, false), (true, true)]
        {
            let talk = Conversation {
                route,
                is_streamed,
                ..Conversation::new(PLAN)
            };
            let mut attempt = Attempt::first(&world, uses_server).await?;
            attempt.run(&mut talk.clone(), 9).await?;
            attempt.decide("approve").await?;
            let mut deployed = talk;
            deployed.tools.push("new");
            attempt.accept(&deployed).await?;
            assert!(attempt.run(&mut deployed, 9).await?.tool.is_none());
            assert_eq!(attempt.counts().await?, json!([5, 1, 2, 1]), "{route}");
            let changes = "select distinct request_changes from devart.model_calls where replayed";
            assert_eq!(
                attempt.value(changes).await?,
                "the system prompt and the tools"
            );
            attempt.complete().await?;
        }
    }
    Ok(())
}

#[tokio::test]
async fn after_a_failure_the_model_is_asked_again_from_the_last_commitment() -> Result<()> {
    let world = start().await?;
    let plan = r#"call look_up {"fail": 1}
        call look_up {}
        call delete_all {}
        call send_email {"text": "We are sorry."}
        call look_up {"fail": 2}"#;
    let mut attempt = Attempt::first(&world, true).await?;
    attempt.run(&mut Conversation::new(plan), 5).await?;
    attempt.decide("reject").await?;
    attempt.run(&mut Conversation::new(plan), 5).await?;
    for (is_retryable, paid) in [(true, 6), (false, 7)] {
        let before = world.received().len();
        attempt.fail(is_retryable).await?;
        attempt.run(&mut Conversation::new(plan), 5).await?;
        assert_eq!(attempt.counts().await?, json!([paid, 1, 1, 0]));
        assert_eq!(
            world.received()[before..],
            [json!(["look_up", {"fail": 2}])]
        );
    }
    Ok(())
}

/// Two turns about an item, the second of which has the same user message for every item.
async fn draft_and_send(attempt: &Attempt<'_>, item: u32) -> Result<[Response; 3]> {
    let mut talk = Conversation::new(&format!("Item {item}\ncall look_up {{}}"));
    let first = talk.ask(attempt).await?;
    talk.answer(&first, &format!("item {item}"));
    let second = talk.ask(attempt).await?;
    talk.say("call send_email {}");
    Ok([first, second, talk.ask(attempt).await?])
}

#[tokio::test]
async fn parallel_agents_and_a_changed_list_get_only_their_own_responses() -> Result<()> {
    let world = start().await?;
    for count in [1, 10] {
        let mut attempt = Attempt::first(&world, false).await?;
        let all = (0..count).map(|item| draft_and_send(&attempt, item));
        let recorded = futures::future::try_join_all(all).await?;
        attempt.commit().await?;
        assert!(
            draft_and_send(&attempt, 99)
                .await?
                .iter()
                .all(|it| !it.is_replayed)
        );
        let all = (0..count).rev().map(|item| draft_and_send(&attempt, item));
        let again = futures::future::try_join_all(all).await?;
        for (old, new) in recorded.iter().flatten().zip(again.iter().rev().flatten()) {
            assert!(new.is_replayed);
            assert_eq!(new.body, old.body);
        }
    }
    Ok(())
}

#[tokio::test]
async fn reused_ids_do_not_lead_into_another_conversation() -> Result<()> {
    let world = start().await?;
    add_model(
        &world.db.owner,
        "smart",
        json!({"upstream": "numbers-its-calls"}),
    )
    .await?;
    let mut attempt = Attempt::first(&world, false).await?;
    let recorded = draft_and_send(&attempt, 1).await?;
    attempt.commit().await?;
    assert!(
        draft_and_send(&attempt, 1)
            .await?
            .iter()
            .all(|it| it.is_replayed)
    );
    attempt.crash().await?;
    let other = draft_and_send(&attempt, 2).await?;
    assert_eq!(other[0].id, recorded[0].id);
    assert!(other.iter().all(|it| !it.is_replayed));
    Ok(())
}

#[tokio::test]
async fn a_request_with_several_candidates_or_without_the_tool_is_a_miss() -> Result<()> {
    let world = start().await?;
    let mut attempt = Attempt::first(&world, false).await?;
    for _ in 0..5 {
        Conversation::new("Vote.").ask(&attempt).await?;
    }
    let mut trunk = Conversation::new(PLAN);
    let first = trunk.ask(&attempt).await?;
    let branch = |result| {
        let mut branch = trunk.clone();
        branch.answer(&first, result);
        branch
    };
    branch("left").ask(&attempt).await?;
    branch("right").ask(&attempt).await?;
    Conversation::new("mock:say=Plain text")
        .ask(&attempt)
        .await?;
    attempt.commit().await?;

    let members = json!({"response_format": {"type": "json_object"}});
    for mut talk in [
        Conversation::new("Vote."),
        Conversation {
            tools: vec!["send_email"],
            ..Conversation::new(PLAN)
        },
        Conversation {
            route: "messages",
            ..Conversation::new(PLAN)
        },
        Conversation {
            members,
            ..Conversation::new("mock:say=Plain text")
        },
    ] {
        assert!(
            !talk.ask(&attempt).await?.is_replayed,
            "{:?}",
            talk.messages
        );
    }
    assert!(Conversation::new(PLAN).ask(&attempt).await?.is_replayed);
    assert!(!branch("right").ask(&attempt).await?.is_replayed);
    assert!(!Conversation::new(PLAN).ask(&attempt).await?.is_replayed);
    Ok(())
}

#[tokio::test]
async fn a_response_is_recognized_by_its_stored_id_or_by_an_id_in_text() -> Result<()> {
    let world = start().await?;
    for route in ["responses", "chat/completions"] {
        let mut attempt = Attempt::first(&world, false).await?;
        for is_replayed in [false, true] {
            let mut talk = Conversation {
                route,
                ..Conversation::new(PLAN)
            };
            let (first, result) = (talk.ask(&attempt).await?, "Found.");
            if route == "responses" {
                talk.members = json!({"previous_response_id": first.body["id"]});
                talk.messages.clear();
                talk.answer(&first, result);
            } else {
                let text = format!(
                    "Calling tools: [{{'id': {}, 'type': 'function'}}]",
                    first.id
                );
                talk.messages[1] = json!({"role": "assistant", "content": text});
                talk.say(result);
            }
            assert_eq!(
                talk.ask(&attempt).await?.is_replayed,
                is_replayed,
                "{route}"
            );
            if !is_replayed {
                attempt.commit().await?;
            }
        }
    }
    Ok(())
}

#[tokio::test]
async fn an_edit_the_runner_and_the_setting_each_require_identical_requests() -> Result<()> {
    let world = start().await?;
    let runner = format!(
        "devart_private.issue_task_token('{}', 'key', TASK, LEASE)",
        world.agent.id
    );
    for (while_running, while_waiting) in [
        ("1", r#"devart.update_task(TASK, '{"title": "Edited"}')"#),
        (&runner, "1"),
        ("1", r#"devart.set_setting('replay_matching', '"exact"')"#),
    ] {
        let mut attempt = Attempt::first(&world, false).await?;
        attempt.value(&format!("select {while_running}")).await?;
        attempt.run_plan().await?;
        attempt.value(&format!("select {while_waiting}")).await?;
        attempt.decide("approve").await?;
        assert!(!Conversation::new(PLAN).ask(&attempt).await?.is_replayed);
    }
    Ok(())
}

#[tokio::test]
async fn calls_before_a_checkpoint_count_as_replayed() -> Result<()> {
    let world = start().await?;
    let round = "call look_up {}\ncall send_email {\"text\": \"A b\"}\ncall delete_all {}\n";
    for uses_server in [false, true] {
        let mut attempt = Attempt::first(&world, uses_server).await?;
        let mut talk = Conversation::new(&round.repeat(3));
        for _ in 0..3 {
            let waiting = attempt.run(&mut talk, 9).await?;
            attempt.decide("approve").await?;
            assert!(attempt.act(&mut talk, &waiting).await?);
        }
        assert_eq!(attempt.counts().await?, json!([9, 3, 3, 3]));
        assert_eq!(
            attempt
                .value("select count(replay_of) from devart.tool_calls")
                .await?,
            0
        );
    }
    Ok(())
}

#[tokio::test]
async fn a_call_that_a_step_or_a_checkpoint_skips_is_not_given_to_the_next_agent() -> Result<()> {
    let world = start().await?;
    for prompt in ["mock:say=A complaint", PLAN] {
        let mut attempt = Attempt::first(&world, false).await?;
        attempt
            .value("select devart.begin_step(TASK, LEASE, 'classify')")
            .await?;
        Conversation::new(prompt).ask(&attempt).await?;
        attempt
            .value("select devart.complete_step(TASK, LEASE, 'classify')")
            .await?;
        attempt.commit().await?;
        assert!(!Conversation::new(prompt).ask(&attempt).await?.is_replayed);
    }
    let mut attempt = Attempt::first(&world, false).await?;
    Conversation::new("mock:say=A complaint")
        .ask(&attempt)
        .await?;
    attempt.call("delete_all", &json!({})).await?;
    attempt.decide("approve").await?;
    attempt.call("delete_all", &json!({})).await?;
    assert!(
        !Conversation::new("mock:say=A complaint")
            .ask(&attempt)
            .await?
            .is_replayed
    );
    Ok(())
}

#[tokio::test]
async fn the_tool_calls_of_parallel_agents_are_attributed_by_their_arguments() -> Result<()> {
    let world = start().await?;
    let mut attempt = Attempt::first(&world, false).await?;
    let mut responses = Vec::new();
    for route in ROUTES {
        let talk = Conversation::new(r#"call look_up {"text": "We are sorry."}"#);
        responses.push(Conversation { route, ..talk }.ask(&attempt).await?);
    }
    for response in responses {
        attempt.call("look_up", &response.arguments).await?;
    }
    let routes = "select array_agg(m.route order by c.created_at)
        from devart.tool_calls c join devart.model_calls m on m.id = c.asked_by";
    assert_eq!(
        world.value(routes).await?,
        json!(["chat", "responses", "messages"])
    );
    Ok(())
}
