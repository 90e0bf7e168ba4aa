//! Evidence that the calls of two conversations are about different items, such as customers.

use std::collections::BTreeSet;

use serde_json::Value;

use super::{lenient, words};

/// A longer value identifies nothing. It may be the model's own text, which a tool has returned.
const LONGEST_NAME: usize = 100;

/// Whether the calls differ in an argument whose value was given to each model, and not to the
/// other one. Each of `requests` led to the call with the same index.
pub fn are_different(calls: [&str; 2], requests: [&str; 2]) -> bool {
    let [one, other] = calls.map(lenient::parse);
    let inputs = requests.map(input);
    let mut arguments = one.as_object().into_iter().flatten();
    arguments.any(|(name, value)| {
        let values = [value, &other[name]].map(short_values);
        [(0, 1), (1, 0)].into_iter().all(|(own, other)| {
            let mut distinct = values[own].difference(&values[other]);
            distinct.any(|it| is_named_only(it, &inputs[own], &inputs[other]))
        })
    })
}

/// The words of a request's user messages and tool results, in the format of any API.
fn input(request: &str) -> String {
    let request = lenient::parse(request);
    let is_given = |entry: &&Value| match entry["role"].as_str() {
        Some(role) => ["user", "tool", "function"].contains(&role),
        None => entry.get("output").is_some() || entry.get("parts").is_some(),
    };
    let lists = ["messages", "input", "contents"].map(|it| &request[it]);
    let entries = lists.into_iter().flat_map(lenient::items).filter(is_given);
    let texts = entries.chain(lists.into_iter().filter(|it| it.is_string()));
    words::as_words(&Vec::from_iter(texts.flat_map(words::lines)).join("\n"))
}

fn short_values(argument: &Value) -> BTreeSet<String> {
    let mut values = BTreeSet::new();
    lenient::walk(argument, &mut |it| match it {
        Value::String(text) if text.chars().count() <= LONGEST_NAME => {
            values.insert(text.clone());
        }
        Value::Number(number) => {
            values.insert(number.to_string());
        }
        _ => (),
    });
    values
}

/// An address also counts by its first part: "Write to Ada" names ada@example.org.
fn is_named_only(value: &str, own: &str, other: &str) -> bool {
    let first_part = value.split('@').next().unwrap_or_default();
    [value, first_part].map(words::as_words).iter().any(|name| {
        let as_address = format!("{}@", name.trim_end());
        name != " " && own.contains(name) && !other.contains(name) && !other.contains(&as_address)
    })
}
