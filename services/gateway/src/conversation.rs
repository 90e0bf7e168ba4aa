//! Recognizing the requests of one conversation, so that they go to one deployment.

use serde::Serialize;
use serde_json::Value;
use uuid::Uuid;

use crate::digest::{self, Sha256};
use crate::request::ModelRequest;

/// Digests that identify a request's conversation.
#[derive(Debug, Default, Serialize)]
pub struct Conversation {
    /// The user's messages before the first reply. Many conversations may open alike.
    opening: Option<Uuid>,
    /// The client's `prompt_cache_key`, or else the opening with the first reply.
    thread: Option<Uuid>,
    /// A response or conversation that is stored at a provider.
    previous_response: Option<Uuid>,
}

impl Conversation {
    /// Computes a request's digests. A task is one conversation, so its messages are not read.
    pub fn of(request: &ModelRequest, is_task: bool) -> Self {
        let stored = request.value("conversation");
        let mut conversation = Self {
            opening: None,
            thread: digest(&request.value("prompt_cache_key")),
            previous_response: digest(&request.previous_response())
                .or_else(|| digest(stored.get("id").unwrap_or(&stored))),
        };
        let is_known = conversation.thread.is_some() || conversation.previous_response.is_some();
        if !is_task && !is_known && request.route.has_output() {
            conversation.read_messages(request);
        }
        conversation
    }

    fn read_messages(&mut self, request: &ModelRequest) {
        let (messages, mut hash) = (request.messages(), Sha256::new());
        if messages.is_empty() {
            self.opening = digest(&request.value("input"));
        }
        for message in messages {
            let message: Value = serde_json::from_str(message.get()).unwrap_or_default();
            let role = message["role"].as_str();
            if role == Some("user") {
                add_text(
                    &mut hash,
                    message.get("parts").unwrap_or(&message["content"]),
                );
                self.opening = Some(digest::short(hash.clone()));
            } else if self.opening.is_some() && !matches!(role, Some("system" | "developer")) {
                hash.update("reply");
                add_text(&mut hash, &message);
                self.thread = Some(digest::short(hash));
                return;
            }
        }
    }
}

/// The digest of a string that is not empty.
pub fn digest(value: &Value) -> Option<Uuid> {
    let text = value.as_str().filter(|it| !it.is_empty())?;
    Some(digest::short(Sha256::new_with_prefix(text)))
}

/// Hashes only texts and ids, because between turns, clients move `cache_control` and turn strings
/// into blocks.
fn add_text(hash: &mut Sha256, part: &Value) {
    match part {
        Value::String(text) => hash.update(text),
        Value::Array(parts) => parts.iter().for_each(|it| add_text(hash, it)),
        Value::Object(_) => {
            for name in ["content", "parts", "text", "tool_calls", "id", "call_id"] {
                add_text(hash, &part[name]);
            }
        }
        _ => (),
    }
}
