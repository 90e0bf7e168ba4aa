//! The sentences and clauses of two requests that a user is shown as their difference.

use super::words::{as_words, without};

const MOST_LINES: usize = 200;
const MOST_PASSAGES: usize = 10;
const LONGEST_PASSAGE: usize = 300;

/// Returns the removed and the added passages of these changed lines. Those with one of the
/// `lost` values come first.
pub fn changed(removed: &[&str], added: &[&str], lost: &[String]) -> [Vec<String>; 2] {
    let (old, new) = (split(removed), split(added));
    let (removed, added) = (without(&old, &new), without(&new, &old));
    let lost: Vec<_> = lost.iter().map(|it| as_words(it)).collect();
    let mut order: Vec<_> = (0..removed.len()).collect();
    if !lost.is_empty() {
        order.sort_by_cached_key(|at| {
            let words = as_words(removed[*at]);
            !lost.iter().any(|it| words.contains(it))
        });
    }
    // With equal numbers, each added passage most likely replaces the removed one in its place.
    let is_paired = added.len() == removed.len();
    let shown = |passages: &[&str], is_ordered: bool| {
        (0..passages.len().min(MOST_PASSAGES))
            .map(|at| passages[if is_ordered { order[at] } else { at }])
            .map(|it| it.chars().take(LONGEST_PASSAGE).collect())
            .collect()
    };
    [shown(&removed, true), shown(&added, is_paired)]
}

/// As much of these passages as a user is shown.
pub fn shortened(passages: &[String]) -> Vec<String> {
    let texts = passages.iter().filter(|it| !it.is_empty());
    let shorten = |it: &String| it.chars().take(LONGEST_PASSAGE).collect();
    texts.take(MOST_PASSAGES).map(shorten).collect()
}

/// Splits after punctuation that a space follows, and between the members of compact JSON.
fn split<'a>(lines: &[&'a str]) -> Vec<&'a str> {
    let mut passages = Vec::new();
    for line in lines.iter().take(MOST_LINES) {
        let mut start = 0;
        for (at, pair) in line.as_bytes().windows(2).enumerate() {
            if matches!(pair, [b'.' | b'!' | b'?' | b';' | b',', b' '] | b",\"") {
                passages.push(line[start..=at].trim_start());
                start = at + 1;
            }
        }
        passages.push(line[start..].trim_start());
    }
    passages.retain(|it| !it.is_empty());
    passages
}
