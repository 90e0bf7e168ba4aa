//! Conversations with a customer, steps that commit, confirmed calls, and tools without a record.

use super::*;

fn text(words: &str) -> Value {
    json!({"role": "assistant", "content": words})
}

/// A turn whose system prompt differs every time. Returns whether it was replayed.
async fn turn(attempt: &Attempt<'_>, talk: &mut Conversation, reply: &str) -> Result<bool> {
    let response = json!({"choices": [{"message": text(reply)}]});
    attempt.world.provider.respond_once(response.to_string());
    Ok(talk.ask(attempt).await?.is_replayed)
}

async fn step(attempt: &Attempt<'_>, key: &str) -> Result<()> {
    for function in ["begin_step", "complete_step"] {
        let call = format!("select devart.{function}(TASK, LEASE, '{key}')");
        attempt.value(&call).await?;
    }
    Ok(())
}

#[tokio::test]
async fn a_customers_repeated_yes_is_replayed_in_its_place() -> Result<()> {
    let world = start().await?;
    for replies in [["One?", "Two?", "Three?", "Four?"], ["Sure?"; 4]] {
        let mut attempt = Attempt::first(&world, false).await?;
        for known in 0..replies.len() {
            let mut talk = Conversation::new("Help me.");
            for (at, reply) in replies.iter().enumerate().take(known + 1) {
                assert_eq!(turn(&attempt, &mut talk, reply).await?, at < known);
                assert_eq!(talk.messages.last(), Some(&text(reply)));
                talk.say("yes");
            }
            let ask =
                format!("select devart.ask_question(TASK, LEASE, 'Well?', step => 'turn {known}')");
            attempt.value(&ask).await?;
            let answer = "select devart.answer_question(TASK, question_id, '\"yes\"')::text
                from devart.task_waits where task_id = TASK";
            attempt.value(answer).await?;
            attempt.next().await?;
        }
        assert_eq!(attempt.counts().await?, json!([4, 0, 0, 0]));
        attempt.complete().await?;
    }
    Ok(())
}

#[tokio::test]
async fn a_step_commits_the_calls_before_it_but_not_a_last_response_after_a_failure() -> Result<()>
{
    let world = start().await?;
    let replayed = async |attempt: &Attempt<'_>| -> Result<[bool; 3]> {
        let (mut talk, mut replayed) = (Conversation::new("Help me."), [false; 3]);
        for (at, it) in replayed.iter_mut().enumerate() {
            *it = turn(attempt, &mut talk, "Yes?").await?;
            talk.say(&format!("Answer {at}"));
            step(attempt, &format!("answer {at}")).await?;
        }
        Ok(replayed)
    };
    for (is_retryable, expected) in [
        (None, [true, true, true]),
        (Some(true), [true, true, false]),
        (Some(false), [true, true, false]),
    ] {
        let mut attempt = Attempt::first(&world, false).await?;
        replayed(&attempt).await?;
        match is_retryable {
            None => attempt.crash().await?,
            Some(it) => attempt.fail(it).await?,
        }
        assert_eq!(replayed(&attempt).await?, expected, "{is_retryable:?}");
        attempt.complete().await?;
    }

    let mut attempt = Attempt::first(&world, false).await?;
    let plan = "call look_up {}";
    attempt.run(&mut Conversation::new(plan), 1).await?;
    attempt.crash().await?;
    let after_a_tool = Conversation::new(plan).ask(&attempt).await?;
    assert!(!after_a_tool.is_replayed);
    Ok(())
}

#[tokio::test]
async fn a_confirmed_call_gives_a_model_a_sentence_and_code_null() -> Result<()> {
    let world = start().await?;
    let sentence = "\"A user confirmed that this call succeeded.\"";
    for (has_model, given, result) in [
        (true, "null", sentence),
        (true, "'7'", "7"),
        (false, "null", "null"),
    ] {
        let mut attempt = Attempt::first(&world, false).await?;
        let send = async |attempt: &mut Attempt<'_>| {
            if has_model {
                let mut talk = Conversation::new(r#"call send_email {"to": "ada"}"#);
                talk.ask(attempt).await?;
            }
            attempt.begin("send_email", &json!({"to": "ada"})).await
        };
        send(&mut attempt).await?;
        attempt.crash().await?;
        assert_eq!(send(&mut attempt).await?["verdict"], "waiting");
        let confirm = format!("confirm_step(subject_id, detail ->> 'step', {given})");
        world.vote(&confirm).await?;
        attempt.next().await?;
        assert_eq!(send(&mut attempt).await?["result"], result);
        attempt.complete().await?;
    }
    Ok(())
}

#[tokio::test]
async fn a_request_ends_with_its_wait_although_a_bridge_has_locked_it() -> Result<()> {
    let world = start().await?;
    for end in [
        "confirm_step(subject_id, detail ->> 'step')",
        "cancel_task(subject_id)",
    ] {
        let mut attempt = Attempt::first(&world, false).await?;
        attempt.begin("send_email", &json!({})).await?;
        attempt.crash().await?;
        attempt.begin("send_email", &json!({})).await?;
        let mut bridge = world.db.session().await?;
        let lock = "begin; select from devart.approvals where status = 'PENDING' for share";
        run_sql(&mut bridge, lock.to_owned()).await?;
        let announced = async {
            let has_met_the_lock = "select exists (select from pg_stat_activity
                    where datname = current_database() and wait_event_type = 'Lock')
                or not exists (select from devart.task_waits)";
            world.until(has_met_the_lock).await;
            run_sql(&mut bridge, "commit".to_owned()).await
        };
        tokio::try_join!(world.vote(end), announced)?;
        if end.starts_with("cancel") {
            world.db.maintain().await?;
        } else {
            attempt.next().await?;
        }
        assert_eq!(attempt.pending().await?, Value::Null, "{end}");
    }
    Ok(())
}

#[tokio::test]
async fn why_names_a_tool_whose_result_the_model_got_without_a_record() -> Result<()> {
    let world = start().await?;
    for uses_server in [false, true] {
        let mut attempt = Attempt::first(&world, uses_server).await?;
        let plan = "call look_up {}\ncall send_email {}\ncall delete_all {}";
        let mut talk = Conversation::new(plan);
        let unwrapped = talk.ask(&attempt).await?;
        talk.answer(&unwrapped, "Found.");
        attempt.run(&mut talk, 1).await?;
        // This call has no result yet.
        talk.ask(&attempt).await?;
        let tools = "select jsonb_path_query_array(devart.why(TASK), '$.unrecorded_tools[*].tool')";
        assert_eq!(attempt.value(tools).await?, json!(["look_up"]));
        attempt.complete().await?;
    }
    Ok(())
}
