//! Anthropic's threads. A request that continues one has only its new messages, and neither the
//! system prompt nor the tools.

use std::collections::HashMap;

use axum::Json;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use devart_common::random;
use serde_json::{Value, json};

/// The whole request and reply so far, by the id of the reply. `None` once it was continued.
#[derive(Default)]
pub struct Threads(HashMap<String, Option<Value>>);

impl Threads {
    /// Completes a request that continues a thread, or returns its refusal.
    pub fn restore(&mut self, request: &mut Value) -> Option<Response> {
        let id = request["thread"]["previous_message_id"].as_str()?;
        let Some(stored) = self.0.get_mut(id) else {
            let status = StatusCode::NOT_FOUND;
            return Some(error(status, "not_found_error", "thread_not_found"));
        };
        let Some(mut stored) = stored.take() else {
            let (status, kind) = (StatusCode::BAD_REQUEST, "invalid_request_error");
            return Some(error(status, kind, "thread_already_continued"));
        };
        let mut messages = stored["messages"].as_array()?.clone();
        messages.extend_from_slice(request["messages"].as_array()?);
        request["messages"] = messages.into();
        for name in ["system", "tools"] {
            request[name] = stored[name].take();
        }
        None
    }

    /// Stores the reply to a request with a thread, and returns its id.
    pub fn store(&mut self, request: &Value, content: &Value) -> Option<String> {
        let mut stored = request.clone();
        let reply = json!({"role": "assistant", "content": content});
        stored["messages"].as_array_mut()?.push(reply);
        let id = format!("msg_{}", random::word(24));
        self.0.insert(id.clone(), Some(stored));
        Some(id)
    }
}

fn error(status: StatusCode, kind: &str, code: &str) -> Response {
    let message = "The thread cannot be continued. Send the full conversation.";
    let error = json!({"type": kind, "message": message, "details": {"error_code": code}});
    (status, Json(json!({"type": "error", "error": error}))).into_response()
}
