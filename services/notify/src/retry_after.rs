//! How long Slack and the trace backend may pause the outbox.

use std::time::Duration;

use reqwest::header::HeaderMap;

/// The delay that a response asks for, up to five minutes.
pub fn of(headers: &HeaderMap) -> Option<Duration> {
    devart_kit::retry_after::of(headers).map(|it| it.min(Duration::from_mins(5)))
}
