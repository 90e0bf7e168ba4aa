//! Recognizes a request that equals a recorded one, except for the date or time in its system
//! prompt. A date in any other message says what to work on.

use serde_json::{Map, Value};

use super::lenient;
use super::misses::{NOT_IDENTIFYING, SYSTEM};
use super::present::{CLOCK, Times, UNIX_TIME};
use super::requests::Periods;

/// Compares two requests as JSON text.
pub fn differs_only_in_time(recorded: &str, request: &str, periods: Periods) -> bool {
    let [Some(old), Some(new)] = [recorded, request].map(|json| {
        let mut request = lenient::parse(json);
        let members = request.as_object_mut()?;
        members.retain(|name, _| !NOT_IDENTIFYING.contains(&name.as_str()));
        let prompts = take_system_prompts(members);
        Some((request, prompts))
    }) else {
        return false;
    };
    old.0 == new.0 && is_same(&old.1, &new.1, &[periods.old, periods.new].map(Times::of))
}

/// Returns the system prompts of a request in the format of any API, and leaves null in their place.
pub(super) fn take_system_prompts(request: &mut Map<String, Value>) -> Value {
    let is_system = |it: &Value| matches!(it["role"].as_str(), Some("system" | "developer"));
    let mut prompts = Vec::new();
    for (name, value) in request {
        if SYSTEM.contains(&name.as_str()) {
            prompts.push(value.take());
        } else if let Value::Array(messages) = value {
            prompts.extend(
                messages
                    .iter_mut()
                    .filter(|it| is_system(it))
                    .map(Value::take),
            );
        }
    }
    prompts.into()
}

fn is_same(old: &Value, new: &Value, times: &[Times; 2]) -> bool {
    match (old, new) {
        (Value::String(old), Value::String(new)) => old == new || is_redated(old, new, times),
        (Value::Array(old), Value::Array(new)) => {
            old.len() == new.len() && old.iter().zip(new).all(|it| is_same(it.0, it.1, times))
        }
        (Value::Object(old), Value::Object(new)) => {
            let is_kept = |(name, value): (&String, &Value)| {
                new.get(name).is_some_and(|it| is_same(value, it, times))
            };
            old.len() == new.len() && old.iter().all(is_kept)
        }
        _ => old == new,
    }
}

/// Whether each changed word denotes the time of its request, in the same format and zone.
fn is_redated(old: &str, new: &str, times: &[Times; 2]) -> bool {
    let texts = [pieces(old), pieces(new)];
    let is_word = |piece: &str| piece.starts_with(char::is_alphanumeric);
    let pairs = || texts[0].iter().zip(&texts[1]);
    if texts[0].len() != texts[1].len()
        || pairs().any(|(old, new)| old != new && !(is_word(old) && is_word(new)))
    {
        return false;
    }
    let pairs = || pairs().filter(|it| is_word(it.0));
    let lowercase = Vec::from_iter(pairs().map(|it| [it.0.to_lowercase(), it.1.to_lowercase()]));
    let words = [0, 1].map(|side| Vec::from_iter(lowercase.iter().map(|it| it[side].as_str())));
    let formats = |at: usize| {
        let [old, new] = [0, 1].map(|side| times[side].readings_at(&words[side], at));
        (0..=UNIX_TIME).filter(move |it| old[*it] & new[*it] != 0)
    };
    let is_time = |at: usize| match words.iter().all(|it| matches!(it[at], "am" | "pm")) {
        true => (at.saturating_sub(1)..=at + 1)
            .flat_map(formats)
            .any(|it| it == CLOCK),
        false => formats(at).next().is_some(),
    };
    pairs()
        .enumerate()
        .all(|(at, (old, new))| old == new || is_time(at))
}

