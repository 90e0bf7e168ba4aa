//! A conversation as one list of items, whichever API it was written for.

use std::borrow::Cow;

use serde_json::Value;

/// A message, or a part of one. Reasoning is left out.
#[derive(PartialEq)]
pub enum Item<'a> {
    System(Vec<&'a Value>),
    User(Vec<&'a Value>),
    Text(Vec<&'a Value>),
    Call(ToolCall<'a>),
    Result { id: Cow<'a, str>, output: &'a Value },
}

/// A tool call that the client runs.
#[derive(PartialEq)]
pub struct ToolCall<'a> {
    pub id: Cow<'a, str>,
    pub name: &'a str,
    pub arguments: &'a Value,
}

/// Appends the items of a message, or of a list of messages.
pub fn read<'a>(message: &'a Value, items: &mut Vec<Item<'a>>) {
    match (message, message["role"].as_str()) {
        (Value::Array(messages), _) => messages.iter().for_each(|it| read(it, items)),
        (Value::String(_), _) => items.push(Item::User(vec![message])),
        (_, Some("tool" | "function")) => items.push(Item::Result {
            id: text(&message["tool_call_id"]).into(),
            output: &message["content"],
        }),
        (_, Some(role)) => read_content(role, message, items),
        (_, None) => items.extend(responses_item(message)),
    }
}

fn read_content<'a>(role: &str, message: &'a Value, items: &mut Vec<Item<'a>>) {
    let (mut parts, mut calls) = (Vec::new(), Vec::new());
    for block in list(&message["content"]) {
        match text(&block["type"]) {
            "tool_result" => items.push(Item::Result {
                id: text(&block["tool_use_id"]).into(),
                output: &block["content"],
            }),
            "tool_use" => calls.push(call(&block["id"], block)),
            "thinking" | "redacted_thinking" => (),
            // Between turns, clients move `cache_control` and turn strings into blocks.
            _ => parts.push(block.get("text").or(block.get("source")).unwrap_or(block)),
        }
    }
    if !parts.is_empty() {
        items.push(match role {
            "user" => Item::User(parts),
            "assistant" => Item::Text(parts),
            _ => Item::System(parts),
        });
    }
    let listed = list(&message["tool_calls"]).iter();
    calls.extend(listed.map(|it| call(&it["id"], unwrapped(it))));
    items.extend(calls);
}

fn responses_item(item: &Value) -> Option<Item<'_>> {
    let id = item.get("call_id")?;
    Some(match text(&item["type"]).ends_with("_output") {
        true => Item::Result {
            id: text(id).into(),
            output: &item["output"],
        },
        false => call(id, item),
    })
}

fn call<'a>(id: &'a Value, call: &'a Value) -> Item<'a> {
    Item::Call(ToolCall {
        id: text(id).into(),
        name: name(call),
        arguments: call.get("arguments").unwrap_or(&call["input"]),
    })
}

/// The names of a request's tools, including those in namespaces.
pub fn tool_names(tools: &Value) -> Vec<&str> {
    let all = list(tools).iter();
    let all = all.flat_map(|it| list(it.get("tools").unwrap_or(it)));
    all.map(|it| name(unwrapped(it))).collect()
}

/// Unwraps a tool or a tool call, which Chat Completions nests under its type.
fn unwrapped(tool: &Value) -> &Value {
    tool.get("function").or(tool.get("custom")).unwrap_or(tool)
}

/// A tool's name. A built-in tool of the Responses API has only a type, such as `shell` and
/// `shell_call`.
fn name(tool: &Value) -> &str {
    let kind = text(&tool["type"]).trim_end_matches("_call");
    let kind = kind.trim_end_matches("_use_preview");
    tool["name"].as_str().unwrap_or(kind)
}

/// The elements of an array, or a single value.
pub fn list(value: &Value) -> &[Value] {
    match value {
        Value::Array(values) => values,
        Value::Null => &[],
        one => std::slice::from_ref(one),
    }
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}
