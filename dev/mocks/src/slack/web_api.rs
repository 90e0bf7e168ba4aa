//! The methods of Slack's Web API that devart calls.

use std::time::{Duration, Instant};

use axum::Json;
use axum::extract::{Path, State};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse, Response};
use serde_json::{Value, json};

use super::limits::{are_valid, fits};
use super::{APP_TOKEN, BOT_TOKEN, CHANNELS, Shared, Workspace};
use crate::server::lock;

type Outcome = Result<Value, &'static str>;

pub(super) async fn call(
    State(shared): State<Shared>,
    Path(method): Path<String>,
    headers: HeaderMap,
    Json(body): Json<Value>,
) -> Response {
    let token = headers
        .get("authorization")
        .and_then(|it| it.to_str().ok()?.strip_prefix("Bearer "));
    let outcome = lock(&shared).call(token.unwrap_or_default(), &method, body);
    let body = Json(
        outcome
            .clone()
            .unwrap_or_else(|error| json!({"ok": false, "error": error})),
    );
    match outcome {
        Err("ratelimited") => {
            (StatusCode::TOO_MANY_REQUESTS, [("retry-after", "1")], body).into_response()
        }
        _ => body.into_response(),
    }
}

impl Workspace {
    fn call(&mut self, token: &str, method: &str, body: Value) -> Outcome {
        match (token, method) {
            (APP_TOKEN, "apps.connections.open") => Ok(json!({"ok": true, "url": self.socket_url})),
            (APP_TOKEN, _) | (BOT_TOKEN, "apps.connections.open") => Err("not_allowed_token_type"),
            (BOT_TOKEN, "chat.postMessage") => self.post(checked(body)?),
            (BOT_TOKEN, "chat.update") => self.update(checked(body)?),
            (BOT_TOKEN, "chat.postEphemeral") => {
                self.seen.ephemeral.push(checked(body)?);
                Ok(json!({"ok": true}))
            }
            (BOT_TOKEN, "views.open") => self.open_dialog(&body),
            (BOT_TOKEN, _) => Err("unknown_method"),
            _ => Err("invalid_auth"),
        }
    }

    /// A channel takes one message per second.
    fn post(&mut self, mut message: Value) -> Outcome {
        let channel = message["channel"].to_string();
        if self
            .posted_at
            .get(&channel)
            .is_some_and(|at| at.elapsed() < Duration::from_secs(1))
        {
            return Err("ratelimited");
        }
        self.posted_at.insert(channel, Instant::now());
        let ts = format!("1700000000.{:06}", self.seen.messages.len());
        message["ts"] = json!(ts);
        self.seen.messages.push(message);
        Ok(json!({"ok": true, "ts": ts}))
    }

    fn update(&mut self, new: Value) -> Outcome {
        let mut messages = self.seen.messages.iter_mut();
        let old = messages.find(|it| it["ts"] == new["ts"] && it["channel"] == new["channel"]);
        *old.ok_or("message_not_found")? = new;
        Ok(json!({"ok": true}))
    }

    fn open_dialog(&mut self, body: &Value) -> Outcome {
        let view = &body["view"];
        if !self
            .triggers
            .remove(body["trigger_id"].as_str().unwrap_or_default())
        {
            return Err("invalid_trigger_id");
        }
        if !(are_valid(&view["blocks"])
            && fits(&view["title"]["text"], 24)
            && fits(&view["private_metadata"], 3000))
        {
            return Err("invalid_arguments");
        }
        self.seen.dialogs.push(view.clone());
        Ok(json!({"ok": true}))
    }
}

fn checked(message: Value) -> Outcome {
    if !CHANNELS.iter().any(|it| message["channel"] == *it) {
        Err("not_in_channel")
    } else if !fits(&message["text"], 4000) {
        Err("msg_too_long")
    } else if !are_valid(&message["blocks"]) {
        Err("invalid_blocks")
    } else {
        Ok(message)
    }
}
