//! Finds the words that a system prompt has lost or reordered. They may have named the item of
//! work, as in "Translate into French", whether or not the response quotes them.

use serde::Serialize;
use serde_json::Value;

use super::present::{CLOCK, Readings, Times};
use super::requests::Periods;
use super::{edits, redated, words};

/// Stands for each word of the current time.
const NOW: &str = "<now>";

/// A change of words. It has neither the unchanged text nor the time, so one deploy makes the same
/// change in all tasks.
#[derive(Debug, PartialEq, Eq, Serialize)]
pub struct Rewording {
    /// The words that are gone from each changed place.
    pub lost: Vec<String>,
    /// The words that each of these places has instead.
    pub added: Vec<String>,
}

struct Word {
    text: String,
    /// `None` unless it denotes the time of its request.
    time: Option<Box<Readings>>,
}

/// `None` if the new request's system prompts only have more words, or a later time.
pub fn find(requests: [&Value; 2], periods: Periods) -> Option<Rewording> {
    let [old, new] = requests.map(system_text);
    if old == new {
        return None;
    }
    let old = read(&old, &Times::of(periods.old));
    let new = read(&new, &Times::of(periods.new));
    let mut rest = new.iter();
    if old.iter().all(|old| rest.any(|new| is_same(old, new))) {
        return None;
    }
    let text = |words: &[Word]| {
        let masked = words.iter().map(|it| match it.time {
            Some(_) => NOW,
            None => &it.text,
        });
        Vec::from_iter(masked).join(" ")
    };
    let edits = edits::between([old.len(), new.len()], |one, other| {
        is_same(&old[one], &new[other])
    });
    let texts = edits.into_iter();
    let (lost, added) = texts
        .map(|[lost, added]| (text(&old[lost]), text(&new[added])))
        .unzip();
    Some(Rewording { lost, added })
}

fn system_text(request: &Value) -> String {
    fn text(value: &Value) -> String {
        match value {
            Value::String(_) => words::lines(value).join("\n"),
            Value::Array(parts) => Vec::from_iter(parts.iter().map(text)).join("\n"),
            Value::Object(_) => ["content", "parts", "text"]
                .map(|it| text(&value[it]))
                .concat(),
            _ => String::new(),
        }
    }
    let mut members = request.as_object().cloned().unwrap_or_default();
    text(&redated::take_system_prompts(&mut members))
}

/// Case and punctuation are ignored. A symbol is a word, since "C++" is not "C#".
fn read(text: &str, times: &Times) -> Vec<Word> {
    let is_symbol = |it: char| {
        "+#<>=%$&£¥".contains(it) || matches!(it, '\u{20A0}'..='\u{2BFF}' | '\u{10000}'..)
    };
    let mut spaced = String::new();
    for part in with_signs(text).split_inclusive(is_symbol) {
        spaced.push_str(&words::as_words(part));
        spaced.extend(part.chars().next_back().filter(|it| is_symbol(*it)));
    }
    let all = Vec::from_iter(spaced.split_whitespace());
    let word = |at: usize| {
        let mut readings = times.readings_at(&all, at);
        if matches!(all[at], "am" | "pm") {
            let near = all[at.saturating_sub(1)..].iter().take(3);
            readings[CLOCK] = near.fold(0, |zones, it| zones | times.readings(it)[CLOCK]);
        }
        Word {
            text: all[at].to_owned(),
            time: (readings != Readings::default()).then(|| Box::new(readings)),
        }
    };
    (0..all.len()).map(word).collect()
}

/// Makes a minus sign a part of its number, since -5 is not 5.
fn with_signs(text: &str) -> String {
    let mut signed = String::new();
    for (at, character) in text.char_indices() {
        let is_sign = matches!(character, '-' | '\u{2212}')
            && (at == 0
                || text[..at].ends_with(|it: char| it.is_whitespace() || "(=:".contains(it)))
            && text[at + character.len_utf8()..].starts_with(|it: char| it.is_ascii_digit());
        match is_sign {
            true => signed.push_str("minus"),
            false => signed.push(character),
        }
    }
    signed
}

