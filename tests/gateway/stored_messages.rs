//! Long conversations, whose messages are stored once and sent to the database once.

use super::*;

const TEXTS: &str = "select count(*) from devart_private.model_messages where content ~ 'Number'";

/// Large enough for the gateway to ask which of its parts are missing.
fn conversation(system: &str, numbers: std::ops::Range<usize>, last: &str) -> Value {
    let texts = numbers.map(|it| format!("Number {it}. {}", "é".repeat(500)));
    let mut messages = vec![json!({"role": "system", "content": system})];
    messages.extend(
        texts
            .chain([last.to_owned()])
            .map(|it| json!({"role": "user", "content": it})),
    );
    json!({"model": "smart", "messages": messages})
}

impl World {
    async fn number(&self, query: &'static str) -> Result<i64> {
        Ok(sqlx::query_scalar(query).fetch_one(&self.db.owner).await?)
    }

    async fn requests(&self) -> Result<Vec<Value>> {
        let all = "select b.request from devart.model_calls c, devart.model_call_bodies(c.id) b
                   order by c.created_at";
        Ok(sqlx::query_scalar(all).fetch_all(&self.db.owner).await?)
    }

    async fn continue_erasures(&self) -> Result<()> {
        self.sql("select devart_private.continue_erasures() from generate_series(1, 100)")
            .await
    }
}

#[tokio::test]
async fn a_message_is_stored_once_wherever_it_stands_and_is_found() -> Result<()> {
    let world = World::start().await?;
    let requests = [
        conversation("It is 9:00", 0..200, "Go"),
        conversation("It is 9:00", 0..230, "Go"),
        conversation("It is 9:01", 0..240, "Go"),
        conversation("It is 9:01", 201..241, "Go"),
    ];
    for request in &requests {
        world.client.post(CHAT, request.clone()).await?.expect(200);
    }
    assert_eq!(world.requests().await?, requests);
    assert_eq!(world.number(TEXTS).await?, 241);
    let known = "select known_messages from devart_private.model_bodies order by call_id";
    let known: Vec<i32> = sqlx::query_scalar(known).fetch_all(&world.db.owner).await?;
    assert_eq!(known, [0, 201, 0, 40]);
    let found = "select count(*)
        from devart.search_model_calls('Number 100.', array(select id from devart.model_calls))";
    assert_eq!(world.number(found).await?, 3);
    Ok(())
}

#[tokio::test]
async fn the_turns_of_a_conversation_share_messages_until_the_last_is_deleted() -> Result<()> {
    let world = World::start().await?;
    let requests = [0..60, 20..90].map(|it| conversation("Be brief", it, "Go"));
    for request in &requests {
        world
            .sql("select devart.create_task('turn', conversation => 'c')")
            .await?;
        let (claim, client) = world.claim().await?;
        client.post(CHAT, request.clone()).await?.expect(200);
        queue::complete(&world.db.owner, &claim).await?;
    }
    assert_eq!(world.number(TEXTS).await?, 90);
    for (texts, kept) in [(70, &requests[1..]), (0, &[])] {
        world
            .sql("select devart.delete_task((select id from devart.tasks order by id limit 1))")
            .await?;
        world.db.maintain().await?;
        assert_eq!(world.number(TEXTS).await?, texts);
        assert_eq!(world.requests().await?, kept);
    }
    assert_eq!(
        world
            .number("select count(*) from devart_private.model_messages")
            .await?,
        0
    );
    Ok(())
}

#[tokio::test]
async fn messages_that_are_deleted_before_the_settlement_are_sent_again() -> Result<()> {
    let world = World::start().await?;
    let request = conversation("Be brief", 0..60, "Go");
    world.client.post(CHAT, request.clone()).await?.expect(200);
    let mut deletion = world.db.owner.begin().await?;
    sqlx::raw_sql(
        "lock table devart_private.erased_messages in share mode;
         delete from devart_private.model_bodies; delete from devart_private.model_messages",
    )
    .execute(&mut *deletion)
    .await?;
    let commit = async {
        let waiting = "select count(*) from pg_stat_activity
                       where datname = current_database() and wait_event = 'relation'";
        eventually("the settlement waits", async || {
            world.number(waiting).await.ok().filter(|it| *it > 0)
        })
        .await;
        Ok(deletion.commit().await?)
    };
    let (answer, ()) = tokio::try_join!(world.client.post(CHAT, request.clone()), commit)?;
    answer.expect(200);
    assert_eq!(world.requests().await?, [request]);
    assert_eq!(world.spent().await?, world.served_usd());
    Ok(())
}

#[tokio::test]
async fn erasing_a_short_message_spares_other_conversations_that_have_it() -> Result<()> {
    let world = World::start().await?;
    let erased = conversation("Be brief", 0..60, "Yes");
    let mut next = erased.clone();
    let more = (0..60).map(|it| json!({"role": "user", "content": format!("Number {it} again")}));
    next["messages"]
        .as_array_mut()
        .context("messages")?
        .extend(more);
    let other = conversation("Be brief", 30..70, "Yes");
    for request in [erased, next, other.clone()] {
        world.client.post(CHAT, request).await?.expect(200);
    }
    world
        .sql("select devart.erase(call => min(id::text)) from devart.model_calls")
        .await?;
    world.continue_erasures().await?;
    assert_eq!(world.requests().await?, [other]);
    assert_eq!(world.number(TEXTS).await?, 40);
    Ok(())
}

#[tokio::test]
async fn an_erasure_waits_for_the_messages_of_a_deleted_task() -> Result<()> {
    let world = World::start().await?;
    world
        .sql("select devart.create_task('turn', conversation => 'c')")
        .await?;
    let (claim, client) = world.claim().await?;
    chat(&client, "Number 1").await?.expect(200);
    queue::complete(&world.db.owner, &claim).await?;
    world
        .sql("select devart.delete_task(id) from devart.tasks")
        .await?;
    world
        .sql("select devart.erase(task => task_id::text) from devart.model_calls")
        .await?;
    world.continue_erasures().await?;
    let finished = "select count(finished_at) from devart_private.erasures";
    assert_eq!(world.number(finished).await?, 0);
    eventually("the erasure ends", async || {
        world.db.maintain().await.ok()?;
        world.number(finished).await.ok().filter(|it| *it == 1)
    })
    .await;
    assert_eq!(world.number(TEXTS).await?, 0);
    Ok(())
}

#[tokio::test]
async fn a_call_whose_task_was_deleted_meanwhile_stores_nothing() -> Result<()> {
    let world = World::start().await?;
    let (_, client) = world.task().await?;
    let stream = open_stream(&client, CHAT, "Number 1 mock:tokens=1000 mock:delay=200").await?;
    world
        .sql("select devart.cancel_task(id), devart.delete_task(id) from devart.tasks")
        .await?;
    drop(stream);
    assert_eq!(world.last_call().await["outcome"], "disconnected");
    assert_eq!(world.number(TEXTS).await?, 0);
    Ok(())
}
