//! Dates in expressions, which are ISO 8601 text.

use chrono::{DateTime, FixedOffset, NaiveDate, NaiveDateTime};
use serde_json::{Number, Value};

use super::ExpressionError;
use super::evaluation::Given;
use super::number::{self, Operation};
use super::operand::Operand;

/// Longer text is not parsed, which bounds the work.
const MAX_BYTES: usize = 64;

/// The days from one date to another, with a fraction.
pub fn days_between<'c>(from: &Operand, to: &Operand) -> Given<'c> {
    let seconds = Number::from(unix_seconds(to)? - unix_seconds(from)?);
    let days = number::calculate(Operation::Divide, &seconds, &Number::from(86_400));
    Ok(Value::Number(days.ok_or(ExpressionError::NoNumber)?).into())
}

/// A date without a time is midnight, and a time without an offset is in UTC.
fn unix_seconds(date: &Operand) -> Result<i64, ExpressionError> {
    let parse = |text: &str| {
        let text = text.trim().replacen(' ', "T", 1);
        let with_offset = text.parse::<DateTime<FixedOffset>>().ok();
        let midnight = || text.parse::<NaiveDate>().ok()?.and_hms_opt(0, 0, 0);
        let in_utc = with_offset.map(|it| it.naive_utc());
        let in_utc = in_utc.or_else(|| text.parse::<NaiveDateTime>().ok());
        Some(in_utc.or_else(midnight)?.and_utc().timestamp())
    };
    let text = date.text().filter(|text| text.len() <= MAX_BYTES);
    text.and_then(parse).ok_or_else(|| {
        let problem = "days_until needs ISO 8601 dates, such as 2026-12-24 or 2026-12-24T18:00:00Z";
        ExpressionError::Fails(problem.to_owned())
    })
}
