//! Classifies failed GitHub requests.

pub use devart_changes::refusal::{Kind, Refusal};
use devart_kit::http_client::HttpError;
use hyper::StatusCode;
use octocrab::GitHubError;
use serde_json::Value;

use crate::limit;

/// Error messages are truncated to this many characters.
const LONGEST_WORDS: usize = 500;

/// The refusals that only GitHub gives.
pub trait OfGithub {
    /// The error of a response that has no message.
    fn of_status(status: StatusCode) -> Self;

    /// Names the permission, if GitHub's error is about one.
    fn needs(self, permission: &str, level: &str) -> Self;

    /// The error for an unparsable response, such as a captive portal's login page.
    fn unreadable(error: impl std::fmt::Display) -> Self;

    fn of_error(error: octocrab::Error) -> Self;
}

impl OfGithub for Refusal {
    fn of_status(status: StatusCode) -> Self {
        let words = format!("GitHub returned {status}");
        match status.as_u16() {
            401 | 408 | 429 | 500.. => Self::temporary(words),
            _ => Self::permanent(status, words),
        }
    }

    fn needs(mut self, permission: &str, level: &str) -> Self {
        if !self.is_forbidden() || !self.words.contains("not accessible") {
            return self;
        }
        self.words += &match (self.words.contains("personal access token"), permission) {
            (true, "Checks") => {
                ". Fine-grained tokens have no permission for checks. Use an App.".to_owned()
            }
            (true, _) => format!(
                ". Give the token the permission \"{permission}: {level}\". An admin of its \
                 organization may have to approve that."
            ),
            (false, _) => format!(
                ". Give the App the permission \"{permission}: {level}\", and accept it for the \
                 installation."
            ),
        };
        self
    }

    fn unreadable(error: impl std::fmt::Display) -> Self {
        Self {
            words: format!("could not parse GitHub's response: {error}"),
            kind: Kind::Failed,
        }
    }

    fn of_error(error: octocrab::Error) -> Self {
        match error {
            octocrab::Error::GitHub { source, .. } => classify(&source),
            octocrab::Error::Service { source, .. } => lost(&*source),
            error => Self::unreadable(error),
        }
    }
}

fn lost(error: &(dyn std::error::Error + Send + Sync + 'static)) -> Refusal {
    let kind = match error.downcast_ref() {
        // A retry would return a response of the same size.
        Some(HttpError::TooLarge(_)) => Kind::Permanent(StatusCode::PAYLOAD_TOO_LARGE),
        _ => Kind::Failed,
    };
    let words = format!("GitHub {error}");
    Refusal { words, kind }
}

fn classify(error: &GitHubError) -> Refusal {
    let status = error.status_code;
    let headers = error.headers.clone().unwrap_or_default();
    let words = words(error);
    let is_abuse = error
        .errors
        .iter()
        .flatten()
        .any(|it| it["code"] == "abuse");
    let kind = match limit::asked(status, &headers, &words) {
        Some(limited) => Kind::Limited(limited),
        None if is_abuse => Kind::Limited(None),
        None => match status {
            StatusCode::UNAUTHORIZED => Kind::Unauthenticated,
            StatusCode::REQUEST_TIMEOUT | StatusCode::CONFLICT => Kind::Failed,
            _ if status.is_client_error() => Kind::Permanent(status),
            _ => Kind::Failed,
        },
    };
    Refusal { words, kind }
}

fn words(error: &GitHubError) -> String {
    let message = error.message.trim();
    // Proxies respond with HTML pages.
    if message.starts_with('<') {
        return format!("GitHub returned {}", error.status_code);
    }
    let details = error.errors.iter().flatten().filter_map(detail);
    let all: Vec<String> = [message.to_owned()].into_iter().chain(details).collect();
    let words: String = all.join("; ").chars().take(LONGEST_WORDS).collect();
    format!("GitHub: {words}")
}

/// Formats one entry of GitHub's `errors` array.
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
    use std::time::Duration;

    use http_body_util::{BodyExt, Full};
    use hyper::body::Bytes;
    use hyper::{HeaderMap, Response};
    use octocrab::map_github_error;

    use super::*;

    async fn refusal(status: u16, headers: &[(&'static str, &str)], body: &str) -> Refusal {
        let body = Full::new(Bytes::from(body.to_owned()));
        let mut response = Response::new(body.map_err(|never| match never {}).boxed());
        *response.status_mut() = StatusCode::from_u16(status).expect("a status");
        let mut map = HeaderMap::new();
        for (name, value) in headers {
            map.insert(*name, value.parse().expect("a header"));
        }
        *response.headers_mut() = map;
        let answer = map_github_error(response).await;
        Refusal::of_error(answer.expect_err("a refusal"))
    }

    #[tokio::test]
    async fn permanent_refusals_are_distinguished_from_transient_errors() {
        for status in [400, 403, 404, 410, 422, 451] {
            let refused = refusal(status, &[], r#"{"message": "no"}"#).await;
            assert_eq!(refused.words, "GitHub: no");
            assert!(refused.is_permanent(), "{status}");
        }
        for status in [401, 408, 409, 500, 502, 503] {
            let refused = refusal(status, &[], r#"{"message": "no"}"#).await;
            assert!(!refused.is_permanent(), "{status}");
        }
    }

    #[test]
    fn a_missing_permission_has_a_remedy_that_exists() {
        for (caller, permission, remedy) in [
            (
                "integration",
                "Checks",
                "App the permission \"Checks: read\"",
            ),
            ("personal access token", "Checks", "Use an App"),
            ("personal access token", "Issues", "may have to approve"),
        ] {
            let words = format!("Resource not accessible by {caller}");
            let refused = Refusal::permanent(StatusCode::FORBIDDEN, words);
            let words = refused.needs(permission, "read").words;
            assert!(words.contains(remedy), "{words}");
        }
    }

    #[tokio::test]
    async fn rate_limits_are_not_refusals() {
        let limited = [
            refusal(403, &[("retry-after", "7")], "{}").await,
            refusal(429, &[("retry-after", "7")], "{}").await,
        ];
        for refused in limited {
            assert_eq!(refused.kind, Kind::Limited(Some(Duration::from_secs(7))));
        }
        let words = r#"{"message": "You have exceeded a secondary rate limit."}"#;
        let refused = refusal(403, &[], words).await;
        assert_eq!(refused.kind, Kind::Limited(None));
        for error in [r#""was submitted too quickly""#, r#"{"code": "abuse"}"#] {
            let body = format!(r#"{{"message": "Validation Failed", "errors": [{error}]}}"#);
            assert_eq!(refusal(422, &[], &body).await.kind, Kind::Limited(None));
        }
    }

    #[tokio::test]
    async fn request_errors_are_quoted_and_html_pages_are_not() {
        let body = r#"{"message": "Validation Failed", "errors": ["Line could not be resolved",
                       {"resource": "CheckRun", "field": "head_sha", "code": "invalid"}]}"#;
        assert_eq!(
            refusal(422, &[], body).await.words,
            "GitHub: Validation Failed; Line could not be resolved; head_sha is invalid"
        );
        let page = refusal(502, &[], "<html>a proxy</html>").await;
        assert_eq!(page.words, "GitHub returned 502 Bad Gateway");
    }
}
