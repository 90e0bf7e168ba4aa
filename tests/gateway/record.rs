//! The record of calls: what the API shows, how large it is, and how long it is kept.

use anyhow::Result;
use serde_json::json;

use super::*;
use crate::support::api::Api;
use crate::support::run_sql;

async fn stored_rows(world: &World) -> Result<[i64; 3]> {
    let counts: (i64, i64, i64) = sqlx::query_as(
        "select (select count(*) from devart.model_calls),
                (select count(*) from devart_private.model_bodies),
                (select count(*) from devart_private.model_messages)",
    )
    .fetch_one(&world.db.owner)
    .await?;
    Ok(counts.into())
}

#[tokio::test]
async fn the_api_shows_a_call_with_its_request_and_response() -> Result<()> {
    let world = World::start().await?;
    let api = Api::start(&world.db).await?;
    let viewer = api.client(world.db.person("viewer").await?);
    let (claim, client) = world.task().await?;
    let tools = json!({"tools": [], "system": "Be brief \u{0} \u{1F600}", "temperature": 0.5});
    let mut body = with(streamed(MESSAGES, "Hi"), tools);
    client.post(MESSAGES, body.clone()).await?;
    let next = json!({"role": "user", "content": "mock:say=Bye"});
    body["messages"]
        .as_array_mut()
        .context("messages")?
        .push(next);
    let answer = client.post(MESSAGES, body.clone()).await?;
    let plain = json!({"model": "smart", "input": "Hi"});
    let other = world.client.post(RESPONSES, plain.clone()).await?;

    let path = |answer: &Answer| format!("/api/model-calls/{}", answer.header("x-devart-call-id"));
    let call = viewer.get(&path(&answer)).await?.expect(200);
    assert_eq!(call["request"], body);
    assert_eq!(call["known_messages"], 1);
    assert_eq!(
        call["response"]["content"],
        json!([{"type": "text", "text": "Bye"}])
    );
    assert_eq!(
        [&call["task_id"], &call["attempt"]],
        [&json!(claim.task_id), &json!(1)]
    );
    assert_eq!(call["usage"]["output_token"], 1);
    assert!(
        call["first_byte_ms"].is_u64() && call["duration_ms"].is_u64(),
        "{call}"
    );
    assert_eq!(
        viewer.get(&path(&other)).await?.expect(200)["request"],
        plain
    );
    for (filter, count) in [
        (format!("task_id={}", claim.task_id), 2),
        (format!("service_id={}&outcome=succeeded", world.smart), 3),
        ("outcome=refused".to_owned(), 0),
        ("until=2020-01-01T00:00:00Z".to_owned(), 0),
    ] {
        let page = viewer
            .get(&format!("/api/model-calls?{filter}"))
            .await?
            .expect(200);
        assert_eq!(
            page["items"].as_array().map(Vec::len),
            Some(count),
            "{filter}"
        );
    }
    let stranger = api.agent(&world.db.agent(&[]).await?);
    stranger.get(&path(&answer)).await?.problem(404);
    Ok(())
}

#[tokio::test]
async fn a_conversation_of_200_turns_takes_at_most_three_times_its_final_size() -> Result<()> {
    let world = World::start().await?;
    let (_, client) = world.task().await?;
    // Random, so that compression does not help.
    let text = |words: usize| {
        (0..words)
            .map(|_| format!("{} ", Uuid::new_v4()))
            .collect::<String>()
    };
    let tools = json!([{"type": "function", "function": {"name": "f", "description": text(200)}}]);
    let mut body = json!({"model": "smart", "tools": tools, "messages": []});
    for _ in 0..200 {
        let content = format!("{} mock:say={}", text(15), text(8));
        let messages = body["messages"].as_array_mut().context("messages")?;
        messages.push(json!({"role": "user", "content": content}));
        let reply =
            client.post(CHAT, body.clone()).await?.expect(200)["choices"][0]["message"].take();
        body["messages"]
            .as_array_mut()
            .context("messages")?
            .push(reply);
        // When another test drops a database, every session forgets the page that it was filling.
        // Vacuum records the free space there, so that it is used again.
        sqlx::raw_sql("vacuum devart_private.model_messages, devart_private.model_bodies")
            .execute(&world.db.owner)
            .await?;
    }
    let stored: i64 = sqlx::query_scalar(
        "select pg_total_relation_size('devart_private.model_messages')
              + pg_total_relation_size('devart_private.model_bodies')",
    )
    .fetch_one(&world.db.owner)
    .await?;
    let size = body.to_string().len() as i64;
    assert!(
        size < stored && stored <= 3 * size,
        "{stored} bytes for {size}"
    );
    Ok(())
}

