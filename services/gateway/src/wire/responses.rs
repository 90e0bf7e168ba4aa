//! Streams of `/v1/responses`.

use std::borrow::Cow;

use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::{Value, json};

use super::{Assembler, Event, Object, Output, take_object};
use crate::sse;
use crate::usage::items;

/// A response that is being assembled. Its last event carries all of it.
#[derive(Default)]
pub struct Response {
    latest: Object,
    /// The finished items and begun images, used if the stream is cut off before its last event.
    done_items: Vec<Value>,
}

/// An event that adds text. The last event repeats the text, so it is only counted.
#[derive(Deserialize)]
struct Delta<'a> {
    r#type: &'a str,
    #[serde(borrow)]
    delta: Cow<'a, str>,
    error: Option<IgnoredAny>,
    response: Option<IgnoredAny>,
}

impl Assembler for Response {
    fn push_text(&mut self, data: &str, output: &mut Output) -> bool {
        let Ok(event) = serde_json::from_str::<Delta>(data) else {
            return false;
        };
        let is_plain = event.r#type.ends_with(".delta") && event.error.or(event.response).is_none();
        if is_plain {
            output.count_bytes(event.delta.len());
        }
        is_plain
    }

    fn push(&mut self, mut event: Object, output: &mut Output) -> Event {
        output.count(event.get("delta").unwrap_or(&Value::Null));
        if event.contains_key("response") {
            self.latest = take_object(&mut event, "response");
        }
        let kind = event.remove("type").unwrap_or_default();
        match kind.as_str().unwrap_or_default() {
            "response.completed" | "response.incomplete" => return Event::End,
            "response.failed" => return Event::Error,
            "response.output_item.added" => {
                self.done_items
                    .extend(event.remove("item").filter(is_image));
            }
            "response.output_item.done" => {
                if let Some(item) = event.remove("item") {
                    self.done_items
                        .retain(|it| !is_image(it) || it["id"] != item["id"]);
                    self.done_items.push(item);
                }
            }
            _ => (),
        }
        Event::Other
    }

    fn finish(self: Box<Self>) -> String {
        let mut response = Value::from(self.latest);
        if items(&response["output"]).next().is_none() {
            response["output"] = self.done_items.into();
        }
        response.to_string()
    }
}

fn is_image(item: &Value) -> bool {
    item["type"] == "image_generation_call"
}

/// Numbers and writes events.
#[derive(Default)]
struct Stream {
    text: String,
    events: u64,
}

impl Stream {
    /// Writes an event. `place` has the members that identify the event's item and part.
    fn write(&mut self, kind: &str, place: &Value, members: &[(&str, &Value)]) {
        let mut event = place.clone();
        event["type"] = format!("response.{kind}").into();
        event["sequence_number"] = self.events.into();
        for (name, value) in members {
            event[*name] = (*value).clone();
        }
        self.events += 1;
        sse::write(&mut self.text, &event);
    }

    fn write_item(&mut self, index: usize, item: &Value) {
        let mut empty = item.clone();
        match item["type"].as_str() {
            Some("message") => empty["content"] = json!([]),
            Some("function_call") => empty["arguments"] = "".into(),
            _ => (),
        }
        let whole = json!({"output_index": index});
        self.write("output_item.added", &whole, &[("item", &empty)]);
        let mut place = json!({"output_index": index, "item_id": item["id"]});
        if item["type"] == "function_call" {
            let arguments = &item["arguments"];
            let done = [("arguments", arguments), ("name", &item["name"])];
            self.write(
                "function_call_arguments.delta",
                &place,
                &[("delta", arguments)],
            );
            self.write("function_call_arguments.done", &place, &done);
        } else if item["type"] == "message" {
            for (index, part) in items(&item["content"]).enumerate() {
                place["content_index"] = index.into();
                self.write_part(&place, part);
            }
        }
        self.write("output_item.done", &whole, &[("item", item)]);
    }

    fn write_part(&mut self, place: &Value, part: &Value) {
        let (mut empty, is_text) = (part.clone(), part["type"] == "output_text");
        if is_text {
            empty["text"] = "".into();
        }
        self.write("content_part.added", place, &[("part", &empty)]);
        if is_text {
            let (text, logprobs) = (&part["text"], ("logprobs", &json!([])));
            self.write("output_text.delta", place, &[("delta", text), logprobs]);
            self.write("output_text.done", place, &[("text", text), logprobs]);
        }
        self.write("content_part.done", place, &[("part", part)]);
    }
}

pub fn as_stream(response: Object) -> String {
    let (response, nowhere) = (Value::from(response), json!({}));
    let mut begun = response.clone();
    begun["status"] = "in_progress".into();
    begun["output"] = json!([]);
    begun["usage"] = Value::Null;
    let mut stream = Stream::default();
    stream.write("created", &nowhere, &[("response", &begun)]);
    stream.write("in_progress", &nowhere, &[("response", &begun)]);
    for (index, item) in items(&response["output"]).enumerate() {
        stream.write_item(index, item);
    }
    let end = match response["status"] == "incomplete" {
        true => "incomplete",
        false => "completed",
    };
    stream.write(end, &nowhere, &[("response", &response)]);
    stream.text
}
