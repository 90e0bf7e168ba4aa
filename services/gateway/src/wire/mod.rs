//! Converts between a route's stream of events and its non-streamed response, in both directions.
//! Responses are stored non-streamed, and replayed as the client asks.

mod chat;
mod gemini;
mod messages;
mod responses;
mod surrogates;

use serde_json::{Map, Value};

use crate::endpoint::Endpoint;
use crate::usage::items;
use crate::{estimate, sse};

type Object = Map<String, Value>;

/// The role of an event in its stream.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Event {
    Other,
    /// A chat chunk with nothing but usage.
    OnlyUsage,
    /// The last event of a complete stream.
    End,
    /// The provider reports an error, and sends nothing more.
    Error,
}

/// Builds a route's non-streamed response from its events.
trait Assembler: Send {
    fn push(&mut self, event: Object, output: &mut Output) -> Event;

    /// Takes an event without parsing all of it, if it can. Otherwise the event goes to `push`.
    fn push_text(&mut self, _data: &str, _output: &mut Output) -> bool {
        false
    }

    /// Whether the reply is whole although the stream ended without its last event.
    fn is_whole(&self) -> bool {
        false
    }

    /// The response so far, as JSON.
    fn finish(self: Box<Self>) -> String;
}

/// How much output a stream has carried.
#[derive(Debug, Default)]
pub struct Output {
    bytes: usize,
    pieces: u64,
}

impl Output {
    /// Counts the text in a delta.
    fn count(&mut self, delta: &Value) {
        self.count_bytes(text_bytes(delta));
    }

    fn count_bytes(&mut self, bytes: usize) {
        self.bytes += bytes;
        self.pieces += u64::from(bytes > 0);
    }

    pub fn has_begun(&self) -> bool {
        self.pieces > 0
    }

    /// Estimated tokens; each delta has at least one.
    pub fn tokens(&self) -> u64 {
        estimate::tokens(self.bytes).max(self.pieces)
    }
}

/// Members that label output and are not part of it.
fn is_label(name: &str) -> bool {
    matches!(name, "role" | "type" | "id" | "name" | "format")
}

fn text_bytes(value: &Value) -> usize {
    match value {
        Value::String(text) => text.len(),
        Value::Array(items) => items.iter().map(text_bytes).sum(),
        Value::Object(members) => {
            let members = members.iter().filter(|(name, _)| !is_label(name));
            members.map(|(_, value)| text_bytes(value)).sum()
        }
        _ => 0,
    }
}

/// A streamed reply that is being read.
pub struct Reply {
    assembler: Box<dyn Assembler>,
    has_surrogates: bool,
    pub output: Output,
}

impl Reply {
    pub fn new(route: Endpoint) -> Self {
        let assembler: Box<dyn Assembler> = match route {
            Endpoint::Responses | Endpoint::Compact => Box::<responses::Response>::default(),
            Endpoint::Messages => Box::<messages::Message>::default(),
            Endpoint::GenerateContent => Box::<gemini::Response>::default(),
            _ => Box::<chat::Completion>::default(),
        };
        Self {
            assembler,
            has_surrogates: false,
            output: Output::default(),
        }
    }

    /// Takes the data of the next event.
    pub fn push(&mut self, data: &str) -> Event {
        if data == "[DONE]" {
            return Event::End;
        }
        if self.assembler.push_text(data, &mut self.output) {
            return Event::Other;
        }
        match serde_json::from_str::<Object>(data) {
            Ok(event) if event.get("error").is_some_and(|it| !it.is_null()) => Event::Error,
            Ok(event) if event.get("type").is_some_and(|it| it == "error") => Event::Error,
            Ok(event) => self.assembler.push(event, &mut self.output),
            Err(_) => surrogates::hide(data).map_or(Event::Other, |hidden| {
                self.has_surrogates = true;
                self.push(&hidden)
            }),
        }
    }

    pub fn is_whole(&self) -> bool {
        self.assembler.is_whole()
    }

