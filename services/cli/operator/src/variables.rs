//! Variables on the command line, typed by the JSON Schema that they must satisfy.

use anyhow::{Context, Result, ensure};
use serde_json::{Map, Value};

/// Bounds the search through a schema whose references form a cycle.
const MAX_PARTS: usize = 200;

/// `NAME=VALUE` pairs as an object. A value is JSON if it parses as JSON, unless the schema wants a
/// string there and does not allow the type of that JSON.
pub fn parse(given: &[String], schema: &Value) -> Result<Value> {
    let mut members = Map::new();
    for text in given {
        let (name, text) = text
            .split_once('=')
            .with_context(|| format!("expected a variable as NAME=VALUE: {text}"))?;
        ensure!(!members.contains_key(name), "{name} is given twice");
        let types = types_of(name, schema);
        let allows = |value: &Value| match value {
            Value::Number(_) => types.contains(&"number") || types.contains(&"integer"),
            other => types.contains(&type_name(other)),
        };
        let value = serde_json::from_str(text).ok();
        let value = value.filter(|it| !types.contains(&"string") || allows(it));
        members.insert(name.to_owned(), value.unwrap_or_else(|| text.into()));
    }
    Ok(Value::Object(members))
}

/// The types that the schema mentions for a variable.
fn types_of<'s>(name: &str, schema: &'s Value) -> Vec<&'s str> {
    let declared = parts(vec![schema], schema).into_iter().filter_map(|part| {
        let property = part["properties"].get(name);
        property.or_else(|| part.get("additionalProperties"))
    });
    let mut types = Vec::new();
    for part in parts(declared.collect(), schema) {
        let listed = |keyword: &str| part[keyword].as_array().into_iter().flatten();
        types.extend(
            listed("type")
                .chain([&part["type"]])
                .filter_map(Value::as_str),
        );
        for value in listed("enum").chain(part.get("const")) {
            types.push(type_name(value));
        }
    }
    types
}

/// These schemas, and those that they combine or refer to.
fn parts<'s>(mut parts: Vec<&'s Value>, root: &'s Value) -> Vec<&'s Value> {
    for next in 0..MAX_PARTS {
        let Some(&part) = parts.get(next) else { break };
        let pointer = part["$ref"].as_str().and_then(|it| it.strip_prefix('#'));
        parts.extend(pointer.and_then(|it| root.pointer(it)));
        for keyword in ["allOf", "anyOf", "oneOf"] {
            parts.extend(part[keyword].as_array().into_iter().flatten());
        }
    }
    parts
}

fn type_name(value: &Value) -> &'static str {
    match value {
        Value::Null => "null",
        Value::Bool(_) => "boolean",
        Value::Number(_) => "number",
        Value::String(_) => "string",
        Value::Array(_) => "array",
        Value::Object(_) => "object",
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn variables_are_json_where_they_can_be() {
        let given = ["n=7", "name=x=y", "files=[\"a\"]"].map(str::to_owned);
        let expected = json!({"n": 7, "name": "x=y", "files": ["a"]});
        assert_eq!(parse(&given, &Value::Null).expect("valid"), expected);
        assert!(parse(&["n".to_owned()], &Value::Null).is_err());
    }

    #[test]
    fn a_value_stays_a_string_where_the_schema_wants_one() {
        let string = json!({"type": "string"});
        for (property, text, expected) in [
            (string.clone(), "4711", json!("4711")),
            (string.clone(), "1.10", json!("1.10")),
            (string.clone(), "true", json!("true")),
            (string.clone(), "[1]", json!("[1]")),
            (string.clone(), "\"quoted\"", json!("quoted")),
            (json!({"enum": ["1", "2"]}), "2", json!("2")),
            (json!({"$ref": "#/$defs/id"}), "7", json!("7")),
            (
                json!({"anyOf": [string, {"type": "null"}]}),
                "7",
                json!("7"),
            ),
            (json!({"type": ["string", "null"]}), "null", json!(null)),
            (json!({"type": ["string", "integer"]}), "7", json!(7)),
            (json!({"type": "integer"}), "7", json!(7)),
        ] {
            let schema =
                json!({"properties": {"v": property}, "$defs": {"id": {"type": "string"}}});
            let parsed = parse(&[format!("v={text}")], &schema).expect("valid");
            assert_eq!(parsed["v"], expected, "{schema}");
        }
    }
}
