//! GitHub's rate limits, which apply per installation. The primary limit counts requests per hour.
//! The secondary limits restrict bursts and are not announced in advance.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use hyper::header::DATE;
use hyper::{HeaderMap, StatusCode};
use time::OffsetDateTime;
use time::format_description::well_known::Rfc2822;
use tokio::time::Instant;

use crate::refusal::{Kind, Refusal};

/// The primary limit resets within an hour.
const LONGEST_PAUSE: Duration = Duration::from_secs(3600);

/// The first pause when GitHub specifies no delay.
const SHORTEST_PAUSE: Duration = Duration::from_secs(60);
/// Repeated pauses double up to this length.
const LONGEST_BACKOFF: Duration = Duration::from_secs(960);
/// A limit counts as repeated until this long after a pause. Successful requests prove nothing,
/// because GitHub serves reads while it throttles writes.
const RECOVERY: Duration = Duration::from_secs(300);

/// How GitHub words a secondary limit in a 403 or 422.
const THROTTLED: [&str; 4] = [
    "rate limit",
    "submitted too quickly",
    "abuse detection",
    "spammed",
];

/// The rate limit state of one installation.
#[derive(Debug, Default)]
pub struct Limit {
    state: Mutex<Pause>,
    /// GitHub requires writes to be sent serially.
    changing: tokio::sync::Mutex<()>,
}

#[derive(Debug, Default)]
struct Pause {
    until: Option<Instant>,
    /// The length of the last pause after an error.
    backoff: Duration,
}

impl Limit {
    /// # Errors
    /// While the installation is rate-limited.
    pub fn check(&self) -> Result<(), Refusal> {
        let left = self
            .lock()
            .until
            .map(|it| it.duration_since(Instant::now()));
        match left.filter(|it| !it.is_zero()) {
            None => Ok(()),
            Some(left) => Err(Refusal {
                words: "rate-limited by GitHub; waiting until the limit resets".to_owned(),
                kind: Kind::Limited(Some(left)),
            }),
        }
    }

    /// Waits until no other write is in progress.
    pub async fn lock_writes(&self) -> tokio::sync::MutexGuard<'_, ()> {
        self.changing.lock().await
    }

    /// Records a successful response. Pauses requests if it used up the hourly limit.
    pub fn accepted(&self, headers: &HeaderMap) {
        if let Some(length) = until_reset(headers) {
            self.lock().until = Some(Instant::now() + length);
        }
    }

    /// Records an error. A rate limit error starts a pause and is returned with its length.
    pub fn refused(&self, mut refusal: Refusal) -> Refusal {
        if let Kind::Limited(asked) = refusal.kind {
            let length = self.lock().pause(asked, Instant::now());
            refusal.kind = Kind::Limited(Some(length));
        }
        refusal
    }

    fn lock(&self) -> MutexGuard<'_, Pause> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Pause {
    /// Starts a pause of at least the requested length, and returns its length.
    fn pause(&mut self, asked: Option<Duration>, now: Instant) -> Duration {
        let at_least = match self.until {
            // The request was already in flight when the pause began.
            Some(until) if now < until => until - now,
            Some(until) if now < until + RECOVERY => (self.backoff * 2).min(LONGEST_BACKOFF),
            _ => Duration::ZERO,
        };
        self.backoff = asked.unwrap_or(SHORTEST_PAUSE).max(at_least);
        self.until = Some(now + self.backoff);
        self.backoff
    }
}

/// Returns `Some` for a rate limit error, with the requested delay if GitHub specified one.
pub fn asked(status: StatusCode, headers: &HeaderMap, words: &str) -> Option<Option<Duration>> {
    let (wait, is_throttled) = (delay(headers), is_throttled(words));
    let is_limit = match status {
        StatusCode::TOO_MANY_REQUESTS => true,
        StatusCode::FORBIDDEN => wait.is_some() || is_throttled,
        StatusCode::UNPROCESSABLE_ENTITY => is_throttled,
        _ => status.is_server_error() && retry_after(headers).is_some(),
    };
    is_limit.then_some(wait)
}

pub fn is_throttled(words: &str) -> bool {
    let words = words.to_lowercase();
    THROTTLED.iter().any(|it| words.contains(it))
}

/// The delay that GitHub asks for.
pub fn delay(headers: &HeaderMap) -> Option<Duration> {
    retry_after(headers).or_else(|| until_reset(headers))
}

fn retry_after(headers: &HeaderMap) -> Option<Duration> {
    Some(pause_length(
        devart_kit::retry_after::of(headers)?.as_secs(),
    ))
}

