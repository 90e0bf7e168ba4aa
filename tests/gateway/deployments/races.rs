//! Deployments under load.

use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;
use tokio_util::task::AbortOnDropHandle;

use super::*;

/// Forwards connections until `death`, then cuts them and each new one. It keeps its port, which
/// another test could otherwise take.
async fn forward(listener: TcpListener, address: String, death: CancellationToken) {
    let mut connections = JoinSet::new();
    while let Ok((mut client, _)) = listener.accept().await {
        let address = address.clone();
        connections.spawn(death.clone().run_until_cancelled_owned(async move {
            let mut server = TcpStream::connect(address).await?;
            tokio::io::copy_bidirectional(&mut client, &mut server).await
        }));
    }
}

async fn make_calls(client: Http, count: usize) -> Result<()> {
    for number in 0..count {
        let route = ROUTES[number % ROUTES.len()];
        let body = with(request(route, "Hi"), json!({"stream": number % 2 == 1}));
        client.post(route, body).await?.expect(200);
    }
    Ok(())
}

#[tokio::test]
async fn no_client_sees_an_error_when_one_of_two_deployments_dies() -> Result<()> {
    let (second, death) = (MockProvider::start(0).await?, CancellationToken::new());
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let url = format!("http://{}", listener.local_addr()?);
    let address = second.url.replace("http://", "");
    let _forwarding =
        AbortOnDropHandle::new(tokio::spawn(forward(listener, address, death.clone())));
    let world = with_second(&url).await?;
    let replica = [("GATEWAY_PROVIDER_SECOND_URL", url.as_str())];
    let replica = Gateway::start_with(&world.db, &world.provider.url, &replica).await?;
    let clients = || {
        let gateways = [&world.gateway, &replica].into_iter().cycle().take(16);
        gateways.map(|it| it.http.with_token(&world.agent.key))
    };
    futures::future::try_join_all(clients().map(|it| make_calls(it, 6))).await?;
    let served = second.served();
    assert!(served.calls > 0 && world.provider.served().calls > 0);

    // It stops responding first, so that calls are surely in flight when it dies.
    world.sql("update devart.model_deployments set upstream = 'mock:delay=60000' where provider = 'second'").await?;
    let load = futures::future::try_join_all(clients().map(async |client| {
        while !death.is_cancelled() {
            chat(&client, "Hi").await?.expect(200);
        }
        make_calls(client, 12).await
    }));
    let kill = async {
        eventually("calls are in flight", async || {
            (second.served().calls >= served.calls + 8).then_some(())
        })
        .await;
        death.cancel();
    };
    futures::future::join(load, kill).await.0?;

    let calls = world.calls().await;
    let moved = calls.iter().filter(|it| it["outcome"] == "provider_error");
    assert!(moved.count() >= 8);
    let before_death = Decimal::new((served.input_tokens + 4 * served.output_tokens) as i64, 6);
    assert_eq!(world.spent().await?, world.served_usd() + before_death);
    assert!(!is_deferred(&world).await?);
    Ok(())
}
