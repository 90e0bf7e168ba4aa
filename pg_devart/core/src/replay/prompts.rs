//! Compares two system prompts, in which the current date and time may differ.

use super::present::{CLOCK, Readings, Times};
use super::requests::Periods;
use super::{edits, quoted_dates, words};

/// Stands for each word of the current time.
const NOW: &str = "<now>";

/// A word, or any other character but white space.
struct Piece<'a> {
    text: &'a str,
    /// `None` unless it denotes the time of its request.
    time: Option<Box<Readings>>,
}

/// The text that each changed place has lost, and what it has instead. A date that the recorded
/// response quotes is lost even if it was the current one.
pub fn changes(prompts: [&str; 2], response: &str, periods: Periods) -> Vec<[String; 2]> {
    if prompts[0] == prompts[1] {
        return Vec::new();
    }
    let old = read(prompts[0], &Times::of(periods.old));
    let new = read(prompts[1], &Times::of(periods.new));
    let places = edits::between([old.len(), new.len()], |one, other| {
        is_same(&old[one], &new[other])
    });
    let [old_words, new_words] = prompts.map(words::as_words);
    let dates = quoted_dates::lost(response, &old_words, &new_words, periods);
    let texts = places.into_iter();
    texts
        .map(|[lost, added]| [text(&old[lost]), text(&new[added])])
        .chain(dates.iter().map(|it| [it.to_string(), NOW.to_owned()]))
        .collect()
}

/// Hides the time only where a clock was read. "Monday" or "9:00" alone is text, and must name the
/// same change at any time.
fn text(pieces: &[Piece<'_>]) -> String {
    let is_exact = |it: &Piece<'_>| {
        let is_round =
            it.text.len() <= 5 && [":00", ":30"].iter().any(|end| it.text.ends_with(end));
        it.time.is_some() && it.text.contains(|it: char| it.is_ascii_digit()) && !is_round
    };
    let has_clock = pieces.iter().any(is_exact);
    let masked = pieces.iter().map(|it| match it.time {
        Some(_) if has_clock => NOW,
        _ => it.text,
    });
    Vec::from_iter(masked).join(" ")
}

fn read<'a>(prompt: &'a str, times: &Times) -> Vec<Piece<'a>> {
    let texts = split(prompt);
    let is_word = |text: &str| text.starts_with(char::is_alphanumeric);
    let lowercase = texts.iter().filter(|it| is_word(it));
    let lowercase = Vec::from_iter(lowercase.map(|it| it.to_lowercase()));
    let all = Vec::from_iter(lowercase.iter().map(String::as_str));
    let mut readings = (0..all.len()).map(|at| {
        let mut readings = times.readings_at(&all, at);
        if matches!(all[at], "am" | "pm") {
            let near = all[at.saturating_sub(1)..].iter().take(3);
            readings[CLOCK] = near.fold(0, |zones, it| zones | times.readings(it)[CLOCK]);
        }
        (readings != Readings::default()).then(|| Box::new(readings))
    });
    let piece = |text| Piece {
        text,
        time: is_word(text).then(|| readings.next()).flatten().flatten(),
    };
    texts.into_iter().map(piece).collect()
}

/// A date or time is one word, and so is each character of a script without spaces.
fn split(text: &str) -> Vec<&str> {
    let is_digit = |it: char| it.is_ascii_digit();
    let mut pieces = Vec::new();
    let (mut start, mut was_in_word) = (0, false);
    for (at, character) in text.char_indices() {
        let is_in_word = match character {
            '.' | ':' | '/' | '-' => {
                text[..at].ends_with(is_digit) && text[at + 1..].starts_with(is_digit)
            }
            other => other.is_alphanumeric() && other < '\u{2000}',
        };
        if !(was_in_word && is_in_word) {
            pieces.push(&text[start..at]);
            start = at;
        }
        was_in_word = is_in_word;
    }
    pieces.push(&text[start..]);
    pieces.retain(|it| !it.trim().is_empty());
    pieces
}

