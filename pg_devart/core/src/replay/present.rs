//! Recognizes the current time in a request. It differs between attempts at the same work.
//!
//! The agent's time zone is unknown. So a word counts as the time of its request only if the other
//! request has its own time in the same format and zone. The SDKs share `present.json` as tests.

use std::ops::Range;

use chrono::{DateTime, Datelike, NaiveDate};
use serde::Deserialize;

/// The clock may have been read a little before the attempt's first call, or be a little ahead.
const EARLIER_SECONDS: i64 = 120;
const LATER_SECONDS: i64 = 60;

/// Time zones are 15 minutes apart, from UTC-12 to UTC+14.
const ZONES: i64 = 105;

const DATE_FORMATS: usize = 15;
pub(super) const CLOCK: usize = DATE_FORMATS;
const UNIX_TIME: usize = DATE_FORMATS + 1;
const DAYS: Range<usize> = 7..10;
const YEAR: Range<usize> = 10..11;
const WEEKDAY_NAMES: Range<usize> = 11..13;
const MONTH_NAMES: Range<usize> = 13..15;

const WEEKDAYS: &str = "monday tuesday wednesday thursday friday saturday sunday";
const MONTHS: &str =
    "january february march april may june july august september october november december";

/// When a request was built, in Unix seconds.
#[derive(Debug, Clone, Copy, Deserialize)]
pub struct Period {
    /// The time of its attempt's first model call.
    pub began: i64,
    pub sent: i64,
}

/// For each format, a bit for each zone in which a word denotes a time of the period.
pub(super) type Readings = [u128; UNIX_TIME + 1];

/// The ways to write the times of a period.
pub(super) struct Times {
    from: i64,
    to: i64,
    /// Each date in all formats, with the zones in which the period touches it.
    dates: Vec<(NaiveDate, [String; DATE_FORMATS], u128)>,
}

impl Times {
    pub(super) fn of(period: Period) -> Self {
        let from = period.began.saturating_sub(EARLIER_SECONDS);
        let to = period.sent.saturating_add(LATER_SECONDS);
        let mut dates: Vec<(NaiveDate, _, u128)> = Vec::new();
        for (zone, end) in (0..ZONES).flat_map(|zone| [(zone, from), (zone, to)]) {
            let local = DateTime::from_timestamp(end.saturating_add(minutes_of(zone) * 60), 0);
            let date = local.unwrap_or_default().date_naive();
            match dates.iter_mut().find(|it| it.0 == date) {
                Some(known) => known.2 |= 1 << zone,
                None => dates.push((date, formats(date), 1 << zone)),
            }
        }
        Self { from, to, dates }
    }

    /// Reads one of these lowercase words. A bare number is a day or a year only within a date:
    /// "invoice 5" is not a date on the fifth.
    pub(super) fn readings_at(&self, words: &[&str], at: usize) -> Readings {
        let word = |by: isize| {
            *at.checked_add_signed(by)
                .and_then(|it| words.get(it))
                .unwrap_or(&"")
        };
        let has = |readings: &Readings, formats: Range<usize>| {
            readings[formats].iter().any(|it| *it != 0)
        };
        let is = |by: isize, formats: Range<usize>| has(&self.readings(word(by)), formats);
        // The year that follows a day with the month's name in any language.
        let year_after = |day: isize| match word(day + 1) {
            "de" => Some(day + 4),
            "and" | "for" | "from" | "in" | "of" => None,
            _ => Some(day + 2),
        };
        let is_day = || {
            is(-1, MONTH_NAMES)
                || is(1, MONTH_NAMES)
                || word(1) == "of" && is(2, MONTH_NAMES)
                || word(-1) == "the" && (is(-2, MONTH_NAMES) || is(-2, WEEKDAY_NAMES))
                || year_after(0).is_some_and(|it| is(it, YEAR))
                || matches!(word(1), "日" | "일")
        };
        let is_year = || {
            // `date` prints the day, the time and the zone between the month and the year.
            (-4..0).any(|it| is(it, MONTH_NAMES) || is(it, DAYS) && year_after(it) == Some(0))
                || matches!(word(1), "年" | "년")
        };
        let readings = self.readings(word(0));
        match has(&readings, DAYS) && !is_day() || has(&readings, YEAR) && !is_year() {
            true => Readings::default(),
            false => readings,
        }
    }