/// Two times are the same word if they have the same format and zone.
fn is_same(old: &Word, new: &Word) -> bool {
    let times = old.time.as_deref().zip(new.time.as_deref());
    old.text == new.text
        || times.is_some_and(|(old, new)| old.iter().zip(new).any(|(old, new)| old & new != 0))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::replay::present::Period;

    /// From Thursday, 2026-12-31 09:30 UTC, to 14:10 on the next day.
    fn between(old: &Value, new: &Value) -> Option<Rewording> {
        let [earlier, later] =
            [1_798_709_400, 1_798_812_600].map(|sent| Period { began: sent, sent });
        find(
            [old, new],
            Periods {
                old: earlier,
                new: later,
            },
        )
    }

    fn of(old: &str, new: &str) -> Option<Rewording> {
        between(&json!({"system": old}), &json!({"system": new}))
    }

    #[test]
    fn lost_and_reordered_words_count() {
        for (old, new) in [
            ("Translate into French.", "Translate into German."),
            ("From French to German", "From German to French"),
            ("First: Ada\nThen: Bob", "Then: Bob\nFirst: Ada"),
            ("French or German: French", "French or German: German"),
            ("Be brief. Be kind.", "Be brief."),
            ("Write it in C++", "Write it in C#"),
            ("Prices in €", "Prices in £"),
            ("на русский", "на белорусский"),
            ("翻译成法语", "翻译成德语"),
            ("Pay invoice 31", "Pay invoice 1"),
            ("Adjust it by 5", "Adjust it by -5"),
            ("change=\u{2212}5", "change=5"),
            ("Meet at 8:20 AM", "Meet at 8:20 PM"),
            ("Due 2026-12-20", "Due 2026-12-21"),
            ("2026-12-31: pay Ada", "2027-01-01: pay Bob"),
            ("Be brief.", ""),
        ] {
            assert!(of(old, new).is_some(), "{old}");
        }
    }

    #[test]
    fn added_text_and_the_clock_do_not_count() {
        let long = format!("Be {} brief.", "very ".repeat(5000));
        for (old, new) in [
            ("Be brief.", "You help.\nBe kind and brief. Sign it."),
            ("Be brief.", &long),
            ("", "Be brief."),
            ("Be brief, kind.", "BE  BRIEF!\n* kind"),
            ("Today is 2026-12-31.", "Be kind. Today is 2027-01-01."),
            ("Thursday, December 31st, 2026", "Friday, January 1st, 2027"),
            ("It is 9:30 AM.", "It is 2:10 PM."),
            ("It is 9:30am.", "It is 2:10pm."),
            ("12/31/2026, 11:30:00 AM", "1/1/2027, 4:10:00 PM"),
            ("2026-12-31 10:30:01.5+01:00", "2027-01-01 15:10:00+01:00"),
            (
                "Thu Dec 31 09:30:00 UTC 2026",
                "Fri Jan  1 14:10:00 UTC 2027",
            ),
            ("31 Dec 2026 04:30:00 -0500", "1 Jan 2027 09:10:00 -0500"),
            ("now=1798709400.25", "now=1798812600.5"),
            ("1798709400123456789", "1798812600987654321"),
        ] {
            assert_eq!(of(old, new), None, "{old}");
        }
    }

    #[test]
    fn one_deploy_is_the_same_change_in_all_tasks() {
        let change = |customer: &str, [before, after]: [&str; 2]| {
            let old = format!("Be brief. {customer} It is {before}. Sign as Bob.");
            of(&old, &format!("Be polite. {customer} It is {after}. Sign."))
        };
        let found = change("Help Ada.", ["9:30 AM", "2:10 PM"]).expect("a change");
        assert_eq!(found.lost, ["brief", "as bob"]);
        assert_eq!(found.added, ["polite", ""]);
        let other = change(&"Help Grace Hopper. ".repeat(2000), ["14:30", "19:10"]);
        assert_eq!(other, Some(found));
    }

    #[test]
    fn only_system_prompts_count_in_each_api() {
        for (request, counts) in [
            (r#"{"instructions": "WORD", "input": "Go"}"#, true),
            (r#"{"system": [{"type": "text", "text": "WORD"}]}"#, true),
            (
                r#"{"systemInstruction": {"parts": [{"text": "WORD"}]}}"#,
                true,
            ),
            (
                r#"{"input": [{"role": "developer", "content": [{"text": "WORD"}]}]}"#,
                true,
            ),
            (
                r#"{"messages": [{"role": "system", "content": "WORD"}]}"#,
                true,
            ),
            (
                r#"{"system": [{"text": "Go", "cache_control": {"ttl": "WORD"}}]}"#,
                false,
            ),
            (
                r#"{"messages": [{"role": "tool", "content": "WORD"}]}"#,
                false,
            ),
        ] {
            let [old, new] = ["French", "German"]
                .map(|it| serde_json::from_str(&request.replace("WORD", it)).expect("JSON"));
            assert_eq!(between(&old, &new).is_some(), counts, "{request}");
        }
    }
}
