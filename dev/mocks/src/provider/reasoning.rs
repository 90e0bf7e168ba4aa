//! `mock:think`: each reply begins with reasoning, which must come back as real providers demand.

use std::hash::{DefaultHasher, Hasher};

use axum::Json;
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse, Response};
use serde_json::{Value, json};

const THOUGHT: &str = "The mock is thinking.";
const BETA: &str = "thinking-binding-controls-2026-08-01";

/// The thinking block or reasoning item that begins a reply.
pub enum Reasoning {
    /// `dropped`: the paths of the request's invalid blocks, if it has `block_binding`.
    Block {
        signature: String,
        dropped: Option<Vec<String>>,
    },
    Item(Value),
}

impl Reasoning {
    /// For the Messages API.
    pub fn block(request: &Value) -> Self {
        let has_option = !request["thinking"]["block_binding"].is_null();
        Self::Block {
            signature: signature(request, list(&request["messages"])),
            dropped: has_option.then(|| invalid_blocks(request)),
        }
    }

    /// For the Responses API.
    pub fn item(request: &Value, id: &str) -> Self {
        let summary = json!([{"type": "summary_text", "text": THOUGHT}]);
        let mut item = json!({"type": "reasoning", "id": id, "summary": summary});
        if list(&request["include"]).contains(&json!("reasoning.encrypted_content")) {
            item["encrypted_content"] = json!(format!("encrypted_{id}"));
        }
        Self::Item(item)
    }

    /// Puts it at the start of a non-streamed response.
    pub fn add_to(&self, response: &mut Value) {
        let (member, first) = match self {
            Self::Block { signature, dropped } => {
                if let Some(paths) = dropped {
                    let reason = "prefix_binding_mismatch";
                    let entries = paths.iter().map(
                        |it| json!({"type": "thinking_dropped", "path": it, "reason": reason}),
                    );
                    response["input_transformations"] = entries.collect();
                }
                let block =
                    json!({"type": "thinking", "thinking": THOUGHT, "signature": signature});
                ("content", block)
            }
            Self::Item(item) => ("output", item.clone()),
        };
        if let Some(parts) = response[member].as_array_mut() {
            parts.insert(0, first);
        }
    }

    /// Its events in a stream.
    pub fn events(&self) -> Vec<Value> {
        match self {
            Self::Block { signature, .. } => block_events(signature),
            Self::Item(item) => item_events(item),
        }
    }
}

fn block_events(signature: &str) -> Vec<Value> {
    let empty = json!({"type": "thinking", "thinking": "", "signature": ""});
    let delta = |delta: Value| json!({"type": "content_block_delta", "index": 0, "delta": delta});
    vec![
        json!({"type": "content_block_start", "index": 0, "content_block": empty}),
        delta(json!({"type": "thinking_delta", "thinking": THOUGHT})),
        delta(json!({"type": "signature_delta", "signature": signature})),
        json!({"type": "content_block_stop", "index": 0}),
    ]
}

fn item_events(item: &Value) -> Vec<Value> {
    let empty = json!({"type": "reasoning", "id": item["id"], "summary": []});
    let of_summary = |kind: &str, name: &str, value: Value| {
        let mut event = json!({"item_id": item["id"], "output_index": 0, "summary_index": 0});
        event["type"] = json!(format!("response.reasoning_summary_{kind}"));
        event[name] = value;
        event
    };
    let mut events = vec![
        json!({"type": "response.output_item.added", "output_index": 0, "item": empty}),
        of_summary(
            "part.added",
            "part",
            json!({"type": "summary_text", "text": ""}),
        ),
        of_summary("text.delta", "delta", json!(THOUGHT)),
        of_summary("text.done", "text", json!(THOUGHT)),
        of_summary("part.done", "part", item["summary"][0].clone()),
        json!({"type": "response.output_item.done", "output_index": 0, "item": item}),
    ];
    if item["summary"][0].is_null() {
        events.drain(1..5);
    }
    events
}

