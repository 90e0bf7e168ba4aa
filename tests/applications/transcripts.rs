//! Transcripts, and the options of a turn.

use anyhow::Result;
use serde_json::{Value, json};

use super::reader::Reader;
use super::world::{Attempt, World, column, refused, text, upload};

pub fn turn(title: &str, mut options: Value) -> Value {
    options["title"] = json!(title);
    options["customer"] = json!("ada");
    options["conversation"] = json!("chat");
    options
}

pub async fn begin(world: &World, title: &str, options: Value) -> Result<Attempt> {
    world.create(turn(title, options)).await?;
    world.claim().await
}

async fn shown(world: &World) -> Result<Value> {
    let page = world.app.get("/api/transcripts?conversation=chat").await?;
    Ok(page.expect(200))
}

pub fn refund(order: u32) -> Value {
    let arguments = json!({"order": order}).to_string();
    json!({"tool": "refund", "arguments": arguments, "occurrence": 1, "effect": "once"})
}

pub async fn finish(task: &Attempt, permit: &Value) -> Result<()> {
    let path = format!("/tool-calls/{}/finish", text(&permit["call_id"]));
    let result = json!({"result": "\"secret receipt\""});
    task.post(&path, result).await?.expect(204);
    Ok(())
}

#[tokio::test]
async fn a_transcript_outlasts_its_stream_but_not_its_task() -> Result<()> {
    let world = World::start().await?;
    let task = begin(&world, "Hi", json!({})).await?;
    task.say(0, "an abandoned answer").await?;
    let task = task.again().await?;
    let chunks = json!(["a\"", "\0\\", {"b": 1}, {"b": 1}, "", "c"]);
    let items = chunks.as_array().into_iter().flatten();
    let items = items.map(|chunk| json!({"chunk": chunk})).collect();
    assert_eq!(task.write(0, items).await?["code"], "ok");
    task.complete("done").await?;
    let before = shown(&world).await?;
    let joined = json!([["a\"\0\\", {"b": 1}, {"b": 1}, "c"]]);
    assert_eq!(column(&before, "chunks"), joined);

    let age = "update devart.tasks set finished_at = now() - interval '25 hours';
               update devart_private.streams set check_at = now()";
    world.sql(age).await?;
    world.db.maintain().await?;
    let stored = "select count(*) from devart_private.stream_chunks";
    assert_eq!(world.value(stored).await?, 0);
    assert_eq!(shown(&world).await?, before);
    let other = "/api/transcripts?conversation=chat&customer=eve";
    assert_eq!(world.app.get(other).await?.body["items"], json!([]));

    let erase = "select devart.erase(customer => 'ada')";
    world.sql(erase).await?;
    for _ in 0..100 {
        if shown(&world).await?["items"] == json!([]) {
            break;
        }
        world.db.maintain().await?;
    }
    let stored = "select count(*) from devart_private.turn_transcripts";
    assert_eq!(world.value(stored).await?, 0);
    Ok(())
}

#[tokio::test]
async fn stopped_turn_gives_results_to_the_agent_and_outcomes_to_the_customer() -> Result<()> {
    let world = World::start().await?;
    let task = begin(&world, "Refund both", json!({})).await?;
    let chunk = json!({
        "type": "tool-input-available", "toolCallId": "c1", "toolName": "refund",
        "input": {"order": 1},
    });
    task.write(0, json!([{"chunk": chunk}])).await?;
    finish(&task, &task.ok("/tool-calls", refund(1)).await?).await?;
    task.ok("/tool-calls", refund(2)).await?;
    let cancel = world.app.post(&task.path("/cancel"), json!({})).await?;
    cancel.expect(200);
    let browser = task.browser(&world.app).await?;
    let end = Reader::open(&browser, &task, "")
        .await?
        .event("end")
        .await?;
    assert_eq!(end["tool_outcomes"], json!({"c1": "succeeded"}));
    assert!(!shown(&world).await?.to_string().contains("secret"));

    world.create(turn("Again", json!({}))).await?;
    assert!(Attempt::claim(&world.agent).await?.is_none());
    task.stop().await?;
    let next = world.claim().await?;
    let earlier = next.ok("/transcripts", json!({})).await?["items"][0].take();
    let calls = json!({"items": earlier["tool_calls"]});
    assert_eq!(column(&calls, "outcome"), json!(["succeeded", "unknown"]));
    assert_eq!(column(&calls, "call_id"), json!(["c1", null]));
    assert_eq!(calls["items"][0]["result"], "\"secret receipt\"");
    assert!(text(&earlier["note"]).contains("stopped"));
    assert_eq!(next.ok("/history", json!({})).await?["items"], json!([]));
    Ok(())
}

