//! Anthropic's threads, whose later requests have only the new messages.

use super::*;
use crate::support::projects::Project;

fn continuation(id: &Value, message: &Value) -> Value {
    let thread = json!({"type": "continue", "previous_message_id": id});
    json!({"model": "smart", "max_tokens": 200, "messages": [message], "thread": thread})
}

/// Runs `PLAN` until it ends or waits, and returns the last reply. Like the SDK, it sends the whole
/// conversation again if the thread has expired. Each result has a new time.
async fn run(attempt: &mut Attempt<'_>) -> Result<Value> {
    let mut talk = Conversation {
        route: "messages",
        members: json!({"thread": {"type": "create"}}),
        ..Conversation::new(PLAN)
    };
    let mut request = talk.request();
    loop {
        let mut answer = attempt.client.post("/v1/messages", request).await?;
        if answer.body["error"]["details"]["error_code"] == "thread_not_found" {
            assert_eq!(answer.status, 404);
            let failing = "select count(*) from devart.model_health where not is_working";
            assert_eq!(attempt.value(failing).await?, 0);
            answer = attempt.client.post("/v1/messages", talk.request()).await?;
        }
        if answer.header("x-devart-error") == "attempt_differs" {
            return Ok(Value::Null);
        }
        let reply = answer.expect(200);
        let call = &reply["content"][0];
        let Some(name) = call["name"].as_str() else {
            return Ok(reply);
        };
        let Some(result) = attempt.call(name, &call["input"]).await? else {
            return Ok(reply);
        };
        let result = format!("{result} at {}", Uuid::now_v7());
        let result = json!({"type": "tool_result", "tool_use_id": call["id"], "content": result});
        let result = json!({"role": "user", "content": [result]});
        request = continuation(&reply["id"], &result);
        let said = json!({"role": "assistant", "content": reply["content"]});
        talk.messages.extend([said, result]);
    }
}

#[tokio::test]
async fn a_thread_is_replayed_can_expire_and_belongs_to_its_project() -> Result<()> {
    let world = start().await?;
    let mut last = Value::Null;
    for (expires, calls) in [(false, 5), (true, 6)] {
        let mut attempt = Attempt::first(&world, false).await?;
        run(&mut attempt).await?;
        attempt.decide("approve").await?;
        run(&mut attempt).await?;
        attempt.decide("same_work").await?;
        if expires {
            world.provider.expire_threads();
        }
        last = run(&mut attempt).await?;
        assert_eq!(attempt.counts().await?, json!([calls, 1, 2, 1]));
        attempt.complete().await?;
    }
    assert_eq!(world.provider.served().calls, 10);

    let sales = Project::create(&world.db, "sales").await?;
    let stranger = sales.agent(&world.db, "seller", &[]).await?;
    let request = continuation(&last["id"], &json!({"role": "user", "content": "And?"}));
    for (key, error) in [
        (&stranger.key, "object_not_allowed"),
        (&world.agent.key, ""),
    ] {
        let client = world.gateway.http.with_token(key);
        let answer = client.post("/v1/messages", request.clone()).await?;
        assert_eq!(answer.header("x-devart-error"), error);
    }
    assert_eq!(world.provider.served().calls, 11);
    Ok(())
}