    pub fn finish(self) -> String {
        let response = self.assembler.finish();
        match self.has_surrogates {
            true => surrogates::restore(&response),
            false => response,
        }
    }
}

/// Parses a provider's JSON, or returns null if it is invalid. A reply that was cut inside an emoji
/// can end with half a surrogate pair, which is valid JSON but not a valid Rust string. Such a text
/// is parsed without those escapes, so that its usage still counts.
pub fn parse(json: &str) -> Value {
    let unescaped = || json.replace("\\ud", "ud").replace("\\uD", "uD");
    serde_json::from_str(json)
        .or_else(|_| serde_json::from_str(&unescaped()))
        .unwrap_or_default()
}

/// A stored response as a stream of events.
pub fn as_stream(route: Endpoint, response: &str, wants_usage: bool) -> String {
    let parsed: Object = serde_json::from_str(response).unwrap_or_default();
    match route {
        Endpoint::Responses | Endpoint::Compact => responses::as_stream(parsed),
        Endpoint::Messages => messages::as_stream(parsed, response),
        Endpoint::GenerateContent => gemini::as_stream(response),
        _ => chat::as_stream(parsed, wants_usage),
    }
}

/// A stored stream as a client gets it: without the usage that only the gateway asked for.
pub fn for_client(route: Endpoint, stream: String, wants_usage: bool) -> String {
    if route != Endpoint::Chat || wants_usage {
        return stream;
    }
    let (mut reply, mut splitter) = (Reply::new(route), sse::Splitter::default());
    splitter.push(stream.as_bytes());
    let mut events: Vec<_> = std::iter::from_fn(|| splitter.next_event()).collect();
    events.retain(|event| reply.push(&sse::data(event)) != Event::OnlyUsage);
    events.push(splitter.rest());
    String::from_utf8_lossy(&events.concat()).into_owned()
}

/// Whether a response ended because it reached its output cap.
pub fn reached_cap(response: &Value) -> bool {
    items(&response["choices"]).any(|choice| choice["finish_reason"] == "length")
        || items(&response["candidates"]).any(|it| it["finishReason"] == "MAX_TOKENS")
        || response["stop_reason"] == "max_tokens"
        || response["incomplete_details"]["reason"] == "max_output_tokens"
}

/// Whether an event before the last of its stream says that the reply has reached its cap.
pub fn reports_cap(data: &str) -> bool {
    let reasons = ["\"length\"", "\"max_tokens\"", "\"MAX_TOKENS\""];
    reasons.iter().any(|it| data.contains(it)) && {
        let event = parse(data);
        reached_cap(&event) || reached_cap(&event["delta"])
    }
}

/// What cut a response off, by its name in Chat Completions, or `error` if the provider gave up.
pub fn cut_off_by(response: &Value) -> Option<&'static str> {
    const GEMINI_FILTERS: [&str; 6] = [
        "SAFETY",
        "RECITATION",
        "LANGUAGE",
        "BLOCKLIST",
        "PROHIBITED_CONTENT",
        "SPII",
    ];
    if reached_cap(response) || response["stop_reason"] == "model_context_window_exceeded" {
        return Some("length");
    }
    let stop_reason = response["stop_reason"].as_str();
    if matches!(
        stop_reason,
        Some("schema_enforcement_failed" | "server_timeout")
    ) {
        return Some("error");
    }
    let mut of_gemini = items(&response["candidates"]).filter_map(|it| it["finishReason"].as_str());
    let is_filtered = items(&response["choices"]).any(|it| it["finish_reason"] == "content_filter")
        || of_gemini.any(|it| GEMINI_FILTERS.contains(&it))
        || response["stop_reason"] == "refusal"
        || response["incomplete_details"]["reason"] == "content_filter";
    is_filtered.then_some("content_filter")
}

/// Estimated output tokens of a non-streamed response.
pub fn output_tokens(response: &Value) -> u64 {
    let parts = ["choices", "output", "content", "candidates"].iter();
    estimate::tokens(parts.map(|name| text_bytes(&response[name])).sum())
}

