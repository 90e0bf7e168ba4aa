//! A page that follows changes of tables, without its library: it says and hears what is on the wire.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use futures::{SinkExt, StreamExt};
use serde_json::{Value, json};
use tokio::net::TcpStream;
use tokio_tungstenite::tungstenite::client::IntoClientRequest;
use tokio_tungstenite::tungstenite::http::{HeaderName, HeaderValue};
use tokio_tungstenite::tungstenite::{Error, Message};
use tokio_tungstenite::{WebSocketStream, client_async};

/// The key of pages that are no token.
pub const KEY: &str = "sb_publishable_tests";

const TIMEOUT: Duration = Duration::from_secs(60);

/// Supabase's clients send heartbeats at this interval. The service closes silent connections.
const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(25);
const HEARTBEAT: &str = r#"[null,"keepalive","phoenix","heartbeat",{}]"#;
const HEARTBEAT_REPLY: &str = r#"[null,"keepalive","#;

/// A page with one connection.
pub struct Page {
    socket: WebSocketStream<TcpStream>,
    said: u32,
    heartbeat_at: Instant,
}

/// Something that a page hears: join, reference, topic, event and payload.
#[derive(Debug, Clone)]
pub struct Heard {
    pub join_ref: Value,
    pub reference: Value,
    pub topic: String,
    pub event: String,
    pub payload: Value,
}

impl Page {
    /// Connects to the service at `127.0.0.1:port`.
    ///
    /// # Errors
    /// When it is not let in.
    pub async fn open(address: &str) -> Result<Self> {
        let path = format!("apikey={KEY}&vsn=2.0.0");
        let opened = Self::open_with(address, &path, &[]).await?;
        opened.map_err(|(status, reason)| anyhow::anyhow!("{status}: {reason}"))
    }

    /// Connects with these parameters and headers; gives status and body of a refusal.
    ///
    /// # Errors
    /// When nobody answers.
    pub async fn open_with(
        address: &str,
        parameters: &str,
        headers: &[(&'static str, &str)],
    ) -> Result<Result<Self, (u16, String)>> {
        let url = format!("ws://{address}/realtime/v1/websocket?{parameters}");
        let mut request = url.into_client_request()?;
        for (name, value) in headers {
            let value = HeaderValue::from_str(value)?;
            request
                .headers_mut()
                .insert(HeaderName::from_static(name), value);
        }
        let stream = TcpStream::connect(address).await?;
        stream.set_nodelay(true)?;
        match client_async(request, stream).await {
            Ok((socket, _)) => Ok(Ok(Self {
                socket,
                said: 0,
                heartbeat_at: Instant::now() + HEARTBEAT_INTERVAL,
            })),
            Err(Error::Http(answer)) => {
                let body = answer.body().clone().unwrap_or_default();
                let text = String::from_utf8_lossy(&body).into_owned();
                Ok(Err((answer.status().as_u16(), text)))
            }
            Err(error) => Err(error.into()),
        }
    }

    /// Says something, and gives its reference.
    ///
    /// # Errors
    /// When the connection is gone.
    pub async fn say(&mut self, topic: &str, event: &str, payload: Value) -> Result<String> {
        self.said += 1;
        let reference = self.said.to_string();
        let join_ref = (event == "phx_join").then_some(&reference);
        let message = json!([join_ref, reference, topic, event, payload]);
        self.say_text(&message.to_string()).await?;
        Ok(reference)
    }

    /// Says this.
    ///
    /// # Errors
    /// When the connection is gone.
    pub async fn say_text(&mut self, text: &str) -> Result<()> {
        Ok(self.socket.send(Message::text(text)).await?)
    }

    /// The next text. Sends a heartbeat first if one is due, and skips its reply.
    ///
    /// # Errors
    /// When the connection ends, or nothing comes.
    pub async fn hear_text(&mut self) -> Result<String> {
        if self.heartbeat_at <= Instant::now() {
            self.heartbeat_at = Instant::now() + HEARTBEAT_INTERVAL;
            // If the connection has ended, reading reports that after the buffered messages.
            let _ = self.say_text(HEARTBEAT).await;
        }
        loop {
            let next = tokio::time::timeout(TIMEOUT, self.socket.next()).await;
            match next.context("nothing is heard")?.context("it ended")?? {
                Message::Text(text) if text.starts_with(HEARTBEAT_REPLY) => {}
                Message::Text(text) => return Ok(text.to_string()),
                Message::Close(frame) => bail!("it was closed: {frame:?}"),
                _ => {}
            }
        }
    }

    /// The next message.
    ///
    /// # Errors
    /// As [`Self::hear_text`].
    pub async fn hear(&mut self) -> Result<Heard> {
        let text = self.hear_text().await?;
        let (join_ref, reference, topic, event, payload) = serde_json::from_str(&text)?;
        Ok(Heard {
            join_ref,
            reference,
            topic,
            event,
            payload,
        })
    }

    /// The next message of this event; passes over others.
    ///
    /// # Errors
    /// As [`Self::hear_text`].
    pub async fn hear_of(&mut self, event: &str) -> Result<Heard> {
        loop {
            let heard = self.hear().await?;
            if heard.event == event {
                return Ok(heard);
            }
        }
    }

    /// What is answered to a message.
    ///
    /// # Errors
    /// As [`Self::hear_text`].
    pub async fn answer(&mut self, reference: &str) -> Result<Value> {
        loop {
            let heard = self.hear_of("phx_reply").await?;
            if heard.reference == reference {
                return Ok(heard.payload);
            }
        }
    }

    /// Joins a channel with these entries of `postgres_changes`; gives the answer.
    ///
    /// # Errors
    /// As [`Self::hear_text`].
    pub async fn join(&mut self, name: &str, token: &str, changes: &Value) -> Result<Value> {
        let payload = json!({
            "config": {"postgres_changes": changes, "private": false}, "access_token": token,
        });
        let topic = format!("realtime:{name}");
        let reference = self.say(&topic, "phx_join", payload).await?;
        self.answer(&reference).await
    }

    /// Joins a channel and waits until changes are told there.
    ///
    /// # Errors
    /// When it is not let in, or something about the changes is wrong.
    pub async fn follow(&mut self, name: &str, token: &str, changes: &Value) -> Result<()> {
        let answer = self.join(name, token, changes).await?;
        ensure!(answer["status"] == "ok", "{answer}");
        let said = self.hear_of("system").await?.payload;
        ensure!(said["status"] == "ok", "{said}");
        Ok(())
    }

    /// What is said about the next change.
    ///
    /// # Errors
    /// As [`Self::hear_text`].
    pub async fn change(&mut self) -> Result<Value> {
        let mut heard = self.hear_of("postgres_changes").await?;
        Ok(heard.payload["data"].take())
    }
}