/// Splits a text into words and single other characters. A date or time is one word.
fn pieces(text: &str) -> Vec<&str> {
    let bytes = text.as_bytes();
    let is_digit = |at: usize| bytes.get(at).is_some_and(u8::is_ascii_digit);
    let is_in_word = |at: usize| match bytes[at] {
        b'.' | b':' | b'/' | b'-' => at > 0 && is_digit(at - 1) && is_digit(at + 1),
        other => other.is_ascii_alphanumeric(),
    };
    let mut pieces = Vec::new();
    let mut start = 0;
    for (at, _) in text.char_indices().skip(1) {
        if !(is_in_word(at - 1) && is_in_word(at)) {
            pieces.push(&text[start..at]);
            start = at;
        }
    }
    pieces.push(&text[start..]);
    pieces
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::replay::present::Period;

    /// From Thursday, 2026-12-31 09:30 UTC, to 14:10 on the next day.
    fn matches(old: &Value, new: &Value) -> bool {
        let at = |sent| Period { began: sent, sent };
        let periods = Periods {
            old: at(1_798_709_400),
            new: at(1_798_812_600),
        };
        differs_only_in_time(&old.to_string(), &new.to_string(), periods)
    }

    #[test]
    fn only_the_current_time_may_differ() {
        for (old, new, expected) in [
            ("Today is 2026-12-31.", "Today is 2027-01-01.", true),
            ("Thu Dec 31, 2026", "Fri Jan 1, 2027", true),
            ("31st of December 2026", "1st of January 2027", true),
            ("2026-12-31T09:30:01.5Z", "2027-01-01T14:10:00.25Z", true),
            ("Zürich, 10:30 AM", "Zürich, 3:10 PM", true),
            ("now=1798709400", "now=1798812600", true),
            ("Pay invoice 31", "Pay invoice 1", false),
            ("Dec 31 invoice 31", "Jan 1 invoice 1", false),
            ("Dec 31 09:30:00 UTC 2026", "Jan 1 14:10:00 UTC 2027", true),
            ("Sales of 2026", "Sales of 2027", false),
            ("Due 2026-12-20", "Due 2026-12-21", false),
            ("Meet at 09:30", "Meet at 15:10", false),
            ("Meet at 8 AM", "Meet at 8 PM", false),
            ("2026-12-31: pay Ada", "2027-01-01: pay Bob", false),
            ("2026-12-31: a < b", "2027-01-01: a > b", false),
            ("2026-12-31", "2027-01-01 and more", false),
            ("2026-12-31", "", false),
        ] {
            let request =
                |text| json!({"messages": [{"role": "system", "content": text}], "user": text});
            assert_eq!(matches(&request(old), &request(new)), expected, "{new}");
        }
    }

    #[test]
    fn a_date_outside_the_system_prompt_makes_another_request() {
        for (request, expected) in [
            (r#"{"instructions": "DAY", "input": "Write"}"#, true),
            (
                r#"{"input": [{"role": "developer", "content": "DAY"}]}"#,
                true,
            ),
            (
                r#"{"system_instruction": {"parts": [{"text": "DAY"}]}}"#,
                true,
            ),
            (
                r#"{"instructions": "DAY", "input": "Write for DAY"}"#,
                false,
            ),
            (
                r#"{"messages": [{"role": "user", "content": "DAY"}]}"#,
                false,
            ),
            (
                r#"{"messages": [{"role": "tool", "content": "DAY"}]}"#,
                false,
            ),
            (r#"{"contents": [{"parts": [{"text": "DAY"}]}]}"#, false),
        ] {
            let on = |day| lenient::parse(&request.replace("DAY", day));
            assert_eq!(
                matches(&on("2026-12-31"), &on("2027-01-01")),
                expected,
                "{request}"
            );
        }
    }

    #[test]
    fn other_parameters_make_another_request() {
        let old = json!({"system": ["2026-12-31"], "seed": 1});
        assert!(matches(
            &old,
            &json!({"system": ["2027-01-01"], "seed": 1, "stream": true})
        ));
        for new in [
            json!({"system": ["2027-01-01"], "seed": 2}),
            json!({"system": ["2027-01-01"]}),
            json!({"system": ["2027-01-01", "Go on"], "seed": 1}),
            json!(null),
        ] {
            assert!(!matches(&old, &new), "{new}");
        }
    }
}