/// Removes a member that is an object; an empty one if it is anything else.
fn take_object(object: &mut Object, name: &str) -> Object {
    match object.remove(name) {
        Some(Value::Object(members)) => members,
        _ => Object::new(),
    }
}

/// Removes a member that is an array of objects.
fn take_objects(object: &mut Object, name: &str) -> Vec<Object> {
    let Some(Value::Array(items)) = object.remove(name) else {
        return Vec::new();
    };
    let objects = items.into_iter().filter_map(|item| match item {
        Value::Object(members) => Some(members),
        _ => None,
    });
    objects.collect()
}

/// The object as JSON, with a member whose value is JSON already.
fn with_raw(mut object: Object, name: &str, raw: &str) -> String {
    object.remove(name);
    let comma = if object.is_empty() { "" } else { "," };
    let json = Value::from(object).to_string();
    format!("{}{comma}\"{name}\":{raw}}}", &json[..json.len() - 1])
}

/// Sets the members of `newer`, except that null replaces nothing.
fn overwrite(object: &mut Object, newer: Object) {
    for (name, value) in newer {
        if !value.is_null() || !object.contains_key(&name) {
            object.insert(name, value);
        }
    }
}

/// Updates usage with a later report. Counts never fall: some providers repeat them as 0.
fn raise(usage: &mut Object, newer: Object) {
    for (name, new) in newer {
        match (usage.entry(name).or_insert(Value::Null), new) {
            (_, Value::Null) => (),
            (Value::Object(old), Value::Object(new)) => raise(old, new),
            (Value::Number(old), Value::Number(new)) if new.as_f64() < old.as_f64() => (),
            (old, new) => *old = new,
        }
    }
}

/// Adds a delta to what came before: texts and lists grow, and items with the same `index` merge.
fn merge(object: &mut Object, delta: Object) {
    for (name, new) in delta {
        let is_label = is_label(&name);
        match (object.entry(name).or_insert(Value::Null), new) {
            (_, Value::Null) => (),
            (Value::String(old), Value::String(new)) if !is_label || new.is_empty() => {
                old.push_str(&new);
            }
            (Value::Object(old), Value::Object(new)) => merge(old, new),
            (old @ (Value::Array(_) | Value::Null), Value::Array(new)) => {
                let mut list = old.as_array_mut().map(std::mem::take).unwrap_or_default();
                new.into_iter().for_each(|item| merge_item(&mut list, item));
                *old = list.into();
            }
            (old, new) => *old = new,
        }
    }
}

