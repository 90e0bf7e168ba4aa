//! The endpoint's error responses, which follow RFC 9457 like those of the API.

use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use serde_json::json;

use super::RunnerError;

/// An error response. Its detail is shown to users.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Problem {
    status: StatusCode,
    code: &'static str,
    detail: String,
    field: Option<&'static str>,
}

impl Problem {
    fn new(status: StatusCode, code: &'static str, detail: impl Into<String>) -> Self {
        Self {
            status,
            code,
            detail: detail.into(),
            field: None,
        }
    }

    /// 401: the caller is not the API.
    pub fn stranger() -> Self {
        let status = StatusCode::UNAUTHORIZED;
        Self::new(
            status,
            "unauthenticated",
            "only the API may call this endpoint",
        )
    }

    /// 400: the request cannot be parsed.
    pub fn malformed(detail: impl Into<String>) -> Self {
        Self::new(StatusCode::BAD_REQUEST, "malformed_request", detail)
    }

    /// 404: the resource does not exist.
    pub fn not_found(detail: impl Into<String>) -> Self {
        Self::new(StatusCode::NOT_FOUND, "not_found", detail)
    }

    /// 422: a field is invalid.
    pub fn invalid(field: &'static str, detail: impl Into<String>) -> Self {
        let status = StatusCode::UNPROCESSABLE_ENTITY;
        Self {
            field: Some(field),
            ..Self::new(status, "invalid_argument", detail)
        }
    }
}

impl From<RunnerError> for Problem {
    fn from(error: RunnerError) -> Self {
        let (status, code) = match error {
            RunnerError::Refused(_) => (StatusCode::UNPROCESSABLE_ENTITY, "invalid_argument"),
            RunnerError::Later(_) => (StatusCode::SERVICE_UNAVAILABLE, "unavailable"),
            RunnerError::NotFound => (StatusCode::NOT_FOUND, "not_found"),
            RunnerError::WrongState(_) => (StatusCode::CONFLICT, "wrong_state"),
        };
        Self::new(status, code, error.to_string())
    }
}

impl IntoResponse for Problem {
    fn into_response(self) -> Response {
        let mut document = json!({
            "type": "about:blank",
            "title": self.status.canonical_reason().unwrap_or("Error"),
            "status": self.status.as_u16(),
            "code": self.code,
            "detail": self.detail,
        });
        if let Some(field) = self.field {
            document["field"] = json!(field);
        }
        let headers = [(header::CONTENT_TYPE, "application/problem+json")];
        (self.status, headers, document.to_string()).into_response()
    }
}
