//! JSON as YAML, in a stable order and with every digit of its numbers.

use devart_common::output;
use serde_json::Value;

/// Words that YAML 1.1 or 1.2 does not read as strings.
const KEYWORDS: [&str; 9] = ["true", "false", "null", "yes", "no", "on", "off", "y", "n"];

/// A mapping in block style: its plain values first, then its mappings, each by name.
pub fn block(value: &Value, indent: usize) -> String {
    let is_nested = |value: &Value| value.as_object().is_some_and(|it| !it.is_empty());
    let mut members: Vec<(&String, &Value)> = value.as_object().into_iter().flatten().collect();
    members.sort_by_key(|&(name, value)| (value.is_object(), name));
    let mut lines = Vec::new();
    for (name, value) in members {
        let key = " ".repeat(indent) + &string(name);
        lines.push(match is_nested(value) {
            true => format!("{key}:\n{}", block(value, indent + 2)),
            false => format!("{key}: {}\n", inline(value)),
        });
    }
    lines.concat()
}

/// A value on one line.
pub fn inline(value: &Value) -> String {
    match value {
        Value::String(text) => string(text),
        Value::Array(items) => {
            let items: Vec<String> = items.iter().map(inline).collect();
            format!("[{}]", items.join(", "))
        }
        Value::Object(members) => {
            let members: Vec<String> = members
                .iter()
                .map(|(name, value)| format!("{}: {}", string(name), inline(value)))
                .collect();
            format!("{{{}}}", members.join(", "))
        }
        other => other.to_string(),
    }
}

fn string(text: &str) -> String {
    let is_plain = text.starts_with(|it: char| it.is_ascii_alphabetic())
        && text
            .chars()
            .all(|it| it.is_ascii_alphanumeric() || "_-./*".contains(it))
        && !KEYWORDS.contains(&text.to_ascii_lowercase().as_str());
    match is_plain {
        true => text.to_owned(),
        false => output::json(&Value::from(text)),
    }
}