/// Two times are the same word if they have the same format and zone.
fn is_same(old: &Piece<'_>, new: &Piece<'_>) -> bool {
    let times = old.time.as_deref().zip(new.time.as_deref());
    old.text == new.text
        || times.is_some_and(|(old, new)| old.iter().zip(new).any(|(old, new)| old & new != 0))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::replay::present::Period;

    /// From Thursday, 2026-12-31 09:30 UTC, to 14:10 on the next day.
    fn of(old: &str, new: &str) -> Vec<[String; 2]> {
        let [earlier, later] =
            [1_798_709_400, 1_798_812_600].map(|sent| Period { began: sent, sent });
        let periods = Periods {
            old: earlier,
            new: later,
        };
        changes([old, new], "", periods)
    }

    #[test]
    fn any_other_text_is_a_change() {
        for (old, new) in [
            ("Translate into French.", "Translate into German."),
            ("Into Portuguese.", "Into Brazilian Portuguese."),
            ("From French to German", "From German to French"),
            ("Be brief. Be kind.", "Be brief."),
            ("Write it in C++", "Write it in C#"),
            ("Open Readme", "Open README"),
            ("Prices in €", "Prices in £"),
            ("на русский", "на белорусский"),
            ("翻译成法语", "翻译成德语"),
            ("Pay invoice 31", "Pay invoice 1"),
            ("Dec 31 invoice 31", "Jan 1 invoice 1"),
            ("Sales of 2026", "Sales of 2027"),
            ("Adjust it by 5", "Adjust it by -5"),
            ("Meet at 8:20 AM", "Meet at 8:20 PM"),
            ("Meet at 09:30", "Meet at 15:20"),
            ("Due 2026-12-20", "Due 2026-12-21"),
            ("2026-12-31: pay Ada", "2027-01-01: pay Bob"),
            ("2026-12-31: a < b", "2027-01-01: a > b"),
            ("2026-12-31", "2027-01-01 and more"),
            ("2026-12-31", ""),
            ("", "Be brief."),
        ] {
            assert!(!of(old, new).is_empty(), "{old}");
        }
    }

    #[test]
    fn the_clock_is_no_change() {
        for (old, new) in [
            ("Today is 2026-12-31.", "Today is 2027-01-01."),
            ("Thursday, December 31st, 2026", "Friday, January 1st, 2027"),
            ("31st of December 2026", "1st of January 2027"),
            ("Zürich, 10:30 AM", "Zürich, 3:10 PM"),
            ("It is 9:30am.", "It is 2:10pm."),
            ("12/31/2026, 11:30:00 AM", "1/1/2027, 4:10:00 PM"),
            ("2026-12-31T09:30:01.5Z", "2027-01-01T14:10:00.25Z"),
            ("2026-12-31 10:30:01.5+01:00", "2027-01-01 15:10:00+01:00"),
            (
                "Thu Dec 31 09:30:00 UTC 2026",
                "Fri Jan  1 14:10:00 UTC 2027",
            ),
            ("31 Dec 2026 04:30:00 -0500", "1 Jan 2027 09:10:00 -0500"),
            ("now=1798709400.25", "now=1798812600.5"),
            ("1798709400123456789", "1798812600987654321"),
        ] {
            assert_eq!(of(old, new), [[""; 2]; 0], "{old}");
        }
    }

    #[test]
    fn one_deploy_is_the_same_change_in_all_tasks() {
        let change = |customer: &str, [before, after]: [&str; 2]| {
            let old = format!("Be brief. {customer} It is {before}. Sign as Bob.");
            let new = format!("Be polite. {customer} It is {after}. Sign. Now: {after}");
            of(&old, &new)
        };
        let found = change("Help Ada.", ["9:30", "14:10"]);
        let expected = [["brief", "polite"], ["as Bob", ""], ["", "Now : <now>"]];
        assert_eq!(found, expected);
        let other = change(&"Help Grace Hopper. ".repeat(2000), ["14:30", "19:10"]);
        assert_eq!(other, found);
        assert_eq!(of("Go", "Go on Friday"), [["", "on Friday"]]);
        let long = "Be kind! ".repeat(500);
        let [ada, bob] = ["Ada", "Bob"].map(|it| of(it, &format!("{it} {long}")));
        assert_eq!(ada, bob);
    }
}
