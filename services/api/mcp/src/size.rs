//! Keeps a tool's result within what MCP clients accept.

use serde_json::{Value, json};

use crate::loopback::{Arguments, Outcome};

/// The size limit of a result as JSON. Claude Code rejects more than 25,000 tokens, and ids take
/// one token for every two bytes.
const MAX_BYTES: usize = 40_000;
/// Room for a note or for the members around a part.
const MARGIN: usize = 400;
/// A value is never cut to less than this, so ids and statuses stay whole.
const MIN_BYTES: usize = 200;

/// Returns a `limit` at which an oversized page should fit. The page is fetched again instead of
/// truncated, so that its cursor stays correct.
pub fn smaller_limit(page: &Value) -> Option<usize> {
    let (count, size) = (page["items"].as_array()?.len(), size_of_json(page));
    (count > 1 && size > MAX_BYTES).then(|| (count * (MAX_BYTES * 3 / 4) / size).max(1))
}

/// Cuts the middle out of the longest values until the result fits, and says so.
pub fn fit(tool: &str, mut result: Value) -> Value {
    if size_of_json(&result) > MAX_BYTES {
        shorten(&mut result, MAX_BYTES - MARGIN);
        let note = match tool {
            "get_task" => "Long values were cut. To read one in full, pass its name as field.",
            _ => "Long values were cut.",
        };
        if let Some(members) = result.as_object_mut() {
            members.insert("shortened".to_owned(), json!(note));
        }
    }
    result
}

/// Shortens an error message, which may quote an argument of any length.
pub fn fit_message(message: String) -> String {
    match message.len() > MAX_BYTES {
        true => without_middle(&message, MAX_BYTES),
        false => message,
    }
}

/// The task, or the part of one field that the arguments `field` and `offset` select.
pub fn part_of(task: Value, arguments: &Arguments) -> Outcome {
    let offset = arguments.get("offset").map_or(Some(0), Value::as_u64);
    let offset = offset.ok_or("offset must be a whole number, 0 or more.")? as usize;
    let Some(field) = arguments.get("field") else {
        return match offset {
            0 => Ok(task),
            _ => Err("offset requires the argument field.".to_owned()),
        };
    };
    let value = field.as_str().and_then(|name| task.get(name));
    let whole = text_of(value.ok_or_else(|| format!("A task has no field {field}."))?);
    let rest = whole.chars().skip(offset);
    let count = fitting(rest.clone(), MAX_BYTES - MARGIN);
    let (text, length) = (String::from_iter(rest.take(count)), whole.chars().count());
    let next_offset = (offset + count < length).then_some(offset + count);
    Ok(json!({
        "status": task["status"], "field": field, "text": text, "length": length,
        "next_offset": next_offset,
    }))
}

/// Shortens a value to `budget` bytes by dividing the budget among its members. A value with too
/// many members is replaced with its truncated text.
fn shorten(value: &mut Value, budget: usize) {
    let size = size_of_json(value);
    if size <= budget {
        return;
    }
    let mut members: Vec<&mut Value> = match &mut *value {
        Value::Array(items) => items.iter_mut().collect(),
        Value::Object(members) => members.values_mut().collect(),
        _ => Vec::new(),
    };
    let count = members.len();
    let syntax = size - members.iter().map(|it| size_of_json(it)).sum::<usize>();
    if syntax + count * MIN_BYTES > budget {
        *value = Value::from(without_middle(&text_of(value), budget));
        return;
    }
    members.sort_by_cached_key(|it| size_of_json(it));
    let mut left = budget - syntax;
    for (index, member) in members.into_iter().enumerate() {
        shorten(member, left / (count - index));
        left = left.saturating_sub(size_of_json(member));
    }
}

fn without_middle(text: &str, budget: usize) -> String {
    let half = budget.saturating_sub(MIN_BYTES / 4) / 2;
    let (head, tail) = (
        fitting(text.chars(), half),
        fitting(text.chars().rev(), half),
    );
    let cut = text.chars().count().saturating_sub(head + tail);
    let start = String::from_iter(text.chars().take(head));
    let end = String::from_iter(text.chars().skip(head + cut));
    format!("{start} [{cut} characters were cut] {end}")
}

/// How many of the characters fit into `budget` bytes of a JSON string.
fn fitting(characters: impl Iterator<Item = char>, budget: usize) -> usize {
    let mut size = 0;
    let fits = |character: &char| {
        size += match *character {
            '"' | '\\' | '\n' | '\r' | '\t' => 2,
            other if other.is_ascii_control() => 6,
            other => other.len_utf8(),
        };
        size <= budget
    };
    characters.take_while(fits).count()
}

fn text_of(value: &Value) -> String {
    value
        .as_str()
        .map_or_else(|| value.to_string(), str::to_owned)
}

fn size_of_json(value: &Value) -> usize {
    value.to_string().len()
}
