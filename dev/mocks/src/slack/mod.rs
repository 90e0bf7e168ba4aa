//! A mock of a Slack workspace with one app: its Web API, Socket Mode, and users who click.

mod limits;
mod web_api;

use std::collections::{HashMap, HashSet};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use axum::Router;
use axum::extract::ws::{Message, WebSocket, WebSocketUpgrade};
use axum::routing::{get, post};
use serde_json::{Value, json};
use tokio::net::TcpListener;
use tokio::sync::mpsc;
use tokio::task::JoinHandle;
use tokio::time::timeout;

use crate::server::lock;

pub const BOT_TOKEN: &str = "xoxb-of-the-mock";
pub const APP_TOKEN: &str = "xapp-of-the-mock";

/// The channels that the app was invited to.
pub const CHANNELS: [&str; 2] = ["C0123456789", "C0SUPPORT00"];

/// Detects a hang. Slack's own three seconds would fail on a busy machine.
const TIMEOUT: Duration = Duration::from_secs(60);

/// What users see.
#[derive(Debug, Clone, Default)]
pub struct Seen {
    /// Each as it was last updated.
    pub messages: Vec<Value>,
    pub ephemeral: Vec<Value>,
    pub dialogs: Vec<Value>,
}

#[derive(Default)]
struct Workspace {
    seen: Seen,
    socket_url: String,
    posted_at: HashMap<String, Instant>,
    triggers: HashSet<String>,
}

type Shared = Arc<Mutex<Workspace>>;

/// A running mock; it ends when dropped.
pub struct MockSlack {
    /// For `SLACK_API_URL`.
    pub url: String,
    shared: Shared,
    connections: mpsc::UnboundedReceiver<WebSocket>,
    socket: Option<WebSocket>,
    envelopes: u64,
    server: JoinHandle<()>,
}

impl MockSlack {
    pub async fn start() -> Result<Self> {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let address = listener.local_addr()?;
        let shared = Shared::default();
        lock(&shared).socket_url = format!("ws://{address}/link?ticket=ticket-of-the-mock");
        let (connected, connections) = mpsc::unbounded_channel::<WebSocket>();
        let link = move |upgrade: WebSocketUpgrade| async move {
            upgrade.on_upgrade(move |mut socket: WebSocket| async move {
                let _ = socket.send(Message::text(r#"{"type": "hello"}"#)).await;
                let _ = connected.send(socket);
            })
        };
        let router: Router = Router::new()
            .route("/api/{method}", post(web_api::call))
            .route("/link", get(link))
            .with_state(Arc::clone(&shared));
        let server = tokio::spawn(async move {
            let _ = axum::serve(listener, router).await;
        });
        Ok(Self {
            url: format!("http://{address}/api"),
            shared,
            connections,
            socket: None,
            envelopes: 0,
            server,
        })
    }

    pub fn seen(&self) -> Seen {
        lock(&self.shared).seen.clone()
    }

    /// Sends `/devart TEXT`, and returns the text of the reply.
    pub async fn command(&mut self, user: &str, text: &str) -> Result<String> {
        let payload = json!({"team_id": "T1", "user_id": user, "command": "/devart", "text": text});
        let reply = self.deliver("slash_commands", payload).await?;
        ensure!(limits::are_valid(&reply["blocks"]), "invalid_blocks");
        Ok(reply["text"].as_str().unwrap_or_default().to_owned())
    }

    pub async fn click(&mut self, user: &str, button: &Value) -> Result<()> {
        let trigger = format!("trigger-{}", self.envelopes);
        lock(&self.shared).triggers.insert(trigger.clone());
        let payload = json!({
            "type": "block_actions", "user": enterprise_user(user), "team": {"id": "T1"},
            "trigger_id": trigger, "actions": [button],
        });
        self.deliver("interactive", payload).await.map(drop)
    }

    /// Fills in the first field of a dialog, and submits it.
    pub async fn submit(&mut self, user: &str, dialog: &Value, text: &str) -> Result<()> {
        let field = &dialog["blocks"][0];
        let block = field["block_id"].as_str().context("a block_id")?;
        let action = field["element"]["action_id"]
            .as_str()
            .context("an action_id")?;
        let mut view = dialog.clone();
        view["state"]["values"][block][action] = json!({"type": "plain_text_input", "value": text});
        let payload = json!({
            "type": "view_submission", "user": enterprise_user(user), "team": {"id": "T1"},
            "view": view,
        });
        self.deliver("interactive", payload).await.map(drop)
    }

    /// Asks the app for a new connection, as Slack does every few hours.
    pub async fn refresh_connection(&mut self) -> Result<()> {
        let mut old = self.take_socket().await?;
        old.send(Message::text(
            r#"{"type": "disconnect", "reason": "refresh_requested"}"#,
        ))
        .await?;
        self.socket = Some(self.take_socket().await?);
        Ok(())
    }

    /// Closes the connection without warning.
    pub async fn drop_connection(&mut self) -> Result<()> {
        self.take_socket().await.map(drop)
    }

    /// The app's newest connection.
    async fn take_socket(&mut self) -> Result<WebSocket> {
        if let Some(socket) = self.connections.try_recv().ok().or(self.socket.take()) {
            return Ok(socket);
        }
        let connected = timeout(TIMEOUT, self.connections.recv()).await;
        connected.ok().flatten().context("the app did not connect")
    }

    /// Sends an envelope, and returns the payload of its acknowledgement.
    async fn deliver(&mut self, kind: &str, payload: Value) -> Result<Value> {
        self.envelopes += 1;
        let id = self.envelopes.to_string();
        let envelope = json!({"envelope_id": id, "type": kind, "payload": payload});
        let mut socket = self.take_socket().await?;
        socket.send(Message::text(envelope.to_string())).await?;
        loop {
            let received = timeout(TIMEOUT, socket.recv()).await.ok().flatten();
            if let Message::Text(text) = received.context("the app did not acknowledge")?? {
                let acknowledgement: Value = serde_json::from_str(text.as_str())?;
                ensure!(acknowledgement["envelope_id"] == id, "wrong envelope_id");
                self.socket = Some(socket);
                return Ok(acknowledgement["payload"].clone());
            }
        }
    }
}

/// In an Enterprise organization, a user's `team_id` is the organization's ID.
fn enterprise_user(id: &str) -> Value {
    json!({"id": id, "team_id": "E1"})
}

impl Drop for MockSlack {
    fn drop(&mut self) {
        self.server.abort();
    }
}
