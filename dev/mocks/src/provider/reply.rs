//! The mock provider's replies, in each route's format.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use devart_common::random;
use serde_json::{Value, json};

use super::reasoning::Reasoning;
use super::script::{Script, last_message};
use super::tool_plan::{self, Turn};
use super::{deepseek, reword};

const DEFAULT_TEXT: &str = "This is a mock reply. Add a real model with: devart model add";

/// Whose format a reply has.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Format {
    Chat,
    Responses,
    Messages,
}

/// One server-sent event.
pub struct Event {
    pub text: String,
    pub has_word: bool,
}

/// A reply: text, or the arguments of a tool call. Each word is one token.
pub struct Reply {
    pub script: Script,
    format: Format,
    model: Value,
    tool: Option<String>,
    /// Whether the tool takes free text instead of JSON.
    is_custom: bool,
    /// The Responses API can group tools in namespaces.
    namespace: Option<Value>,
    /// Makes the id of each tool call in a conversation unique.
    earlier_calls: usize,
    /// Sets this reply apart from all others. Empty without `mock:reword`.
    mark: String,
    words: Vec<String>,
    is_capped: bool,
    input_tokens: u64,
    streams_usage: bool,
    reasoning: Option<Reasoning>,
    /// The id under which a thread has stored it.
    pub thread_id: Option<String>,
}

impl Reply {
    pub fn to(request: &Value, format: Format, input_tokens: u64, script: Script) -> Self {
        let (tool, mut text) = content(request, &script);
        let mark = random::word(if script.rewords { 8 } else { 0 });
        if script.rewords && tool.is_some() {
            text = reword::arguments(text, &mark);
        }
        let mut words: Vec<String> = text.split_inclusive(' ').map(str::to_owned).collect();
        let caps = ["max_tokens", "max_completion_tokens", "max_output_tokens"];
        let cap = caps.iter().find_map(|name| request[name].as_u64());
        let cap = cap.map_or(usize::MAX, |cap| cap as usize);
        let is_capped = words.len() > cap;
        words.truncate(cap);
        let mut reply = Self {
            script,
            format,
            model: request["model"].clone(),
            earlier_calls: tool_plan::results(request),
            mark,
            is_custom: tool.as_ref().is_some_and(|it| is_custom(request, &it.0)),
            namespace: tool.as_ref().and_then(|it| it.2.clone()),
            tool: tool.map(|(name, ..)| name),
            words,
            is_capped,
            input_tokens,
            streams_usage: request["stream_options"]["include_usage"] == true,
            reasoning: None,
            thread_id: None,
        };
        if reply.script.thinks {
            reply.reasoning = match format {
                Format::Chat => None,
                Format::Responses => Some(Reasoning::item(request, &reply.id("rs"))),
                Format::Messages => Some(Reasoning::block(request)),
            };
        } else if format == Format::Responses && deepseek::thinks(&reply.model) {
            reply.reasoning = Some(Reasoning::Item(deepseek::item(&reply.id("rs"))));
        }
        reply
    }

    /// The place of the text or the tool call among the reply's blocks or items.
    fn index(&self) -> usize {
        usize::from(self.reasoning.is_some())
    }

    pub fn output_tokens(&self) -> u64 {
        self.words.len() as u64
    }

    /// The non-streamed response.
    pub fn whole(&self) -> Value {
        let text = self.words.concat();
        let mut response = match self.format {
            Format::Chat => json!({
                "id": "chatcmpl-mock", "object": "chat.completion", "created": 0,
                "choices": [{"index": 0, "message": self.item(&text), "finish_reason": self.reason()}],
            }),
            Format::Responses => {
                let search =
                    json!({"type": "web_search_call", "id": "ws_mock", "status": "completed"});
                let mut output = vec![self.item(&text)];
                output.extend(vec![search; self.script.searches as usize]);
                json!({
                    "id": format!("resp_mock{}", self.mark), "object": "response",
                    "created_at": 0, "output": output,
                    "status": self.reason(), "error": null, "parallel_tool_calls": true,
                    "incomplete_details": self.is_capped.then(|| json!({"reason": "max_output_tokens"})),
                    "tool_choice": "auto", "tools": [],
                })
            }
            Format::Messages => json!({
                "id": self.thread_id.as_deref().unwrap_or("msg_mock"),
                "type": "message", "role": "assistant",
                "content": [self.item(&text)], "stop_reason": self.reason(), "stop_sequence": null,
            }),
        };
        if let Some(reasoning) = &self.reasoning {
            reasoning.add_to(&mut response);
        }
        response["model"] = self.model.clone();
        response["usage"] = self.usage(self.output_tokens());
        response
    }

