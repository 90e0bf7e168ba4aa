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

fn fenced(mut rest: &str) -> impl Iterator<Item = &str> {
    std::iter::from_fn(move || {
        let block = rest.split_once("```")?.1.trim_start_matches('`');
        let (block, after) = block.split_at(code_length(block));
        rest = after.trim_start_matches('`');
        let block = block.trim();
        Some(match block.split_at_checked("json".len()) {
            Some((language, code)) if language.eq_ignore_ascii_case("json") => code,
            _ => block,
        })
    })
}

/// A fence ends at the first backticks outside a JSON string. No string reaches the end of a line.
fn code_length(block: &str) -> usize {
    let (mut is_quoted, mut is_escaped) = (false, false);
    for (at, character) in block.char_indices() {
        if let Some(after) = block[at..].strip_prefix("```")
            && (!is_quoted || after.trim_start_matches([' ', '\r']).starts_with('\n'))
        {
            return at;
        }
        is_quoted = character != '\n' && is_quoted != (character == '"' && !is_escaped);
        is_escaped = character == '\\' && !is_escaped;
    }
    block.len()
}
