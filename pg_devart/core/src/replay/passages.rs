//! The sentences and clauses of two requests that a user is shown as their difference.

use super::words::without;

const MOST_LINES: usize = 200;
const MOST_PASSAGES: usize = 10;
const LONGEST_PASSAGE: usize = 300;

/// Returns the removed and the added passages of these changed lines.
pub fn changed(removed: &[&str], added: &[&str]) -> [Vec<String>; 2] {
    let (old, new) = (split(removed), split(added));
    [without(&old, &new), without(&new, &old)].map(shortened)
}

/// As much of these passages as a user is shown.
pub fn shortened(passages: impl IntoIterator<Item = impl AsRef<str>>) -> Vec<String> {
    let texts = passages.into_iter().filter(|it| !it.as_ref().is_empty());
    let shown = texts.take(MOST_PASSAGES);
    shown
        .map(|it| it.as_ref().chars().take(LONGEST_PASSAGE).collect())
        .collect()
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