#[tokio::test]
async fn with_recording_off_no_body_is_stored_and_nothing_is_replayed() -> Result<()> {
    let world = World::start().await?;
    world.db.set("record_model_bodies", json!(false)).await?;
    let (claim, client) = world.task().await?;
    chat(&client, "Hi").await?.expect(200);
    chat(&world.after_crash(&claim).await?.1, "Hi")
        .await?
        .expect(200);
    assert_eq!(stored_rows(&world).await?, [2, 0, 0]);
    assert_eq!(world.provider.served().calls, 2);
    Ok(())
}

#[tokio::test]
async fn deleting_a_task_deletes_its_bodies() -> Result<()> {
    let world = World::start().await?;
    let (claim, client) = world.task().await?;
    chat(&client, "Hi").await?.expect(200);
    chat(&world.client, "Hi").await?.expect(200);
    queue::complete(&world.db.owner, &claim).await?;
    sqlx::query("select devart.delete_task($1)")
        .bind(claim.task_id)
        .execute(&world.db.owner)
        .await?;
    assert_eq!(stored_rows(&world).await?, [2, 1, 2]);
    Ok(())
}

#[tokio::test]
async fn bodies_are_kept_for_30_days_and_calls_as_long_as_tasks() -> Result<()> {
    let world = World::start().await?;
    world.db.maintain().await?;
    let old_calls = "
        update devart_private.maintenance set steady_since = now() - interval '2 days';
        insert into devart.model_calls (
            id, agent_id, service_id, model_asked, model_used, route, streamed, outcome, created_at)
        select devart_private.first_id_at(at), gen_random_uuid(), gen_random_uuid(), 'm', 'm',
            'chat', false, 'succeeded', at
        from unnest('{29,32,91}'::int[]) days, lateral (select now() - days * interval '1 day') t (at);
        insert into devart_private.model_bodies (call_id, day, known_messages)
        select id, created_at at time zone 'UTC', 0 from devart.model_calls;
        insert into devart_private.model_messages (day, owner_id, digest, content)
        select created_at at time zone 'UTC', agent_id, id, '1' from devart.model_calls";
    run_sql(&mut world.db.session().await?, old_calls.to_owned()).await?;
    world.db.maintain().await?;
    assert_eq!(stored_rows(&world).await?, [2, 1, 1]);
    Ok(())
}

#[tokio::test]
async fn vectors_are_stored_only_for_a_task() -> Result<()> {
    let world = World::start().await?;
    let (route, body) = ("/v1/embeddings", json!({"model": "smart", "input": "Hi"}));
    let mut served = world.client.post(route, body.clone()).await?.expect(200);
    assert!(served["data"][0]["embedding"][0].is_number(), "{served}");
    served["data"][0]["embedding"] = json!([]);
    assert_eq!(stored(&world).await?, (body.clone(), served));

    let (claim, client) = world.task().await?;
    let first = client.post(route, body.clone()).await?;
    let (_, client) = world.after_crash(&claim).await?;
    let replayed = client.post(route, body).await?;
    assert_eq!(replayed.header("x-devart-replayed"), "true");
    assert_eq!(replayed.text, first.text);
    Ok(())
}
