//! Why a step with a repository has failed, and whether it may be repeated.

use std::time::Duration;

use devart_kit::outbox::HandlerError;
use hyper::StatusCode;

/// A failed request to a host or to the database, or a check that failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{words}")]
pub struct Refusal {
    /// The host's error message, or the transport error.
    pub words: String,
    pub kind: Kind,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    /// Rate-limited, with the delay if it is known.
    Limited(Option<Duration>),
    /// Authentication failed, which an operator can fix.
    Unauthenticated,
    /// A server or network error. The request may have taken effect.
    Failed,
    /// A permanent error.
    Permanent(StatusCode),
}

impl Refusal {
    pub fn permanent(status: StatusCode, words: impl Into<String>) -> Self {
        Self {
            words: words.into(),
            kind: Kind::Permanent(status),
        }
    }

    /// A permanent failure that the bridge itself has found.
    pub fn invalid(words: impl Into<String>) -> Self {
        Self::permanent(StatusCode::BAD_REQUEST, words)
    }

    pub fn temporary(words: impl Into<String>) -> Self {
        Self {
            words: words.into(),
            kind: Kind::Failed,
        }
    }

    pub fn is_forbidden(&self) -> bool {
        self.kind == Kind::Permanent(StatusCode::FORBIDDEN)
    }

    /// Whether the resource does not exist or is not visible to the bridge.
    pub fn is_missing(&self) -> bool {
        self.kind == Kind::Permanent(StatusCode::NOT_FOUND)
    }

    /// Whether the host rejected the content (422), so that different content might succeed.
    pub fn is_unprocessable(&self) -> bool {
        self.kind == Kind::Permanent(StatusCode::UNPROCESSABLE_ENTITY)
    }

    pub fn is_permanent(&self) -> bool {
        matches!(self.kind, Kind::Permanent(_))
    }

    /// Appends a description of the request to the message.
    pub fn of(mut self, request: &str) -> Self {
        self.words = format!("{} ({request})", self.words);
        self
    }
}

/// Data exceptions and exceeded limits (SQLSTATE classes 22 and 54) are permanent.
impl From<sqlx::Error> for Refusal {
    fn from(error: sqlx::Error) -> Self {
        let code = error.as_database_error().and_then(|error| error.code());
        match code.is_some_and(|code| code.starts_with("22") || code.starts_with("54")) {
            true => Self::invalid(error.to_string()),
            false => Self::temporary(error.to_string()),
        }
    }
}

impl From<Refusal> for HandlerError {
    fn from(refusal: Refusal) -> Self {
        let error = refusal.words;
        match refusal.kind {
            Kind::Permanent(_) => Self::Permanent(error),
            Kind::Limited(after) => Self::Retry { error, after },
            Kind::Unauthenticated | Kind::Failed => Self::Retry { error, after: None },
        }
    }
}
