//! Finds the JSON in a text result. Models often put it into a code fence between sentences.

use serde_json::Value;

use crate::json::container_in;

/// The object or list that a text holds.
#[derive(Debug)]
pub enum Held {
    Nothing,
    One(Value),
    /// Its code fences hold different values, and any of them could be the answer.
    Several,
}

/// Reads the whole text, or else its code fences that are marked as `json` or have no language.
pub fn decode(text: &str) -> Held {
    if let Some(value) = container_in(text) {
        return Held::One(value);
    }
    let mut values = fenced(text).filter_map(container_in);
    match values.next() {
        None => Held::Nothing,
        Some(first) if values.all(|it| it == first) => Held::One(first),
        Some(_) => Held::Several,
    }
}

/// A fence ends at backticks that end a line, which cannot be inside a JSON string.
fn fenced(mut rest: &str) -> impl Iterator<Item = &str> {
    std::iter::from_fn(move || {
        let block = rest.split_once("```")?.1.trim_start_matches('`');
        let lines = block.split_inclusive('\n');
        let before: usize = lines
            .take_while(|it| !it.trim_end().ends_with("```"))
            .map(str::len)
            .sum();
        let end = block[before..]
            .find('\n')
            .map_or(block.len(), |it| before + it);
        rest = &block[end..];
        let block = block[..end].trim().trim_end_matches('`');
        Some(match block.split_at_checked("json".len()) {
            Some((language, code)) if language.eq_ignore_ascii_case("json") => code,
            _ => block,
        })
    })
}
