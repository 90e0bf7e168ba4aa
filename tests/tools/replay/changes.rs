//! Any change of a request asks, and one answer covers a deploy.

use super::*;

const ALERTS: &str = "select count(*) from devart.alerts where kind = 'approval_requested'";

async fn mark_untrusted(attempt: &Attempt<'_>) -> Result<()> {
    let mark = format!(
        "set role devart_owner; select devart_private.mark_external(array['{}']::uuid[], null)",
        attempt.claim.task_id
    );
    Ok(run_sql(&mut attempt.world.db.session().await?, mark).await?)
}

/// The text of the response, or null if the task now waits. The model would reply with `reply`.
async fn say(attempt: &Attempt<'_>, system: &str, reply: &str) -> Result<Value> {
    let messages = [
        json!({"role": "system", "content": system}),
        json!({"role": "user", "content": "Hello"}),
    ];
    let reply = json!({"role": "assistant", "content": reply});
    let message = ask_scripted(attempt, &messages, &[], reply).await?;
    Ok(message.unwrap_or_default()["content"].take())
}

/// The second attempt of a task whose first one got the response "bonjour".
async fn after<'a>(world: &'a World, system: &str) -> Result<Attempt<'a>> {
    let mut attempt = Attempt::first(world, false).await?;
    assert_eq!(say(&attempt, system, "bonjour").await?, "bonjour");
    attempt.commit().await?;
    Ok(attempt)
}

/// Asks with a prompt for which the model must not be called.
async fn again(attempt: &Attempt<'_>, system: &str) -> Result<Value> {
    let messages = [("system", system), ("user", "Hello")];
    let messages = messages.map(|(role, content)| json!({"role": role, "content": content}));
    let request = json!({"model": "smart", "max_tokens": 200, "messages": messages});
    let mut response = attempt.client.post("/v1/chat/completions", request).await?;
    if response.header("x-devart-error") == "attempt_differs" {
        return Ok(Value::Null);
    }
    assert_eq!(response.header("x-devart-replayed"), "true");
    Ok(response.body["choices"][0]["message"]["content"].take())
}

#[tokio::test]
async fn added_words_ask_and_the_clock_does_not() -> Result<()> {
    let world = start().await?;
    let into = |language: &str| format!("Translate into {language}. {}", the_time());
    let mut attempt = after(&world, &into("French")).await?;
    assert_eq!(again(&attempt, &into("French")).await?, "bonjour");
    attempt.crash().await?;
    let canadian = into("Canadian French");
    assert_eq!(again(&attempt, &canadian).await?, json!(null));
    assert!(attempt.shown().await?.contains("value = sdk.step("));
    attempt.decide("other_work").await?;
    assert_eq!(say(&attempt, &canadian, "allô").await?, "allô");
    Ok(())
}

#[tokio::test]
async fn an_answer_covers_its_conversation_and_the_same_change_in_others() -> Result<()> {
    let world = start().await?;
    let talk = |user: &str, system: &str| Conversation {
        route: "messages",
        members: json!({"system": system}),
        ..Conversation::new(&format!("{user}\ncall look_up {{}}"))
    };
    let mut attempt = Attempt::first(&world, false).await?;
    for user in ["Ada", "Bob", "Eve"] {
        attempt.run(&mut talk(user, "Request a"), 9).await?;
    }
    attempt.commit().await?;
    attempt.accept(&talk("Ada", "Request b")).await?;
    for mut talk in [talk("Ada", "Request c"), talk("Bob", "Request b")] {
        assert!(attempt.run(&mut talk, 9).await?.is_replayed);
    }
    attempt.accept(&talk("Eve", "Request c")).await
}

