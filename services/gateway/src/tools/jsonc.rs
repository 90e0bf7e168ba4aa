//! Configuration files as editors save them: JSON with comments and trailing commas.

use anyhow::{Context, Result, ensure};
use jsonc_parser::{JsonValue, ParseOptions};
use serde_json::Value;

/// Numbers become strings as they were written, so that `3.10` stays `3.10`. Null members are left
/// out.
pub fn parse(bytes: &[u8]) -> Result<Value> {
    // A byte order mark overrides the encoding.
    let (text, _, is_malformed) = encoding_rs::UTF_8.decode(bytes);
    ensure!(
        !is_malformed && !text.contains('\0'),
        "The file is not UTF-8. Save it as UTF-8."
    );
    let text = text.replace("\r\n", "\n").replace('\r', "\n");
    let options = ParseOptions {
        allow_missing_commas: false,
        // Extended escapes would drop the backslashes of a Windows path.
        allow_extended_string_escapes: false,
        ..ParseOptions::default()
    };
    let value = jsonc_parser::parse_to_value(&text, &options);
    Ok(value
        .context("The file is not valid JSON")?
        .map_or(Value::Null, convert))
}

fn convert(value: JsonValue) -> Value {
    match value {
        JsonValue::Null => Value::Null,
        JsonValue::Boolean(flag) => flag.into(),
        JsonValue::Number(digits) => digits.into(),
        JsonValue::String(text) => text.into(),
        JsonValue::Array(items) => items.into_iter().map(convert).collect(),
        JsonValue::Object(members) => members
            .into_iter()
            .map(|(name, value)| (name, convert(value)))
            .filter(|(_, value)| !value.is_null())
            .collect(),
    }
}