    /// The message, output item or content block with this text or these arguments.
    fn item(&self, text: &str) -> Value {
        let mut item = match (self.format, &self.tool) {
            (Format::Chat, None) => json!({"role": "assistant", "content": text}),
            (Format::Chat, Some(name)) => {
                json!({"role": "assistant", "content": null, "tool_calls": [
                    {"id": self.id("call"), "type": "function", "function": {"name": name, "arguments": text}},
                ]})
            }
            (Format::Responses, None) => json!({
                "type": "message", "id": "msg_mock", "role": "assistant", "status": "completed",
                "content": [{"type": "output_text", "text": text, "annotations": []}],
            }),
            (Format::Responses, Some(name)) => {
                let (kind, input) = match self.is_custom {
                    true => ("custom_tool_call", "input"),
                    false => ("function_call", "arguments"),
                };
                let mut call = json!({
                    "type": kind, "id": self.call_item_id(), "call_id": self.id("call"),
                    "name": name, input: text, "status": "completed",
                });
                if let Some(namespace) = &self.namespace {
                    call["namespace"] = namespace.clone();
                }
                call
            }
            (Format::Messages, None) => json!({"type": "text", "text": text}),
            (Format::Messages, Some(name)) => json!({
                "type": "tool_use", "id": self.id("toolu"), "name": name,
                "input": text.parse().unwrap_or(json!({})),
            }),
        };
        if self.format == Format::Chat && deepseek::thinks(&self.model) {
            item["reasoning_content"] = deepseek::THOUGHT.into();
        }
        item
    }

    fn id(&self, prefix: &str) -> String {
        format!("{prefix}_mock{}{}", self.earlier_calls, self.mark)
    }

    fn call_item_id(&self) -> String {
        self.id(if self.is_custom { "ctc" } else { "fc" })
    }