/// A tool call with a name and a new id is a new call, even if the provider repeats an index or
/// sends none. Other pieces continue the call with their id, or else the latest with their index.
fn merge_item(list: &mut Vec<Value>, item: Value) {
    let is_given = |text: &Value| text.as_str().is_some_and(|it| !it.is_empty());
    let (index, id) = (&item["index"], &item["id"]);
    let is_named = is_given(&item["function"]["name"]);
    let with_id = list
        .iter()
        .rposition(|it| is_given(id) && it["id"] == *id && it["index"] == *index);
    let latest = list.iter().rposition(|it| it["index"] == *index);
    let same = match item["function"].is_object() {
        true if is_named && (is_given(id) || index.is_null()) => with_id,
        true => with_id.or(latest),
        false => latest.filter(|_| index.is_number()),
    };
    match (same.and_then(|at| list[at].as_object_mut()), item) {
        (Some(old), Value::Object(new)) => merge(old, new),
        (_, item) => list.push(item),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// Streams a response and assembles it again.
    fn round_trip(route: Endpoint, response: &str) -> String {
        let mut reply = Reply::new(route);
        let stream = as_stream(route, response, true);
        let events = stream.split_inclusive("\n\n");
        let last = events.map(|it| reply.push(&sse::data(it.as_bytes())));
        assert_eq!(last.collect::<Vec<_>>().last(), Some(&Event::End));
        reply.finish()
    }

    #[test]
    fn a_response_that_anthropic_gave_up_is_not_complete() {
        for reason in ["schema_enforcement_failed", "server_timeout"] {
            assert_eq!(cut_off_by(&json!({"stop_reason": reason})), Some("error"));
        }
        assert_eq!(cut_off_by(&json!({"stop_reason": "pause_turn"})), None);
    }

    #[test]
    fn a_response_that_was_cut_off_is_recognized_in_every_format() {
        for ([chat, gemini, messages, responses], expected) in [
            (["stop", "STOP", "end_turn", ""], None),
            (
                ["length", "MAX_TOKENS", "max_tokens", "max_output_tokens"],
                Some("length"),
            ),
            (
                ["content_filter", "SAFETY", "refusal", "content_filter"],
                Some("content_filter"),
            ),
        ] {
            for response in [
                json!({"choices": [{"finish_reason": chat}]}),
                json!({"candidates": [{"finishReason": gemini}]}),
                json!({"stop_reason": messages}),
                json!({"incomplete_details": {"reason": responses}}),
            ] {
                assert_eq!(cut_off_by(&response), expected, "{response}");
            }
        }
    }

    #[test]
    fn a_response_survives_being_streamed() {
        let call =
            json!({"id": "c", "type": "function", "function": {"name": "f", "arguments": "{}"}});
        let message = json!({"role": "assistant", "content": "Hi", "tool_calls": [call]});
        let chat = json!({
            "id": "1", "object": "chat.completion", "usage": {"prompt_tokens": 1},
            "choices": [{"index": 0, "finish_reason": "tool_calls", "message": message}],
        });
        let messages = json!({
            "id": "1", "stop_reason": "tool_use", "stop_sequence": null,
            "usage": {"input_tokens": 1, "output_tokens": 2},
            "content": [
                {"type": "thinking", "thinking": "Hm", "signature": "s"},
                {"type": "redacted_thinking", "data": "d"},
                {"type": "text", "text": "Hi"},
                {"type": "tool_use", "id": "t", "name": "f", "input": {"a": 1}},
            ],
        });
        let responses = json!({"id": "1", "status": "completed", "output": [
            {"type": "message", "id": "m", "content": [{"type": "output_text", "text": "Hi"}]},
            {"type": "function_call", "id": "f", "name": "f", "arguments": "{}"},
        ]});
        for (route, response) in [
            (Endpoint::Chat, chat),
            (Endpoint::Messages, messages),
            (Endpoint::Responses, responses),
        ] {
            let again = round_trip(route, &response.to_string());
            assert_eq!(again.parse::<Value>().expect("JSON"), response);
        }
    }

    /// A member that no shortcut expects makes the assembler parse the whole event.
    fn assert_shortcut_changes_nothing(route: Endpoint, unexpected: &str, events: &[&str]) {
        for count in 1..=events.len() {
            let (mut quick, mut parsed) = (Reply::new(route), Reply::new(route));
            for event in &events[..count] {
                let widened = event.replacen('{', &format!("{{{unexpected},"), 1);
                assert_eq!(quick.push(event), parsed.push(&widened), "{event}");
            }
            assert_eq!(quick.output.bytes, parsed.output.bytes);
            assert_eq!(quick.output.pieces, parsed.output.pieces);
            let mut parsed = parse(&parsed.finish());
            parsed.as_object_mut().and_then(|it| it.remove("error"));
            assert_eq!(parse(&quick.finish()), parsed);
        }
    }

    #[test]
    fn anthropics_deltas_give_the_same_response_without_parsing() {
        let events = [
            r#"{"type":"content_block_start","index":0,"content_block":{"thinking":""}}"#,
            r#"{"type":"content_block_delta","index":0,"delta":{"type":"t","thinking":"H\nm"}}"#,
            r#"{"type":"content_block_delta","index":0,"delta":{"type":"t","signature":"s"}}"#,
            r#"{"type":"content_block_delta","index":1,"delta":{"type":"t","text":"a"}}"#,
            r#"{"type":"content_block_delta","index":1,"delta":{"type":"t","text":"\ud83c"}}"#,
            r#"{"type":"content_block_delta","index":1,"delta":{"type":"t","text":"\udf89"}}"#,
            r#"{"type":"content_block_delta","index":1,"delta":{"text":"b","thinking":"c"}}"#,
            r#"{"type":"content_block_delta","index":2,"delta":{"partial_json":"[1"}}"#,
            r#"{"type":"content_block_delta","index":2,"delta":{"partial_json":",2]"}}"#,
            r#"{"type":"error","index":1,"delta":{"text":"no"}}"#,
        ];
        assert_shortcut_changes_nothing(Endpoint::Messages, r#""error":null"#, &events);
    }

    #[test]
    fn geminis_texts_give_the_same_response_without_parsing() {
        let event = |part: &str, rest: &str| {
            format!(r#"{{"candidates":[{{"content":{{"parts":[{part}],"role":"model"}}}}]{rest}}}"#)
        };
        let events = [
            event(r#"{"text":"H","thought":true}"#, r#","responseId":"1""#),
            event(
                r#"{"text":"m","thought":true}"#,
                r#","usageMetadata":{"a":1}"#,
            ),
            event(r#"{"text":"a\n"}"#, r#","usageMetadata":{"a":2}"#),
            event(
                r#"{"text":"b"}"#,
                r#","usageMetadata":{"b":3},"responseId":"1""#,
            ),
            event(r#"{"text":"c"}"#, ""),
            event(r#"{"text":"d"}"#, r#","responseId":"2""#),
            event(r#"{"text":"e"}"#, r#","usageMetadata":{"b":4}"#),
            event(
                r#"{"text":"f","thoughtSignature":"s"}"#,
                r#","usageMetadata":{"b":5}"#,
            ),
            event(r#"{"text":"g"}"#, ""),
        ];
        let events = events.each_ref().map(String::as_str);
        assert_shortcut_changes_nothing(Endpoint::GenerateContent, r#""error":null"#, &events);
    }

    #[test]
    fn a_responses_deltas_count_the_same_without_parsing() {
        let events = [
            r#"{"type":"response.output_text.delta","delta":"a\n\u00e9","logprobs":[]}"#,
            r#"{"type":"response.function_call_arguments.delta","delta":""}"#,
            r#"{"type":"response.other.delta","delta":{"text":"b"}}"#,
            r#"{"type":"response.other.delta","delta":"c","error":{"message":"no"}}"#,
            r#"{"type":"response.completed","delta":"d"}"#,
        ];
        // A repeated member is unexpected, too.
        assert_shortcut_changes_nothing(Endpoint::Responses, r#""delta":null"#, &events);
    }

    #[test]
    fn a_tools_input_keeps_the_order_of_its_members() {
        let response = r#"{"content":[{"type":"tool_use","input":{"z":1,"a":2}}]}"#;
        assert!(round_trip(Endpoint::Messages, response).contains(r#"{"z":1,"a":2}"#));
    }

    #[test]
    fn interleaved_tool_calls_are_joined_by_their_index() {
        let mut reply = Reply::new(Endpoint::Chat);
        for (index, part) in [(0, "{\"a"), (1, "{}"), (0, "\":1}")] {
            let call = json!({"index": index, "function": {"name": "f", "arguments": part}});
            let chunk = json!({"choices": [{"index": 0, "delta": {"tool_calls": [call]}}]});
            reply.push(&chunk.to_string());
        }
        let response: Value = reply.finish().parse().expect("JSON");
        let call = |arguments| json!({"function": {"name": "f", "arguments": arguments}});
        assert_eq!(
            response["choices"][0]["message"]["tool_calls"],
            json!([call("{\"a\":1}"), call("{}")])
        );
    }
}