#[tokio::test]
async fn replaced_turn_is_visible_only_to_the_guard() -> Result<()> {
    let world = World::start().await?;
    let first = begin(&world, "first", json!({})).await?;
    first.complete("1").await?;
    let old = begin(&world, "old", json!({})).await?;
    let permit = old.ok("/tool-calls", refund(1)).await?;
    let queued = world.create(turn("queued", json!({}))).await?;
    let replacement = turn("new", json!({"replaces": old.id}));
    let response = world.app.post("/api/tasks", replacement.clone()).await?;
    refused(response, 409, "cannot be interrupted");
    finish(&old, &permit).await?;
    old.complete("2").await?;

    world.create(replacement.clone()).await?;
    let response = world.app.post("/api/tasks", replacement).await?;
    refused(response, 409, "already been replaced");
    let queued = world.app.get(&format!("/api/tasks/{queued}")).await?;
    assert_eq!(queued.body["status"], "CANCELLED");
    let new = world.claim().await?;
    let history = new.ok("/history", json!({})).await?;
    assert_eq!(column(&history, "title"), json!(["first"]));
    let earlier = new.ok("/transcripts", json!({})).await?;
    assert_eq!(column(&earlier, "message"), json!(["first"]));
    let messages = column(&shown(&world).await?, "message");
    assert_eq!(messages, json!(["new", "first"]));
    new.complete("3").await?;

    let later = begin(&world, "later", json!({})).await?;
    let permit = later.ok("/tool-calls", refund(1)).await?;
    assert_eq!(permit["verdict"], "waiting");
    let reason = "select detail -> 'reason' from devart.approvals";
    assert_eq!(world.value(reason).await?, "earlier_turn");
    Ok(())
}

#[tokio::test]
async fn a_turn_that_the_page_has_not_seen_is_not_replaced() -> Result<()> {
    let world = World::start().await?;
    let seen = world.create(turn("seen", json!({}))).await?;
    let unseen = world.create(turn("unseen", json!({}))).await?;
    let other = world.create(json!({"title": "other"})).await?;
    let edit = |last_turn: &str| turn("edit", json!({"replaces": seen, "last_turn": last_turn}));
    for (task, status, cause) in [
        (edit(&seen), 409, "newer message"),
        (edit(&other), 422, "same conversation"),
        (turn("t", json!({"last_turn": seen})), 422, "replaces"),
    ] {
        refused(world.app.post("/api/tasks", task).await?, status, cause);
    }
    world.create(edit(&unseen)).await?;
    let tasks = world.app.get("/api/tasks").await?.expect(200);
    let replaced = json!([false, null, true, true]);
    assert_eq!(column(&tasks, "is_replaced"), replaced);
    Ok(())
}

#[tokio::test]
async fn a_new_turn_waits_for_an_open_question_or_declines_it() -> Result<()> {
    let world = World::start().await?;
    let decline = json!({"on_question": "decline"});
    let task = begin(&world, "first", decline.clone()).await?;
    let ask = json!({"step": "q", "text": "Which?"});
    task.ok("/questions", ask.clone()).await?;
    let wait = json!({"on_question": "wait"});
    world.create(turn("waits", wait)).await?;
    assert_eq!(task.question(&world.app).await?["text"], "Which?");
    assert!(Attempt::claim(&world.agent).await?.is_none());

    world.create(turn("declines", decline.clone())).await?;
    let again = world.claim().await?;
    assert_eq!(again.id, task.id);
    let outcome = again.ok("/questions", ask).await?["outcome"].take();
    assert!(outcome["reason"] == "declined" && outcome["answer"].is_null());
    let mut call = refund(1);
    (call["approval"], call["approver"]) = (json!(true), json!("customer"));
    let permit = again.ok("/tool-calls", call.clone()).await?;
    assert_eq!(permit["verdict"], "waiting");
    world.create(turn("declines too", decline)).await?;
    let permit = world.claim().await?.ok("/tool-calls", call).await?;
    assert_eq!(permit["verdict"], "rejected");
    Ok(())
}

#[tokio::test]
async fn a_short_lease_stays_short_and_its_loss_is_reported() -> Result<()> {
    let world = World::start().await?;
    let task = begin(&world, "t", json!({"lease_seconds": 600})).await?;
    let is_short = "select lease_expires_at <= now() + interval '600 s' from devart.tasks";
    assert_eq!(world.value(is_short).await?, true);
    let beat = world.agent.put("/api/agents/heartbeat", json!({})).await?;
    assert_eq!(beat.expect(200)["leases_extended"], 1);
    assert_eq!(world.value(is_short).await?, true);
    task.say(0, "a b").await?;
    let mut reader = Reader::open(&world.app, &task, "").await?;
    assert!(reader.event("status").await?["recovering"].is_null());

    let expire = "update devart.tasks set lease_expires_at = now()";
    world.sql(expire).await?;
    world.db.maintain().await?;
    assert_eq!(reader.event("status").await?["recovering"], true);
    let task = world.claim().await?;
    assert_eq!(reader.event("status").await?["recovering"], true);
    task.say(0, "a b c").await?;
    assert!(reader.event("status").await?["recovering"].is_null());
    Ok(())
}