    fn reason(&self) -> &'static str {
        let [capped, called, ended] = match self.format {
            Format::Chat => ["length", "tool_calls", "stop"],
            Format::Responses => ["incomplete", "completed", "completed"],
            Format::Messages => ["max_tokens", "tool_use", "end_turn"],
        };
        match (self.is_capped, &self.tool) {
            (true, _) => capped,
            (_, Some(_)) => called,
            _ => ended,
        }
    }

    fn usage(&self, output: u64) -> Value {
        let input = self.input_tokens;
        let cached = self.script.cached.min(input);
        let written = self.script.cache_write.min(input - cached);
        let mut details = json!({"cached_tokens": cached, "cache_write_tokens": written});
        if self.script.caches_for_12_hours {
            details["cache_write_tokens_details"] =
                json!({"ttl_30m_tokens": 0, "ttl_12h_tokens": written});
        }
        match self.format {
            _ if self.script.omits_usage => Value::Null,
            Format::Chat => json!({
                "prompt_tokens": input, "completion_tokens": output, "total_tokens": input + output,
                "prompt_tokens_details": details,
            }),
            Format::Responses => json!({
                "input_tokens": input, "output_tokens": output, "total_tokens": input + output,
                "input_tokens_details": details, "output_tokens_details": {"reasoning_tokens": 0},
            }),
            Format::Messages => json!({
                "input_tokens": input - cached - written, "output_tokens": output,
                "cache_read_input_tokens": cached, "cache_creation_input_tokens": written,
                "server_tool_use": {"web_search_requests": self.script.searches, "web_fetch_requests": 0},
            }),
        }
    }

    /// The streamed response.
    pub fn events(&self) -> Vec<Event> {
        let (mut before, after) = match self.format {
            Format::Chat => self.around_chat(),
            Format::Responses => self.around_response(),
            Format::Messages => self.around_message(),
        };
        if let Some(reasoning) = &self.reasoning {
            let rest = before.split_off(1);
            before.extend(reasoning.events());
            before.extend(rest);
        }
        let words = self.words.iter().map(|word| (self.delta(word), true));
        let [before, after] = [before, after].map(|it| it.into_iter().map(|it| (it, false)));
        let events = before.chain(words).chain(after).enumerate();
        let write = |(number, (mut event, has_word)): (usize, (Value, bool))| {
            if self.format == Format::Responses {
                event["sequence_number"] = number.into();
            }
            let text = match (event.as_str(), event["type"].as_str()) {
                (Some(text), _) => format!("data: {text}\n\n"),
                (_, Some(name)) => format!("event: {name}\ndata: {event}\n\n"),
                _ => format!("data: {event}\n\n"),
            };
            Event { text, has_word }
        };
        events.map(write).collect()
    }

    fn delta(&self, word: &str) -> Value {
        let at = self.index();
        let of_block = |delta| json!({"type": "content_block_delta", "index": at, "delta": delta});
        match (self.format, self.tool.is_some()) {
            (Format::Chat, false) => self.chunk(json!({"content": word}), None),
            (Format::Chat, true) => {
                let call = json!({"index": 0, "function": {"arguments": word}});
                self.chunk(json!({"tool_calls": [call]}), None)
            }
            (Format::Responses, false) => json!({
                "type": "response.output_text.delta", "item_id": "msg_mock", "output_index": at,
                "content_index": 0, "delta": word, "logprobs": [],
            }),
            (Format::Responses, true) => json!({
                "type": match self.is_custom {
                    true => "response.custom_tool_call_input.delta",
                    false => "response.function_call_arguments.delta",
                },
                "item_id": self.call_item_id(), "output_index": at, "delta": word,
            }),
            (Format::Messages, false) => of_block(json!({"type": "text_delta", "text": word})),
            (Format::Messages, true) => {
                of_block(json!({"type": "input_json_delta", "partial_json": word}))
            }
        }
    }

    fn chunk(&self, delta: Value, reason: Option<&str>) -> Value {
        json!({
            "id": "chatcmpl-mock", "object": "chat.completion.chunk", "created": 0, "model": self.model,
            "choices": [{"index": 0, "delta": delta, "finish_reason": reason}],
        })
    }

    /// The events before the words, and after them.
    fn around_chat(&self) -> (Vec<Value>, Vec<Value>) {
        let mut first = self.item("");
        if self.tool.is_some() {
            first["tool_calls"][0]["index"] = 0.into();
        }
        let mut after = vec![self.chunk(json!({}), Some(self.reason()))];
        if self.streams_usage && !self.script.omits_usage {
            let mut last = self.chunk(Value::Null, None);
            last["choices"] = json!([]);
            last["usage"] = self.usage(self.output_tokens());
            after.push(last);
        }
        after.push("[DONE]".into());
        (vec![self.chunk(first, None)], after)
    }

    fn around_response(&self) -> (Vec<Value>, Vec<Value>) {
        let (whole, mut item, at) = (self.whole(), self.item(""), self.index());
        let mut begun = whole.clone();
        begun["output"] = json!([]);
        begun["status"] = "in_progress".into();
        begun["usage"] = Value::Null;
        let part = item
            .get_mut("content")
            .and_then(|it| it.as_array_mut()?.pop());
        let mut before = vec![
            json!({"type": "response.created", "response": begun}),
            json!({"type": "response.output_item.added", "output_index": at, "item": item}),
        ];
        before.extend(part.map(|part| {
            json!({
                "type": "response.content_part.added", "item_id": "msg_mock", "output_index": at,
                "content_index": 0, "part": part,
            })
        }));
        let done = &whole["output"][at];
        let after = vec![
            json!({"type": "response.output_item.done", "output_index": at, "item": done}),
            json!({"type": format!("response.{}", self.reason()), "response": whole}),
        ];
        (before, after)
    }

    fn around_message(&self) -> (Vec<Value>, Vec<Value>) {
        let (mut begun, at) = (self.whole(), self.index());
        begun["content"] = json!([]);
        begun["stop_reason"] = Value::Null;
        begun["usage"] = self.usage(1);
        let usage =
            (!self.script.omits_usage).then(|| json!({"output_tokens": self.output_tokens()}));
        let delta = json!({"stop_reason": self.reason(), "stop_sequence": null});
        let before = vec![
            json!({"type": "message_start", "message": begun}),
            json!({"type": "content_block_start", "index": at, "content_block": self.item("")}),
        ];
        let after = vec![
            json!({"type": "content_block_stop", "index": at}),
            json!({"type": "message_delta", "delta": delta, "usage": usage}),
            json!({"type": "message_stop"}),
        ];
        (before, after)
    }
}