#[tokio::test]
async fn one_answer_releases_all_tasks_with_the_same_change_and_no_later_call() -> Result<()> {
    let world = start().await?;
    let prompt = |tone: &str, name: &str| format!("Be {tone}. Help {name}. {}", the_time());
    let mut tasks = Vec::new();
    for name in ["Ada", "Bob", "Eve", "Joe", "Zoe"] {
        tasks.push(after(&world, &prompt("brief", name)).await?);
    }
    let [ada, bob, eve, joe, zoe] = &mut tasks[..] else {
        anyhow::bail!("five tasks");
    };
    mark_untrusted(bob).await?;
    for (attempt, name) in [(&*ada, "Ada"), (bob, "Bob")] {
        assert_eq!(again(attempt, &prompt("kind", name)).await?, json!(null));
    }
    // Inside a step, this one waits in place.
    eve.value("select devart.begin_step(TASK, LEASE, 'agent')")
        .await?;
    let kind = prompt("kind", "Eve");
    let (response, answered) = tokio::join!(again(eve, &kind), async {
        let waits = "select count(*) = 3 from devart.approvals where status = 'PENDING'";
        world.until(waits).await;
        let inbox = "select replay_question::text from devart.inbox(only_kind => 'approval')";
        assert!(world.value(inbox).await?.to_string().contains("3 tasks"));
        assert_eq!(world.value(ALERTS).await?, 1);
        let supervisor = world.db.person("supervisor").await?.id();
        let from_chat = format!(
            "set role devart_owner;
             select devart_private.decide_from_chat('{}', a, 'same_work_everywhere', null)
             from devart.approvals a where id = (select id from devart.approvals order by id limit 1)",
            supervisor.context("a user")?
        );
        run_sql(&mut world.db.session().await?, from_chat).await?;
        anyhow::Ok(())
    });
    answered?;
    assert_eq!(response?, "bonjour");
    for _ in 0..2 {
        let released = Attempt::claim(&world, false).await?;
        let is_adas = released.claim.task_id == ada.claim.task_id;
        let kind = prompt("kind", if is_adas { "Ada" } else { "Bob" });
        assert_eq!(again(&released, &kind).await?, "bonjour");
    }
    assert_eq!(again(joe, &prompt("kind", "Joe")).await?, "bonjour");
    world.db.maintain().await?;
    assert_eq!(world.value(ALERTS).await?, 1);

    assert_eq!(again(zoe, &prompt("rude", "Zoe")).await?, json!(null));
    let later = after(&world, &prompt("brief", "Max")).await?;
    assert_eq!(again(&later, &prompt("kind", "Max")).await?, json!(null));
    let paid = "select count(*) from devart.model_calls where cost_usd > 0";
    assert_eq!(world.value(paid).await?, 6);
    Ok(())
}

#[tokio::test]
async fn a_customers_turn_waits_and_is_announced_when_the_question_before_it_ends() -> Result<()> {
    let world = start().await?;
    let first = after(&world, "Be brief.").await?;
    world
        .sql("select devart.create_task('t', customer => 'ada', conversation => 'c')")
        .await?;
    let mut turn = Attempt::claim(&world, false).await?;
    say(&turn, "Be brief.", "bonjour").await?;
    turn.commit().await?;
    for attempt in [&first, &turn] {
        again(attempt, "Be kind.").await?;
    }
    let lifetimes = "select count(distinct expires_at - created_at) from devart.approvals";
    assert_eq!(world.value(lifetimes).await?, 1);
    let id = turn.pending().await?["id"].take();
    first.value("select devart.cancel_task(TASK)").await?;
    world.db.maintain().await?;
    assert_eq!(world.value(ALERTS).await?, 2);
    let inbox = "select id from devart.inbox(only_kind => 'approval')";
    assert_eq!(world.value(inbox).await?, id);
    Ok(())
}

#[tokio::test]
async fn an_unwrapped_tools_result_asks_and_no_grant_covers_it_in_an_untrusted_task() -> Result<()>
{
    let world = start().await?;
    for is_untrusted in [false, true] {
        let mut attempt = Attempt::first(&world, false).await?;
        if is_untrusted {
            mark_untrusted(&attempt).await?;
        }
        for language in ["French", "German"] {
            let mut talk = Conversation::new("call look_up {}");
            let response = talk.ask(&attempt).await?;
            talk.answer(&response, language);
            attempt
                .client
                .post("/v1/chat/completions", talk.request())
                .await?;
            if language == "French" {
                attempt
                    .value("select devart_private.commit_calls(TASK)::text")
                    .await?;
                attempt.crash().await?;
            }
        }
        let shown = attempt.shown().await?;
        assert!(shown.contains("look_up is not recorded"), "{shown}");
        let answered = attempt.vote("same_work_everywhere").await;
        assert_eq!(answered.is_err(), is_untrusted);
        attempt.value("select devart.cancel_task(TASK)").await?;
    }
    Ok(())
}

#[tokio::test]
async fn a_record_without_the_methods_object_asks_nothing() -> Result<()> {
    let world = start().await?;
    let mut attempt = Attempt::first(&world, false).await?;
    let result = attempt.call("pay", &json!({})).await?;
    attempt.crash().await?;
    attempt.context = json!({"self.id": "a"});
    assert_eq!(attempt.call("pay", &json!({})).await?, result);
    Ok(())
}
