//! Denials and totals when a model asks for the calls.

use super::*;
use crate::tools::policies::set_policies;

/// `send_email` is denied until `look_up` has returned, on the server `mail` or as a function.
pub fn look_up_first() -> Value {
    json!({"look-up-first": {
        "tools": ["send_email", "mail/send_email"], "new_tools": ["send_email"], "else": "deny",
        "require": "results.look_up + results['mail/look_up'] != []",
        "total": {"max": 1000},
    }})
}

/// Calls a model that asks for this tool, and makes the call.
async fn step(attempt: &mut Attempt<'_>, messages: &mut Vec<Value>, tool: &str) -> Result<String> {
    let tools = ["look_up", "send_email"];
    let reply = ask_scripted(attempt, messages, &tools, tool_call(tool, &json!({}))).await?;
    let reply = reply.context("a reply")?;
    let result = attempt.call(tool, &json!({})).await?.context("a result")?;
    let id = reply["tool_calls"][0]["id"].clone();
    messages.extend([
        reply,
        json!({"role": "tool", "tool_call_id": id, "content": result}),
    ]);
    Ok(result)
}

#[tokio::test]
async fn a_denial_is_replayed_only_for_the_response_that_received_it() -> Result<()> {
    let world = start().await?;
    set_policies(&world.db, look_up_first()).await?;
    let prompt = |text: &str| vec![json!({"role": "user", "content": text})];
    for uses_server in [false, true] {
        let mut attempt = Attempt::first(&world, uses_server).await?;
        let mut results = Vec::new();
        for _ in 0..2 {
            let mut messages = prompt("Apologize.");
            for tool in ["send_email", "look_up", "send_email"] {
                results.push(step(&mut attempt, &mut messages, tool).await?);
            }
            attempt.crash().await?;
        }
        assert!(results[0].contains("a policy denies"), "{}", results[0]);
        assert_eq!(results[..3], results[3..]);
        let shown = "select devart_private.messages_before(c) from devart.tool_calls c
            where task_id = TASK order by created_at desc limit 1";
        assert_eq!(attempt.value(shown).await?, json!(["Apologize."]));

        // The model is asked anew, and its first call is the email that was sent.
        let mut messages = prompt("Apologize.");
        messages.insert(0, json!({"role": "system", "content": "Be brief."}));
        attempt
            .value("select devart_private.match_exactly(TASK, 2)")
            .await?;
        let sent = step(&mut attempt, &mut messages, "send_email").await?;
        assert_eq!(sent, results[2]);
        assert_eq!(attempt.counts().await?[1], 1);
        attempt.complete().await?;
    }
    let used = "select used from devart.policy_totals()";
    assert_eq!(world.value(used).await?, 2);
    Ok(())
}

#[tokio::test]
async fn a_model_gets_a_denial_as_a_rejection_and_other_code_as_an_error() -> Result<()> {
    let world = start().await?;
    let never = json!({"tools": ["*"], "require": false, "else": "deny"});
    set_policies(&world.db, json!({"never": never})).await?;
    let mut attempt = Attempt::first(&world, false).await?;
    let response = Conversation::new(PLAN).ask(&attempt).await?;
    let named = attempt.begin("look_up", &response.arguments).await?;
    assert_eq!(named["verdict"], "rejected");
    let inner = attempt.begin("send_email", &json!({})).await?;
    assert_eq!(inner["verdict"], "replay");
    assert!(inner["result"].to_string().contains("ToolRejected"));
    Ok(())
}

#[tokio::test]
async fn a_lookup_counts_only_for_a_conversation_that_contains_it() -> Result<()> {
    let world = start().await?;
    set_policies(&world.db, look_up_first()).await?;
    let prompt = |text: &str| vec![json!({"role": "user", "content": text})];
    for uses_server in [false, true] {
        for resumes_at in ["start", "request", "call"] {
            let mut attempt = Attempt::first(&world, uses_server).await?;
            let mut messages = prompt("Apologize.");
            step(&mut attempt, &mut messages, "look_up").await?;
            if resumes_at == "call" {
                let reply = tool_call("send_email", &json!({}));
                ask_scripted(&attempt, &messages, &["send_email"], reply).await?;
            }
            attempt.fail(true).await?;
            let result = match resumes_at {
                "start" => step(&mut attempt, &mut prompt("Be sorry."), "send_email").await?,
                "request" => step(&mut attempt, &mut messages, "send_email").await?,
                _ => attempt
                    .call("send_email", &json!({}))
                    .await?
                    .context("a result")?,
            };
            assert_eq!(
                result.contains("a policy denies"),
                resumes_at == "start",
                "{resumes_at}: {result}"
            );
            attempt.complete().await?;
        }
    }
    Ok(())
}

#[tokio::test]
async fn a_servers_lookup_inside_a_step_counts_in_a_fork_that_replays_the_step() -> Result<()> {
    let world = start().await?;
    set_policies(&world.db, look_up_first()).await?;
    let mut attempt = Attempt::first(&world, true).await?;
    attempt
        .value("select devart.begin_step(TASK, LEASE, 's')")
        .await?;
    attempt.call("look_up", &json!({})).await?;
    attempt
        .value("select devart.complete_step(TASK, LEASE, 's')")
        .await?;
    Conversation::new("Hello.").ask(&attempt).await?;
    queue::complete(&world.db.owner, &attempt.claim).await?;
    attempt.value("select devart.fork_task(TASK, 1)").await?;
    attempt.next().await?;
    for (number, steps, is_denied) in [(1, "{}", true), (2, "{s}", false)] {
        let call = format!(
            "select denied from devart.begin_tool_call(
                 TASK, LEASE, 'send_email', occurrence => {number}, replayed_steps => '{steps}')"
        );
        assert_eq!(attempt.value(&call).await?, is_denied);
    }
    Ok(())
}