/// A tool's name, its smallest arguments, and its namespace.
type Tool = (String, Value, Option<Value>);

/// The tool to call, if any, and its arguments or the reply's text.
fn content(request: &Value, script: &Script) -> (Option<Tool>, String) {
    match (tool_plan::next_turn(request), &script.say, script.tokens) {
        (Some(Turn::Call { tool, arguments }), ..) => {
            // Some clients prefix the names of a server's tools.
            let offered = find_tool(request, |it| it == tool)
                .or_else(|| find_tool(request, |it| it.ends_with(&tool)));
            (offered.or(Some((tool, Value::Null, None))), arguments)
        }
        (Some(Turn::Quote(text)), ..) => (None, text),
        (_, Some(text), _) => (None, text.clone()),
        (_, _, Some(tokens)) => (None, "word ".repeat(tokens as usize)),
        _ => {
            let tool = find_tool(request, |it| it.ends_with(&script.tool));
            let tool = tool.filter(|_| !tool_plan::is_result(last_message(request)));
            let json = tool
                .as_ref()
                .map(|it| it.1.clone())
                .or_else(|| structured(request));
            (
                tool,
                json.map_or(DEFAULT_TEXT.to_owned(), |it| it.to_string()),
            )
        }
    }
}

/// The first of the request's tools with such a name.
fn find_tool(request: &Value, is_wanted: impl Fn(&str) -> bool) -> Option<Tool> {
    let (tool, namespace) = tool_plan::tools(request)
        .find(|(it, _)| is_wanted(it["name"].as_str().unwrap_or_default()))?;
    let schema = tool.get("parameters").unwrap_or(&tool["input_schema"]);
    Some((
        tool["name"].as_str()?.to_owned(),
        instance(schema, schema, 0),
        namespace.cloned(),
    ))
}

fn is_custom(request: &Value, name: &str) -> bool {
    tool_plan::tools(request).any(|(it, _)| it["name"] == name && it["type"] == "custom")
}

/// The reply to a request for JSON.
fn structured(request: &Value) -> Option<Value> {
    let formats = ["/response_format", "/text/format", "/output_config/format"];
    let format = formats.iter().find_map(|it| request.pointer(it))?;
    let schema = &format.get("json_schema").unwrap_or(format)["schema"];
    let is_json = format["type"] == "json_object" || format["type"] == "json_schema";
    is_json.then(|| instance(schema, schema, 0))
}

/// The smallest value of a JSON Schema's type, with its required members.
fn instance(schema: &Value, root: &Value, depth: u8) -> Value {
    let referred = schema["$ref"]
        .as_str()
        .and_then(|it| root.pointer(it.strip_prefix('#')?));
    let kind = schema["type"].get(0).unwrap_or(&schema["type"]);
    if depth > 8 {
        return Value::Null;
    } else if let Some(other) = referred.or(schema["anyOf"].get(0)) {
        return instance(other, root, depth + 1);
    } else if let Some(value) = schema["enum"].get(0).or(schema.get("const")) {
        return value.clone();
    }
    match kind.as_str() {
        Some("string") => "mock".into(),
        Some("integer" | "number") => schema.get("minimum").cloned().unwrap_or(0.into()),
        Some("boolean") => false.into(),
        Some("array") => json!([]),
        Some("null") => Value::Null,
        _ => {
            let required = schema["required"].as_array().into_iter().flatten();
            let member = |name| (name, instance(&schema["properties"][name], root, depth + 1));
            required.filter_map(Value::as_str).map(member).collect()
        }
    }
}

/// One small vector for each input.
pub fn embeddings(request: &Value, input_tokens: u64) -> Value {
    let vector = [0.5_f32; 4];
    let embedding = match request["encoding_format"] == "base64" {
        true => json!(STANDARD.encode(vector.map(f32::to_le_bytes).concat())),
        false => json!(vector),
    };
    let inputs = request["input"].as_array().map_or(1, Vec::len);
    let item = |index| json!({"object": "embedding", "index": index, "embedding": embedding});
    json!({
        "object": "list", "model": request["model"], "data": (0..inputs).map(item).collect::<Value>(),
        "usage": {"prompt_tokens": input_tokens, "total_tokens": input_tokens},
    })
}
