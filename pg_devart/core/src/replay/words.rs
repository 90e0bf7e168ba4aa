//! The text of requests and responses.

use std::collections::HashSet;

use serde_json::Value;
use serde_json::value::RawValue;

use super::lenient;

/// The members of a request whose text the model sees.
const SHOWN: [&str; 9] = [
    "system",
    "instructions",
    "systemInstruction",
    "system_instruction",
    "prompt",
    "messages",
    "input",
    "contents",
    "tools",
];

/// Deeper parts of a response are not searched.
const DEEPEST: usize = 64;

/// The lines of text that a request shows the model.
pub fn lines_of_request(request: &Value) -> Vec<&str> {
    SHOWN.iter().flat_map(|it| lines(&request[it])).collect()
}

/// The lines of all strings in a value. Files and signatures are left out.
pub fn lines(value: &Value) -> Vec<&str> {
    let mut lines = Vec::new();
    lenient::walk(value, &mut |it| {
        let text = it.as_str().unwrap_or_default();
        lines.extend(text.split('\n').filter(|it| is_text(it)));
    });
    lines
}

fn is_text(line: &str) -> bool {
    let data = line.strip_prefix("data:").and_then(|it| it.split_once(','));
    let is_base64 = |it: u8| it.is_ascii_alphanumeric() || b"+/=_-".contains(&it);
    match line.len() {
        0 => false,
        1..500 => true,
        _ => !data.map_or(line, |it| it.1).bytes().all(is_base64),
    }
}

/// The distinct texts that `others` lacks, in order.
pub fn without<'a>(texts: &[&'a str], others: &[&'a str]) -> Vec<&'a str> {
    let mut seen: HashSet<&str> = others.iter().copied().collect();
    texts.iter().copied().filter(|it| seen.insert(it)).collect()
}

/// A text in lowercase, with one space around each word, so that a value is found only as a whole.
/// A number, date or time is one word, and so is each character of a script without spaces.
pub fn as_words(text: &str) -> String {
    let mut words = String::from(" ");
    let mut previous = ' ';
    let lowercase = text.to_lowercase();
    let mut characters = lowercase.chars().peekable();
    while let Some(character) = characters.next() {
        let is_in_number =
            previous.is_ascii_digit() && characters.peek().is_some_and(char::is_ascii_digit);
        match character {
            '0'..='9' | 'a'..='z' | '@' | '\u{C0}'..='\u{1FFF}' => words.push(character),
            '.' | ':' | '/' | '-' if is_in_number => words.push(character),
            '\u{3040}'..='\u{FEFF}' => {
                end_word(&mut words);
                words.extend([character, ' ']);
            }
            _ => end_word(&mut words),
        }
        previous = character;
    }
    end_word(&mut words);
    words
}

/// Ends the last word, and writes a number such as 10.00 as 10.
fn end_word(words: &mut String) {
    if words.ends_with(' ') {
        return;
    }
    if let Some(whole) = words.trim_end_matches('0').strip_suffix('.')
        && whole
            .trim_end_matches(|it: char| it.is_ascii_digit())
            .ends_with(' ')
    {
        words.truncate(whole.len());
    }
    words.push(' ');
}

/// Visits each text of a response, including the argument values of its tool calls.
pub fn visit_response(response: &str, visit: &mut dyn FnMut(&str)) {
    walk_text(&lenient::readable(response), 0, &mut |json| {
        let members = lenient::members(json);
        let member = |name: &str| members.get(name).map(|it| it.get());
        for text in ["text", "content"].map(member).into_iter().flatten() {
            visit(&string(text).unwrap_or_default());
        }
        if !members.contains_key("name") {
            return;
        }
        for arguments in ["arguments", "input", "args"].map(member) {
            visit_arguments(arguments.unwrap_or_default(), visit);
        }
    });
}

/// OpenAI's APIs wrap the arguments in a string.
fn visit_arguments(json: &str, visit: &mut dyn FnMut(&str)) {
    let wrapped = string(json).filter(|it| serde_json::from_str::<&RawValue>(it).is_ok());
    let json = lenient::readable(wrapped.as_deref().map_or(json, str::trim));
    walk_text(&json, 0, &mut |json| {
        // A number keeps its digits: 150.10 is not found as 150.1.
        let is_number = json.starts_with(|it: char| it.is_ascii_digit() || it == '-');
        if let Some(value) = string(json).or_else(|| is_number.then(|| json.to_owned())) {
            visit(&value);
        }
    });
}

fn string(json: &str) -> Option<String> {
    serde_json::from_str(json).ok()
}

/// Visits the text of a JSON value and of everything in it.
fn walk_text(json: &str, depth: usize, visit: &mut dyn FnMut(&str)) {
    visit(json);
    let parts: Vec<&RawValue> = match json.trim_start().as_bytes().first() {
        Some(b'{') if depth < DEEPEST => lenient::members(json).into_values().collect(),
        Some(b'[') if depth < DEEPEST => serde_json::from_str(json).unwrap_or_default(),
        _ => return,
    };
    for part in parts {
        walk_text(part.get(), depth + 1, visit);
    }
}
