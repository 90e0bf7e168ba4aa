//! Says what assignments wait for, on whom, and since when.

use std::collections::BTreeMap;

use devart_common::output::one_line;
use devart_core::coding::view::Wait;
use time::OffsetDateTime;

use super::row::words;
use crate::table::counted;

/// A longer list of repositories ends with the number of the others.
const MOST_NAMES: usize = 10;

/// Such as "conflict: waits for an update (3 hours so far).", and then the reason.
pub fn sentence(wait: &Wait) -> String {
    let mut text = words(wait.state);
    if let Some(whom) = &wait.waits_for {
        text += &format!(": waits for {}", one_line(whom));
    }
    if let Some(since) = wait.since {
        let seconds = OffsetDateTime::now_utc().unix_timestamp() - since.timestamp();
        text += &format!(" ({})", age(time::Duration::seconds(seconds)));
    }
    text += ".";
    if let Some(reason) = &wait.reason {
        text += &format!(" {}", one_line(reason));
    }
    text
}

/// Each distinct wait once, below the names that have it, with the time of the longest.
pub fn describe<'a>(waits: impl Iterator<Item = (String, &'a Wait)>) -> String {
    let mut groups = BTreeMap::<_, (Vec<String>, &Wait)>::new();
    for (name, wait) in waits {
        let key = (&wait.state, &wait.waits_for, &wait.reason);
        let (names, oldest) = groups.entry(key).or_insert((Vec::new(), wait));
        names.push(name);
        if wait.since < oldest.since {
            *oldest = wait;
        }
    }
    let lines = groups.values();
    let lines = lines.map(|(names, wait)| format!("{}:\n    {}", some_of(names), sentence(wait)));
    Vec::from_iter(lines).join("\n")
}

pub fn some_of(names: &[impl AsRef<str>]) -> String {
    let first = Vec::from_iter(names.iter().take(MOST_NAMES).map(AsRef::as_ref));
    let first = one_line(&first.join(", "));
    match names.len().saturating_sub(MOST_NAMES) {
        0 => first,
        more => format!("{first} and {more} more"),
    }
}

fn age(time: time::Duration) -> String {
    let length = match usize::try_from(time.whole_minutes()).unwrap_or_default() {
        0 => "less than a minute".to_owned(),
        minutes @ ..120 => counted(minutes, "minute", "minutes"),
        minutes @ ..2880 => counted(minutes / 60, "hour", "hours"),
        minutes => counted(minutes / 1440, "day", "days"),
    };
    format!("{length} so far")
}

#[cfg(test)]
mod tests {
    use devart_core::coding::state::State;
    use time::format_description::well_known::Rfc3339;

    use super::*;

    #[test]
    fn equal_waits_are_described_once_with_the_longest_time() {
        let wait = |hours: i64| Wait {
            state: State::ReviewRequired,
            reason: None,
            waits_for: Some("ada\u{1b}".to_owned()),
            since: (OffsetDateTime::now_utc() - time::Duration::hours(hours))
                .format(&Rfc3339)
                .ok()
                .and_then(|it| it.parse().ok()),
        };
        let waits = [wait(3), wait(80)];
        let names = ["a/x", "a/y"].map(str::to_owned);
        assert_eq!(
            describe(names.into_iter().zip(&waits)),
            "a/x, a/y:\n    review required: waits for ada\\u{1b} (3 days so far)."
        );
    }
}