/// The time until the primary limit resets, if it is exhausted.
fn until_reset(headers: &HeaderMap) -> Option<Duration> {
    if number(headers, "x-ratelimit-remaining")? != 0 {
        return None;
    }
    let reset = number(headers, "x-ratelimit-reset")?;
    Some(pause_length(reset.saturating_sub(now(headers))))
}

/// The current Unix time. Prefers GitHub's `Date` header, because the local clock may differ.
pub fn now(headers: &HeaderMap) -> u64 {
    let date = headers.get(DATE).and_then(|it| it.to_str().ok());
    let date = date.and_then(|it| OffsetDateTime::parse(it, &Rfc2822).ok());
    let theirs = date.and_then(|it| it.unix_timestamp().try_into().ok());
    let ours = || SystemTime::now().duration_since(UNIX_EPOCH);
    theirs.unwrap_or_else(|| ours().map_or(0, |it| it.as_secs()))
}

fn number(headers: &HeaderMap, name: &str) -> Option<u64> {
    headers.get(name)?.to_str().ok()?.trim().parse().ok()
}

fn pause_length(seconds: u64) -> Duration {
    Duration::from_secs(seconds.max(1)).min(LONGEST_PAUSE)
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: &str = "Thu, 24 Dec 2026 03:00:00 GMT";
    const IN_FIVE_MINUTES: &str = "1798081500";

    fn headers(entries: &[(&'static str, &str)]) -> HeaderMap {
        let entry = |(name, value): &(&'static str, &str)| {
            (
                name.parse().expect("a name"),
                value.parse().expect("a value"),
            )
        };
        entries.iter().map(entry).collect()
    }

    fn seconds(status: u16, entries: &[(&'static str, &str)], words: &str) -> Option<Option<u64>> {
        let status = StatusCode::from_u16(status).expect("a status");
        let asked = asked(status, &headers(entries), words)?;
        Some(asked.map(|it| it.as_secs()))
    }

    #[test]
    fn rate_limit_ends_when_github_says() {
        let spent = [
            ("x-ratelimit-remaining", "0"),
            ("x-ratelimit-reset", IN_FIVE_MINUTES),
            ("date", NOW),
        ];
        assert_eq!(seconds(403, &spent, ""), Some(Some(300)));
        assert_eq!(seconds(429, &spent, ""), Some(Some(300)));
        assert_eq!(seconds(403, &[("retry-after", "30")], ""), Some(Some(30)));
        assert_eq!(seconds(503, &[("retry-after", "30")], ""), Some(Some(30)));
        assert_eq!(
            seconds(429, &[("retry-after", "99999")], ""),
            Some(Some(3600))
        );
    }

    #[test]
    fn invalid_retry_after_is_ignored() {
        for nonsense in ["inf", "nan", "-5", "1e3", "Wed, 21 Oct 2026 07:28:00 GMT"] {
            assert_eq!(seconds(429, &[("retry-after", nonsense)], ""), Some(None));
        }
    }

    #[test]
    fn permission_error_is_not_a_rate_limit() {
        let left = [
            ("x-ratelimit-remaining", "4999"),
            ("x-ratelimit-reset", IN_FIVE_MINUTES),
        ];
        let words = "Resource not accessible by integration";
        assert_eq!(seconds(403, &left, words), None);
        assert_eq!(seconds(500, &left, ""), None);
    }

    #[tokio::test]
    async fn pause_lasts_until_its_end_and_grows_without_a_stated_duration() {
        let limit = Limit::default();
        assert_eq!(limit.check(), Ok(()));
        let refusal = || Refusal {
            words: String::new(),
            kind: Kind::Limited(None),
        };
        for seconds in [60, 120, 240, 480, 960, 960] {
            let expected = Kind::Limited(Some(Duration::from_secs(seconds)));
            assert_eq!(limit.refused(refusal()).kind, expected);
            assert!(limit.check().is_err());
            limit.lock().until = Some(Instant::now());
            // The bridge reads before each write.
            limit.accepted(&HeaderMap::new());
        }
    }

    #[test]
    fn a_requested_pause_doubles_only_while_the_limit_repeats() {
        let (mut state, start) = (Pause::default(), Instant::now());
        let lengths = [0, 0, 5, 15, 1000].map(|at| {
            let now = start + Duration::from_secs(at);
            state.pause(Some(Duration::from_secs(5)), now).as_secs()
        });
        assert_eq!(lengths, [5, 5, 10, 20, 5]);
    }

    #[tokio::test]
    async fn last_request_of_the_hour_starts_the_pause() {
        let limit = Limit::default();
        let last = [
            ("x-ratelimit-remaining", "0"),
            ("x-ratelimit-reset", IN_FIVE_MINUTES),
            ("date", NOW),
        ];
        limit.accepted(&headers(&last));
        assert!(limit.check().is_err());
    }
}
