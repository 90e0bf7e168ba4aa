//! `mock:reword`: like a real model, the mock never words free text the same way twice.

use serde_json::Value;

/// The arguments of a tool call, with `mark` added to each string that has a space.
pub fn arguments(text: String, mark: &str) -> String {
    let Ok(mut value) = serde_json::from_str::<Value>(&text) else {
        return text;
    };
    reword(&mut value, mark);
    value.to_string()
}

fn reword(value: &mut Value, mark: &str) {
    match value {
        Value::String(text) if text.contains(' ') => text.push_str(&format!(" ({mark})")),
        Value::Array(values) => values.iter_mut().for_each(|it| reword(it, mark)),
        Value::Object(members) => members.values_mut().for_each(|it| reword(it, mark)),
        _ => (),
    }
}
