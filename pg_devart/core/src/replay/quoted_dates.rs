//! Finds the dates that a recorded response took from its request, and that a new request has
//! replaced. Such a date is data even if it was the current one, as in a booking for tonight.

use std::collections::{BTreeMap, BTreeSet};

use chrono::NaiveDate;

use super::present::{CLOCK, Times};
use super::requests::Periods;
use super::words;

/// The most words between a day and its time, as in "5th of March 2026 at 14:07".
const NEAR: usize = 5;

/// `removed` and `added` are the words of the recorded system prompt and of the new one. The response
/// may write a date in another format. With the request's time of day, it is only a timestamp.
pub fn lost(response: &str, removed: &str, added: &str, periods: Periods) -> BTreeSet<NaiveDate> {
    let [old, new] = [periods.old, periods.new].map(Times::of);
    let [removed, added] = [removed, added].map(|it| Vec::from_iter(it.split_whitespace()));
    let (gone, mut lost) = (surplus(&old, &removed, &added), BTreeSet::new());
    if gone.is_empty() || surplus(&new, &added, &removed).is_empty() {
        return lost;
    }
    let current = removed.iter().filter(|it| old.readings(it)[CLOCK] != 0);
    let minutes: BTreeSet<_> = current.filter_map(|it| minute_of(it)).collect();
    words::visit_response(response, &mut |text| {
        let text = words::as_words(text);
        let words = Vec::from_iter(text.split_whitespace());
        for (at, date) in dates(&old, &words).filter(|it| gone.contains(&it.1)) {
            let near = &words[at.saturating_sub(NEAR)..words.len().min(at + NEAR + 1)];
            if !near
                .iter()
                .filter_map(|it| minute_of(it))
                .any(|it| minutes.contains(&it))
            {
                lost.insert(date);
            }
        }
    });
    lost
}

/// The dates that occur more often in `words` than in `others`.
fn surplus(times: &Times, words: &[&str], others: &[&str]) -> BTreeSet<NaiveDate> {
    let mut counts = BTreeMap::<NaiveDate, i64>::new();
    for (words, weight) in [(words, 1), (others, -1)] {
        for (_, date) in dates(times, words) {
            *counts.entry(date).or_default() += weight;
        }
    }
    counts.retain(|_, count| *count > 0);
    counts.into_keys().collect()
}

fn dates(times: &Times, words: &[&str]) -> impl Iterator<Item = (usize, NaiveDate)> {
    let numbers = (0..words.len()).filter(|at| words[*at].bytes().any(|it| it.is_ascii_digit()));
    numbers.filter_map(|at| Some((at, times.date_at(words, at)?)))
}

/// The hour, on a clock of 12 hours, and the minute of a time, which may follow an ISO date.
fn minute_of(word: &str) -> Option<(u8, &str)> {
    let (start, rest) = word.split_once(':')?;
    let hour: u8 = start.rsplit('t').next()?.parse().ok()?;
    Some((hour % 12, rest.get(..2)?))
}
