//! Parses cron expressions and finds the wall-clock minutes that they match.
//!
//! Times here are minutes since 1970 without a time zone. Postgres converts them to instants,
//! including daylight saving, so that only one time zone database is involved.
//!
//! The `croner` crate would change the meaning of stored schedules. It refuses ranges that wrap
//! around, such as `FRI-MON`, and runs `0 0 */2 * MON` on odd days and on Mondays, whereas crontab
//! requires both. It also searches until the year 5000 for a date that does not exist.

use chrono::{Datelike, NaiveDate};

/// Minutes of a day.
const DAY: i64 = 24 * 60;
/// The maximum length of an expression. It is enough for each field to list all of its values.
const MOST_BYTES: usize = 1_000;
/// A 29 February can be eight years away.
const FURTHEST_DAYS: i64 = 8 * 366 + 1;

/// A schedule: the five fields of crontab, or a name such as `@daily`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Cron {
    minutes: u64,
    hours: u64,
    days: u64,
    months: u64,
    weekdays: u64,
    /// Both the day of the month and the weekday are restricted, so a day may match either.
    either_day: bool,
}

/// Why an expression is invalid.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CronError {
    #[error("must not be longer than {MOST_BYTES} characters")]
    TooLong,
    #[error("must have five fields: minute, hour, day of the month, month, weekday")]
    Fields,
    #[error("has an invalid {field}: {text}")]
    Field { field: &'static str, text: String },
    #[error("does not match any date")]
    Never,
}

struct Field {
    name: &'static str,
    from: u32,
    to: u32,
    /// The names of the values, in ascending order.
    names: &'static [&'static str],
    /// The length of its cycle, if a range may wrap around, as in `FRI-MON` or `22-2`.
    cycle: Option<u32>,
}

const FIELDS: [Field; 5] = [
    Field {
        name: "minute",
        from: 0,
        to: 59,
        cycle: None,
        names: &[],
    },
    Field {
        name: "hour",
        from: 0,
        to: 23,
        cycle: Some(24),
        names: &[],
    },
    Field {
        name: "day of the month",
        from: 1,
        to: 31,
        cycle: None,
        names: &[],
    },
    Field {
        name: "month",
        from: 1,
        to: 12,
        cycle: Some(12),
        names: &[
            "jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec",
        ],
    },
    Field {
        name: "weekday",
        from: 0,
        to: 7,
        cycle: Some(7),
        names: &["sun", "mon", "tue", "wed", "thu", "fri", "sat"],
    },
];

impl Cron {
    /// Parses an expression.
    ///
    /// # Errors
    /// [`CronError`], also for a well-formed expression that never matches, such as 30 February.
    pub fn parse(text: &str) -> Result<Self, CronError> {
        if text.len() > MOST_BYTES {
            return Err(CronError::TooLong);
        }
        let text = match text.trim() {
            "@hourly" => "0 * * * *",
            "@daily" | "@midnight" => "0 0 * * *",
            "@weekly" => "0 0 * * 0",
            "@monthly" => "0 0 1 * *",
            "@yearly" | "@annually" => "0 0 1 1 *",
            text => text,
        };
        // Quartz and EventBridge write `?` for any day.
        let texts = text.split_ascii_whitespace();
        let texts: Vec<&str> = texts.map(|it| if it == "?" { "*" } else { it }).collect();
        if texts.len() != FIELDS.len() {
            return Err(CronError::Fields);
        }
        let set = |index: usize| FIELDS[index].read(texts[index]);
        let weekdays = set(4)?;
        let cron = Cron {
            minutes: set(0)?,
            hours: set(1)?,
            days: set(2)?,
            months: set(3)?,
            // Sunday is 0 and 7.
            weekdays: (weekdays | weekdays >> 7) & 0x7f,
            either_day: !texts[2].starts_with('*') && !texts[4].starts_with('*'),
        };
        cron.next(0).map(|_| cron).ok_or(CronError::Never)
    }

    /// Returns the first matching minute later than `after`.
    pub fn next(&self, after: i64) -> Option<i64> {
        let first = after + 1;
        let today = first.div_euclid(DAY);
        (today..today + FURTHEST_DAYS)
            .filter(|&day| self.has_day(day))
            .find_map(|day| {
                let begin = if day == today { first - day * DAY } else { 0 };
                let minute = (begin..DAY).find(|minute| self.has_minute(*minute));
                minute.map(|minute| day * DAY + minute)
            })
    }

    fn has_day(&self, day: i64) -> bool {
        let Some(date) = date(day) else {
            return false;
        };
        let by_date = has(self.days, date.day().into());
        let by_weekday = has(self.weekdays, date.weekday().num_days_from_sunday().into());
        has(self.months, date.month().into())
            && match self.either_day {
                true => by_date || by_weekday,
                false => by_date && by_weekday,
            }
    }

    fn has_minute(&self, minute_of_day: i64) -> bool {
        has(self.hours, minute_of_day / 60) && has(self.minutes, minute_of_day % 60)
    }
}

impl Field {
    /// Parses a field into a bit set of its values.
    fn read(&self, text: &str) -> Result<u64, CronError> {
        let mut parts = text.split(',').map(|part| self.part(part));
        parts
            .try_fold(0, |all, part| Some(all | part?))
            .ok_or_else(|| CronError::Field {
                field: self.name,
                text: text.chars().take(50).collect(),
            })
    }

