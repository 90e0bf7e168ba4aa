//! The text of long conversations, and a provider that streams it as OpenAI does.

use std::convert::Infallible;
use std::sync::{Arc, Mutex};

use anyhow::Result;
use axum::Router;
use axum::body::{Body, Bytes};
use axum::extract::DefaultBodyLimit;
use axum::serve::ListenerExt;
use futures::StreamExt;
use serde_json::{Value, json};
use tokio::task::JoinHandle;

/// The words of devart's guides. In random order, they compress a little worse than prose.
pub struct Words(Vec<String>);

impl Words {
    pub fn read() -> Result<Self> {
        let mut words = Vec::new();
        for entry in std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/guides"))? {
            let text = std::fs::read_to_string(entry?.path()).unwrap_or_default();
            let ascii = text
                .split_inclusive(' ')
                .filter(|it| it.is_ascii() && *it != " ");
            words.extend(ascii.map(str::to_owned));
        }
        Ok(Self(words))
    }

    pub fn text(&self, bytes: usize) -> String {
        let mut text = String::new();
        while text.len() < bytes {
            text.push_str(&self.0[rand::random_range(0..self.0.len())]);
        }
        text.truncate(bytes);
        text
    }

    /// About 40 kB.
    pub fn tools(&self) -> Value {
        let field = || json!({"type": "string", "description": self.text(90)});
        let tool = |number| {
            let fields = json!({"id": field(), "query": field(), "sort": field()});
            json!({"type": "function", "function": {
                "name": format!("tool_{number}"), "description": self.text(450),
                "parameters": {"type": "object", "properties": fields, "required": ["id"]},
            }})
        };
        (0..40).map(tool).collect()
    }
}

/// Replies to each request with the events that were prepared last.
pub struct Provider {
    pub url: String,
    next: Arc<Mutex<Vec<String>>>,
    server: JoinHandle<std::io::Result<()>>,
}

impl Provider {
    pub async fn start() -> Result<Self> {
        let next = Arc::<Mutex<Vec<String>>>::default();
        let prepared = Arc::clone(&next);
        let reply = async move |_request: Bytes| {
            let events = std::mem::take(&mut *prepared.lock().expect("no panic"));
            let events = futures::stream::iter(events).map(Ok::<_, Infallible>);
            (
                [("content-type", "text/event-stream")],
                Body::from_stream(events),
            )
        };
        let routes = Router::new()
            .fallback(reply)
            .layer(DefaultBodyLimit::disable());
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await?;
        let url = format!("http://{}", listener.local_addr()?);
        let listener = listener.tap_io(|stream| drop(stream.set_nodelay(true)));
        let server = tokio::spawn(axum::serve(listener, routes).into_future());
        Ok(Self { url, next, server })
    }

    /// Four bytes go into each event.
    pub fn prepare(&self, text: &str) {
        let id: u128 = rand::random();
        let event = |choices: &str, usage: &str| {
            let padding = rand::random::<u64>() >> rand::random_range(0..60);
            format!(
                "data: {{\"id\":\"chatcmpl-{id:x}\",\"object\":\"chat.completion.chunk\",\
                 \"created\":1790000000,\"model\":\"gpt-4o\",\"choices\":[{choices}],\
                 \"usage\":{usage},\"obfuscation\":\"{padding:x}\"}}\n\n"
            )
        };
        let choice = |delta: Value, reason: &str| {
            let choice = format!(
                r#"{{"index":0,"delta":{delta},"logprobs":null,"finish_reason":{reason}}}"#
            );
            event(&choice, "null")
        };
        let mut events = vec![choice(json!({"role": "assistant", "content": ""}), "null")];
        let pieces = text.as_bytes().chunks(4).map(String::from_utf8_lossy);
        events.extend(pieces.map(|piece| choice(json!({"content": piece}), "null")));
        events.extend([
            choice(json!({}), "\"stop\""),
            event(
                "",
                r#"{"prompt_tokens":70000,"completion_tokens":500,"total_tokens":70500}"#,
            ),
            "data: [DONE]\n\n".to_owned(),
        ]);
        *self.next.lock().expect("no panic") = events;
    }
}

impl Drop for Provider {
    fn drop(&mut self) {
        self.server.abort();
    }
}