    /// The date of the period that is written in full at this word: in digits, which a time may
    /// follow, or as a day with its month.
    pub(super) fn date_at(&self, words: &[&str], at: usize) -> Option<NaiveDate> {
        let word = words[at];
        let is_written = |texts: &[String; DATE_FORMATS]| {
            word.contains(&texts[0])
                || texts[..DAYS.start].iter().any(|it| it == word)
                || texts[DAYS].iter().any(|it| it == word)
                    && self.readings_at(words, at) != Readings::default()
        };
        self.dates
            .iter()
            .find(|it| is_written(&it.1))
            .map(|it| it.0)
    }

    pub(super) fn readings(&self, word: &str) -> Readings {
        let mut readings = Readings::default();
        for (_, texts, zones) in &self.dates {
            for (reading, _) in readings.iter_mut().zip(texts).filter(|it| it.1 == word) {
                *reading |= zones;
            }
        }
        readings[CLOCK] = self.zones_of_clock(word).unwrap_or(0);
        let is_now = unix_time(word).is_some_and(|it| (self.from..=self.to).contains(&it));
        readings[UNIX_TIME] = u128::from(is_now);
        readings
    }

    /// Reads a time of day on a clock of 12 or 24 hours, which may follow an ISO date.
    fn zones_of_clock(&self, word: &str) -> Option<u128> {
        let after_date = |date: &str| word.strip_prefix(date)?.strip_prefix('t');
        let clock = self.dates.iter().find_map(|it| after_date(&it.1[0]));
        let (hour, rest) = clock.unwrap_or(word).split_once(':')?;
        let minute = number(hour).filter(|_| hour.len() <= 2)? * 60 + number(rest.get(..2)?)?;
        let length = self.to.saturating_sub(self.from).saturating_add(59) / 60;
        let first = self.from.div_euclid(60);
        let fits = |zone: &i64| (minute - minutes_of(*zone) - first).rem_euclid(720) <= length;
        Some((0..ZONES).filter(fits).fold(0, |all, it| all | 1 << it))
    }
}

fn minutes_of(zone: i64) -> i64 {
    zone * 15 - 720
}

fn number(digits: &str) -> Option<i64> {
    let is_plain = digits.bytes().all(|it| it.is_ascii_digit());
    digits.parse().ok().filter(|_| is_plain)
}

/// Reads seconds, which may have a fraction, or milli-, micro- or nanoseconds.
fn unix_time(word: &str) -> Option<i64> {
    let (seconds, rest) = word.split_at_checked(10)?;
    let fraction = rest.strip_prefix('.');
    let is_plain = fraction
        .unwrap_or(rest)
        .bytes()
        .all(|it| it.is_ascii_digit());
    number(seconds)
        .filter(|_| is_plain && (fraction.is_some() || matches!(rest.len(), 0 | 3 | 6 | 9)))
}

/// The ISO date comes first.
fn formats(date: NaiveDate) -> [String; DATE_FORMATS] {
    let name = |names: &'static str, at: u32| names.split(' ').nth(at as usize).unwrap_or(names);
    let weekday = name(WEEKDAYS, date.weekday().num_days_from_monday());
    let month_name = name(MONTHS, date.month0());
    let (year, month, day) = (date.year(), date.month(), date.day());
    let ordinal = match day {
        1 | 21 | 31 => "st",
        2 | 22 => "nd",
        3 | 23 => "rd",
        _ => "th",
    };
    [
        format!("{year}-{month:02}-{day:02}"),
        format!("{year}/{month:02}/{day:02}"),
        format!("{year}{month:02}{day:02}"),
        format!("{month:02}/{day:02}/{year}"),
        format!("{month}/{day}/{year}"),
        format!("{day:02}/{month:02}/{year}"),
        format!("{day:02}.{month:02}.{year}"),
        format!("{day:02}"),
        day.to_string(),
        format!("{day}{ordinal}"),
        year.to_string(),
        weekday.to_owned(),
        weekday[..3].to_owned(),
        month_name.to_owned(),
        month_name[..3].to_owned(),
    ]
}
