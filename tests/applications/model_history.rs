//! The bounded history that a turn gives its model.

use anyhow::Result;
use serde_json::{Value, json};

use super::world::{Attempt, World, refused, text, upload};

async fn begin(world: &World, title: &str) -> Result<Attempt> {
    let turn = json!({"title": title, "conversation": "chat"});
    world.create(turn).await?;
    world.claim().await
}

async fn call(task: &Attempt, tool: &str, effect: &str, id: u32, result: &str) -> Result<()> {
    let arguments = json!({"id": id}).to_string();
    let call = json!({"tool": tool, "arguments": arguments, "occurrence": 1, "effect": effect});
    let permit = task.ok("/tool-calls", call).await?;
    if permit["verdict"] == "run" {
        let path = format!("/tool-calls/{}/finish", text(&permit["call_id"]));
        let finished = task.post(&path, json!({"result": result})).await?;
        finished.expect(204);
    }
    Ok(())
}

fn each(list: &Value, name: &str) -> Value {
    let items = list.as_array().into_iter().flatten();
    items.map(|item| item[name].clone()).collect()
}

#[tokio::test]
async fn a_turn_has_the_reads_of_its_last_attempt_and_every_effect() -> Result<()> {
    let world = World::start().await?;
    let task = begin(&world, "Refund").await?;
    call(&task, "look", "pure", 1, "1").await?;
    call(&task, "look", "pure", 2, "2").await?;
    call(&task, "save", "idempotent", 3, "3").await?;
    call(&task, "refund", "once", 4, "4").await?;
    let task = task.again().await?;
    call(&task, "look", "pure", 2, "2").await?;
    call(
        &task,
        "look",
        "pure",
        5,
        r#""\u0000 \ud83c \ud83c\udf89 \\u0000""#,
    )
    .await?;
    world
        .app
        .post(&task.path("/cancel"), json!({}))
        .await?
        .expect(200);
    task.stop().await?;

    let next = begin(&world, "Thanks").await?;
    let turn = next.ok("/model-history", json!({})).await?["turns"][0].take();
    let escaped = r#""\\x00 \\ud83c \ud83c\udf89 \\u0000""#;
    assert_eq!(each(&turn["parts"], "result"), json!(["2", "4", escaped]));
    assert!(text(&turn["note"]).ends_with("[An earlier attempt made other calls of save.]"));
    let whole = next.ok("/transcripts", json!({})).await?["items"][0].take();
    assert_eq!(whole["tool_calls"].as_array().map(Vec::len), Some(5));
    Ok(())
}

#[tokio::test]
async fn childs_effects_count_for_its_turn_without_changing_read_history() -> Result<()> {
    let world = World::start().await?;
    let task = begin(&world, "Refund").await?;
    let child = json!({"title": "child", "parent_task_id": task.id});
    let created = world.agent.post("/api/tasks", child).await?;
    created.expect(201);
    task.complete("Started").await?;
    let child = world.claim().await?;
    call(&child, "look", "pure", 1, "1").await?;
    call(&child, "refund", "once", 2, "2").await?;

    let next = begin(&world, "Thanks").await?;
    let first = next.ok("/model-history", json!({})).await?;
    let note = r#"[In child tasks, newest first: The call refund {"id":2} succeeded.]"#;
    assert_eq!(first["turns"][0]["note"], note);
    call(&child, "email", "once", 3, "3").await?;
    let next = next.again().await?;
    assert_eq!(next.ok("/model-history", json!({})).await?, first);
    next.complete("Welcome").await?;

    let last = begin(&world, "Bye").await?;
    let history = last.ok("/model-history", json!({"max_turns": 1})).await?;
    assert_eq!(each(&history["turns"], "message"), json!(["Thanks"]));
    let note = "[Earlier turns are not shown. Their actions, newest first: \
        The call email {\"id\":3} succeeded. The call refund {\"id\":2} succeeded.]";
    assert_eq!(history["note"], note);
    Ok(())
}

