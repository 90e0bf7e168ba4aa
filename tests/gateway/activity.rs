//! A task's activity, read from its model calls in each API's format.

use super::gemini::GENERATE;
use super::*;
use crate::support::api::Api;

/// A response with two commands, and the messages that a client then adds to its history.
fn exchange(route: &str, output: &str) -> (Value, Value) {
    let commands = [("a", "ls"), ("b", "pytest")];
    let results = [("a", "app.py\0"), ("b", output)];
    match route {
        RESPONSES => {
            let said = json!({"type": "message", "role": "assistant", "content": [{"type": "output_text", "text": "Looking."}]});
            let a = json!({"type": "function_call", "id": "fc_1", "call_id": "a", "name": "sh", "arguments": r#"{"cmd":"ls","yield_time_ms":9}"#});
            let b = json!({"type": "custom_tool_call", "call_id": "b", "name": "sh", "input": "pytest"});
            let thought = json!({"type": "reasoning", "content": [{"type": "reasoning_text", "text": "Hm."}]});
            (
                json!({"status": "completed", "output": [thought, said, a, b], "text": {"format": {"type": "text"}}}),
                json!([said, a, {"type": "function_call_output", "call_id": "a", "output": results[0].1},
                    b, {"type": "custom_tool_call_output", "call_id": "b", "output": [{"type": "input_text", "text": output}]}]),
            )
        }
        MESSAGES => {
            let [a, b] = commands.map(|(id, it)| json!({"type": "tool_use", "id": id, "name": "sh", "input": {"command": it, "description": "Work"}}));
            let said = json!({"role": "assistant", "content": [{"type": "thinking", "thinking": "Hm."}, {"type": "text", "text": "Looking."}, a, b]});
            let [a, b] = results
                .map(|(id, it)| json!({"type": "tool_result", "tool_use_id": id, "content": it}));
            let reminder =
                json!({"type": "text", "text": "<system-reminder>Plan.</system-reminder>\n"});
            let added = json!([said, {"role": "user", "content": [a, b, reminder]}]);
            (with(said, json!({"stop_reason": "tool_use"})), added)
        }
        CHAT => {
            let calls = commands.map(|(id, it)| json!({"type": "function", "id": id, "function": {"name": "sh", "arguments": json!({"command": ["bash", "-lc", it]}).to_string()}}));
            let said = json!({"role": "assistant", "content": "Looking.", "tool_calls": calls});
            let [a, b] =
                results.map(|(id, it)| json!({"role": "tool", "tool_call_id": id, "content": it}));
            (
                json!({"choices": [{"message": said, "finish_reason": "tool_calls"}]}),
                json!([said, a, b]),
            )
        }
        _ => {
            let [a, b] = commands
                .map(|(_, it)| json!({"functionCall": {"name": "sh", "args": {"command": it}}, "thoughtSignature": "+/+/bW9jayBzaWduYXR1cmUg"}));
            let said = json!({"role": "model", "parts": [{"text": "Hm.", "thought": true}, {"text": "Looking."}, a, b]});
            let parts = results.map(|(id, it)| json!({"functionResponse": {"id": id, "name": "sh", "response": {"output": it}}}));
            (
                json!({"candidates": [{"content": said, "finishReason": "STOP"}]}),
                json!([said, {"role": "user", "parts": parts}]),
            )
        }
    }
}

/// What `devart task activity` prints, without its times.
async fn printed(user: &Http, task: Uuid) -> Result<String> {
    let text = devart(user, &format!("task activity {task}")).await?;
    let words = text.split(' ').filter(|it| it.matches(':').count() != 2);
    Ok(words.collect::<Vec<_>>().join(" "))
}

#[tokio::test]
async fn each_command_has_its_result_once_in_every_format() -> Result<()> {
    let world = World::start().await?;
    let api = Api::start(&world.db).await?;
    let viewer = api.client(world.db.person("viewer").await?);
    let output = format!("collected {} FAILED", "é".repeat(50_000));
    for (route, list) in [
        (RESPONSES, "input"),
        (MESSAGES, "messages"),
        (CHAT, "messages"),
        (GENERATE, "contents"),
    ] {
        let first = match route {
            GENERATE => gemini::contents("Fix it."),
            _ => request(route, "Fix it."),
        };
        let (response, added) = exchange(route, &output);
        let mut second = first.clone();
        let history = second[list].as_array_mut().context("a list")?;
        history.extend(added.as_array().context("a list")?.iter().cloned());
        let (claim, client) = world.task().await?;
        world.provider.respond_once(response.to_string());
        client.post(route, first.clone()).await?.expect(200);
        world.calls().await;
        // The next attempt replays the first call, and sends the second one twice.
        let (_, client) = world.after_crash(&claim).await?;
        for body in [first, second.clone(), second] {
            client.post(route, body).await?.expect(200);
            world.calls().await;
        }
        let text = printed(&viewer, claim.task_id).await?;
        let start = r"prompt Fix it. message Looking. command 1 (sh) ls command 2 (sh) pytest result 1 app.py\u{0} result 2, whole in";
        assert!(text.starts_with(start), "{route}: {text}");
        assert!(
            text.contains("[46017 characters left out]"),
            "{route}: {text}"
        );
        assert!(text.contains("é FAILED message "), "{route}: {text}");
        assert_eq!(text.matches("result 2").count(), 1, "{route}: {text}");
        let page = viewer
            .get(&format!("/api/tasks/{}/activity", claim.task_id))
            .await?
            .expect(200);
        assert_eq!(page["items"][2]["entries"][0]["kind"], "message");
    }
    Ok(())
}

#[tokio::test]
async fn a_running_call_is_not_skipped_and_missing_bodies_are_explained() -> Result<()> {
    let world = World::start().await?;
    let api = Api::start(&world.db).await?;
    let viewer = api.client(world.db.person("viewer").await?);
    let (claim, client) = world.task().await?;
    let path = format!("/api/tasks/{}/activity", claim.task_id);
    let slow = open_stream(&client, CHAT, "mock:tokens=5000 mock:delay=50").await?;
    chat(&client, "Second").await?.expect(200);
    world.db.set("record_model_bodies", json!(false)).await?;
    for text in ["Third", "Fourth"] {
        chat(&client, text).await?.expect(200);
    }
    assert_eq!(viewer.get(&path).await?.expect(200)["items"], json!([]));
    world.db.set("record_model_bodies", json!(true)).await?;
    drop(slow);
    world
        .sql("select devart.cancel_task(id) from devart.tasks")
        .await?;
    world.calls().await;
    let text = printed(&viewer, claim.task_id).await?;
    assert!(
        text.starts_with("prompt mock:") && text.contains("prompt Second"),
        "{text}"
    );
    assert_eq!(
        text.matches("record_model_bodies true").count(),
        1,
        "{text}"
    );
    world
        .sql("update devart.projects set prompt_role = 'supervisor'")
        .await?;
    viewer.get(&path).await?.expect(403);
    Ok(())
}
