//! Code that calls a `once` tool with new arguments in every attempt.

use super::*;

pub fn email(to: &str) -> Value {
    json!({"email": {"to": to, "reference": Uuid::now_v7()}})
}

async fn send(attempt: &mut Attempt<'_>, to: &str) -> Result<Option<String>> {
    attempt.call("send_email", &email(to)).await
}

/// Makes the delayed calls a minute older.
pub const LATER: &str = "update devart_private.replay_attempts set delayed_calls = (
    select jsonb_object_agg(key, value || jsonb_build_object('since', now() - interval '1 minute'))
    from jsonb_each(delayed_calls))";

#[tokio::test]
async fn one_answer_covers_one_call_although_its_uuid_changes_again() -> Result<()> {
    let world = start().await?;
    for is_inner_tool in [false, true] {
        let mut attempt = Attempt::first(&world, false).await?;
        let mut results = Vec::new();
        for answer in ["", "run_again", "use_earlier", ""] {
            if is_inner_tool {
                Conversation::new("call look_up {}").ask(&attempt).await?;
            }
            // The last attempt leaves Ada out, since the answer about her is used up.
            let recipients = if results.len() < 3 {
                &["ada", "bob"][..]
            } else {
                &["bob"]
            };
            let mut sent = Vec::new();
            for to in recipients {
                match send(&mut attempt, to).await? {
                    Some(result) => sent.push(result),
                    None => break,
                }
            }
            results.push(sent);
            if answer.is_empty() {
                attempt.crash().await?;
                continue;
            }
            let evidence = "select devart_private.approval_evidence_repeat(a, true)::text
                ~ 'identified_by' from devart.approvals a where status = 'PENDING'";
            assert_eq!(attempt.value(evidence).await?, true);
            attempt.decide(answer).await?;
        }
        assert_eq!(Vec::from_iter(results.iter().map(Vec::len)), [2, 0, 1, 1]);
        assert_eq!(results[3][0], results[0][1]);
        assert_eq!(attempt.counts().await?[1], 3);
        attempt.complete().await?;
    }
    Ok(())
}

#[tokio::test]
async fn an_answer_covers_a_new_time_but_no_other_item() -> Result<()> {
    let world = start().await?;
    let pay = |(invoice, text): &(Option<Uuid>, &str)| {
        format!(
            "select devart.begin_tool_call(TASK, LEASE, 'pay', effect => 'once',
                identified_by => '{{invoice}}', arguments => jsonb_build_object(
                    'invoice', '{}'::jsonb, 'text', '{text} ' || clock_timestamp())::text)",
            json!(invoice)
        )
    };
    let by_text = ["INV-1", "INV-1", "INV-2"].map(|it| (None, it));
    let by_id = [None, Some(Uuid::now_v7()), Some(Uuid::now_v7())].map(|it| (it, "Rent"));
    for (answer, covered, [first, shown, other]) in [
        ("use_earlier", "replay", by_text),
        ("run_again", "run", by_id),
    ] {
        for (last, verdict) in [(&shown, covered), (&other, "waiting")] {
            let mut attempt = Attempt::first(&world, false).await?;
            attempt
                .finish(&attempt.value(&pay(&first)).await?, "'1'")
                .await?;
            attempt.crash().await?;
            assert_eq!(attempt.value(&pay(&shown)).await?["verdict"], "waiting");
            attempt.decide(answer).await?;
            assert_eq!(attempt.value(&pay(last)).await?["verdict"], verdict);
            attempt.value("select devart.cancel_task(TASK)").await?;
        }
    }
    Ok(())
}

#[tokio::test]
async fn a_call_waits_for_the_replay_that_it_has_overtaken() -> Result<()> {
    let world = start().await?;
    let (ada, bob) = (email("ada"), email("bob"));
    let mut attempt = Attempt::first(&world, false).await?;
    attempt.wait = Some(0);
    attempt.call("send_email", &ada).await?;
    attempt.crash().await?;
    let permit = attempt.begin("send_email", &bob).await?;
    assert_eq!(
        json!([permit["verdict"], permit["approval_id"]]),
        json!(["pending", null])
    );
    attempt.call("send_email", &ada).await?;
    attempt.call("send_email", &bob).await?;
    assert_eq!(attempt.counts().await?, json!([0, 2, 0, 0]));

    attempt.crash().await?;
    let eve = email("eve");
    assert_eq!(
        attempt.begin("send_email", &eve).await?["verdict"],
        "pending"
    );
    world.sql(LATER).await?;
    assert_eq!(
        attempt.begin("send_email", &eve).await?["verdict"],
        "waiting"
    );
    Ok(())
}

