//! Reads messages, commands and results in the formats of OpenAI, Anthropic and Gemini.

use serde_json::Value;

use super::model::{ActivityEntry, ActivityKind};

const MESSAGE_CHARACTERS: usize = 20_000;
const OTHER_CHARACTERS: usize = 4_000;
/// Coding agents wrap the context that they add to a user's messages in these tags.
const CONTEXT_TAGS: [&str; 3] = ["system-reminder", "environment_context", "session_context"];

/// The entries of a request's new messages and of its response. Invalid JSON is shown as text.
pub fn of_call(messages: &[String], response: Option<&str>) -> Vec<ActivityEntry> {
    let mut entries = Vec::new();
    for message in messages {
        collect(&parsed(message), ActivityKind::Prompt, &mut entries);
    }
    if let Some(response) = response {
        collect(&parsed(response), ActivityKind::Message, &mut entries);
    }
    entries
}

/// Walks a response, a message or a part of one. `kind` is that of its plain text.
fn collect(value: &Value, kind: ActivityKind, entries: &mut Vec<ActivityEntry>) {
    const NESTED: [&str; 9] = [
        "choices",
        "candidates",
        "message",
        "output",
        "content",
        "parts",
        "text",
        "refusal",
        "tool_calls",
    ];
    match value {
        Value::String(text) if !is_context(text.trim()) => entries.push(entry(kind, text)),
        Value::Array(items) => items.iter().for_each(|it| collect(it, kind, entries)),
        Value::Object(_) if !is_internal(value) => match result(value).or_else(|| command(value)) {
            Some(found) => entries.push(found),
            None => NESTED
                .iter()
                .for_each(|name| collect(&value[*name], kind, entries)),
        },
        _ => (),
    }
}

/// Whether this is a system prompt or the model's reasoning.
fn is_internal(part: &Value) -> bool {
    matches!(part["role"].as_str(), Some("system" | "developer"))
        || part["type"] == "reasoning"
        || part["thought"] == true
}

fn is_context(text: &str) -> bool {
    let is_wrapped_in = |tag: &&str| {
        let rest = text.strip_prefix(&format!("<{tag}>"));
        let parts = rest.and_then(|it| it.split_once(&format!("</{tag}>")));
        parts.is_some_and(|(_, after)| after.is_empty())
    };
    text.is_empty() || CONTEXT_TAGS.iter().any(is_wrapped_in)
}

/// Gemini's calls often have no id, so their name is the key.
fn command(part: &Value) -> Option<ActivityEntry> {
    let kind = part["type"].as_str().unwrap_or_default();
    let (call, key) = match first(part, &["functionCall", "function_call"]) {
        Value::Null => match first(part, &["function", "custom"]) {
            Value::Null if kind.ends_with("_call") || kind.ends_with("tool_use") => {
                (part, first(part, &["call_id", "id"]))
            }
            Value::Null => return None,
            call => (call, &part["id"]),
        },
        call => (call, &call["name"]),
    };
    let arguments = first(
        call,
        &["arguments", "args", "input", "action", "operation", "code"],
    );
    let arguments = arguments.as_str().map_or_else(|| arguments.clone(), parsed);
    let text = command_line(&arguments).unwrap_or_else(|| text_of(&arguments));
    Some(ActivityEntry {
        key: key.as_str().map(str::to_owned),
        tool: Some(call["name"].as_str().unwrap_or(kind).to_owned()),
        ..entry(ActivityKind::Command, &text)
    })
}

/// The command of a shell tool, unless another argument changes what it does.
fn command_line(arguments: &Value) -> Option<String> {
    let is_incidental = |(name, value): (&String, &Value)| {
        matches!(
            name.as_str(),
            "cmd" | "command" | "description" | "type" | "workdir" | "dir_path"
        ) || matches!(value, Value::Null | Value::Bool(_) | Value::Number(_))
    };
    let line = match first(arguments, &["cmd", "command"]) {
        Value::Array(words) if words.len() == 3 && words[1] == "-lc" => words[2].as_str()?,
        other => other.as_str()?,
    };
    let is_plain = arguments.as_object()?.iter().all(is_incidental);
    is_plain.then(|| line.to_owned())
}

fn result(part: &Value) -> Option<ActivityEntry> {
    let kind = first(part, &["type", "role"]).as_str().unwrap_or_default();
    let is_result = kind.ends_with("_call_output")
        || kind.ends_with("tool_result")
        || matches!(part["role"].as_str(), Some("tool" | "function")) && part["parts"].is_null();
    let (key, output) = match first(part, &["functionResponse", "function_response"]) {
        Value::Null if is_result => (
            first(part, &["call_id", "tool_use_id", "tool_call_id", "name"]),
            first(part, &["output", "content"]),
        ),
        Value::Null => return None,
        result => (&result["name"], &result["response"]),
    };
    Some(ActivityEntry {
        key: key.as_str().map(str::to_owned),
        ..entry(ActivityKind::Result, &output_text(output))
    })
}

/// Images and files are only named.
fn output_text(output: &Value) -> String {
    if let Value::Array(parts) = output {
        return parts.iter().map(output_text).collect::<Vec<_>>().join("\n");
    }
    match output["type"].as_str() {
        Some("text" | "input_text" | "output_text") => text_of(&output["text"]),
        Some(kind @ ("image" | "image_url" | "input_image" | "input_file" | "document")) => {
            format!("[{kind}]")
        }
        _ => match (output.get("output"), output.as_object()) {
            (Some(only), Some(members)) if members.len() == 1 => text_of(only),
            _ => text_of(output),
        },
    }
}

/// An object has a line for each member, so that code in it keeps its line breaks.
fn text_of(value: &Value) -> String {
    let plain = |it: &Value| it.as_str().map_or_else(|| it.to_string(), str::to_owned);
    match value {
        Value::Null => String::new(),
        Value::Object(members) => {
            let mut lines: Vec<String> = members
                .iter()
                .map(|(name, it)| format!("{name}: {}", plain(it)))
                .collect();
            lines.sort_by_key(|it| it.contains('\n'));
            lines.join("\n")
        }
        other => plain(other),
    }
}

/// A long text keeps both ends, since a test run has its verdict last.
fn entry(kind: ActivityKind, text: &str) -> ActivityEntry {
    let most = match kind {
        ActivityKind::Message => MESSAGE_CHARACTERS,
        _ => OTHER_CHARACTERS,
    };
    let excess = text.chars().count().saturating_sub(most);
    let mut shown: String = text.chars().take(most / 2).collect();
    if excess > 0 {
        shown += &format!("\n[{excess} characters left out]\n");
    }
    shown.extend(text.chars().skip(most / 2 + excess));
    ActivityEntry {
        kind,
        key: None,
        tool: None,
        text: shown,
        truncated: excess > 0,
    }
}

fn parsed(text: &str) -> Value {
    serde_json::from_str(text).unwrap_or_else(|_| text.into())
}

/// The first of these members that is not null, or else null.
fn first<'a>(object: &'a Value, names: &[&str]) -> &'a Value {
    let mut members = names.iter().map(|name| &object[*name]);
    members.find(|it| !it.is_null()).unwrap_or(&Value::Null)
}
