//! Questions, their schemas and their expiry.

use anyhow::Result;
use serde_json::json;

use super::reader::Reader;
use super::world::{World, column, refused, text};

#[tokio::test]
async fn a_question_takes_one_valid_answer() -> Result<()> {
    let world = World::start().await?;
    let task = world.running().await?;
    let browser = task.browser(&world.app).await?;
    let mut reader = Reader::open(&browser, &task, "").await?;
    let ask = |schema| json!({"step": "q", "text": "Which order?", "schema": schema});
    for (schema, cause) in [
        (json!({"type": "int"}), "unknown type"),
        (json!({"minimum": "1"}), "not a valid JSON Schema"),
        (json!({"$ref": "#/$defs/missing"}), "local references"),
        (json!([]), "must be an object"),
    ] {
        refused(task.post("/questions", ask(schema)).await?, 422, cause);
    }
    let ask = ask(json!({"type": "object", "properties": {"order": {"type": "integer"}}}));
    assert_eq!(task.ok("/questions", ask.clone()).await?["waiting"], true);
    let committed = "select count(committed_at) from devart_private.replay_attempts";
    assert_eq!(world.value(committed).await?, 1);
    let question = reader.event("question").await?;
    assert_eq!(question["schema"], ask["schema"]);
    let inbox = world.app.get("/api/inbox?kind=question").await?.expect(200);
    assert_eq!(column(&inbox, "question"), json!([question]));
    let waiting = world.app.get(&task.path("")).await?.expect(200);
    assert_eq!(waiting["waits_for"], "question");

    let answer = |order| task.answer(&browser, &question["id"], json!({"order": order}));
    refused(
        answer(json!("seven")).await?,
        422,
        "at order does not match",
    );
    let (one, other) = tokio::try_join!(answer(json!(7)), answer(json!(8)))?;
    let (winner, loser) = if one.status == 204 {
        (7, other)
    } else {
        (8, one)
    };
    refused(loser, 409, "already been answered");
    let outcome = &world.claim().await?.ok("/questions", ask).await?["outcome"];
    assert_eq!(outcome["answer"], json!({"order": winner}));
    assert_eq!(outcome["by"], "customer");
    Ok(())
}

#[tokio::test]
async fn a_question_inside_a_tool_expires() -> Result<()> {
    let world = World::start().await?;
    let task = world.running().await?;
    let tool = json!({"tool": "t", "arguments": "{}", "occurrence": 1});
    let call = text(&task.ok("/tool-calls", tool).await?["call_id"]);
    let ask = json!({"step": "q", "text": "Why?", "expires_in_seconds": 0});
    refused(task.post("/questions", ask.clone()).await?, 409, "running");
    task.post(&format!("/tool-calls/{call}/yield"), json!({}))
        .await?
        .expect(204);
    task.ok("/questions", ask.clone()).await?;
    let id = &task.question(&world.app).await?["id"];
    for _ in 0..2 {
        refused(
            task.answer(&world.app, id, json!("late")).await?,
            409,
            "has expired",
        );
        world.db.maintain().await?;
    }
    let wait = world.claim().await?.ok("/questions", ask).await?;
    assert_eq!(wait["outcome"]["reason"], "expired");
    Ok(())
}
