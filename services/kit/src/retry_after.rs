//! The header `Retry-After`.

use std::time::{Duration, SystemTime};

use reqwest::header::{HeaderMap, RETRY_AFTER};

/// The delay that a response asks for, as seconds or as a date. Some providers send a fraction of a
/// second. An invalid value and a date in the past give `None`. The caller limits the delay.
pub fn of(headers: &HeaderMap) -> Option<Duration> {
    let text = headers.get(RETRY_AFTER)?.to_str().ok()?.trim();
    if text.bytes().all(|it| it.is_ascii_digit() || it == b'.') {
        return Duration::try_from_secs_f64(text.parse().ok()?).ok();
    }
    let date = httpdate::parse_http_date(text).ok()?;
    date.duration_since(SystemTime::now()).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn delay(value: &str) -> Option<Duration> {
        let value = value.parse().expect("a header");
        of(&HeaderMap::from_iter([(RETRY_AFTER, value)]))
    }

    #[test]
    fn seconds_and_dates_are_read() {
        assert_eq!(delay(" 30 "), Some(Duration::from_secs(30)));
        assert_eq!(delay("1.5"), Some(Duration::from_millis(1500)));
        let day = Duration::from_hours(24);
        let tomorrow = httpdate::fmt_http_date(SystemTime::now() + day);
        assert!(delay(&tomorrow).is_some_and(|it| day / 2 < it && it <= day));
    }

    #[test]
    fn invalid_values_and_past_dates_are_ignored() {
        let (past, huge) = ("Sun, 06 Nov 1994 08:49:37 GMT", "9".repeat(400));
        for value in ["", ".", "soon", "inf", "-5", "1e3", past, &huge] {
            assert_eq!(delay(value), None, "{value}");
        }
    }
}
