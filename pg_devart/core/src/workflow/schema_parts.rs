//! The parts of a JSON Schema that speak of one and the same value.

use std::collections::HashSet;
use std::ptr;

use serde_json::Value;

/// Keywords whose parts hold whatever the value is, as a `$ref` does.
pub const ALWAYS: &[&str] = &["allOf"];
/// With those whose parts may hold.
pub const MAYBE: &[&str] = &["allOf", "anyOf", "oneOf", "then", "else"];

/// These parts of a schema, what they refer to or have under the keywords, and so on: each once, the
/// nearest first, and no more than `most`.
pub fn with_others<'s>(
    schema: &'s Value,
    mut parts: Vec<&'s Value>,
    keywords: &[&str],
    most: usize,
) -> Vec<&'s Value> {
    let mut met: HashSet<_> = parts.iter().map(|it| ptr::from_ref(*it)).collect();
    let mut next = 0;
    while let Some(&part) = parts.get(next) {
        let below = keywords
            .iter()
            .filter_map(|it| part.get(it))
            .flat_map(listed);
        let others = referred(schema, part).into_iter().chain(below);
        let new = others.filter(|it| met.insert(ptr::from_ref(*it)));
        parts.extend(new.take(most.saturating_sub(parts.len())));
        next += 1;
    }
    parts
}

/// What a part says of the member with this name, or of the element at this place.
pub fn below<'s>(part: &'s Value, step: &str) -> Option<&'s Value> {
    let member = part["properties"].get(step);
    member.or_else(|| of_element(part, step.parse().ok()?))
}

pub fn of_element(part: &Value, place: usize) -> Option<&Value> {
    let by_place = part["prefixItems"].get(place).or(part["items"].get(place));
    by_place.or(part.get("items").filter(|it| it.is_object()))
}

fn referred<'s>(schema: &'s Value, part: &Value) -> Option<&'s Value> {
    schema.pointer(part["$ref"].as_str()?.strip_prefix('#')?)
}

fn listed(parts: &Value) -> &[Value] {
    parts
        .as_array()
        .map_or(std::slice::from_ref(parts), Vec::as_slice)
}
