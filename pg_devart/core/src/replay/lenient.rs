//! Reads the JSON that providers accept, which can have escapes that Postgres' text cannot hold.

use std::borrow::Cow;
use std::collections::BTreeMap;

use serde_json::Value;
use serde_json::value::RawValue;

/// The length of an escape such as `\u0000`.
const ESCAPE: usize = 6;

/// Returns `Value::Null` for text that is not JSON.
pub fn parse(json: &str) -> Value {
    serde_json::from_str(&readable(json)).unwrap_or_default()
}

/// The members of an object as they are written. Empty for any other text.
pub fn members(json: &str) -> BTreeMap<String, &RawValue> {
    serde_json::from_str(json).unwrap_or_default()
}

/// Drops the escapes of NUL and of unpaired surrogates.
pub fn readable(json: &str) -> Cow<'_, str> {
    let unit = |at: usize| {
        let digits = json.get(at..at + ESCAPE)?.strip_prefix("\\u")?;
        u16::from_str_radix(digits, 16).ok()
    };
    let (mut kept, mut copied, mut from) = (String::new(), 0, 0);
    while let Some(at) = json[from..].find('\\').map(|it| from + it) {
        from = match (unit(at), unit(at + ESCAPE)) {
            (Some(0xD800..=0xDBFF), Some(0xDC00..=0xDFFF)) => at + 2 * ESCAPE,
            (Some(0 | 0xD800..=0xDFFF), _) => {
                kept.push_str(&json[copied..at]);
                copied = at + ESCAPE;
                copied
            }
            _ if json[at + 1..].starts_with('\\') => at + 2,
            _ => at + 1,
        };
    }
    match copied {
        0 => Cow::Borrowed(json),
        _ => Cow::Owned(kept + &json[copied..]),
    }
}

/// Visits a value and everything in it, parents first.
pub fn walk<'a>(value: &'a Value, visit: &mut impl FnMut(&'a Value)) {
    visit(value);
    match value {
        Value::Array(items) => items.iter().for_each(|it| walk(it, visit)),
        Value::Object(members) => members.values().for_each(|it| walk(it, visit)),
        _ => (),
    }
}

/// The elements of an array, or else the value itself.
pub fn items(value: &Value) -> &[Value] {
    value
        .as_array()
        .map_or(std::slice::from_ref(value), Vec::as_slice)
}
