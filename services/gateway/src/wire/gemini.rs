//! Streams of Gemini's `streamGenerateContent`. Each event is a partial response, and none marks
//! the end.
//!
//! Parts are kept as text, so that a function call's arguments keep their order.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::Value;
use serde_json::value::RawValue;

use super::{Assembler, Event, Object, Output, overwrite, take_object, take_objects, with_raw};

/// A response that is being assembled.
#[derive(Default)]
pub struct Response {
    head: Object,
    candidates: BTreeMap<u64, Candidate>,
    /// The current event's parts as text.
    raw: RawEvent,
    /// The usage in the latest event that was not parsed, until it is put into `head`.
    usage: String,
}

#[derive(Default)]
struct Candidate {
    head: Object,
    parts: Vec<Part>,
}

enum Part {
    /// Text without a signature, which later text continues.
    Growing(Object),
    /// Any other part, as JSON. A signature must stay with the part that it came in.
    Whole(String),
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct RawEvent {
    candidates: Vec<RawCandidate>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct RawCandidate {
    content: RawContent,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct RawContent {
    parts: Vec<Box<RawValue>>,
}

/// An event that may only add text to one candidate, and report usage.
#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct TextEvent<'a> {
    candidates: [TextCandidate; 1],
    usage_metadata: Option<&'a RawValue>,
    model_version: Option<&'a str>,
    response_id: Option<&'a str>,
    create_time: Option<&'a str>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct TextCandidate {
    content: TextContent,
    index: Option<u64>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct TextContent {
    parts: [TextPart; 1],
    #[serde(rename = "role")]
    _role: Option<IgnoredAny>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct TextPart {
    text: String,
    thought: Option<Value>,
}

impl Response {
    /// Continues a text, if the event says nothing else that is new. Returns the added bytes.
    fn append(&mut self, event: TextEvent) -> Option<usize> {
        let is_known = |(name, new): (&str, Option<&str>)| {
            new.is_none() || new == self.head.get(name).and_then(Value::as_str)
        };
        let labels = [
            ("modelVersion", event.model_version),
            ("responseId", event.response_id),
            ("createTime", event.create_time),
        ];
        labels.into_iter().all(is_known).then_some(())?;
        let [new] = event.candidates;
        let [part] = new.content.parts;
        let candidate = self.candidates.get_mut(&new.index.unwrap_or(0))?;
        let text = candidate.growing_text(part.thought.as_ref())?;
        text.push_str(&part.text);
        if let Some(usage) = event.usage_metadata {
            usage.get().clone_into(&mut self.usage);
        }
        Some(part.text.len())
    }

    fn take_usage(&mut self) {
        if let Ok(usage) = serde_json::from_str(&std::mem::take(&mut self.usage)) {
            self.head.insert("usageMetadata".to_owned(), usage);
        }
    }
}

impl Assembler for Response {
    fn push_text(&mut self, data: &str, output: &mut Output) -> bool {
        let event = serde_json::from_str(data).ok();
        if let Some(bytes) = event.and_then(|it| self.append(it)) {
            output.count_bytes(bytes);
            return true;
        }
        self.raw = serde_json::from_str(data).unwrap_or_default();
        false
    }

    fn push(&mut self, mut event: Object, output: &mut Output) -> Event {
        self.take_usage();
        let candidates = take_objects(&mut event, "candidates");
        let raw = std::mem::take(&mut self.raw).candidates;
        for (mut new, raw) in candidates.into_iter().zip(raw) {
            let index = new.get("index").and_then(Value::as_u64).unwrap_or(0);
            let candidate = self.candidates.entry(index).or_default();
            let parts = take_objects(&mut take_object(&mut new, "content"), "parts");
            for (part, raw) in parts.into_iter().zip(raw.content.parts) {
                output.count(part.get("text").unwrap_or(&Value::Null));
                output.count(part.get("functionCall").unwrap_or(&Value::Null));
                candidate.add(part, raw.get());
            }
            let mut grounding = take_object(&mut candidate.head, "groundingMetadata");
            add_grounding(&mut grounding, take_object(&mut new, "groundingMetadata"));
            if !grounding.is_empty() {
                new.insert("groundingMetadata".to_owned(), grounding.into());
            }
            overwrite(&mut candidate.head, new);
        }
        // Each report of usage is complete, and corrects the earlier ones.
        overwrite(&mut self.head, event);
        Event::Other
    }

    fn is_whole(&self) -> bool {
        let feedback = self.head.get("promptFeedback");
        let is_finished = |it: &Candidate| it.head.contains_key("finishReason");
        match self.candidates.is_empty() {
            true => feedback.is_some_and(|it| it["blockReason"].is_string()),
            false => self.candidates.values().all(is_finished),
        }
    }

    fn finish(mut self: Box<Self>) -> String {
        self.take_usage();
        if self.candidates.is_empty() {
            return Value::from(self.head).to_string();
        }
        let candidates: Vec<_> = self.candidates.into_values().map(Candidate::json).collect();
        with_raw(
            self.head,
            "candidates",
            &format!("[{}]", candidates.join(",")),
        )
    }
}

impl Candidate {
    fn add(&mut self, part: Object, raw: &str) {
        let is_plain = part.keys().all(|it| it == "text" || it == "thought");
        let text = part.get("text").and_then(Value::as_str);
        let Some(text) = text.filter(|_| is_plain) else {
            return self.parts.push(Part::Whole(raw.to_owned()));
        };
        if let Some(earlier) = self.growing_text(part.get("thought")) {
            earlier.push_str(text);
        } else if !text.is_empty() {
            self.parts.push(Part::Growing(part));
        }
    }

    /// The text of the last part, if more text of this kind continues it.
    fn growing_text(&mut self, thought: Option<&Value>) -> Option<&mut String> {
        match self.parts.last_mut()? {
            Part::Growing(last) if last.get("thought") == thought => match last.get_mut("text")? {
                Value::String(text) => Some(text),
                _ => None,
            },
            _ => None,
        }
    }

    fn json(self) -> String {
        let parts = self.parts.into_iter().map(|part| match part {
            Part::Growing(part) => Value::from(part).to_string(),
            Part::Whole(json) => json,
        });
        let parts = parts.collect::<Vec<_>>().join(",");
        let content = format!(r#"{{"role":"model","parts":[{parts}]}}"#);
        with_raw(self.head, "content", &content)
    }
}

/// Merges grounding metadata. An event may list only new sources, or repeat earlier ones.
fn add_grounding(grounding: &mut Object, newer: Object) {
    for (name, new) in newer {
        match (grounding.entry(name).or_insert(Value::Null), new) {
            (Value::Array(old), Value::Array(mut new)) => {
                new.retain(|it| !old.contains(it));
                old.append(&mut new);
            }
            (old, new) => *old = new,
        }
    }
}

/// The response as one event. In JSON a line break is only white space.
pub fn as_stream(response: &str) -> String {
    format!("data: {}\r\n\r\n", response.replace(['\r', '\n'], ""))
}
