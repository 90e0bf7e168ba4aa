//! Compares a changed request with the recorded one: what differs, and whether the recorded
//! response depends on it.

use std::cell::LazyCell;
use std::collections::HashSet;

use serde::{Deserialize, Serialize};

use super::present::{Period, Present};
use super::rewording::{self, Rewording};
use super::words::{self, Quoted, as_words, without};
use super::{lenient, messages, passages, quoted_dates};

const MOST_VALUES: usize = 5;

/// Only so many added words are searched for the current time.
const MOST_ADDED_WORDS: usize = 5000;

/// A recorded model call, as JSON text.
#[derive(Debug, Clone, Copy)]
pub struct Record<'a> {
    pub request: &'a str,
    pub response: &'a str,
    /// The request that began its turn, if the response led to a `once` call without arguments.
    pub turn_of_bare_call: Option<&'a str>,
}

/// When the recorded request and the new one were built.
#[derive(Debug, Clone, Copy, Deserialize)]
pub struct Periods {
    pub old: Period,
    pub new: Period,
}

/// How a request differs from the recorded one.
#[derive(Debug, PartialEq, Eq, Serialize)]
pub struct Difference {
    pub removed: Vec<String>,
    pub added: Vec<String>,
    /// The values that the recorded response quotes although only the recorded request had them.
    /// Each is a sign of other work.
    pub values: Vec<String>,
    /// A weaker sign, since a deploy causes it too.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rewording: Option<Rewording>,
}

/// Compares a request, as JSON text, with a recorded call.
pub fn compare(record: Record<'_>, request: &str, periods: Periods) -> Difference {
    let (old, new) = (lenient::parse(record.request), lenient::parse(request));
    let rewording = rewording::find([&old, &new], periods);
    let (old, new) = (words::lines_of_request(&old), words::lines_of_request(&new));
    let (removed, added) = (without(&old, &new), without(&new, &old));
    let (removed_text, added_text) = (removed.join(" "), added.join(" "));
    let (removed_words, added_words) = (as_words(&removed_text), as_words(&added_text));

    let added_set = LazyCell::new(|| added_words.split_whitespace().collect::<HashSet<_>>());
    let present = LazyCell::new(|| {
        let added = added_words.split_whitespace().take(MOST_ADDED_WORDS);
        let removed = removed_words.split_whitespace().collect();
        Present::new(periods.old, periods.new, removed, &Vec::from_iter(added))
    });
    let is_time = |words: &str| {
        let all = words.split_whitespace();
        let mut gone = all.filter(|it| !added_set.contains(it)).peekable();
        gone.peek().is_some() && gone.all(|it| present.has(it))
    };
    let lowercase = LazyCell::new(|| new.iter().map(|it| it.to_lowercase()).collect::<Vec<_>>());
    let is_elsewhere = |words: &str| {
        let first = words.split_whitespace().next().unwrap_or_default();
        let mut lines = lowercase.iter();
        lines.any(|it| it.contains(first) && as_words(it).contains(words))
    };
    let is_lost = |(value, is_argument): &(String, bool)| {
        let words = as_words(value);
        // Most prompts have a 1 or a 2 somewhere, so that is no evidence for a short argument.
        let is_short = *is_argument && words.trim().chars().count() <= 2;
        words != " "
            && removed_words.contains(&words)
            && !added_words.contains(&words)
            && !is_time(&words)
            && (is_short || !is_elsewhere(&words))
    };

    let mut quoted: Vec<_> = quoted(record, &removed_text).into_iter().collect();
    quoted.sort_by_key(|(_, is_argument)| !is_argument);
    let lost = quoted.into_iter().filter(is_lost).take(MOST_VALUES);
    let mut values: Vec<_> = lost.map(|it| it.0).collect();
    if values.is_empty() {
        let dates = quoted_dates::lost(record.response, &removed_words, &added_words, periods);
        values.extend(dates.iter().map(ToString::to_string));
    }
    let mut shown = passages::changed(&removed, &added, &values);
    if let Some(it) = rewording.as_ref().filter(|_| shown[0].is_empty()) {
        // Whole passages have moved.
        shown = [&it.lost, &it.added].map(|it| passages::shortened(it));
    }
    let [removed, added] = shown;
    Difference {
        removed,
        added,
        values,
        rewording,
    }
}

/// The names of the tools that a request offers, in the format of any API.
pub fn tool_names(request: &str) -> Vec<String> {
    let mut names = Vec::new();
    lenient::walk(&lenient::parse(request)["tools"], &mut |it| {
        names.extend(it["name"].as_str().map(str::to_owned));
    });
    names
}

/// A `once` call without arguments quotes nothing. There, any removed word that looks like an id
/// counts, unless the user message has one.
fn quoted(record: Record<'_>, removed: &str) -> Quoted {
    let mut quoted = words::quoted_values(record.response);
    let message = record.turn_of_bare_call.and_then(messages::user_message);
    if message.is_some_and(|it| !words::has_digit_or_at(&it)) {
        let mut all = Quoted::new();
        words::add_words(removed, &mut all);
        for word in all.into_keys().filter(|it| looks_like_id(it)) {
            quoted.entry(word).or_default();
        }
    }
    quoted
}

fn looks_like_id(word: &str) -> bool {
    let mut triples = word.as_bytes().windows(3);
    word.contains('@') || triples.any(|it| it.iter().all(u8::is_ascii_digit))
}