    /// One of `*`, `5`, `1-5`, `*/15`, `10-30/5`, `5/20`.
    fn part(&self, text: &str) -> Option<u64> {
        let (range, step) = match text.split_once('/') {
            Some((range, step)) => (range, Some(number(step).filter(|step| *step > 0)?)),
            None => (text, None),
        };
        let (from, to) = match range.split_once('-') {
            _ if range == "*" => (self.from, self.to),
            Some((from, to)) => (self.value(from)?, self.value(to)?),
            None => {
                let value = self.value(range)?;
                (value, if step.is_some() { self.to } else { value })
            }
        };
        let end = if from <= to { to } else { to + self.cycle? };
        let values = (from..=end).step_by(step.unwrap_or(1) as usize);
        let values = values.map(|value| match self.cycle {
            Some(cycle) if value > self.to => value - cycle,
            _ => value,
        });
        Some(values.fold(0, |set, value| set | 1 << value))
    }

    fn value(&self, text: &str) -> Option<u32> {
        let named = self
            .names
            .iter()
            .position(|name| name.eq_ignore_ascii_case(text));
        let value = match named {
            Some(index) => self.from + index as u32,
            None => number(text)?,
        };
        (self.from..=self.to).contains(&value).then_some(value)
    }
}

fn number(text: &str) -> Option<u32> {
    let is_short = (1..=4).contains(&text.len()) && text.bytes().all(|byte| byte.is_ascii_digit());
    is_short.then(|| text.parse().ok()).flatten()
}

fn has(set: u64, value: i64) -> bool {
    set >> value & 1 == 1
}

/// The date of a day since 1970.
fn date(day: i64) -> Option<NaiveDate> {
    NaiveDate::from_epoch_days(day.try_into().ok()?)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// 2026-01-01 00:00, a Thursday.
    const YEAR_2026: i64 = 20_454 * DAY;

    fn next(text: &str, after: i64) -> i64 {
        let cron = Cron::parse(text).expect("a valid expression");
        cron.next(after).expect("it comes") - YEAR_2026
    }

    #[test]
    fn the_next_minute_comes_after_the_given_one() {
        assert_eq!(next("* * * * *", YEAR_2026), 1);
        assert_eq!(next("*/15 * * * *", YEAR_2026), 15);
        assert_eq!(next("0 0 * * *", YEAR_2026), DAY);
        assert_eq!(next("0 0 * * *", YEAR_2026 - 1), 0);
        assert_eq!(next("30 8-18/5 * * *", YEAR_2026), 8 * 60 + 30);
        assert_eq!(next("@hourly", YEAR_2026), 60);
    }

    #[test]
    fn a_month_without_the_day_is_left_out() {
        let thirty_first_of_march = 31 + 28 + 30;
        assert_eq!(
            next("0 0 31 * *", YEAR_2026 + 40 * DAY),
            thirty_first_of_march * DAY
        );
    }

    #[test]
    fn leap_day_schedule_finds_the_next_leap_year() {
        let days = 365 + 365 + 31 + 28;
        assert_eq!(next("0 0 29 2 *", YEAR_2026), days * DAY);
        assert_eq!(next("0 0 29 feb *", YEAR_2026), days * DAY);
    }

    #[test]
    fn day_of_month_or_weekday_may_match() {
        assert_eq!(next("0 0 13 * fri", YEAR_2026), DAY);
        assert_eq!(next("0 0 * * 5", YEAR_2026), DAY);
        assert_eq!(next("0 0 * * 7", YEAR_2026), 3 * DAY);
        assert_eq!(next("0 0 13 * *", YEAR_2026), 12 * DAY);
    }

    #[test]
    fn a_day_field_that_starts_with_a_star_must_match_too() {
        assert_eq!(next("0 0 */2 * mon", YEAR_2026), 4 * DAY);
    }

    #[test]
    fn a_range_of_weekdays_months_or_hours_may_wrap_around() {
        for (range, list) in [
            ("0 0 * * SAT-SUN", "0 0 * * 6,0"),
            ("0 0 * * MON-SUN", "0 0 * * *"),
            ("0 0 * * fri-mon", "0 0 * * 5,6,0,1"),
            ("0 0 * * 5-2/2", "0 0 * * 5,0,2"),
            ("0 0 * NOV-FEB *", "0 0 * 11,12,1,2 *"),
            ("0 22-2 * * *", "0 22,23,0,1,2 * * *"),
            ("0 9 ? * MON", "0 9 * * 1"),
        ] {
            let expected = Cron::parse(list).expect("a list");
            assert_eq!(Cron::parse(range), Ok(expected), "{range}");
        }
    }

    #[test]
    fn invalid_expression_is_refused_with_its_cause() {
        for (text, told) in [
            (
                "* * * *",
                "must have five fields: minute, hour, day of the month, month, weekday",
            ),
            ("60 * * * *", "has an invalid minute: 60"),
            ("* * * * mon-", "has an invalid weekday: mon-"),
            ("*/0 * * * *", "has an invalid minute: */0"),
            ("5-1 * * * *", "has an invalid minute: 5-1"),
            ("0 0 30 2 *", "does not match any date"),
            (
                &"0,".repeat(100_000),
                "must not be longer than 1000 characters",
            ),
        ] {
            let error = Cron::parse(text).expect_err(text);
            assert_eq!(error.to_string(), told, "{text}");
        }
    }

    #[test]
    fn dates_match_the_calendar() {
        let month_and_day = |day| date(day).map(|it| (it.month(), it.day())).expect("a date");
        assert_eq!(month_and_day(0), (1, 1));
        assert_eq!(month_and_day(-1), (12, 31));
        assert_eq!(month_and_day(YEAR_2026 / DAY + 58), (2, 28));
        assert_eq!(month_and_day(YEAR_2026 / DAY + 59), (3, 1));
    }
}