#[tokio::test]
async fn a_long_conversation_has_pages_and_does_not_slow_down_a_turn() -> Result<()> {
    let world = World::start().await?;
    let earlier = "
        insert into devart.tasks (title, customer, conversation, trust)
        select n, 'ada', 'chat', 'external' from generate_series(1, 300) n;
        update devart.tasks set status = 'CANCELLED', finished_at = now()";
    world.sql(earlier).await?;
    let task = begin(&world, "last", json!({})).await?;
    let page = task.ok("/transcripts", json!({})).await?;
    let cursor = json!({"cursor": page["next_cursor"]});
    let page = task.ok("/transcripts", cursor).await?;
    assert_eq!(page["items"][0]["message"], "250");
    let trust = world.app.get(&task.path("")).await?.body["trust"].take();
    assert_eq!(trust, "external");

    let reads = "
        do $$
        declare
            v_before bigint := pg_stat_get_xact_numscans('devart.tasks_pkey'::regclass);
        begin
            perform devart.create_task('next', customer => 'ada', conversation => 'chat');
            assert pg_stat_get_xact_numscans('devart.tasks_pkey'::regclass) - v_before < 30;
        end $$";
    world.sql(reads).await
}

#[tokio::test]
async fn ordinary_messages_and_files_are_accepted_and_bad_options_are_named() -> Result<()> {
    let world = World::start().await?;
    let mut files = Vec::new();
    for last in ["一", "二"] {
        let name = format!("{}{last}.WebP", "領".repeat(87));
        let file = upload(&world.app, &name, "x").await?.expect(201);
        let name = text(&file["name"]);
        assert!(name.len() <= 255 && name.starts_with("領領"), "{name}");
        assert_eq!(name.rsplit('.').next(), Some("WebP"));
        assert_eq!(file["content_type"], "image/webp");
        files.push(file["id"].clone());
    }
    let message = "\"\n".repeat(1 << 19);
    let options = json!({"description": message, "files": files});
    let id = world.create(turn("t", options)).await?;
    assert!(shown(&world).await?["items"][0]["message"] == message);

    let elsewhere = json!({"title": "t", "conversation": "other", "replaces": id});
    for (task, cause) in [
        (elsewhere, "same conversation"),
        (json!({"title": "t", "lease_seconds": 10}), "conversation"),
        (turn("t", json!({"lease_seconds": 4})), "5 to 86400"),
        (turn("t", json!({"on_question": "skip"})), "wait or decline"),
    ] {
        refused(world.app.post("/api/tasks", task).await?, 422, cause);
    }
    Ok(())
}

async fn cancelled(world: &World) -> Result<Attempt> {
    let task = begin(world, "cancelled", json!({})).await?;
    world
        .app
        .post(&task.path("/cancel"), json!({}))
        .await?
        .expect(200);
    task.stop().await?;
    Ok(task)
}

#[tokio::test]
async fn a_retried_turn_repeats_no_effect_of_a_later_one_and_changes_no_history() -> Result<()> {
    let world = World::start().await?;
    let first = cancelled(&world).await?;
    let retry = async |task: &Attempt| world.app.post(&task.path("/retry"), json!({})).await;
    let replaced = cancelled(&world).await?;
    let later = begin(&world, "later", json!({"replaces": replaced.id})).await?;
    refused(retry(&replaced).await?, 409, "has replaced");
    later.ok("/transcripts", json!({})).await?;
    refused(retry(&first).await?, 409, "has not finished");
    finish(&later, &later.ok("/tool-calls", refund(1)).await?).await?;
    later.complete("refunded").await?;

    retry(&first).await?.expect(200);
    let permit = world.claim().await?.ok("/tool-calls", refund(1)).await?;
    assert_eq!(permit["verdict"], "waiting");
    Ok(())
}

#[tokio::test]
async fn a_turn_with_a_once_step_is_not_replaced() -> Result<()> {
    let world = World::start().await?;
    let task = begin(&world, "Refund", json!({})).await?;
    let (id, lease) = (&task.id, &task.lease);
    let step = format!(
        "select devart.begin_step('{id}', '{lease}', 'refund', effect => 'once');
         select devart.complete_step('{id}', '{lease}', 'refund', '1')"
    );
    world.sql(&step).await?;
    task.complete("done").await?;
    let again = turn("Refund", json!({"replaces": id}));
    refused(
        world.app.post("/api/tasks", again).await?,
        409,
        "would be repeated",
    );
    Ok(())
}

#[tokio::test]
async fn a_call_whose_tool_added_an_argument_appears_once() -> Result<()> {
    let world = World::start().await?;
    let task = begin(&world, "Refund", json!({})).await?;
    let chunk = json!({
        "type": "tool-input-available", "toolCallId": "c1", "toolName": "refund", "input": {},
    });
    task.write(0, json!([{"chunk": chunk}])).await?;
    finish(&task, &task.ok("/tool-calls", refund(1)).await?).await?;
    task.complete("done").await?;
    let next = begin(&world, "Thanks", json!({})).await?;
    let earlier = next.ok("/transcripts", json!({})).await?["items"][0].take();
    let calls = json!({"items": earlier["tool_calls"]});
    assert_eq!(column(&calls, "call_id"), json!(["c1"]));
    Ok(())
}
