//! Converts the bodies of Chat Completions, Responses, Messages and Gemini calls to the messages
//! of the GenAI conventions. Images and other binary parts keep only their type.

use serde_json::{Value, json};

use super::binary;

/// The maximum length of a text, in characters.
const LONGEST_TEXT: usize = 50_000;

/// The maximum size of a conversation, in bytes. Beyond it, only the latest messages are exported.
const LONGEST_CONVERSATION: usize = 500_000;

/// The value of `gen_ai.input.messages`.
pub fn input(request: &str) -> Option<Value> {
    let request: Value = serde_json::from_str(request).ok()?;
    let mut messages = Vec::new();
    if let Some(system) = first(&request, &["system", "instructions"]) {
        messages.push(message(&json!({"content": system}), "system"));
    }
    if let Some(system) = first(&request, &["systemInstruction", "system_instruction"]) {
        messages.push(json!({"role": "system", "parts": parts(system)}));
    }
    let conversation = items(first(&request, &["messages", "input", "contents"])?);
    messages.extend(conversation.iter().map(|it| message(it, "user")));
    Some(latest(messages))
}

/// The value of `gen_ai.output.messages`.
pub fn output(response: &str) -> Option<Value> {
    let response: Value = serde_json::from_str(response).ok()?;
    let reply = |parts: Vec<Value>, source: &Value| {
        let reason = first(
            source,
            &["finish_reason", "finishReason", "stop_reason", "status"],
        );
        json!({"role": "assistant", "parts": parts, "finish_reason": reason})
    };
    let messages = match first(&response, &["choices", "candidates"]).and_then(Value::as_array) {
        Some(choices) => choices
            .iter()
            .map(|it| reply(parts(it.get("message").unwrap_or(&it["content"])), it))
            .collect(),
        None => {
            let output = items(first(&response, &["output", "content"])?);
            vec![reply(output.iter().flat_map(parts).collect(), &response)]
        }
    };
    Some(latest(messages))
}

fn latest(mut messages: Vec<Value>) -> Value {
    let mut bytes = 0;
    let overflow = messages.iter().rposition(|message| {
        bytes += message.to_string().len();
        bytes > LONGEST_CONVERSATION
    });
    Value::Array(messages.split_off(overflow.map_or(0, |index| index + 1)))
}

fn message(item: &Value, default_role: &str) -> Value {
    let role = match item["type"].as_str() {
        Some("function_call" | "reasoning") => "assistant",
        Some("function_call_output") => "tool",
        _ if item["role"] == "model" => "assistant",
        _ => item["role"].as_str().unwrap_or(default_role),
    };
    json!({"role": role, "parts": parts(item)})
}

fn parts(item: &Value) -> Vec<Value> {
    if let Some(parts) = item.get("parts") {
        return items(parts).iter().map(gemini_part).collect();
    }
    if item["role"] == "tool" || first(item, &["content", "tool_calls"]).is_none() {
        return vec![part(item)];
    }
    let content = items(&item["content"]).iter();
    content
        .chain(items(&item["tool_calls"]))
        .map(part)
        .collect()
}

fn part(item: &Value) -> Value {
    let id = first(item, &["call_id", "tool_call_id", "tool_use_id", "id"]);
    match first(item, &["type", "role"]).and_then(Value::as_str) {
        None => json!({"type": "text", "content": text(item)}),
        Some("text" | "input_text" | "output_text") => {
            json!({"type": "text", "content": text(&item["text"])})
        }
        Some("function" | "function_call" | "tool_use") => {
            let call = item.get("function").unwrap_or(item);
            let arguments = first(call, &["arguments", "input"]).map(text);
            json!({"type": "tool_call", "id": id, "name": call["name"], "arguments": arguments})
        }
        Some("tool" | "function_call_output" | "tool_result") => {
            let response = first(item, &["content", "output"]).map(text);
            json!({"type": "tool_call_response", "id": id, "response": response})
        }
        Some(other) => json!({"type": other}),
    }
}

fn gemini_part(part: &Value) -> Value {
    if let Some(call) = first(part, &["functionCall", "function_call"]) {
        let arguments = text(&call["args"]);
        json!({"type": "tool_call", "id": call["id"], "name": call["name"], "arguments": arguments})
    } else if let Some(result) = first(part, &["functionResponse", "function_response"]) {
        let response = text(&result["response"]);
        json!({"type": "tool_call_response", "id": result["id"], "response": response})
    } else if part["thought"] == true {
        json!({"type": "reasoning"})
    } else if let Some(content) = first(part, &["text"]) {
        json!({"type": "text", "content": text(content)})
    } else {
        json!({"type": part.as_object().and_then(|it| it.keys().next())})
    }
}

fn text(value: &Value) -> String {
    let text = value
        .as_str()
        .map_or_else(|| value.to_string(), str::to_owned);
    binary::omit(&text, LONGEST_TEXT)
}

/// The first of these members that is not null.
fn first<'a>(object: &'a Value, names: &[&str]) -> Option<&'a Value> {
    names
        .iter()
        .map(|name| &object[*name])
        .find(|it| !it.is_null())
}

fn items(value: &Value) -> &[Value] {
    match value {
        Value::Null => &[],
        Value::Array(items) => items,
        single => std::slice::from_ref(single),
    }
}
