//! `devart.why` says where an attempt's model calls stopped being replayed.

use super::*;
use crate::support::gateway::add_model;

/// Two model calls in the route's format, the second with the result of `look_up`.
async fn converse(client: &Http, route: &str, prompt: &str, result: &str) -> Result<()> {
    let user = json!({"role": "user", "content": prompt});
    let (list, call, output) = match route {
        "responses" => (
            "input",
            json!({"type": "function_call", "call_id": "c", "name": "look_up", "arguments": "{}"}),
            json!({"type": "function_call_output", "call_id": "c", "output": result}),
        ),
        "messages" => (
            "messages",
            json!({"role": "assistant", "content": [
                {"type": "tool_use", "id": "c", "name": "look_up", "input": {}}]}),
            json!({"role": "user", "content": [
                {"type": "tool_result", "tool_use_id": "c", "content": result}]}),
        ),
        _ => (
            "messages",
            json!({"role": "assistant", "tool_calls": [{"id": "c", "type": "function",
                "function": {"name": "look_up", "arguments": "{}"}}]}),
            json!({"role": "tool", "tool_call_id": "c", "content": result}),
        ),
    };
    let cap = if list == "input" {
        "max_output_tokens"
    } else {
        "max_tokens"
    };
    for messages in [json!([user]), json!([user, call, output])] {
        let request = json!({"model": "smart", cap: 100, list: messages});
        client
            .post(&format!("/v1/{route}"), request)
            .await?
            .expect(200);
    }
    Ok(())
}

#[tokio::test]
async fn the_first_difference_is_named_on_every_route() -> Result<()> {
    let world = World::start().await?;
    add_model(&world.db.owner, "smart", json!({})).await?;
    for route in ["chat/completions", "responses", "messages"] {
        let (claim, client) = world.task().await?;
        converse(&client, route, "Monday", "a").await?;
        for (prompt, result) in [("Monday", "b"), ("Monday", "b"), ("Tuesday", "b")] {
            converse(&world.after_crash(&claim).await?.1, route, prompt, result).await?;
        }
        let misses = format!(
            "select jsonb_path_query_array(devart.why('{}'), '$.replay_misses.explanation')",
            claim.task_id
        );
        let expected = json!([
            "Attempt 2 paid again from call 2: the result of look_up changed. Wrap it with sdk.tool.",
            "Attempt 4 paid again from call 1: message 1 changed. Read values that vary, such as \
             the date or the order of sources, in a step. See \"Keep prompts stable\" in \
             docs/guides/frameworks.md.",
        ]);
        assert_eq!(world.value(&misses).await?, expected, "{route}");
    }
    Ok(())
}
