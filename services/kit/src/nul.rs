//! JSON from a sender that cannot correct it.

use serde_json::Value;

/// Replaces NUL, which Postgres cannot store, with U+FFFD.
pub fn without_nul(value: Value) -> Value {
    let replace = |text: String| text.replace('\0', "\u{fffd}");
    match value {
        Value::String(text) => Value::String(replace(text)),
        Value::Array(items) => items.into_iter().map(without_nul).collect(),
        Value::Object(members) => members
            .into_iter()
            .map(|(key, it)| (replace(key), without_nul(it)))
            .collect(),
        other => other,
    }
}
