//! Streams of `/v1/messages`.
//!
//! A tool's input is kept as text: parsed, its members would change order, and an agent that prints
//! them into its next request would not be replayed.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::value::RawValue;
use serde_json::{Value, json};

use super::{
    Assembler, Event, Object, Output, merge, overwrite, raise, take_object, take_objects, with_raw,
};
use crate::sse;
use crate::usage::items;

/// The members of blocks that arrive as deltas of the type `<member>_delta`.
const STREAMED: [&str; 3] = ["text", "thinking", "signature"];

/// A message that is being assembled.
#[derive(Default)]
pub struct Message {
    head: Object,
    usage: Object,
    blocks: BTreeMap<u64, Object>,
}

/// An event that may only add text to a block.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct TextEvent<'a> {
    r#type: &'a str,
    index: u64,
    delta: TextDelta,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct TextDelta {
    #[serde(rename = "type")]
    _kind: Option<IgnoredAny>,
    text: Option<String>,
    thinking: Option<String>,
    partial_json: Option<String>,
}

impl Message {
    fn append(&mut self, event: TextEvent) -> Option<usize> {
        let delta = event.delta;
        let (name, text) = match (delta.text, delta.thinking, delta.partial_json) {
            _ if event.r#type != "content_block_delta" => return None,
            (Some(text), None, None) => ("text", text),
            (None, Some(text), None) => ("thinking", text),
            (None, None, Some(text)) => ("partial_json", text),
            _ => return None,
        };
        let Value::String(earlier) = self.blocks.get_mut(&event.index)?.get_mut(name)? else {
            return None;
        };
        earlier.push_str(&text);
        Some(text.len())
    }
}

impl Assembler for Message {
    fn push_text(&mut self, data: &str, output: &mut Output) -> bool {
        let event = serde_json::from_str(data).ok();
        let bytes = event.and_then(|it| self.append(it));
        bytes.map(|it| output.count_bytes(it)).is_some()
    }

    fn push(&mut self, mut event: Object, output: &mut Output) -> Event {
        let kind = event.remove("type").unwrap_or_default();
        let index = event.get("index").and_then(Value::as_u64).unwrap_or(0);
        match kind.as_str().unwrap_or_default() {
            "message_start" => {
                self.head = take_object(&mut event, "message");
                self.usage = take_object(&mut self.head, "usage");
            }
            "content_block_start" => {
                let block = take_object(&mut event, "content_block");
                self.blocks.insert(index, block);
            }
            "content_block_delta" => {
                output.count(event.get("delta").unwrap_or(&Value::Null));
                let mut delta = take_object(&mut event, "delta");
                delta.remove("type");
                if let Some(citation) = delta.remove("citation") {
                    delta.insert("citations".to_owned(), json!([citation]));
                }
                merge(self.blocks.entry(index).or_default(), delta);
            }
            "message_delta" => {
                let usage = take_object(&mut event, "usage");
                if has_compacted(&usage) {
                    // The counts at the start were the compaction's, which is listed again.
                    self.usage
                        .retain(|name, _| !name.ends_with("_tokens") && name != "cache_creation");
                }
                // Some providers say only now which part of the input was cached.
                let has_input = usage.get("input_tokens").is_some_and(Value::is_u64);
                if has_input && total_input(&usage) >= total_input(&self.usage) {
                    self.usage.remove("input_tokens");
                }
                raise(&mut self.usage, usage);
                overwrite(&mut self.head, take_object(&mut event, "delta"));
                overwrite(&mut self.head, event);
            }
            "message_stop" => return Event::End,
            _ => (),
        }
        Event::Other
    }

    fn finish(mut self: Box<Self>) -> String {
        let blocks = self.blocks.into_values().map(|mut block| {
            let input = block.remove("partial_json");
            let input = input.as_ref().and_then(Value::as_str);
            match input.and_then(|it| serde_json::from_str::<&RawValue>(it).ok()) {
                Some(input) => with_raw(block, "input", input.get()),
                None => Value::from(block).to_string(),
            }
        });
        let content = format!("[{}]", blocks.collect::<Vec<_>>().join(","));
        self.head.insert("usage".to_owned(), self.usage.into());
        with_raw(self.head, "content", &content)
    }
}

fn has_compacted(usage: &Object) -> bool {
    let mut parts = items(usage.get("iterations").unwrap_or(&Value::Null));
    usage.get("input_tokens").is_some_and(Value::is_u64)
        && parts.any(|it| it["type"] == "compaction")
}

fn total_input(usage: &Object) -> u64 {
    let names = [
        "input_tokens",
        "cache_read_input_tokens",
        "cache_creation_input_tokens",
    ];
    let counts = names
        .into_iter()
        .filter_map(|name| usage.get(name)?.as_u64());
    counts.fold(0, u64::saturating_add)
}

#[derive(Default, Deserialize)]
struct Inputs {
    content: Vec<Input>,
}

#[derive(Deserialize)]
struct Input {
    input: Option<Box<RawValue>>,
}

/// Converts a message to a stream. `text` is the message as it was stored.
pub fn as_stream(mut message: Object, text: &str) -> String {
    let inputs: Inputs = serde_json::from_str(text).unwrap_or_default();
    let blocks = take_objects(&mut message, "content");
    let usage = message.get("usage").cloned();
    let stop = ["stop_reason", "stop_sequence"].map(|name| {
        let value = message.insert(name.to_owned(), Value::Null);
        (name.to_owned(), value.unwrap_or_default())
    });
    message.insert("content".to_owned(), json!([]));
    let mut events = vec![json!({"type": "message_start", "message": message})];
    for (index, mut block) in blocks.into_iter().enumerate() {
        let mut deltas = Vec::new();
        for name in STREAMED {
            if let Some(text) = block.get_mut(name).filter(|it| it.is_string()) {
                let text = std::mem::replace(text, "".into());
                deltas.push(json!({"type": format!("{name}_delta"), name: text}));
            }
        }
        if let Some(input) = inputs.content.get(index).and_then(|it| it.input.as_ref()) {
            block.insert("input".to_owned(), json!({}));
            deltas.push(json!({"type": "input_json_delta", "partial_json": input.get()}));
        }
        events.push(json!({"type": "content_block_start", "index": index, "content_block": block}));
        for delta in deltas {
            events.push(json!({"type": "content_block_delta", "index": index, "delta": delta}));
        }
        events.push(json!({"type": "content_block_stop", "index": index}));
    }
    let stop = Object::from_iter(stop);
    events.push(json!({"type": "message_delta", "delta": stop, "usage": usage}));
    events.push(json!({"type": "message_stop"}));
    let mut stream = String::new();
    events.iter().for_each(|it| sse::write(&mut stream, it));
    stream
}
