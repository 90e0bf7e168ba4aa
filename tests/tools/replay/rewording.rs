//! A system prompt that has lost words, and a method whose object differs.

use super::*;

const ALERTS: &str = "select count(*) from devart.alerts where kind = 'possible_other_work'";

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
async fn german_does_not_get_the_french_response_and_added_text_asks_nothing() -> Result<()> {
    let world = start().await?;
    let french = || format!("Translate into French. {}", the_time());
    let mut attempt = after(&world, &french()).await?;
    let longer = format!("Be kind. {}", french());
    assert_eq!(again(&attempt, &longer).await?, "bonjour");
    attempt.crash().await?;
    assert_eq!(
        again(&attempt, "Translate into German.").await?,
        json!(null)
    );
    attempt.decide("other_work").await?;
    assert_eq!(
        say(&attempt, "Translate into German.", "hallo").await?,
        "hallo"
    );
    Ok(())
}

#[tokio::test]
async fn an_answer_covers_the_lost_words_whatever_replaces_them() -> Result<()> {
    let world = start().await?;
    let mut attempt = after(&world, "Request a. Into French.").await?;
    assert_eq!(
        again(&attempt, "Request b. Into French.").await?,
        json!(null)
    );
    attempt.decide("same_work").await?;
    assert_eq!(again(&attempt, "Request c. Into French.").await?, "bonjour");
    attempt.crash().await?;
    assert_eq!(
        again(&attempt, "Request d. Into German.").await?,
        json!(null)
    );
    Ok(())
}

#[tokio::test]
async fn one_grant_answers_for_all_tasks_with_the_same_change() -> Result<()> {
    let world = start().await?;
    let prompt = |tone: &str, name: &str| format!("Be {tone}. Help {name}. {}", the_time());
    let mut ada = after(&world, &prompt("brief", "Ada")).await?;
    assert_eq!(again(&ada, &prompt("kind", "Ada")).await?, json!(null));
    let pattern = ada.pending().await?["detail"]["changed"][0]["grant"].take();
    let pattern = pattern.as_str().context("a pattern")?;
    let shown = "select convert_from(action, 'UTF8') from devart.approvals";
    assert!(world.value(shown).await?.to_string().contains(pattern));

    // Inside a step, this one waits in place.
    let eve = after(&world, &prompt("brief", "Eve")).await?;
    eve.value("select devart.begin_step(TASK, LEASE, 'agent')")
        .await?;
    let kind = prompt("kind", "Eve");
    let (response, granted) = tokio::join!(again(&eve, &kind), async {
        let waits = "select count(*) = 2 from devart.approvals where status = 'PENDING'";
        world.until(waits).await;
        grant(&world, pattern, 9).await
    });
    granted?;
    assert_eq!(response?, "bonjour");
    ada.next().await?;
    assert_eq!(again(&ada, &prompt("kind", "Ada")).await?, "bonjour");

    for (tone, name, expected) in [
        ("kind", "Bob", json!("bonjour")),
        ("kind", "Zoe", json!(null)),
        ("rude", "Bob", json!(null)),
    ] {
        let bob = after(&world, &prompt("brief", "Bob")).await?;
        assert_eq!(again(&bob, &prompt(tone, name)).await?, expected);
    }
    let paid = "select count(*) from devart.model_calls where cost_usd > 0";
    assert_eq!(world.value(paid).await?, 5);
    Ok(())
}

#[tokio::test]
async fn with_the_setting_alert_only_the_weak_signs_ask_nobody() -> Result<()> {
    let world = start().await?;
    world.db.set("weak_signs", json!("alert")).await?;
    let mut attempt = after(&world, "Into French.").await?;
    for _ in 0..2 {
        assert_eq!(again(&attempt, "Into German.").await?, "bonjour");
        assert_eq!(world.value(ALERTS).await?, 1);
        attempt.crash().await?;
    }
    for (field, verdict) in [("self.invoice", "replay"), ("invoice", "waiting")] {
        let mut attempt = Attempt::first(&world, false).await?;
        attempt.context = json!({field: "a", "self.id": "a"});
        attempt.call("pay", &json!({})).await?;
        attempt.crash().await?;
        attempt.context = json!({field: "b", "self.id": "b"});
        assert_eq!(attempt.begin("pay", &json!({})).await?["verdict"], verdict);
    }
    let mut attempt = Attempt::first(&world, false).await?;
    say(&attempt, "Pay INV-1.", "Paid INV-1").await?;
    attempt.commit().await?;
    assert_eq!(again(&attempt, "Pay INV-2.").await?, json!(null));
    assert_eq!(world.value(ALERTS).await?, 2);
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
