//! Output streams across attempts, and their limits.

use anyhow::Result;
use serde_json::json;

use super::reader::Reader;
use super::world::{World, refused, text};

#[tokio::test]
async fn a_reader_sees_the_answer_once_and_a_reset_where_an_attempt_differs() -> Result<()> {
    let world = World::start().await?;
    let first = world.running().await?;
    let browser = first.browser(&world.app).await?;
    let mut reader = Reader::open(&browser, &first, "").await?;
    first.say(0, "a b").await?;
    first.say(0, "a b c").await?;
    reader.sees("a b c").await?;
    let early = reader.last_id.clone();

    let second = first.again().await?;
    second.say(0, "a").await?;
    let late = first.write(3, json!([{"chunk": "late"}])).await?;
    assert_eq!(late["code"], "lease_lost");
    let third = second.again().await?;
    third.say(0, "a b").await?;
    third.say(2, "c d").await?;
    reader.sees("d").await?;
    Reader::open(&browser, &first, &early)
        .await?
        .sees("d")
        .await?;

    let reworded = third.again().await?;
    reworded.say(0, "a x y").await?;
    reader.sees("<reset> a x y").await?;
    let shorter = reworded.again().await?;
    shorter.say(0, "a x").await?;
    shorter.complete("ax").await?;
    reader.sees("<reset> a x").await?;
    assert_eq!(reader.event("end").await?["result"], "ax");
    assert!(reader.next().await?.is_none());
    for (id, events) in [
        ("", "a x <end>"),
        (&early, "<reset> a x <end>"),
        (&reader.last_id, "<end>"),
    ] {
        Reader::open(&browser, &first, id)
            .await?
            .sees(events)
            .await?;
    }
    let malformed = Reader::open(&browser, &first, "x").await.err();
    assert!(malformed.is_some_and(|error| error.to_string().contains("Last-Event-ID")));

    for (hours, events) in [(23, "a x <end>"), (25, "<end>")] {
        let age = format!(
            "update devart.tasks set finished_at = now() - interval '{hours} hours';
             update devart_private.streams set check_at = now()"
        );
        world.sql(&age).await?;
        world.db.maintain().await?;
        Reader::open(&browser, &first, "")
            .await?
            .sees(events)
            .await?;
    }
    let chunks = world.value("select count(*) from devart_private.stream_chunks");
    assert_eq!(chunks.await?, 0);
    Ok(())
}

#[tokio::test]
async fn replayed_steps_and_tools_keep_their_chunks_even_after_a_reset() -> Result<()> {
    let world = World::start().await?;
    let mut task = world.running().await?;
    let mut reader = Reader::open(&world.app, &task, "").await?;
    let tool = json!({"tool": "t", "arguments": "{}", "occurrence": 1});
    task.ok("/steps/s/begin", json!({})).await?;
    let call = text(&task.ok("/tool-calls", tool.clone()).await?["call_id"]);
    let items = json!([
        {"chunk": "a"}, {"chunk": "step", "within": ["s"]}, {"chunk": "tool", "within": [call]},
    ]);
    task.write(0, items).await?;
    task.ok("/steps/s/complete", json!({})).await?;
    task.post(&format!("/tool-calls/{call}/finish"), json!({}))
        .await?
        .expect(204);
    reader.sees("a step tool").await?;
    for (start, events) in [
        ("a", "z"),
        ("b", "<reset> b step tool z"),
        ("c", "<reset> c step tool z"),
    ] {
        task = task.again().await?;
        let step = task.ok("/steps/s/begin", json!({})).await?;
        let call = task.ok("/tool-calls", tool.clone()).await?;
        assert!(step["streamed"] == true && call["streamed"] == true);
        let items = json!([{"chunk": start}, {"replay": "s"}, {"replay": call["call_id"]}]);
        task.write(0, items).await?;
        task.say(3, "z").await?;
        reader.sees(events).await?;
    }
    let odd = json!({"text": "\u{0}\n\ndata: é", "none": null});
    task.write(4, json!([{"chunk": odd}, {"chunk": null}]))
        .await?;
    assert_eq!(reader.event("chunk").await?, odd);
    assert!(reader.event("chunk").await?.is_null());
    Ok(())
}

#[tokio::test]
async fn a_stalled_reader_and_a_full_stream_affect_nobody_else() -> Result<()> {
    let world = World::start().await?;
    let (full, other) = (world.running().await?, world.running().await?);
    let mut stalled = Reader::open(&world.app, &full, "").await?;
    let mut reader = Reader::open(&world.app, &full, "").await?;
    let chunk = "x".repeat((256 << 10) - 2);
    let long = full
        .write(0, json!([{"chunk": format!("{chunk}x")}]))
        .await?;
    assert_eq!(long["detail"], "A chunk must be at most 256 KiB.");
    assert_eq!(full.write(1, json!([])).await?["code"], "invalid_argument");
    // More than the buffers of a socket hold. A step's replay writes it without sending it again.
    full.ok("/steps/s/begin", json!({})).await?;
    full.write(0, json!([{"chunk": chunk, "within": ["s"]}]))
        .await?;
    full.write(1, json!(vec![json!({"replay": "s"}); 63]))
        .await?;
    let more = json!([{"chunk": "more"}]);
    let body = json!({"writes": [other.batch(0, more.clone()), full.batch(64, more)]});
    let stranger = world.api.agent(&world.db.agent(&[]).await?);
    let foreign = stranger.post("/api/streams", body.clone()).await?;
    assert_eq!(foreign.expect(200)["results"][0]["code"], "lease_lost");
    let results = &world.agent.post("/api/streams", body).await?.expect(200)["results"];
    assert_eq!(results[0]["code"], "ok");
    assert!(text(&results[1]["detail"]).contains("16 MiB"), "{results}");
    full.complete("done").await?;
    for reader in [&mut reader, &mut stalled] {
        for _ in 0..64 {
            assert!(reader.event("chunk").await? == chunk);
        }
        reader.sees("<end>").await?;
    }
    Ok(())
}

#[tokio::test]
async fn waiting_for_a_result_blocks_no_other_request() -> Result<()> {
    let world = World::start().await?;
    let task = world.running().await?;
    let wait = |seconds: u32| {
        let (app, path) = (
            world.app.clone(),
            task.path(&format!("?wait_seconds={seconds}")),
        );
        tokio::spawn(async move { app.get(&path).await })
    };
    // More than the pool has connections.
    let waiting: Vec<_> = (0..40).map(|_| wait(30)).collect();
    assert_eq!(wait(1).await??.expect(200)["status"], "IN_PROGRESS");
    refused(wait(31).await??, 422, "from 0 to 30");
    task.complete("yes").await?;
    for request in waiting {
        assert_eq!(request.await??.expect(200)["result"], "yes");
    }
    Ok(())
}

#[tokio::test]
async fn a_failed_attempts_text_is_not_the_answer_of_one_that_streams_nothing() -> Result<()> {
    let world = World::start().await?;
    let failing = world.running().await?;
    let mut reader = Reader::open(&world.app, &failing, "").await?;
    failing.say(0, "a b").await?;
    reader.sees("a b").await?;
    failing
        .ok("/report-failure", json!({"error": "broken"}))
        .await?;
    world.sql("update devart.tasks set run_at = now()").await?;
    world.db.maintain().await?;
    world.claim().await?.complete("Sorry").await?;
    reader.sees("<reset> <end>").await
}
