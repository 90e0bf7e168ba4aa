//! Calls whose client leaves, whose provider is slow to begin, or whose admission is lost.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio_util::task::AbortOnDropHandle;

use super::*;
use crate::support::budget::{amount, usd};
use crate::support::gateway::create_key;

#[tokio::test]
async fn an_interrupted_turn_is_estimated_from_the_cache_hits_of_the_turn_before() -> Result<()> {
    let world = World::start().await?;
    world
        .model(
            "smart",
            json!({"input_price": 3, "cached_input_price": 0.3}),
        )
        .await?;
    let key = create_key(&world.db, world.db.person("admin").await?, "'laptop'").await?;
    let client = world.gateway.http.with_token(&key);
    let history = "word ".repeat(120_000);
    chat(&client, &format!("{history} mock:cached=142500"))
        .await?
        .expect(200);
    for (opening, least, most) in [("", "0.064", "0.07"), ("Another chat.", "0.6", "0.61")] {
        let text = format!("{opening}{history} mock:tokens=5000 mock:delay=50");
        drop(open_stream(&client, CHAT, &text).await?);
        let call = world.last_call().await;
        assert_eq!(call["outcome"], "disconnected");
        assert!(
            (usd(least)..usd(most)).contains(&amount(&call, "cost_usd")),
            "{call}"
        );
    }
    Ok(())
}

#[tokio::test]
async fn stored_context_counts_only_for_the_turn_that_continues_it() -> Result<()> {
    let world = World::start().await?;
    let shared = json!({"instructions": "word ".repeat(1000)});
    world
        .provider
        .respond_once(json!({"id": "resp_1", "usage": {"input_tokens": 100_000}}).to_string());
    world
        .client
        .post(RESPONSES, with(request(RESPONSES, "Hi"), shared.clone()))
        .await?
        .expect(200);
    for (previous, tokens) in [(None, 1000..2000), (Some("resp_1"), 101_000..102_000)] {
        let body = with(
            streamed(RESPONSES, "mock:tokens=5000 mock:delay=50"),
            shared.clone(),
        );
        let body = with(body, json!({"previous_response_id": previous}));
        drop(
            world
                .client
                .request(Method::POST, RESPONSES)
                .json(&body)
                .send()
                .await?,
        );
        let call = world.last_call().await;
        assert!(
            call["usage"]["input_token"]
                .as_u64()
                .is_some_and(|it| tokens.contains(&it)),
            "{call}"
        );
    }
    Ok(())
}

#[tokio::test]
async fn a_call_that_is_not_streamed_is_charged_as_served_after_its_client_leaves() -> Result<()> {
    let world = World::start().await?;
    tokio::select! {
        _ = chat(&world.client, "mock:tokens=2000 mock:delay=1") => (),
        () = eventually("it is sent", async || world.provider.latest().map(drop)) => (),
    }
    assert_eq!(world.last_call().await["usage"]["output_token"], 2000);
    assert_eq!(world.spent().await?, world.served_usd());
    Ok(())
}

#[tokio::test]
async fn keep_alive_comments_reach_the_client_before_the_first_event() -> Result<()> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let url = format!("http://{}", listener.local_addr()?);
    let world = World::start_with(&[("GATEWAY_PROVIDER_MOCK_URL", &url)]).await?;
    let provider = async {
        let (mut socket, _) = listener.accept().await?;
        socket.read_u8().await?;
        socket
            .write_all(b"HTTP/1.1 200 OK\r\ncontent-type: text/event-stream\r\n\r\n")
            .await?;
        // Less than the gateway would wait for an event.
        for _ in 0..14 {
            socket.write_all(b": processing\n\n").await?;
            tokio::time::sleep(std::time::Duration::from_secs(1)).await;
        }
        anyhow::bail!("the comments were held back")
    };
    tokio::select! {
        held_back = provider => held_back,
        stream = open_stream(&world.client, CHAT, "Hi") => stream.map(drop),
    }?;
    assert_eq!(world.calls().await.len(), 1);
    Ok(())
}

/// Forwards a connection to Postgres, and closes it in place of an admission while `loses` is set.
async fn lossy(mut client: TcpStream, port: u16, loses: Arc<AtomicBool>) -> Result<()> {
    let mut server = TcpStream::connect(("127.0.0.1", port)).await?;
    let (mut up, mut down) = (vec![0; 65_536], vec![0; 65_536]);
    loop {
        tokio::select! {
            read = client.read(&mut up) => {
                let read = &up[..read?];
                ensure!(!read.is_empty());
                server.write_all(read).await?;
            }
            read = server.read(&mut down) => {
                let read = &down[..read?];
                let admits = String::from_utf8_lossy(read).contains("\"admitted\"");
                ensure!(!(read.is_empty() || admits && loses.load(Ordering::SeqCst)));
                client.write_all(read).await?;
            }
        }
    }
}

#[tokio::test]
async fn calls_whose_admission_was_lost_at_commit_are_released() -> Result<()> {
    let world = World::start().await?;
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let mut url: reqwest::Url = world.db.gateway_url().parse()?;
    let port = url.port().context("a port")?;
    url.set_port(Some(listener.local_addr()?.port()))
        .expect("a host");
    let loses = Arc::new(AtomicBool::new(true));
    let shared = Arc::clone(&loses);
    let _proxy = AbortOnDropHandle::new(tokio::spawn(async move {
        while let Ok((client, _)) = listener.accept().await {
            tokio::spawn(lossy(client, port, Arc::clone(&shared)));
        }
    }));
    let gateway = Gateway::start_at(url.as_str(), &world.provider.url, &[]).await?;
    let client = gateway.http.with_token(&world.agent.key);
    for answer in futures::future::try_join_all((0..8).map(|_| chat(&client, "Hi"))).await? {
        answer.expect(503);
    }
    // As after a long outage.
    world
        .sql(
            "select devart_private.presume_holds(array(
        select id from devart.holds where status = 'HELD' limit 1 for update))",
        )
        .await?;
    loses.store(false, Ordering::SeqCst);
    chat(&client, "Hi").await?.expect(200);
    eventually("all eight are released", async || {
        let calls = world.calls().await;
        (calls.iter().filter(|it| it["outcome"] == "refused").count() == 8).then_some(())
    })
    .await;
    assert_eq!(world.provider.served().calls, 1);
    assert_eq!(world.spent().await?, world.served_usd());
    Ok(())
}