#[tokio::test]
async fn old_turns_are_dropped_in_blocks_unless_their_number_is_given() -> Result<()> {
    let world = World::start().await?;
    let earlier = "
        insert into devart.tasks (title, conversation, trust)
        select n, 'chat', 'external' from generate_series(1, 49) n;
        update devart.tasks set status = 'CANCELLED', finished_at = now()";
    world.sql(earlier).await?;
    let mut firsts = Vec::new();
    for number in 50..54 {
        let task = begin(&world, &number.to_string()).await?;
        for options in [json!({}), json!({"max_turns": 20})] {
            let history = task.ok("/model-history", options).await?;
            firsts.push(text(&history["turns"][0]["message"]));
        }
        let trust = world.app.get(&task.path("")).await?.body["trust"].take();
        assert_eq!(trust, "external");
        task.complete("done").await?;
    }
    assert_eq!(firsts, ["1", "30", "1", "31", "12", "32", "12", "33"]);
    Ok(())
}

#[tokio::test]
async fn a_turn_of_any_size_fits_and_its_record_is_read_once() -> Result<()> {
    let world = World::start().await?;
    let task = begin(&world, "Look").await?;
    call(&task, "refund", "once", 0, "0").await?;
    let large = json!("é".repeat(20_000)).to_string();
    for id in 1..30 {
        call(&task, "look", "pure", id, &large).await?;
    }
    task.complete(&"ü".repeat(50_000)).await?;

    let next = begin(&world, "Thanks").await?;
    let options = json!({"max_bytes": 20_000});
    let history = next.ok("/model-history", options.clone()).await?;
    assert!(history.to_string().len() < 20_000, "{history}");
    let turn = &history["turns"][0];
    assert_eq!(turn["parts"][0]["tool"], "refund");
    assert!(text(&turn["parts"][19]["text"]).ends_with("ü [shortened from 100000 bytes]"));
    assert_eq!(turn["note"], "[11 tool calls are not shown.]");
    let small = next.post("/model-history", json!({"max_bytes": 1})).await?;
    refused(small, 422, "10000");
    next.complete("Welcome").await?;

    world
        .sql("update devart.tool_calls set result = '1'")
        .await?;
    let last = begin(&world, "Bye").await?;
    assert_eq!(last.ok("/model-history", options).await?["turns"][0], *turn);
    Ok(())
}

/// Completes a turn with copies of a file. Returns how many files its history shows with the
/// default limits, and with twice those.
async fn shown(world: &World, copies: u32, name: &str, content: &str) -> Result<Vec<usize>> {
    let mut ids = Vec::new();
    for number in 0..copies {
        let file = upload(&world.app, &format!("{number}{name}"), content).await?;
        ids.push(file.expect(201)["id"].take());
    }
    let turn = json!({"title": "Look", "conversation": name, "files": ids});
    world.create(turn).await?;
    let task = world.claim().await?;
    let mut counts = Vec::new();
    for options in [json!({}), json!({"max_media_bytes": 32 << 20})] {
        let history = task.ok("/model-history", options).await?.to_string();
        counts.push(history.matches(r#""is_shown":true"#).count());
    }
    task.complete("Seen").await?;
    Ok(counts)
}

#[tokio::test]
async fn earlier_files_leave_room_within_20_images() -> Result<()> {
    let world = World::start().await?;
    for (images, expected) in [(15, [0, 0]), (5, [15, 15]), (1, [5, 20]), (0, [6, 21])] {
        assert_eq!(shown(&world, images, "a.png", "x").await?, expected);
    }
    Ok(())
}

#[tokio::test]
async fn earlier_files_leave_room_within_100_pages_unless_the_model_took_more() -> Result<()> {
    let world = World::start().await?;
    for (pages, expected) in [(60, [0, 0]), (40, [1, 1]), (60, [1, 2]), (150, [0, 0])] {
        let pdf = "<</Type/Page>>".repeat(pages);
        assert_eq!(shown(&world, 1, "a.pdf", &pdf).await?, expected);
    }
    assert_eq!(shown(&world, 0, "a.pdf", "").await?, [1, 1]);

    let compressed = r"select devart_private.pdf_pages('<</Type/ObjStm>>stream '::bytea
        || '\x789cb3b1d10fa92c48d50f484c4f2db6b3b3817015c0fc51ee2877944b772e00738516f0')";
    let pages: i32 = sqlx::query_scalar(compressed)
        .fetch_one(&world.db.owner)
        .await?;
    assert_eq!(pages, 60);
    Ok(())
}