/// The response to a request whose reasoning a real provider would refuse.
pub fn refusal(path: &str, headers: &HeaderMap, request: &Value) -> Option<Response> {
    let kind = "invalid_request_error";
    let body = match path {
        "/v1/messages" => {
            let message = binding_problem(headers, request)?;
            json!({"type": "error", "error": {"type": kind, "message": message}})
        }
        "/v1/responses" => {
            let message = missing_item(request)?;
            json!({"error": {"type": kind, "message": message, "param": "input", "code": null}})
        }
        _ => return None,
    };
    Some((StatusCode::BAD_REQUEST, Json(body)).into_response())
}

fn binding_problem(headers: &HeaderMap, request: &Value) -> Option<String> {
    let lists = headers.get_all("anthropic-beta").into_iter();
    let mut betas = lists.flat_map(|it| it.to_str().unwrap_or_default().split(','));
    let binding = &request["thinking"]["block_binding"];
    if !binding.is_null() && !betas.any(|it| it.trim() == BETA) {
        return Some("thinking.block_binding: Extra inputs are not permitted".to_owned());
    }
    if binding["prefix_mismatch_behavior"] == "drop_block" {
        return None;
    }
    let path = invalid_blocks(request).into_iter().next()?;
    Some(format!(
        "{path}: Invalid `signature` in `thinking` block. The block is bound to a different \
         conversation. Remove the block, or set \
         `thinking.block_binding.prefix_mismatch_behavior` to \"drop_block\"."
    ))
}

/// As at OpenAI, a function call without an `id` is not checked.
fn missing_item(request: &Value) -> Option<String> {
    let items = list(&request["input"]);
    items.iter().enumerate().find_map(|(at, item)| {
        let id = item["id"].as_str()?;
        let required = format!("rs_{}", id.strip_prefix("fc_")?);
        let is_there = items[..at].iter().any(|it| it["id"] == required.as_str());
        (!is_there).then(|| {
            format!(
                "Item '{id}' of type 'function_call' was provided without its required \
                 'reasoning' item: '{required}'."
            )
        })
    })
}

/// The paths of the thinking blocks that were signed over another prefix.
fn invalid_blocks(request: &Value) -> Vec<String> {
    let (messages, mut paths) = (list(&request["messages"]), Vec::new());
    for (at, message) in messages.iter().enumerate() {
        for (index, block) in list(&message["content"]).iter().enumerate() {
            if block["type"] == "thinking"
                && block["signature"].as_str() != Some(signature(request, &messages[..at]).as_str())
            {
                paths.push(format!("messages.{at}.content.{index}"));
            }
        }
    }
    paths
}

fn signature(request: &Value, earlier: &[Value]) -> String {
    let prefix =
        json!({"system": request["system"], "tools": request["tools"], "messages": earlier});
    let mut prefix = normalized(&prefix);
    prefix.sort_all_objects();
    let mut hasher = DefaultHasher::new();
    hasher.write(prefix.to_string().as_bytes());
    format!("{:016x}", hasher.finish())
}

/// Without `cache_control`, null members and thinking blocks, and with each text as a block.
fn normalized(value: &Value) -> Value {
    match value {
        Value::Array(values) => {
            let kept = values.iter().filter(|it| it["type"] != "thinking");
            kept.map(normalized).collect()
        }
        Value::Object(members) => members
            .iter()
            .filter(|(name, value)| name.as_str() != "cache_control" && !value.is_null())
            .map(|(name, value)| match (name.as_str(), value) {
                ("system" | "content", Value::String(text)) => {
                    (name.clone(), json!([{"type": "text", "text": text}]))
                }
                _ => (name.clone(), normalized(value)),
            })
            .collect(),
        _ => value.clone(),
    }
}

fn list(value: &Value) -> &[Value] {
    value.as_array().map(Vec::as_slice).unwrap_or_default()
}
