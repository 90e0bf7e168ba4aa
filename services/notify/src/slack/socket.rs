//! The Socket Mode connection. Slack sends each envelope to one of an app's connections, so
//! replicas need no coordination.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, anyhow, ensure};
use devart_kit::http_client;
use devart_kit::reconnect::Pauses;
use futures::stream::FuturesUnordered;
use futures::{SinkExt, StreamExt};
use reqwest::{StatusCode, Upgraded};
use serde_json::{Value, json};
use tokio::time::{sleep, timeout};
use tokio_tungstenite::WebSocketStream;
use tokio_tungstenite::tungstenite::Message;
use tokio_tungstenite::tungstenite::handshake::client::generate_key;
use tokio_tungstenite::tungstenite::protocol::Role;

use super::api::Api;
use super::interactions::Interactions;

/// The timeout for connecting, for silence before a ping, and for the response to that ping.
const TIMEOUT: Duration = Duration::from_secs(20);

/// Stays connected until it is dropped.
pub async fn run(interactions: Interactions) {
    let mut pauses = Pauses::new(Duration::from_millis(100), Duration::from_secs(60));
    loop {
        let began = Instant::now();
        if let Err(error) = listen(&interactions).await {
            tracing::warn!("no Socket Mode connection to Slack, reconnecting: {error:#}");
        }
        sleep(pauses.after(began.elapsed())).await;
    }
}

/// Upgrades a request of the shared HTTP client, so that TLS is configured in one place.
async fn connect(api: &Api) -> Result<WebSocketStream<Upgraded>> {
    let url = api.socket_url().await?.replacen("ws", "http", 1);
    let client = http_client::toward(&url)?.build()?;
    let request = client
        .get(&url)
        .header("connection", "Upgrade")
        .header("upgrade", "websocket")
        .header("sec-websocket-version", "13")
        .header("sec-websocket-key", generate_key());
    let response = request.send().await.map_err(reqwest::Error::without_url);
    let response = response.map_err(|error| anyhow!(http_client::root_cause(&error)))?;
    let status = response.status();
    ensure!(
        status == StatusCode::SWITCHING_PROTOCOLS,
        "Slack responded with {status}"
    );
    let stream = response.upgrade().await?;
    Ok(WebSocketStream::from_raw_socket(stream, Role::Client, None).await)
}

/// Serves one connection, until Slack asks to replace it.
async fn listen(interactions: &Interactions) -> Result<()> {
    let connected = timeout(TIMEOUT, connect(&interactions.api)).await;
    let mut socket = connected.context("connecting timed out")??;
    tracing::info!("connected to Slack");
    let mut acknowledgements = FuturesUnordered::new();
    let mut awaits_pong = false;
    loop {
        tokio::select! {
            message = socket.next() => {
                awaits_pong = false;
                let Message::Text(text) = message.context("Slack closed the connection")?? else {
                    continue;
                };
                let envelope: Value = serde_json::from_str(text.as_str()).unwrap_or_default();
                if envelope["type"] == "disconnect" {
                    break;
                } else if envelope["envelope_id"].is_string() {
                    acknowledgements.push(receive(interactions.clone(), envelope));
                }
            }
            Some(acknowledgement) = acknowledgements.next() => socket.send(acknowledgement).await?,
            () = sleep(TIMEOUT) => {
                ensure!(!awaits_pong, "Slack did not respond to a ping");
                awaits_pong = true;
                socket.send(Message::Ping(Default::default())).await?;
            }
        }
    }
    while let Some(acknowledgement) = acknowledgements.next().await {
        socket.send(acknowledgement).await?;
    }
    Ok(())
}

/// Returns the acknowledgement. Slack waits only three seconds for it, so votes run separately.
async fn receive(interactions: Interactions, envelope: Value) -> Message {
    let mut acknowledgement = json!({"envelope_id": envelope["envelope_id"]});
    if envelope["type"] == "slash_commands" {
        acknowledgement["payload"] = interactions.command(&envelope["payload"]).await;
    } else {
        tokio::spawn(async move {
            if let Err(error) = interactions.act(&envelope["payload"]).await {
                tracing::warn!("cannot handle a Slack user's action: {error:#}");
            }
        });
    }
    Message::text(acknowledgement.to_string())
}
