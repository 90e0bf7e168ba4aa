//! Replay on Gemini's API, whose function calls have signatures instead of ids.

use super::*;

/// Runs `PLAN` until it ends or waits. Like real clients, it invents the ids of calls.
async fn run(attempt: &mut Attempt<'_>, method: &str) -> Result<()> {
    let mut contents = vec![json!({"role": "user", "parts": [{"text": PLAN}]})];
    let functions = ["look_up", "send_email", "delete_all"].map(|it| json!({"name": it}));
    loop {
        let request = json!({
            "systemInstruction": {"parts": [{"text": the_time()}]},
            "contents": contents, "tools": [{"functionDeclarations": functions}],
            "generationConfig": {"maxOutputTokens": 200},
        });
        let path = format!("/v1beta/models/smart:{method}");
        let answer = attempt.client.post(&path, request).await?;
        assert_eq!(answer.status, 200, "{}", answer.text);
        let event = answer
            .text
            .strip_prefix("data: ")
            .and_then(|it| it.lines().next());
        let response: Value = event.unwrap_or(&answer.text).parse()?;
        let mut content = response["candidates"][0]["content"].clone();
        let call = content["parts"][0]["functionCall"].clone();
        let Some(name) = call["name"].as_str() else {
            return Ok(());
        };
        let Some(result) = attempt.call(name, &call["args"]).await? else {
            return Ok(());
        };
        let id = Uuid::now_v7();
        content["parts"][0]["functionCall"]["id"] = json!(id);
        let result = json!({"id": id, "name": name, "response": {"result": result}});
        contents.extend([
            content,
            json!({"role": "user", "parts": [{"functionResponse": result}]}),
        ]);
    }
}

#[tokio::test]
async fn signatures_survive_a_changed_replay_and_nothing_is_repeated() -> Result<()> {
    let world = start().await?;
    let (whole, streamed) = ("generateContent", "streamGenerateContent?alt=sse");
    for (first, second) in [(whole, streamed), (streamed, whole), (streamed, streamed)] {
        let mut attempt = Attempt::first(&world, false).await?;
        run(&mut attempt, first).await?;
        attempt.decide("approve").await?;
        run(&mut attempt, second).await?;
        assert_eq!(attempt.counts().await?, json!([5, 1, 1, 1]), "{first}");
        attempt.complete().await?;
    }
    assert_eq!(world.provider.refusals(), 0);
    Ok(())
}
