//! Arguments as assistants send them: JSON inside strings, empty values for "not given", and names
//! in another case. A value that cannot be converted is left for the API to refuse.

use serde_json::{Value, json};

use crate::loopback::Arguments;

/// Converts the arguments to the names and types of a tool's input schema.
pub fn coerce(schema: &Value, given: Arguments) -> Arguments {
    let mut arguments = Arguments::new();
    // Some clients invent an argument for a tool that has none.
    let Some(properties) = schema["properties"].as_object().filter(|it| !it.is_empty()) else {
        return arguments;
    };
    for (name, value) in given {
        if value.is_null() || value == "" {
            continue;
        }
        let known = properties.keys().find(|it| folded(it) == folded(&name));
        let name = known.cloned().unwrap_or(name);
        let value = match properties.get(&name) {
            Some(property) => convert(&name, property, &value).unwrap_or(value),
            None => value,
        };
        if !value.is_null() {
            arguments.insert(name, value);
        }
    }
    arguments
}

/// Converts a value to its property's type. Returns `None` if the value is left unchanged.
fn convert(name: &str, property: &Value, value: &Value) -> Option<Value> {
    match (property["type"].as_str()?, value) {
        ("string", Value::String(text)) => {
            let mut labels = property["enum"]
                .as_array()?
                .iter()
                .filter_map(Value::as_str);
            labels
                .find(|it| folded(it) == folded(text))
                .map(Value::from)
        }
        ("string", Value::Number(number)) => Some(Value::from(number.to_string())),
        ("string", Value::Array(items)) if name == "by" => {
            let words: Option<Vec<&str>> = items.iter().map(Value::as_str).collect();
            Some(Value::from(words?.join(",")))
        }
        (_, Value::String(text)) if text == "null" || text == "None" => Some(Value::Null),
        ("boolean", Value::String(text)) => folded(text).parse::<bool>().ok().map(Value::from),
        ("array", Value::String(text)) => Some(list(name, text)),
        ("object" | "number", Value::String(text)) => text.parse::<Value>().ok(),
        ("integer", Value::String(text)) => whole(text.trim().parse::<f64>().ok()?),
        ("integer", Value::Number(number)) => whole(number.as_f64()?),
        _ => None,
    }
}

fn list(name: &str, text: &str) -> Value {
    match text.parse::<Value>() {
        Ok(parsed) if parsed.is_array() => parsed,
        _ if name == "command" => json!(["sh", "-c", text]),
        // A malformed list must not become a capability that no agent has.
        _ if text.contains(['[', '"', '\'']) => Value::from(text),
        _ => Value::from_iter(text.split(',').map(str::trim)),
    }
}

fn whole(number: f64) -> Option<Value> {
    (number.fract() == 0.0).then(|| Value::from(number as i64))
}

fn folded(name: &str) -> String {
    name.replace(['_', '-', ' '], "").to_lowercase()
}
