//! Finds the subschemas of a JSON Schema that apply to the same value.

use std::collections::HashSet;
use std::ptr;

use serde_json::Value;

/// Keywords whose subschemas always apply, like a `$ref`.
pub const ALWAYS: &[&str] = &["allOf"];
/// Keywords whose subschemas always or sometimes apply.
pub const MAYBE: &[&str] = &["allOf", "anyOf", "oneOf", "then", "else"];

/// Extends `parts` with the subschemas reachable through `$ref` and `keywords`. The search is
/// breadth-first, skips duplicates and stops at `most` subschemas.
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

/// Returns the subschema for the member with this key or index.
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