#[tokio::test]
async fn runs_inside_a_replayed_step_or_tool_count_as_replayed() -> Result<()> {
    let world = start().await?;
    let step = |function: &str| format!("select devart.{function}_step(TASK, LEASE, 's')");
    let mut attempt = Attempt::first(&world, true).await?;
    attempt.value(&step("begin")).await?;
    send(&mut attempt, "ada").await?;
    let inner = "select devart.begin_tool_call(
        TASK, LEASE, 'send_email', effect => 'once', nested_in => '{s}')";
    attempt.finish(&attempt.value(inner).await?, "'1'").await?;
    attempt.value(&step("complete")).await?;
    let outer = attempt.begin("look_up", &json!({})).await?;
    send(&mut attempt, "bob").await?;
    attempt.finish(&outer, "'1'").await?;

    // This client does not name its replayed steps, as an SDK does not beyond the last 1,000.
    attempt.crash().await?;
    attempt.value(&step("begin")).await?;
    attempt.begin("look_up", &json!({})).await?;
    for uses_server in [false, true] {
        attempt.uses_server = uses_server;
        assert!(send(&mut attempt, "eve").await?.is_some());
    }
    attempt.crash().await?;
    assert_eq!(send(&mut attempt, "eve").await?, None);
    assert_eq!(attempt.counts().await?, json!([0, 5, 1, 0]));
    Ok(())
}

#[tokio::test]
async fn other_items_that_identified_by_names_ask_nothing() -> Result<()> {
    let world = start().await?;
    let mut attempt = Attempt::first(&world, true).await?;
    for (to, runs) in [("ada", true), ("eve", true), ("ada", false)] {
        let arguments = json!({"invoice": to, "reference": Uuid::now_v7()});
        assert_eq!(
            attempt.call("send_email", &arguments).await?.is_some(),
            runs
        );
        if runs {
            attempt.crash().await?;
        }
    }
    assert_eq!(attempt.counts().await?, json!([0, 2, 1, 0]));
    Ok(())
}

#[tokio::test]
async fn a_renamed_tool_asks_about_each_earlier_call_and_no_later_one() -> Result<()> {
    let world = start().await?;
    for parameter in ["invoice", "number"] {
        let mut attempt = Attempt::first(&world, false).await?;
        let mut paid = Vec::new();
        for invoice in ["A", "B"] {
            paid.push(attempt.call("pay", &json!({"invoice": invoice})).await?);
        }
        attempt.crash().await?;
        for answered in 0..=2 {
            let mut results = Vec::new();
            for invoice in &["A", "B", "C"][..=answered] {
                results.push(attempt.call("charge", &json!({parameter: invoice})).await?);
            }
            assert_eq!(results[..answered], paid[..answered]);
            assert_eq!(results[answered].is_some(), answered == 2);
            if answered < 2 {
                let summary = attempt.pending().await?["summary"].to_string();
                assert!(summary.contains("pay under a new name"), "{summary}");
                attempt.decide("use_earlier").await?;
            }
        }
        attempt.complete().await?;
    }
    Ok(())
}

#[tokio::test]
async fn the_next_tool_of_a_handler_is_not_a_renamed_one() -> Result<()> {
    let world = start().await?;
    let invoice = |number: &str| json!({"invoice": number});
    for calls in [
        vec![("pay", invoice("A")), ("send_receipt", invoice("A"))],
        vec![
            ("pay", invoice("A")),
            ("pay", invoice("B")),
            ("send_receipt", invoice("B")),
        ],
        vec![("send_summary", json!({"to": "ada"}))],
    ] {
        let mut attempt = Attempt::first(&world, false).await?;
        attempt.call("pay", &invoice("A")).await?;
        attempt.crash().await?;
        for (tool, arguments) in calls {
            assert!(attempt.call(tool, &arguments).await?.is_some(), "{tool}");
        }
    }
    Ok(())
}
