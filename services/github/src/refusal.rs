//! What it means when GitHub does not do what it is asked.

use std::time::Duration;

use devart_kit::http_client::{HttpAnswer, HttpError};
use devart_kit::outbox::HandlerError;
use hyper::StatusCode;
use serde_json::Value;

use crate::limit;

/// Longer words than these are a page for people.
const LONGEST_WORDS: usize = 500;

/// Why GitHub did not do what it was asked.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{words}")]
pub struct Refusal {
    /// Its words, or what happened on the way.
    pub words: String,
    pub kind: Kind,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    /// It wants to be left alone: for as long as it says, or nobody knows.
    Limited(Option<Duration>),
    /// It does not know us, which people can mend.
    Unknown,
    /// It, or the way to it, is in trouble. Perhaps it has done it.
    Failed,
    /// It never will.
    Never(StatusCode),
}

impl Refusal {
    pub fn never(status: StatusCode, words: impl Into<String>) -> Self {
        Self {
            words: words.into(),
            kind: Kind::Never(status),
        }
    }

    /// For an answer that is none of GitHub's: a login page of some network, for example.
    pub fn unreadable(error: impl std::fmt::Display) -> Self {
        Self {
            words: format!("could not parse GitHub's response: {error}"),
            kind: Kind::Failed,
        }
    }

    /// Whether there is no such thing, or none that we may see.
    pub fn is_missing(&self) -> bool {
        self.kind == Kind::Never(StatusCode::NOT_FOUND)
    }

    /// Whether something else might be taken.
    pub fn is_about_content(&self) -> bool {
        self.kind == Kind::Never(StatusCode::UNPROCESSABLE_ENTITY)
    }

    pub fn is_for_good(&self) -> bool {
        matches!(self.kind, Kind::Never(_))
    }

    /// The same, with what was asked for.
    pub fn of(mut self, request: &str) -> Self {
        self.words = format!("{} ({request})", self.words);
        self
    }
}

impl From<Refusal> for HandlerError {
    fn from(refusal: Refusal) -> Self {
        let error = refusal.words;
        match refusal.kind {
            Kind::Never(_) => Self::Permanent(error),
            Kind::Limited(after) => Self::Retry { error, after },
            Kind::Unknown | Kind::Failed => Self::Retry { error, after: None },
        }
    }
}

impl From<HttpError> for Refusal {
    fn from(error: HttpError) -> Self {
        let kind = match error {
            // It would be as large the next time.
            HttpError::TooLarge(_) => Kind::Never(StatusCode::PAYLOAD_TOO_LARGE),
            _ => Kind::Failed,
        };
        let words = format!("GitHub {error}");
        Self { words, kind }
    }
}

impl From<&HttpAnswer> for Refusal {
    fn from(response: &HttpAnswer) -> Self {
        let status = response.status;
        let text = String::from_utf8_lossy(&response.body);
        let body: Value = serde_json::from_str(&text).unwrap_or_default();
        let message = body["message"].as_str().unwrap_or(&text).trim();
        let kind = match limit::asked(status, &response.headers, message) {
            Some(limited) => Kind::Limited(limited),
            None => match status {
                StatusCode::UNAUTHORIZED => Kind::Unknown,
                StatusCode::REQUEST_TIMEOUT | StatusCode::CONFLICT => Kind::Failed,
                _ if status.is_client_error() => Kind::Never(status),
                _ => Kind::Failed,
            },
        };
        let words = words(status, message, &body["errors"]);
        Self { words, kind }
    }
}

fn words(status: StatusCode, message: &str, errors: &Value) -> String {
    // What is between us and it answers with pages.
    if message.is_empty() || message.starts_with('<') {
        return format!("GitHub returned {status}");
    }
    let details = errors.as_array().into_iter().flatten().filter_map(detail);
    let all: Vec<String> = [message.to_owned()].into_iter().chain(details).collect();
    let words: String = all.join("; ").chars().take(LONGEST_WORDS).collect();
    format!("GitHub: {words}")
}

/// One of the things that are wrong with a request.
fn detail(error: &Value) -> Option<String> {
    let text = |it: &Value| it.as_str().map(str::to_owned);
    let of_field = || {
        Some(format!(
            "{} is {}",
            text(&error["field"])?,
            text(&error["code"])?
        ))
    };
    text(error)
        .or_else(|| text(&error["message"]))
        .or_else(of_field)
}

#[cfg(test)]
mod tests {
    use hyper::HeaderMap;

    use super::*;

    fn refusal(status: u16, headers: &[(&'static str, &str)], body: &str) -> Refusal {
        let mut map = HeaderMap::new();
        for (name, value) in headers {
            map.insert(*name, value.parse().expect("a header"));
        }
        Refusal::from(&HttpAnswer {
            status: StatusCode::from_u16(status).expect("a status"),
            headers: map,
            body: body.into(),
        })
    }

    #[test]
    fn what_github_refuses_for_good_is_told_apart_from_trouble() {
        for status in [400, 403, 404, 410, 422, 451] {
            let refused = refusal(status, &[], r#"{"message": "no"}"#);
            assert_eq!(refused.words, "GitHub: no");
            assert!(refused.is_for_good(), "{status}");
        }
        for status in [401, 408, 409, 500, 502, 503] {
            let refused = refusal(status, &[], r#"{"message": "no"}"#);
            assert!(!refused.is_for_good(), "{status}");
        }
    }

    #[test]
    fn limits_are_no_refusals() {
        let limited = [
            refusal(403, &[("retry-after", "7")], "{}"),
            refusal(429, &[("retry-after", "7")], "{}"),
        ];
        for refused in limited {
            assert_eq!(refused.kind, Kind::Limited(Some(Duration::from_secs(7))));
        }
        let words = r#"{"message": "You have exceeded a secondary rate limit."}"#;
        let refused = refusal(403, &[], words);
        assert_eq!(refused.kind, Kind::Limited(None));
    }

    #[test]
    fn what_is_wrong_with_a_request_is_said_and_pages_are_not_repeated() {
        let body = r#"{"message": "Validation Failed", "errors": ["Line could not be resolved",
                       {"resource": "CheckRun", "field": "head_sha", "code": "invalid"}]}"#;
        assert_eq!(
            refusal(422, &[], body).words,
            "GitHub: Validation Failed; Line could not be resolved; head_sha is invalid"
        );
        let page = refusal(502, &[], "<html>a proxy</html>");
        assert_eq!(page.words, "GitHub returned 502 Bad Gateway");
    }
}
